// Fetches the list of hosts from the brokers. If a shard has no quorum, or no broker responds, the last known state is returned and marked.
import { hasCode } from '../../../core/base/errors.ts';
import { jobsFromProto } from '../../../core/data/model/host-jobs.ts';
import { vedette } from '../../../core/data/proto/proto.ts';
import { countText } from '../../../core/base/text/units.ts';
import { listFromProto } from '../../../core/data/model/host-service.ts';
import { compareDigests, type MarkedHost } from './host-digests.ts';
import { fromTimestamp } from './timestamps.ts';
import type { QueryPool } from '../../base/api/query-client.ts';
import type { Json } from '../../base/api/table/json.ts';

const PAGE_HOSTS = 1_000;
/** Fewer hosts are not worth a second request. The digests of more may not fit into one message. */
const DIGESTED = { min: 100, max: 30_000 };
const { LINEARIZABLE, EVENTUAL } = vedette.v1.Consistency;

export type HostsAnswer = Json<'HostList'>;
export type HostAnswer = Json<'Host'>;

function hostJson(host: vedette.v1.IHost): HostAnswer {
  return {
    hostId: host.hostId ?? '',
    kind: host.kind === 'target' ? 'target' : 'host',
    state: host.state ?? '',
    stateSince: fromTimestamp(host.stateSince),
    current: true,
    labels: host.labels ?? {},
    firstSeen: fromTimestamp(host.firstSeen) ?? 0,
    lastSeen: fromTimestamp(host.lastSeen) ?? 0,
    shard: host.shard ?? 0,
    owner: host.owner ?? '',
    clockSkewMs: host.clockSkewMs ?? 0,
    rejection: host.rejection ?? '',
    jobs: jobsFromProto(host.jobs ?? []),
    ...listFromProto({ ...host, directoryId: null }),
    ...(host.sameAs ? { sameAs: host.sameAs } : {}),
    ...(host.formerNames?.length ? { formerNames: host.formerNames } : {}),
    ...(host.exporters?.length ? { exporters: host.exporters } : {}),
    ...(host.writer ? { writer: host.writer } : {}),
    ...(host.agentVersion ? { agentVersion: host.agentVersion } : {}),
    duplicates: (host.duplicates ?? []).map(({ agentId, address }) => ({
      agentId: agentId ?? '',
      address: address ?? '',
    })),
  };
}

interface HostList {
  readonly hosts: readonly MarkedHost[];
  /** The shards whose hosts are missing. */
  readonly missing: ReadonlySet<number>;
  readonly reason: string;
}

const whole = (hosts: readonly MarkedHost[]): HostList => ({ hosts, missing: new Set(), reason: '' });

const lacking = ({ missingShards, incompleteReason }: vedette.v1.ListHostsResponse): HostList => ({
  hosts: [],
  missing: new Set(missingShards),
  reason: incompleteReason,
});

/**
 * @returns a function that fetches the given hosts, or all for an empty list. If no broker responds, it uses the last list of all hosts,
 * and rejects if there is none.
 */
export function createFetchHosts(pool: QueryPool): (hostIds: string[]) => Promise<HostsAnswer> {
  /** The last list of all hosts. */
  let known: readonly MarkedHost[] = [];

  const ask = (request: vedette.v1.IListHostsRequest) =>
    pool.call((client, deadlineMs) => client.listHosts(request, { deadlineMs }));

  /** Fetches all pages. A linearizable read stops at the first incomplete page. */
  async function fetchPages(hostIds: string[], consistency: vedette.v1.Consistency): Promise<HostList> {
    const hosts: MarkedHost[] = [];
    let pageToken = '';
    do {
      const page = await ask({ hostIds, limit: PAGE_HOSTS, pageToken, consistency, wantsMarks: true });
      hosts.push(...page.hosts.map((host) => ({ host: hostJson(host), mark: host.mark ?? 0 })));
      if (!page.complete && consistency === LINEARIZABLE) return lacking(page);
      pageToken = page.nextPageToken;
    } while (pageToken !== '');
    return whole(hosts);
  }

  /** Gives the same answer as `fetchPages` for all hosts. */
  async function fetchChanges(consistency: vedette.v1.Consistency): Promise<HostList> {
    const answer = await ask({ limit: 1, consistency, wantsDigests: true });
    if (!answer.complete && consistency === LINEARIZABLE) return lacking(answer);
    const { kept, changed } = compareDigests(known, answer.digests);
    for (let from = 0; from < changed.length; from += PAGE_HOSTS) {
      const ids = new Set(changed.slice(from, from + PAGE_HOSTS));
      const part = await fetchPages([...ids], consistency);
      if (part.missing.size > 0) return part;
      // A request by name also finds a host that has been deleted since the digest.
      kept.push(...part.hosts.filter(({ host }) => ids.has(host.hostId) && host.state !== 'retired'));
    }
    return whole(changed.length === 0 ? kept : kept.sort((a, b) => (a.host.hostId < b.host.hostId ? -1 : 1)));
  }

  async function read(hostIds: string[], consistency: vedette.v1.Consistency): Promise<HostList> {
    if (hostIds.length > 0) return fetchPages(hostIds, consistency);
    const hasDigests = known.length > DIGESTED.min && known.length < DIGESTED.max;
    const found = await (hasDigests ? fetchChanges(consistency) : fetchPages([], consistency));
    if (found.missing.size === 0) known = found.hosts;
    return found;
  }

  /** If the cluster has no quorum, that is the better explanation. */
  async function explainMissing(reason: string): Promise<string> {
    const { brokers } = await pool.call((client, deadlineMs) => client.listBrokers({}, { deadlineMs }));
    const up = brokers.filter(({ state }) => state === 'up').length;
    return 2 * up > brokers.length
      ? reason
      : `the cluster has no quorum: ${up} of ${countText(brokers.length, 'broker')} answer`;
  }

  async function list(hostIds: string[]): Promise<HostsAnswer> {
    const agreed = await read(hostIds, LINEARIZABLE);
    const { missing } = agreed;
    if (missing.size === 0) return { hosts: agreed.hosts.map(({ host }) => host), complete: true, reason: '' };
    const [{ hosts }, reason] = await Promise.all([read(hostIds, EVENTUAL), explainMissing(agreed.reason)]);
    const marked = hosts.map(({ host }) => (missing.has(host.shard) ? { ...host, current: false } : host));
    return { hosts: marked, complete: false, reason };
  }

  return async (hostIds) => {
    try {
      return await list(hostIds);
    } catch (error) {
      if (!hasCode(error, 'UNAVAILABLE') || known.length === 0) throw error;
      const matching = known.filter(({ host }) => hostIds.length === 0 || hostIds.includes(host.hostId));
      return {
        hosts: matching.map(({ host }) => ({ ...host, current: false })),
        complete: false,
        reason: error.message,
      };
    }
  };
}
