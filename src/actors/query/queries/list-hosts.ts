// Lists the hosts of all shards, sorted by id, page by page. Each broker gets one request for all shards that it leads. With eventual
// consistency, the reader's copy or any replica may answer instead. Shards that could not be read are tried again until the deadline, and then reported
// as missing.
import { listToProto } from '../../../core/data/model/host-service.ts';
import { invalidArgument } from '../../../core/base/errors.ts';
import type { HostRecord } from '../../../core/data/model/frame.ts';
import { agentsToProto } from '../../../core/data/model/host-codec.ts';
import { jobsToProto } from '../../../core/data/model/host-jobs.ts';
import { type BrokerId, type HostId, type Millis, parseHostId, type ShardId } from '../../../core/base/ids.ts';
import { isLeaving } from '../../../core/host/kubernetes/leaving.ts';
import { limits } from '../../../core/base/limits.ts';
import { learnHosts, matchHosts } from '../../../core/data/model/own-hosts.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import { shortList } from '../../../core/base/text/units.ts';
import { type HostNames, NO_NAMES } from '../../../core/features/names/host-names.ts';
import { endByRenaming, renamingOf } from '../../../core/features/names/renames.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { runWork } from '../../../streams/run-work.ts';
import { withTimeout } from '../../../streams/time/with-timeout.ts';
import type { Directory } from '../../cluster/shard/directory.ts';
import type { Reader } from '../reader/reader.ts';
import { lastSeenOf, type Shard } from '../../cluster/shard/shard.ts';
import { checkPatterns, isEventual } from './check-request.ts';
import { digestOf } from './host-digests.ts';
import { markWithNames, otherNamesOf } from './other-names.ts';
import { decodePageToken, encodePageToken } from './page-token.ts';
import { isTransient, type ReachShard } from './reach-shard.ts';
import { toTimestamp } from './timestamps.ts';

interface Listing {
  readonly matches: (host: string) => boolean;
  readonly patterns: readonly string[];
  readonly shards: readonly ShardId[];
  /** True if any replica may answer. */
  readonly eventual: boolean;
  readonly limit: number;
  /** The last host of the previous page. */
  readonly afterHost: string;
  /** The part of the request that is the same for all pages. */
  readonly identity: string;
  readonly wantsMarks: boolean;
  readonly wantsDigests: boolean;
  readonly names: HostNames;
}

interface Found {
  readonly record: HostRecord;
  readonly shard: Shard;
}

/** The result of one broker: its first hosts, whether there are more, and the shards that it could not read. */
interface Part {
  readonly hosts: readonly vedette.v1.IHost[];
  readonly more: boolean;
  /** The next page starts after this host. If it is not set, the next page starts after the last of `hosts`. */
  readonly through?: string | undefined;
  readonly missing: readonly ShardId[];
  readonly digests?: vedette.v1.IShardDigest[];
}

const { hostsMax, listMs, attemptMs, removedListedMs } = limits.queries;
/** The number of missing shards that a message lists. */
const NAMED_MAX = 8;

/** @throws VedetteError INVALID_ARGUMENT that names the field. */
function parseListing(request: vedette.v1.ListHostsRequest, directory: Directory, names: HostNames): Listing {
  checkPatterns(request.hostIds, 'host_ids');
  if (request.limit > hostsMax)
    throw invalidArgument('limit', `limit must be at most ${hostsMax}, not ${request.limit}; use page_token for more`);
  for (const shard of request.shards) {
    if (shard >= directory.shardCount)
      throw invalidArgument('shards', `there is no shard ${shard}; the shards are 0 to ${directory.shardCount - 1}`);
  }
  const identity = JSON.stringify(request.hostIds);
  return {
    matches: matchHosts(request.hostIds),
    patterns: request.hostIds,
    shards: request.shards.length > 0 ? [...new Set(request.shards)] : shardsOf(request.hostIds, directory),
    eventual: isEventual(request.consistency),
    limit: request.limit === 0 ? hostsMax : request.limit,
    afterHost: request.pageToken === '' ? '' : decodePageToken(request.pageToken, identity),
    identity,
    wantsMarks: request.wantsMarks,
    wantsDigests: request.wantsDigests,
    names,
  };
}

/** Deleted (`retired`) hosts, former names, and targets that were removed a while ago, are listed only if they are requested by name. */
function shouldList(record: HostRecord, { patterns, names }: Listing, now: Millis): boolean {
  const { host, state, stateSinceMs = 0 } = record;
  // A node that has left must excuse the jobs of its pods for as long as `job-silent` could begin for them.
  const listedMs = isLeaving(record) ? limits.jobs.beginsWithinMs : removedListedMs;
  const isGone = state === 'retired' || (state === 'removed' && now - stateSinceMs >= listedMs);
  return (
    (!isGone && (renamingOf(names, record) ?? endByRenaming(names, record)) === undefined) || patterns.includes(host)
  );
}

