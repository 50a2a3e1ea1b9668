// The feeds of one subscription. Each shard with a replica on this broker has its own feed. The other shards come as streams from other
// brokers; shards that are opened together at one broker share a stream. If a feed breaks, machines/subscription.ts decides when to open
// another one, at the next replica.
import { NOT_BEGUN, encodeCursor } from '../../../core/data/cluster/cursor.ts';
import { unavailable, type VedetteError } from '../../../core/base/errors.ts';
import type { BrokerId, ClusterId, LogIndex, Millis, ShardId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import type { Clock, Timer } from '../../../streams/time/clock.ts';
import type { Directory } from '../../cluster/shard/directory.ts';
import type { SchemaCache } from '../../cluster/shard/schemas.ts';
import type { ShardReaders } from '../../cluster/shard/shard-readers.ts';
import type { Reader } from '../reader/reader.ts';
import type { Feed, Positions } from './feed.ts';
import { LocalFeed } from './local-feed.ts';
import { RemoteFeed } from './remote-feed.ts';
import type { Selection } from './selection.ts';

export interface Feeds {
  readonly all: readonly Feed[];
  forShards(shards: readonly ShardId[]): readonly Feed[];
  /** True if some shard has no feed at the moment. */
  readonly missing: boolean;
  /** Opens feeds for the shards that have none. */
  open(): void;
  /** Call this when replicas were added to or removed from this broker. */
  layoutChanged(): void;
  close(): void;
}

export interface FeedsPorts {
  readonly directory: Directory;
  readonly cluster: ClusterId;
  readonly readers: ShardReaders;
  readonly schemas: SchemaCache;
  readonly clock: Clock;
  readonly shards: readonly ShardId[];
  /** True if the request comes from another broker. Then only local replicas are used. */
  readonly forwarded: boolean;
  readonly request: vedette.v1.SubscribeRequest;
  readonly selection: Selection;
  readonly reader: Pick<Reader, 'frames'>;
  readonly positions: Positions;
  /** The start time for shards without a position; null: from now on. */
  readonly sinceMs: Millis | null;
  /** For each shard, the last entry to deliver; null if the subscription has no end. */
  readonly until: readonly LogIndex[] | null;
  /** Called when a feed may have new rows. */
  readonly ready: () => void;
  /** Called when the start position of a remote feed is known. */
  readonly answered: () => void;
  /** Called when a shard has lost its feed, or could not get one. */
  readonly broken: () => void;
  /** Called if this broker cannot serve the subscription. */
  readonly failed: (error: VedetteError) => void;
}

export function createFeeds(ports: FeedsPorts): Feeds {
  const { directory, cluster, clock, shards, positions, ready } = ports;
  let feeds: readonly Feed[] = [];
  const feedByShard = new Map<ShardId, Feed>();
  /** For each shard, how often its stream from another broker has broken. Each new attempt uses the next replica. */
  const failures = new Map<ShardId, number>();
  const { hostIds, metrics, labelFilters, maxRateHz, events, delivery } = ports.request;
  const untilCursor = ports.until === null ? '' : ports.request.untilCursor;
  const params = { hostIds, metrics, labelFilters, maxRateHz, events, delivery, untilCursor };
  const openedMs = clock.now();
  let everOpened = false;
  let readFailures = 0;
  let retry: Timer | null = null;
  let closed = false;

  function add(feed: Feed): void {
    feeds = [...feeds, feed];
    for (const shard of feed.shards) feedByShard.set(shard, feed);
  }

  function remove(feed: Feed): void {
    feed.close();
    feeds = feeds.filter((other) => other !== feed);
    for (const shard of feed.shards) if (feedByShard.get(shard) === feed) feedByShard.delete(shard);
  }

  function openLocal(shard: ShardId): boolean {
    const feed = LocalFeed.open(shard, {
      ...ports,
      events,
      // A feed that opens later still starts at the start of the subscription.
      sinceMs: everOpened ? (ports.sinceMs ?? openedMs) : ports.sinceMs,
      until: ports.until?.[shard] ?? Number.POSITIVE_INFINITY,
      ready: () => {
        readFailures = 0;
        ready();
      },
      readFailed,
    });
    if (feed !== null) add(feed);
    return feed !== null;
  }

  function readFailed(error: Error): void {
    if (++readFailures >= limits.subscriptions.readFailuresMax)
      return ports.failed(unavailable(`the log cannot be read here: ${error.message}`));
    retry ??= clock.after(limits.subscriptions.readRetryMs, () => {
      retry = null;
      ready();
    });
  }

  /** The next replica to try. Connected brokers come first. */
  function chooseBroker(shard: ShardId): BrokerId | null {
    const states = new Map(directory.brokers.map(({ id, state }) => [id, state]));
    const replicas = directory.replicasOf(shard).filter((id) => directory.client(id) !== null);
    const up = replicas.filter((id) => states.get(id) === 'up');
    const order = [...up, ...replicas.filter((id) => !up.includes(id))];
    return order[(failures.get(shard) ?? 0) % Math.max(1, order.length)] ?? null;
  }

  function openRemote(broker: BrokerId, group: readonly ShardId[]): void {
    const client = directory.client(broker);
    if (client === null) return;
    let feed: RemoteFeed | null = null;
    feed = new RemoteFeed({
      broker,
      client,
      cluster,
      schemas: ports.schemas,
      shards: group,
      request: { ...params, ...beginning(group) },
      positions,
      ready,
      answered: ports.answered,
      broken: () => {
        if (feed !== null) remove(feed);
        for (const shard of group) failures.set(shard, (failures.get(shard) ?? 0) + 1);
        ports.broken();
      },
    });
    if (!feed.closed) add(feed);
  }

  /** The start of a remote feed: now for a new subscription without a start time; otherwise a cursor with the current positions. */
  function beginning(group: readonly ShardId[]): Pick<vedette.v1.ISubscribeRequest, 'cursor' | 'backfillMs'> {
    const begun = group.some((shard) => (positions.indexes[shard] ?? NOT_BEGUN) !== NOT_BEGUN);
    if (!everOpened && !begun && ports.sinceMs === null) return { cursor: '', backfillMs: 0 };
    const coveredMs = Math.min(...group.map((shard) => positions.stamps[shard] ?? openedMs));
    return { cursor: encodeCursor(cluster, { control: 0, coveredMs, shards: positions.indexes }), backfillMs: 0 };
  }

  return {
    get all() {
      return feeds;
    },
    forShards(shardIds) {
      const found = new Set<Feed>();
      for (const shard of shardIds) {
        const feed = feedByShard.get(shard);
        if (feed !== undefined) found.add(feed);
      }
      return [...found];
    },
    get missing() {
      return feedByShard.size < shards.length;
    },
    open() {
      if (closed) return;
      const groups = new Map<BrokerId, ShardId[]>();
      let unserved = 0;
      for (const shard of shards) {
        if (feedByShard.has(shard) || openLocal(shard)) continue;
        if (ports.forwarded) return ports.failed(unavailable(`${directory.self} holds no replica of shard ${shard}`));
        const broker = chooseBroker(shard);
        if (broker === null) unserved++;
        else groups.set(broker, [...(groups.get(broker) ?? []), shard]);
      }
      for (const [broker, group] of groups) openRemote(broker, group);
      everOpened = true;
      if (unserved > 0) ports.broken();
    },
    layoutChanged() {
      const gone = feeds.filter(
        (feed) => feed instanceof LocalFeed && directory.shards.get(feed.shard.id) !== feed.shard,
      );
      for (const feed of gone) remove(feed);
      if (gone.length > 0) ports.broken();
    },
    close() {
      closed = true;
      retry?.cancel();
      for (const feed of feeds) remove(feed);
    },
  };
}
