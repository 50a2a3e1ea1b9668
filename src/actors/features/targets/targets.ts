// The targets of all agents. The leader of the control group keeps them (core/host/scrape-targets/target-roster.ts); other brokers pass calls on to it.
import { invalidArgument } from '../../../core/base/errors.ts';
import { type HostId, parseHostId } from '../../../core/base/ids.ts';
import { hostIdFrom, instanceName } from '../../../core/base/instances.ts';
import { type HostNames, NO_NAMES } from '../../../core/features/names/host-names.ts';
import { isLocalAllowed, storedIdOf } from '../../../core/features/names/writers.ts';
import { vedette } from '../../../core/data/proto/proto.ts';
import { checkGroupName } from '../../../core/host/scrape-targets/owner.ts';
import { listTargets } from '../../../core/host/scrape-targets/target-list.ts';
import { isAlive, TargetRoster } from '../../../core/host/scrape-targets/target-roster.ts';
import type { TokenHosts } from '../../../core/data/cluster/spare-room.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { runWork } from '../../../streams/run-work.ts';
import { hostAllowed, hostCheck } from '../../cluster/access/tokens.ts';
import type { LeaderHandlers } from '../../base/api/leader.ts';
import { type PrometheusApi, respond, success } from '../../query/promql/prometheus-api.ts';

export const TARGETS_PATH = 'targets';

export interface Targets extends LeaderHandlers<'syncTargets'> {
  /** Answers a request for `TARGETS_PATH`, at the leader. */
  readonly list: PrometheusApi;
  /** Returns null if that agent is silent, or if this broker does not lead. */
  readonly objectProblemsOf: (hostId: string) => readonly string[] | null;
  /** Call this when this broker may have begun or ceased to lead. */
  readonly noteLeader: () => void;
}

export interface TargetsPorts {
  readonly isLeading: () => boolean;
  readonly tokenHosts: TokenHosts;
  readonly names?: HostNames;
  readonly clock: Clock;
}

const AGENT_ID_MAX = 200;

export function createTargets({ isLeading, tokenHosts, names = NO_NAMES, clock }: TargetsPorts): Targets {
  const storedName = (name: string, agent: string) =>
    instanceName(storedIdOf(names, hostIdFrom(name), agent as HostId));
  const isFormerName = (agent: string) => names.of(agent).renamed !== undefined;
  let kept: TargetRoster | null = null;
  const roster = (): TargetRoster => (kept ??= new TargetRoster(clock.monotonic(), tokenHosts));

  return {
    noteLeader() {
      kept = isLeading() ? roster() : null;
    },
    objectProblemsOf(hostId) {
      const at = clock.monotonic();
      return kept?.scrapers(at).find((one) => one.hostId === hostId && isAlive(one, at))?.objectProblems ?? null;
    },
    syncTargets: {
      async admit(stated, { hosts = [] }, next) {
        const host = parseHostId(stated.hostId, 'host_id');
        hostCheck(hosts)(host);
        if (stated.group !== '') checkGroupName(stated.group, 'group');
        if (stated.agentId.length > AGENT_ID_MAX)
          throw invalidArgument('agent_id', `agent_id may have at most ${AGENT_ID_MAX} characters`);
        // An agent must not take a target whose samples it may not store.
        const isAllowed = hostAllowed(hosts);
        function mayList({ isDropped, labels }: vedette.v1.IListedTarget): boolean {
          const name = labels?.['instance'] ?? '';
          return isDropped === true || isAllowed(hostIdFrom(name)) || isLocalAllowed(isAllowed, host, name);
        }
        const call = vedette.v1.SyncTargetsRequest.create(stated);
        call.added = stated.added.filter(mayList);
        const answer = await next(call);
        const forbidden = stated.added.filter((target) => !mayList(target)).map(({ id }) => id ?? 0);
        return { ...answer, refused: [...(answer.refused ?? []), ...forbidden] };
      },
      answer: async (call) => roster().hear(call, clock.monotonic()),
    },
    list(request, signal) {
      const current = roster();
      return respond(request.parameters, async (parameters) => {
        const [state, pool] = [parameters.get('state') ?? '', parameters.get('scrapePool') ?? ''];
        const { data, warnings } = await runWork(
          listTargets(current, state, pool, clock.monotonic(), storedName, isFormerName),
          clock,
          signal,
        );
        return runWork(success(data, warnings), clock, signal);
      });
    },
  };
}
