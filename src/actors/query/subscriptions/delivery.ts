// Takes the rows of a subscription from its feeds, and sends them to the subscriber in one of two ways.
//
//   feeds ─┬─ sendAll ───────────────────────────────────┬─▶ responses of limited size ─▶ sink
//          └─ sendNewest ─▶ the newest rows of each host ─┘
import { VedetteError } from '../../../core/base/errors.ts';
import type { ClusterId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { sizeText } from '../../../core/base/text/units.ts';
import { NOT_BEGUN } from '../../../core/data/cluster/cursor.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import type { ClusterEvents } from '../../cluster/control/cluster-events.ts';
import type { Directory } from '../../cluster/shard/directory.ts';
import { createClusterFeed, noClusterFeed } from './cluster-feed.ts';
import { createConflation } from './conflation.ts';
import type { Feed } from './feed.ts';
import { createNewestRows } from './newest-rows.ts';
import { createOutgoing, type OutgoingPorts } from './outgoing.ts';
import type { Pump } from './pump.ts';
import type { SubscriptionOptions } from './request.ts';
import type { SubscriptionStart } from './start.ts';
import type { SubscriptionStatus } from './status.ts';

export interface Delivery {
  /** Adds the new events of brokers and alerts to the next response. */
  addClusterEvents(): void;
  /** Sends all rows in order, while the subscriber has room. Returns the number of bytes that were taken. */
  sendAll(feeds: readonly Feed[]): number;
  /**
   * Keeps the newest rows of each host, even if the subscriber is full, and sends them while it has room. Returns the number of bytes that
   * were taken.
   */
  sendNewest(feeds: readonly Feed[]): number;
  /** True if `sendNewest` has kept something that is not sent yet. */
  isKeeping(): boolean;
  /** True if all that was taken is sent, and so are the cluster's events up to the requested end. */
  isDone(): boolean;
  stop(): void;
}

interface DeliveryPorts {
  readonly sink: OutgoingPorts['sink'];
  readonly cluster: ClusterId;
  readonly directory: Pick<Directory, 'shardOf'>;
  readonly clusterEvents: ClusterEvents;
  /** True if the request comes from another broker, which adds the cluster's events itself. */
  readonly forwarded: boolean;
  readonly clock: Clock;
}

/** The subscription that a delivery belongs to. */
interface Owner {
  readonly options: SubscriptionOptions;
  readonly start: SubscriptionStart;
  readonly status: SubscriptionStatus;
  readonly pump: Pump;
  /** Called when the subscriber has no more room. */
  readonly full: () => void;
  /** Called if too many bytes wait for the subscriber. */
  readonly failed: (error: VedetteError) => void;
}

const bounds = limits.subscriptions;

export function createDelivery(ports: DeliveryPorts, owner: Owner): Delivery {
  const { sink, cluster, directory, clock } = ports;
  const { options, start, status, pump } = owner;
  const { positions, began, sinceMs } = start;
  const { isSinkFull, isOver } = status;
  const conflation = createConflation(options.rateHz);
  const clusterFeed =
    options.events && !ports.forwarded ? createClusterFeed(ports.clusterEvents.all, options, sinceMs) : noClusterFeed;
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
      owner.full();
    },
  });
  if (start.gap !== null) out.draft.addGap(start.gap);
  const newest = createNewestRows({
    conflation,
    out,
    clock,
    shardOf: (host) => directory.shardOf(host),
    positionIn: (shard) => positions.indexes[shard] ?? NOT_BEGUN,
    isCatchingUp: (isThinned) => isCatchingUp(status, isThinned),
    isSinkFull,
    isOver,
    onDue: pump.run,
  });

  function sendAll(feeds: readonly Feed[]): number {
    let bytes = 0;
    let room = true;
    for (const feed of feeds) {
      for (let item = feed.peek(); item !== null && room && bytes < bounds.turnBytes; item = feed.peek()) {
        if (!out.draft.empty && out.draft.bytes + item.bytes > bounds.responseBytes) room = out.deliver();
        if (!room || isOver()) break;
        out.draft.add(item);
        feed.take();
        bytes += item.bytes;
      }
    }
    if (bytes >= bounds.turnBytes) pump.requestTurn();
    if (room && !isOver() && (!out.draft.empty || !out.hasResponded)) out.deliver();
    return bytes;
  }

  function sendNewest(feeds: readonly Feed[]): number {
    let bytes = 0;
    for (const feed of feeds) {
      for (let item = feed.peek(); item !== null && bytes < bounds.turnBytes; item = feed.peek()) {
        newest.keep(item, feed.isThinned);
        feed.take();
        bytes += item.bytes;
      }
    }
    if (bytes >= bounds.turnBytes) pump.requestTurn();
    const buffered = feeds.reduce((sum, { waitingBytes }) => sum + waitingBytes, conflation.bytes);
    if (buffered > bounds.bufferedBytesMax) owner.failed(tooMuchWaiting());
    else newest.emit();
    return bytes;
  }

  return {
    addClusterEvents() {
      for (const event of clusterFeed.take()) out.draft.addEvent(event);
    },
    sendAll,
    sendNewest,
    isKeeping: () => conflation.size > 0,
    isDone: () => clusterFeed.ended && conflation.size === 0 && out.draft.empty,
    stop() {
      newest.stop();
      out.stop();
    },
  };
}

/** True if rows are part of a backfill. @param isThinned true if another broker has already applied the maximum rate. */
function isCatchingUp(status: SubscriptionStatus, isThinned: boolean): boolean {
  const state = status.state();
  // The backfill of another broker may arrive when everything else is live.
  return state === 'backfilling' || state === 'resuming' || (isThinned && state === 'live');
}

const tooMuchWaiting = (): VedetteError =>
  new VedetteError(
    'RESOURCE_EXHAUSTED',
    `more than ${sizeText(bounds.bufferedBytesMax)} are waiting for this subscriber; select fewer hosts or metrics`,
  );
