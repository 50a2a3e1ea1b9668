// The targets of all agents. The leader of the control group keeps them (core/scrape-targets/target-roster.ts); other brokers pass calls on to it.
import { invalidArgument, unavailable } from '../../core/errors.ts';
import { type Millis, parseHostId } from '../../core/ids.ts';
import { hostIdFrom } from '../../core/instances.ts';
import { limits } from '../../core/limits.ts';
import { vedette } from '../../core/proto.ts';
import { checkGroupName } from '../../core/scrape-targets/owner.ts';
import { listTargets } from '../../core/scrape-targets/target-list.ts';
import { TargetRoster } from '../../core/scrape-targets/target-roster.ts';
import type { TokenHosts } from '../../core/spare-room.ts';
import type { Clock } from '../../streams/clock.ts';
import { runWork } from '../../streams/run-work.ts';
import { hostAllowed, hostCheck } from '../access/tokens.ts';
import type { MonitorClient } from '../api/monitor-client.ts';
import type { MonitorService } from '../api/monitor-service.ts';
import { respond, success } from '../promql/prometheus-api.ts';

export const TARGETS_PATH = 'targets';

export interface Targets extends Pick<MonitorService, 'syncTargets'> {
  /** Answers a request for `TARGETS_PATH`. */
  readonly list: MonitorService['prometheus'];
  /** Call this when this broker may have begun or ceased to lead. */
  noteLeader(): void;
}

export interface TargetsPorts {
  readonly isLeading: () => boolean;
  /** A client of the control group's leader; null if that is unknown, or this broker. */
  readonly leader: () => Pick<MonitorClient, 'syncTargets' | 'prometheus'> | null;
  /** The time to add to the timeout of a call to it, because the links are slow. */
  readonly slackMs: () => Millis;
  readonly tokenHosts: TokenHosts;
  readonly clock: Clock;
}

const AGENT_ID_MAX = 200;

export function createTargets({ isLeading, leader, slackMs, tokenHosts, clock }: TargetsPorts): Targets {
  let kept: TargetRoster | null = null;

  function roster(): TargetRoster | null {
    kept = isLeading() ? (kept ?? new TargetRoster(clock.monotonic(), tokenHosts)) : null;
    return kept;
  }

  function leaderFor(forwarded: boolean) {
    const client = forwarded ? null : leader();
    if (client === null) throw unavailable('the brokers have no leader');
    return client;
  }

  return {
    noteLeader: roster,
    async syncTargets(stated, { hosts = [], forwarded, signal }) {
      hostCheck(hosts)(parseHostId(stated.hostId, 'host_id'));
      if (stated.group !== '') checkGroupName(stated.group, 'group');
      if (stated.agentId.length > AGENT_ID_MAX)
        throw invalidArgument('agent_id', `agent_id may have at most ${AGENT_ID_MAX} characters`);
      // The leader does not see the token of a call that is passed on. An agent must not take a target whose samples it may not store.
      const isAllowed = hostAllowed(hosts);
      const mayList = ({ isDropped, labels }: vedette.v1.IListedTarget) =>
        isDropped === true || isAllowed(hostIdFrom(labels?.['instance'] ?? ''));
      const call = vedette.v1.SyncTargetsRequest.create(stated);
      call.added = stated.added.filter(mayList);
      const options = { forwarded: true, deadlineMs: limits.queries.attemptMs + slackMs(), signal };
      const answer = roster()?.hear(call, clock.monotonic()) ?? (await leaderFor(forwarded).syncTargets(call, options));
      const forbidden = stated.added.filter((target) => !mayList(target)).map(({ id }) => id ?? 0);
      return { ...answer, refused: [...(answer.refused ?? []), ...forbidden] };
    },
    async list(request, { forwarded, signal }) {
      const current = roster();
      const deadlineMs = limits.promql.deadlineMs;
      if (current === null) return leaderFor(forwarded).prometheus(request, { forwarded: true, deadlineMs, signal });
      return respond(request.parameters, async (parameters) => {
        const [state, pool] = [parameters.get('state') ?? '', parameters.get('scrapePool') ?? ''];
        const { data, warnings } = await runWork(listTargets(current, state, pool, clock.monotonic()), clock, signal);
        return runWork(success(data, warnings), clock, signal);
      });
    },
  };
}