const listedIn = ({ hosts }: Shard, listing: Listing, now: Millis): HostRecord[] =>
  [...hosts.values()].filter(
    (record) => record.host > listing.afterHost && listing.matches(record.host) && shouldList(record, listing, now),
  );

/** The shards to read. Names without a glob need only their own shards. @param parse gives the id for a name. */
export function shardsOf(
  patterns: readonly string[],
  { shardCount, shardOf }: Directory,
  parse = parseHostId,
): ShardId[] {
  if (patterns.length === 0 || patterns.some((pattern) => /[*?]/.test(pattern)))
    return Array.from({ length: shardCount }, (_, shard) => shard);
  return [...new Set(patterns.map((name) => shardOf(parse(name, 'host_ids'))))];
}

function hostMessage(
  directory: Directory,
  record: HostRecord,
  owner: BrokerId | null,
  { names }: Listing,
): vedette.v1.IHost {
  const { host, state, labels, firstSeenMs, lastSeenMs, stateSinceMs, clockSkewMs, duplicates } = record;
  // The copy in Redis has neither jobs nor services.
  const own = directory.shards.get(directory.shardOf(host))?.hosts.get(host) ?? record;
  return {
    hostId: host,
    kind: record.kind ?? 'host',
    state,
    labels: { ...labels },
    firstSeen: toTimestamp(firstSeenMs),
    lastSeen: toTimestamp(lastSeenMs),
    shard: directory.shardOf(host),
    owner: owner ?? '',
    clockSkewMs,
    duplicates: agentsToProto(duplicates ?? []),
    rejection: record.rejection ?? '',
    ...reportedOf(own),
    ...(stateSinceMs === undefined ? {} : { stateSince: toTimestamp(stateSinceMs) }),
    lastHeartbeatMs: Math.floor(own.lastSeenMs),
    ...otherNamesOf(names, own),
  };
}

function replicaMessage(
  directory: Directory,
  { record, shard }: Found,
  listing: Listing,
  now: Millis,
): vedette.v1.IHost {
  const lastSeenMs = lastSeenOf(shard, record.host, now);
  const message = hostMessage(directory, { ...record, lastSeenMs }, shard.raft.status.leader, listing);
  if (listing.wantsMarks) message.mark = markWithNames(listing.names, record);
  return message;
}

export interface ListHostsPorts {
  readonly directory: Directory;
  readonly clock: Clock;
  readonly reach: ReachShard;
  readonly reader: Reader;
  readonly names?: HostNames;
}

export interface ListHosts {
  /**
   * If some shards cannot be read, the response is incomplete. A request that another broker has `forwarded` is answered only from the
   * replicas here.
   * @throws VedetteError INVALID_ARGUMENT
   */
  list(request: vedette.v1.ListHostsRequest, forwarded: boolean): Promise<vedette.v1.IListHostsResponse>;
}

