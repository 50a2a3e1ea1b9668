// The hosts, as they were at the start of a round of the rules. Targets that Prometheus has removed count as deleted, and so do nodes that have left
// their cluster.
import { describeError, unavailable } from '../../../core/base/errors.ts';
import { isLeaving, LEAVING_LABEL } from '../../../core/host/kubernetes/leaving.ts';
import { limits } from '../../../core/base/limits.ts';
import type { HostJob } from '../../../core/data/model/host-jobs.ts';
import { deletionOfMachine, type HostNames, NO_NAMES } from '../../../core/features/names/host-names.ts';
import { createProblemLog, LASTING_MS } from '../../../streams/problem-log.ts';
import { createFetchHosts, type HostAnswer } from '../../query/queries/fetch-hosts.ts';
import type { QueryPool } from '../../base/api/query-client.ts';
import type { Clock } from '../../../streams/time/clock.ts';

type Hosts = ReadonlyMap<string, HostAnswer>;

export interface HostList {
  /** If the last refresh failed, these are the hosts from before, and none is `current`. Alerts are still routed by their labels. */
  readonly hosts: () => Hosts;
  /** For rules about the hosts themselves. @throws VedetteError UNAVAILABLE if the last refresh failed. */
  readonly current: () => Hosts;
  /** The targets that were removed a short while ago. */
  readonly removed: () => readonly HostAnswer[];
  /** Of these hosts that are not listed, returns those that were deleted or removed. The others have only been silent for long. */
  readonly deletedOf: (ids: readonly string[]) => Promise<ReadonlySet<string>>;
  /** True for a name that a host had before. Its last samples may still be in the window of a rule. */
  readonly isFormerName: (id: string) => boolean;
  readonly isComplete: () => boolean;
  readonly refresh: () => Promise<void>;
}

export interface ListPorts {
  readonly pool: QueryPool;
  readonly clock: Clock;
  readonly warn: (message: string) => void;
}

const { patternsMax } = limits.queries;

/** The jobs of a leaving node, and those with its name in the label `node`, neither fail nor fall silent: they end. */
function withLeavingNodes(hosts: readonly HostAnswer[]): readonly HostAnswer[] {
  if (!hosts.some(({ labels }) => labels[LEAVING_LABEL] !== undefined)) return hosts;
  const nodes = new Set<string | undefined>(hosts.flatMap(({ labels }) => labels[LEAVING_LABEL] ?? []));
  return hosts.map((host) => ({
    ...host,
    // The leader of its shard may not have removed it yet.
    state: isLeaving(host) && host.state === 'offline' ? 'removed' : host.state,
    jobs: host.jobs.map((job) =>
      isLeaving(host) || nodes.has(job.labels['node'])
        ? { ...job, isDown: false, state: job.state === 'silent' ? 'ended' : job.state }
        : job,
    ),
  }));
}

/** The jobs of a target have ended with its deleted machine, unless they have gone on after the deletion. */
function withDeletedMachine(host: HostAnswer, names: HostNames): HostAnswer {
  const isSilent = ({ state }: HostJob) => state === 'silent';
  const deletedMs = host.jobs.some(isSilent) ? deletionOfMachine(names, host.hostId) : undefined;
  if (deletedMs === undefined) return host;
  const hasEnded = (job: HostJob) => isSilent(job) && job.sinceMs <= deletedMs + limits.jobs.togetherMs;
  return { ...host, jobs: host.jobs.map((job) => (hasEnded(job) ? { ...job, state: 'ended' } : job)) };
}

export function createHostList(ports: ListPorts, names = NO_NAMES): HostList {
  const fetchHosts = createFetchHosts(ports.pool);
  const report = createProblemLog('listing the hosts for alerts', ports, LASTING_MS);
  let hosts: Hosts = new Map();
  let removed: readonly HostAnswer[] = [];
  let formerNames: ReadonlySet<string> = new Set();
  let isComplete = false;
  let failure: string | null = null;
  return {
    hosts: () => hosts,
    removed: () => removed,
    isFormerName: (id) => formerNames.has(id) && !hosts.has(id),
    async deletedOf(ids) {
      const deleted = new Set<string>();
      for (let from = 0; from < ids.length; from += patternsMax)
        for (const { hostId, state } of (await fetchHosts(ids.slice(from, from + patternsMax))).hosts)
          if (state === 'retired' || state === 'removed') deleted.add(hostId);
      return deleted;
    },
    isComplete: () => isComplete,
    current() {
      if (failure !== null) throw unavailable(`the hosts cannot be listed: ${failure}`);
      return hosts;
    },
    async refresh() {
      try {
        const answer = await fetchHosts([]);
        const all = withLeavingNodes(answer.hosts).map((host) => withDeletedMachine(host, names));
        const listed = new Map<string, HostAnswer>();
        for (const host of all) if (host.state !== 'removed') listed.set(host.hostId, host);
        hosts = listed;
        formerNames = new Set(all.flatMap((host) => host.formerNames ?? []));
        removed = all.filter(({ state }) => state === 'removed');
        [isComplete, failure] = [answer.complete, null];
        report(answer.reason);
      } catch (error) {
        hosts = new Map([...hosts].map(([id, host]) => [id, { ...host, current: false }]));
        [isComplete, failure] = [false, describeError(error)];
        report(failure);
      }
    },
  };
}
