// One subscription: takes rows from its feeds, and sends them with a cursor from which the subscriber can continue. A feed reads the
// replica of a shard on this broker, or a stream from a broker that has one.
//
//   replica on this broker ───┬─▶ feeds ─▶ turns ─▶ delivery ─▶ sink ─▶ subscriber
//   stream of another broker ─┘     └────────┴─────────┴─────────┴─▶ inbox ─▶ chart (machines/subscription.ts) ─▶ open feeds, run the pump, retry, end
//
// The sink is the stream to the subscriber. A turn takes a bounded amount from the feeds, and the pump runs turns until nothing is left.
//
// When the leader of a shard dies, a row is delivered only once it is committed, by that leader or the next: a feed reads nothing else, and
// any replica will do. If a feed came from the dead broker, it breaks, and after a backoff the subscription opens one at another replica,
// after the last entry that it has taken. If this broker is the one that dies, the subscriber continues at another with its last cursor.
import { Subscription } from 'rxjs';
import type { VedetteError } from '../../../core/base/errors.ts';
import type { ClusterId, Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import {
  type SubscriptionEffect,
  type SubscriptionEvent,
  subscriptionMachine,
} from '../../../machines/subscription.ts';
import type { ActorPorts } from '../../../streams/actor-ports.ts';
import { Channel, consume } from '../../../streams/channel.ts';
import { type EffectTable, fromTable } from '../../../streams/charts/effect-table.ts';
import { runMachine, type Untimed } from '../../../streams/charts/run-machine.ts';
import type { Sink } from '../../../streams/sink.ts';
import { backoffDelay } from '../../../streams/time/backoff.ts';
import type { Timer } from '../../../streams/time/clock.ts';
import type { ClusterEvents } from '../../cluster/control/cluster-events.ts';
import type { Directory } from '../../cluster/shard/directory.ts';
import type { SchemaCache } from '../../cluster/shard/schemas.ts';
import type { ShardReaders } from '../../cluster/shard/shard-readers.ts';
import type { Reader } from '../reader/reader.ts';
import { createDelivery } from './delivery.ts';
import { createFeedTurns } from './feed-turns.ts';
import { createFeeds } from './feeds.ts';
import { createPump } from './pump.ts';
import { checkSubscribeRequest } from './request.ts';
import type { Selections } from './selection.ts';
import { subscriptionStart } from './start.ts';
import { subscriptionStatus } from './status.ts';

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

const { openTimeoutMs, catchUpTimeoutMs, retryBaseMs, retryMaxMs } = limits.subscriptions;

/** @throws VedetteError INVALID_ARGUMENT that names the field. */
export function openSubscription(ports: SubscriptionPorts): { close(error: VedetteError): void } {
  const { request, sink, directory, clock } = ports;
  const options = checkSubscribeRequest(request, ports.cluster, directory);
  const { selection, release } = ports.selections.acquire(request.hostIds, request.metrics, request.labelFilters);
  const start = subscriptionStart(options, clock.now(), ports.backfillMaxMs, directory.shardCount);
  const status = subscriptionStatus(() => chart.snapshot);
  const pump = createPump({ clock, turn: () => turns.next(), isOver: status.isOver });
  let closeError: VedetteError | undefined;

  // The inbox, and what feeds it.
  const inbox = new Channel<SubscriptionEvent>();
  const tell = (event: Untimed<SubscriptionEvent>) => inbox.next({ ...event, at: clock.monotonic() });
  const full = () => tell({ type: 'sink.full' });
  const delivery = createDelivery(ports, { options, start, status, pump, full, failed: close });
  const feeds = createFeeds({
    ...ports,
    shards: options.shards,
    selection,
    positions: start.positions,
    sinceMs: start.sinceMs,
    until: options.until?.shards ?? null,
    ready: pump.run,
    answered: () => tell({ type: 'feed.answered' }),
    broken: () => tell({ type: 'feed.broken' }),
    failed: close,
  });
  const turns = createFeedTurns({ options, feeds, delivery, pump, status, clock, tell });
  const retry = createRetry(ports, () => tell({ type: 'retry.due' }));

  // The chart.
  const chart = runMachine<typeof subscriptionMachine, SubscriptionEffect>(subscriptionMachine, {
    id: ports.machineId,
    kind: 'subscription',
    inbox,
    input: { latest: !options.every, resumes: options.cursor !== null, openTimeoutMs, catchUpTimeoutMs },
    clock,
    inspector: ports.inspector,
    onEffect: fromTable(effects()),
  });
  // These also feed the inbox. They start after the chart, because they may emit at once: `closed` does if the subscriber is gone already.
  const listeners = new Subscription();
  listeners.add(ports.readers.onNewEntries(turns.noteNewEntries));
  if (options.events) listeners.add(consume(ports.clusterEvents.changes, pump.run));
  listeners.add(consume(directory.changes, () => feeds.layoutChanged()));
  listeners.add(consume(sink.drained, () => tell({ type: 'sink.drained' })));
  listeners.add(consume(sink.closed, () => close()));
  if (!status.isOver()) openFeeds();

  // The effects.
  function effects(): EffectTable<SubscriptionEffect, SubscriptionEvent> {
    return {
      openFeeds(_params, event) {
        // The chart's first step has no event. Its feeds are opened above.
        if (event !== null) openFeeds();
      },
      feed: () => pump.run(),
      scheduleRetry: ({ failures }) => retry.schedule(failures),
      endStream: () => releaseAll(),
    };
  }

  function openFeeds(): void {
    feeds.open();
    pump.run();
  }

  function close(error?: VedetteError): void {
    closeError ??= error;
    tell({ type: 'closed' });
  }

  function releaseAll(): void {
    retry.cancel();
    delivery.stop();
    listeners.unsubscribe();
    feeds.close();
    release();
    chart.stop();
    sink.close(closeError);
    ports.ended();
  }

  return { close };
}

/** Calls `due` after a backoff. Feeds that break during the wait share it, because one retry opens all missing feeds. */
function createRetry({ clock, random }: ActorPorts, due: () => void) {
  let timer: Timer | null = null;
  return {
    schedule(failures: number): void {
      timer ??= clock.after(backoffDelay(failures, { baseMs: retryBaseMs, maxMs: retryMaxMs }, random), () => {
        timer = null;
        due();
      });
    },
    cancel: () => timer?.cancel(),
  };
}
