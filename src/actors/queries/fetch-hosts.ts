// Fetches the list of hosts from the brokers. If a shard has no quorum, or no broker responds, the last known state is returned and marked.
import { VedetteError } from '../../core/errors.ts';
import { jobsFromProto } from '../../core/host-jobs.ts';
import { vedette } from '../../core/proto.ts';
import { countText } from '../../core/units.ts';
import { listFromProto } from '../../core/services/host-service.ts';
import { fromTimestamp } from './timestamps.ts';
import type { QueryPool } from '../api/query-client.ts';
import type { Json } from '../api/table/json.ts';

const PAGE_HOSTS = 1_000;
const { LINEARIZABLE, EVENTUAL } = vedette.v1.Consistency;

export type HostsAnswer = Json<'HostList'>;
export type HostAnswer = Json<'Host'>;

function hostJson(host: vedette.v1.IHost, current: boolean): HostAnswer {
  return {
    hostId: host.hostId ?? '',
    kind: host.kind === 'target' ? 'target' : 'host',
    state: host.state ?? '',
    stateSince: fromTimestamp(host.stateSince),
    current,
    labels: host.labels ?? {},
    firstSeen: fromTimestamp(host.firstSeen) ?? 0,
    lastSeen: fromTimestamp(host.lastSeen) ?? 0,
    shard: host.shard ?? 0,
    owner: host.owner ?? '',
    clockSkewMs: host.clockSkewMs ?? 0,
    rejection: host.rejection ?? '',
    jobs: jobsFromProto(host.jobs ?? []),
    ...listFromProto(host),
    ...(host.agentVersion ? { agentVersion: host.agentVersion } : {}),
    duplicates: (host.duplicates ?? []).map(({ agentId, address }) => ({
      agentId: agentId ?? '',
      address: address ?? '',
    })),
  };
}

interface HostList {
  readonly hosts: readonly vedette.v1.IHost[];
  /** The shards whose hosts are missing. */
  readonly missing: ReadonlySet<number>;
  readonly reason: string;
}

/**
 * @returns a function that fetches the given hosts, or all for an empty list. If no broker responds, it uses the last list of all hosts,
 * and rejects if there is none.
 */
export function createFetchHosts(pool: QueryPool): (hostIds: string[]) => Promise<HostsAnswer> {
  /** The last list of all hosts. */
  let lastHosts: readonly HostAnswer[] = [];

  /** Fetches all pages. A linearizable read stops at the first incomplete page. */
  async function fetchPages(hostIds: string[], consistency: vedette.v1.Consistency): Promise<HostList> {
    const hosts: vedette.v1.IHost[] = [];
    let pageToken = '';
    do {
      const request = { hostIds, limit: PAGE_HOSTS, pageToken, consistency };
      const page = await pool.call((client, deadlineMs) => client.listHosts(request, { deadlineMs }));
      hosts.push(...page.hosts);
      if (!page.complete && consistency === LINEARIZABLE)
        return { hosts, missing: new Set(page.missingShards), reason: page.incompleteReason };
      pageToken = page.nextPageToken;
    } while (pageToken !== '');
    return { hosts, missing: new Set(), reason: '' };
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
    const agreed = await fetchPages(hostIds, LINEARIZABLE);
    const { missing } = agreed;
    if (missing.size === 0)
      return { hosts: agreed.hosts.map((host) => hostJson(host, true)), complete: true, reason: '' };
    const [{ hosts }, reason] = await Promise.all([fetchPages(hostIds, EVENTUAL), explainMissing(agreed.reason)]);
    return { hosts: hosts.map((host) => hostJson(host, !missing.has(host.shard ?? 0))), complete: false, reason };
  }

  return async (hostIds) => {
    try {
      const answer = await list(hostIds);
      if (hostIds.length === 0) lastHosts = answer.hosts;
      return answer;
    } catch (error) {
      if (!(error instanceof VedetteError) || error.code !== 'UNAVAILABLE' || lastHosts.length === 0) throw error;
      const matching = lastHosts.filter(({ hostId }) => hostIds.length === 0 || hostIds.includes(hostId));
      return { hosts: matching.map((host) => ({ ...host, current: false })), complete: false, reason: error.message };
    }
  };
}