export function createListHosts({ directory, clock, reach, reader, names = NO_NAMES }: ListHostsPorts): ListHosts {
  const markOf = (record: HostRecord) => markWithNames(names, record);

  /** The shards that can be read on this broker. */
  async function readable(shards: readonly ShardId[], eventual: boolean): Promise<Shard[]> {
    const replicas = shards.flatMap((shard) => directory.shards.get(shard) ?? []);
    return eventual ? replicas : reach.confirmed(replicas);
  }

  async function listLocal(listing: Listing, shards: readonly ShardId[]): Promise<Part> {
    const read = await readable(shards, listing.eventual);
    await runWork(
      learnHosts(listing.patterns, () => read.flatMap(({ hosts }) => [...hosts.keys()])),
      clock,
    );
    const now = clock.now();
    const missing = shards.filter((shard) => !read.some(({ id }) => id === shard));
    if (listing.wantsDigests) {
      const digests = read.map((shard) => digestOf(shard, listedIn(shard, listing, now), now, markOf));
      return { hosts: [], more: false, missing, digests };
    }
    const found = read.flatMap((shard) => listedIn(shard, listing, now).map((record) => ({ record, shard })));
    found.sort((a, b) => (a.record.host < b.record.host ? -1 : 1));
    const hosts = found.slice(0, listing.limit).map((one) => replicaMessage(directory, one, listing, now));
    return { hosts, more: found.length > listing.limit, missing };
  }

  async function askBroker(
    broker: BrokerId,
    listing: Listing,
    request: vedette.v1.ListHostsRequest,
    shards: ShardId[],
  ): Promise<Part> {
    const client = directory.client(broker);
    if (client === null) return { hosts: [], more: false, missing: shards };
    const { consistency, pageToken, wantsMarks, wantsDigests } = request;
    const ask = { hostIds: [...listing.patterns], limit: listing.limit, pageToken, consistency, shards };
    try {
      const deadlineMs = attemptMs + directory.slackMs();
      const answer = client.listHosts({ wantsMarks, wantsDigests, ...ask }, { forwarded: true, deadlineMs });
      const { hosts, nextPageToken, missingShards, digests } = await withTimeout(
        clock,
        deadlineMs,
        `no response from ${broker}`,
        answer,
      );
      return { hosts, more: nextPageToken !== '', missing: missingShards, digests };
    } catch (error) {
      if (!isTransient(error)) throw error;
      return { hosts: [], more: false, missing: shards };
    }
  }

  /** Returns the shards to request from each broker in this attempt. The key is null for shards without a known broker. */
  function chooseBrokers(
    shards: readonly ShardId[],
    eventual: boolean,
    attempt: number,
  ): Map<BrokerId | null, ShardId[]> {
    const shardsByBroker = new Map<BrokerId | null, ShardId[]>();
    for (const shard of shards) {
      const isLocal = eventual && directory.shards.has(shard);
      const broker = isLocal ? directory.self : eventual ? reach.replica(shard, attempt) : reach.leader(shard, attempt);
      shardsByBroker.set(broker, [...(shardsByBroker.get(broker) ?? []), shard]);
    }
    return shardsByBroker;
  }

  async function gather(listing: Listing, request: vedette.v1.ListHostsRequest): Promise<Part> {
    const until = clock.monotonic() + listMs + directory.slackMs();
    const parts: Part[] = [];
    let missing = listing.shards;
    for (let attempt = 0; missing.length > 0; attempt++) {
      if (attempt > 0) {
        if (clock.monotonic() >= until) break;
        await reach.pause();
      }
      const answers = await Promise.all(
        [...chooseBrokers(missing, listing.eventual, attempt)].map(async ([broker, shards]) => {
          if (broker === null) return { hosts: [], more: false, missing: shards };
          return broker === directory.self ? listLocal(listing, shards) : askBroker(broker, listing, request, shards);
        }),
      );
      parts.push(...answers);
      missing = answers.flatMap((part) => part.missing);
    }
    const hosts = parts.flatMap((part) => part.hosts);
    hosts.sort((a, b) => ((a.hostId ?? '') < (b.hostId ?? '') ? -1 : 1));
    const more = hosts.length > listing.limit || parts.some((part) => part.more);
    return {
      hosts: hosts.slice(0, listing.limit),
      more,
      missing,
      digests: parts.flatMap((part) => part.digests ?? []),
    };
  }

  /** Null if the replicas must be asked. */
  async function fromReader(listing: Listing): Promise<Part | null> {
    const { eventual, shards, matches, afterHost, limit } = listing;
    const replicas = shards.flatMap((shard) => directory.shards.get(shard) ?? []);
    if (!eventual || listing.wantsMarks || listing.wantsDigests || replicas.length < shards.length) return null;
    const wanted = (host: HostId) => host > afterHost && matches(host) && shards.includes(directory.shardOf(host));
    const found = await reader.hosts(replicas, wanted, limit + 1);
    if (found === null) return null;
    const page = found.slice(0, limit);
    const hosts = page
      .filter((record) => shouldList(record, listing, clock.now()))
      .map((record) => hostMessage(directory, record, directory.leaderOf(directory.shardOf(record.host)), listing));
    return { hosts, more: found.length > limit, through: page.at(-1)?.host, missing: [] };
  }

  return {
    async list(request, forwarded) {
      const listing = parseListing(request, directory, names);
      const {
        hosts,
        more,
        through,
        missing,
        digests = [],
      } = forwarded
        ? await listLocal(listing, listing.shards)
        : ((await fromReader(listing)) ?? (await gather(listing, request)));
      return {
        hosts: [...hosts],
        ...(listing.wantsDigests && { digests }),
        nextPageToken: more
          ? encodePageToken(listing.identity, through ?? hosts.at(-1)?.hostId ?? listing.afterHost)
          : '',
        complete: missing.length === 0,
        incompleteReason: missing.length === 0 ? '' : missingReason(missing),
        missingShards: [...missing].sort((a, b) => a - b),
      };
    },
  };
}

export function missingReason(missing: readonly ShardId[]): string {
  const sorted = [...missing].sort((a, b) => a - b);
  return `no leader with a quorum responds for ${sorted.length === 1 ? 'shard' : 'shards'} ${shortList(sorted, NAMED_MAX)}`;
}

const reportedOf = ({ jobs = [], agentVersion = '', ...found }: Partial<HostRecord>): vedette.v1.IHost => ({
  jobs: jobsToProto(jobs),
  ...listToProto(found),
  agentVersion,
});
