// One subscription. It takes rows from its feeds (feed.ts), and sends them with a cursor from which the subscriber can continue. The chart
// (machines/subscription.ts) decides what can be sent.
//
//   feeds ───items───▶ responses of limited size ──▶ sink                       EVERY, and LATEST while it keeps up and has no maximum rate
//                └───▶ the newest rows of each host ──▶ response ──▶ sink       LATEST if it lags, or has a maximum rate
import { Subscription } from 'rxjs';
import { NOT_BEGUN } from '../../../core/data/cluster/cursor.ts';
import { VedetteError } from '../../../core/base/errors.ts';
import type { ClusterId, Millis, ShardId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import { sizeText } from '../../../core/base/text/units.ts';
import {
  type SubscriptionEffect,
  type SubscriptionEvent,
  subscriptionMachine,
} from '../../../machines/subscription.ts';
import { consume } from '../../../streams/channel.ts';
import type { Timer } from '../../../streams/time/clock.ts';
import { backoffDelay } from '../../../streams/time/backoff.ts';
import { runMachine, type Untimed } from '../../../streams/charts/run-machine.ts';
import type { Sink } from '../../../streams/sink.ts';
import type { Directory } from '../../cluster/shard/directory.ts';
import type { ClusterEvents } from '../../cluster/control/cluster-events.ts';
import type { SchemaCache } from '../../cluster/shard/schemas.ts';
import type { ShardReaders } from '../../cluster/shard/shard-readers.ts';
import type { Reader } from '../reader/reader.ts';
import { createClusterFeed, noClusterFeed } from './cluster-feed.ts';
import { createConflation } from './conflation.ts';
import { createPositions, type Feed } from './feed.ts';
import { createFeeds } from './feeds.ts';
import { createNewestRows } from './newest-rows.ts';
import { createOutgoing } from './outgoing.ts';
import { checkSubscribeRequest } from './request.ts';
import { createPump } from './pump.ts';
import type { Selections } from './selection.ts';
import type { ActorPorts } from '../../../streams/actor-ports.ts';

export interface SubscriptionPorts extends ActorPorts {
  /** BROKER/subscription/N. */
  readonly machineId: string;
  readonly request: vedette.v1.SubscribeRequest;
  readonly sink: Sink<vedette.v1.ISubscribeResponse>;
  /** True if the request comes from another broker. Then only local replicas are used. */
  readonly forwarded: boolean;
  readonly directory: Directory;
  readonly cluster: ClusterId;
  readonly readers: ShardReaders;
  readonly reader: Pick<Reader, 'frames'>;
  readonly selections: Selections;
  readonly schemas: SchemaCache;
  readonly clusterEvents: ClusterEvents;
  /** How far back a subscription without a cursor can start. */
  readonly backfillMaxMs: Millis;
  /** Called once, perhaps before `openSubscription` has returned. */
  readonly ended: () => void;
}

const bounds = limits.subscriptions;
type ChartEvent = Untimed<SubscriptionEvent>;

/** @throws VedetteError INVALID_ARGUMENT that names the field. */
export function openSubscription(ports: SubscriptionPorts): { close(error: VedetteError): void } {
  const { request, sink, directory, cluster, readers, clock } = ports;
  const options = checkSubscribeRequest(request, cluster, directory);
  const { selection, release } = ports.selections.acquire(request.hostIds, request.metrics, request.labelFilters);
  const isLatest = !options.every;
  const began = clock.now();
  const { sinceMs, startGap } = beginning(options, began, ports.backfillMaxMs);
  const positions = createPositions(directory.shardCount, sinceMs ?? began - bounds.skewMs);
  for (const shard of options.shards) positions.indexes[shard] = options.cursor?.shards[shard] ?? NOT_BEGUN;
  const conflation = createConflation(options.rateHz);
  const clusterFeed =
    options.events && !ports.forwarded ? createClusterFeed(ports.clusterEvents.all, options, sinceMs) : noClusterFeed;
  const listeners = new Subscription();
  const pump = createPump({ clock, turn, isOver: () => ended });
  const out = createOutgoing({
    sink,
    cluster,
    options,
    positions,
    clusterFeed,
    conflation,
    began,
    sinceMs,
    clock,
    onIdle: pump.run,
    isSinkFull,
    onFull() {
      pump.pause();
      tell({ type: 'sink.full' });
    },
  });
  if (startGap !== null) out.draft.addGap(startGap);
  const newest = createNewestRows({
    conflation,
    out,
    clock,
    shardOf: (host) => directory.shardOf(host),
    positionIn: (shard) => positions.indexes[shard] ?? NOT_BEGUN,
    isCatchingUp(isThinned) {
      const state = machine.snapshot.value;
      // The backfill of another broker may arrive when everything else is live.
      return state === 'backfilling' || state === 'resuming' || (isThinned && state === 'live');
    },
    isSinkFull,
    isOver: () => ended,
    onDue: pump.run,
  });
  /** The shards with new entries; null if any may have some. */
  let scope: readonly ShardId[] | null = null;
  let allCheckedAt = Number.NEGATIVE_INFINITY;
  /** The feed to start with. It changes, so that all feeds get their turn. */
  let firstFeed = 0;
  let retry: Timer | null = null;
  let closeError: VedetteError | undefined;
  let ended = false;

  const feeds = createFeeds({
    ...ports,
    shards: options.shards,
    selection,
    positions,
    sinceMs,
    until: options.until?.shards ?? null,
    ready: pump.run,
    answered: () => tell({ type: 'feed.answered' }),
    broken: () => tell({ type: 'feed.broken' }),
    failed: end,
  });
  const machine = runMachine<typeof subscriptionMachine, SubscriptionEffect>(subscriptionMachine, {
    id: ports.machineId,
    kind: 'subscription',
    input: {
      latest: isLatest,
      resumes: options.cursor !== null,
      openTimeoutMs: bounds.openTimeoutMs,
      catchUpTimeoutMs: bounds.catchUpTimeoutMs,
    },
    clock,
    inspector: ports.inspector,
    // The first effect, `openFeeds`, comes while the chart starts and cannot take events yet. It is carried out at the end of this function.
    onEffect: (effect, event) => {
      if (event !== null) carryOut(effect);
    },
  });

  function tell(event: ChartEvent): void {
    machine.send({ ...event, at: clock.monotonic() });
  }

  function carryOut(effect: SubscriptionEffect): void {
    switch (effect.type) {
      case 'openFeeds':
        return openFeeds();
      case 'feed':
        return pump.run();
      case 'scheduleRetry':
        return scheduleRetry(effect.params.failures);
      case 'endStream':
        return finish();
    }
  }

  function openFeeds(): void {
    feeds.open();
    pump.run();
  }

  function scheduleRetry(attempt: number): void {
    const { retryBaseMs: baseMs, retryMaxMs: maxMs } = bounds;
    retry ??= clock.after(backoffDelay(attempt, { baseMs, maxMs }, ports.random), () => {
      retry = null;
      tell({ type: 'retry.due' });
    });
  }

  /** Called when entries were applied in these shards. A live subscription checks only these, except for an occasional check of all. */
  function checkShards(shards: readonly ShardId[]): void {
    const quick = machine.snapshot.value === 'live' && clock.monotonic() - allCheckedAt < bounds.checkEveryMs;
    if (quick && pump.isIdle()) scope = shards;
    pump.run();
    scope = null;
  }

  /** Returns the number of bytes that were taken. */
  function turn(): number {
    const shards = scope;
    scope = null;
    if (machine.snapshot.value === 'opening') {
      openIfReady();
      return 0;
    }
    const lagging = machine.snapshot.value === 'lagging';
    const all = shards === null ? feeds.all : feeds.forShards(shards);
    if (shards === null) allCheckedAt = clock.monotonic();
    if (!isSinkFull()) for (const event of clusterFeed.take()) out.draft.addEvent(event);
    let bytes = 0;
    if (!isSinkFull() || (isLatest && lagging)) {
      bytes = isLatest && (lagging || options.rateHz > 0) ? conflate(all) : passOn(all);
      readMore(all);
    }
    if (!ended) reportProgress(all);
    if (options.until !== null && isDelivered()) end();
    return bytes;
  }

  /** True if everything up to the requested end was delivered. */
  function isDelivered(): boolean {
    const isTaken = !feeds.missing && clusterFeed.ended && feeds.all.every((feed) => feed.ended);
    return isTaken && conflation.size === 0 && out.draft.empty;
  }

  function isSinkFull(): boolean {
    return machine.snapshot.context.isSinkFull;
  }

  function openIfReady(): void {
    const all = feeds.all;
    if (feeds.missing || !all.every(({ answered }) => answered)) return;
    tell({ type: 'opened', behind: all.some(({ caughtUp }) => !caughtUp) });
  }

  function rotate(all: readonly Feed[]): readonly Feed[] {
    if (all.length < 2) return all;
    firstFeed = (firstFeed + 1) % Math.max(1, all.length);
    return firstFeed === 0 ? all : [...all.slice(firstFeed), ...all.slice(0, firstFeed)];
  }

  /** Delivers all rows in order, while the subscriber has room. */
  function passOn(all: readonly Feed[]): number {
    let bytes = 0;
    let room = true;
    for (const feed of rotate(all)) {
      for (let item = feed.peek(); item !== null && room && bytes < bounds.turnBytes; item = feed.peek()) {
        if (!out.draft.empty && out.draft.bytes + item.bytes > bounds.responseBytes) room = out.deliver();
        if (!room || ended) break;
        out.draft.add(item);
        feed.take();
        bytes += item.bytes;
      }
    }
    if (bytes >= bounds.turnBytes) pump.requestTurn();
    if (room && !ended && (!out.draft.empty || !out.hasResponded)) out.deliver();
    return bytes;
  }

  /** Keeps the newest rows of each host, even if the subscriber is full, and delivers them while it has room. */
  function conflate(all: readonly Feed[]): number {
    let bytes = 0;
    for (const feed of rotate(all)) {
      for (let item = feed.peek(); item !== null && bytes < bounds.turnBytes; item = feed.peek()) {
        newest.keep(item, feed.isThinned);
        feed.take();
        bytes += item.bytes;
      }
    }
    if (bytes >= bounds.turnBytes) pump.requestTurn();
    const buffered = all.reduce((sum, { waitingBytes }) => sum + waitingBytes, conflation.bytes);
    if (buffered > bounds.bufferedBytesMax) {
      end(
        new VedetteError(
          'RESOURCE_EXHAUSTED',
          `more than ${sizeText(bounds.bufferedBytesMax)} are waiting for this subscriber; select fewer hosts or metrics`,
        ),
      );
      return bytes;
    }
    newest.emit();
    return bytes;
  }

  function readMore(all: readonly Feed[]): void {
    let reading = all.filter((feed) => feed.reading).length;
    for (const feed of rotate(all)) {
      if (reading >= bounds.readsMax || ended) return;
      if (feed.reading || !feed.behind || feed.peek() !== null) continue;
      feed.readMore();
      if (feed.reading) reading++;
    }
  }

  /** Tells the chart when the subscription has caught up, or has fallen behind. */
  function reportProgress(all: readonly Feed[]): void {
    const state = machine.snapshot.value;
    if (state === 'live') {
      if (all.some(({ behind }) => behind)) tell({ type: 'overflow' });
      return;
    }
    if (state === 'opening' || (state === 'resuming' && feeds.missing)) return;
    if (conflation.size > 0 && options.rateHz === 0) return;
    if (all.every(({ caughtUp }) => caughtUp)) tell({ type: 'caughtUp', missing: feeds.missing });
  }

  function end(error?: VedetteError): void {
    closeError ??= error;
    tell({ type: 'closed' });
  }

  function finish(): void {
    if (ended) return;
    ended = true;
    retry?.cancel();
    newest.stop();
    out.stop();
    listeners.unsubscribe();
    feeds.close();
    release();
    machine.stop();
    sink.close(closeError);
    ports.ended();
  }

  listeners.add(readers.onNewEntries(checkShards));
  if (options.events) listeners.add(consume(ports.clusterEvents.changes, pump.run));
  listeners.add(consume(directory.changes, () => feeds.layoutChanged()));
  listeners.add(consume(sink.drained, () => tell({ type: 'sink.drained' })));
  listeners.add(consume(sink.closed, () => end()));
  if (!ended) openFeeds();
  return { close: end };
}

/** The start time for shards without a position (null: from now on), and the gap if the requested start is too long ago. */
function beginning(
  { cursor, backfillMs }: ReturnType<typeof checkSubscribeRequest>,
  now: Millis,
  backfillMaxMs: Millis,
): { readonly sinceMs: Millis | null; readonly startGap: vedette.v1.IGap | null } {
  if (cursor !== null) return { sinceMs: cursor.coveredMs, startGap: null };
  if (backfillMs === 0) return { sinceMs: null, startGap: null };
  const sinceMs = now - Math.min(backfillMs, backfillMaxMs);
  if (backfillMs <= backfillMaxMs) return { sinceMs, startGap: null };
  const reason = `subscriptions can start at most ${backfillMaxMs / 60_000} minutes ago`;
  return { sinceMs, startGap: { fromMs: now - backfillMs, toMs: sinceMs, reason } };
}
