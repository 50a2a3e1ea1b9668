// What a subscription does in one turn: it chooses feeds, has their rows delivered, lets those that are behind read more, and tells the chart
// how far it has got. pump.ts decides when a turn runs.
import type { ShardId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { SubscriptionEvent } from '../../../machines/subscription.ts';
import type { Untimed } from '../../../streams/charts/run-machine.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import type { Delivery } from './delivery.ts';
import type { Feed } from './feed.ts';
import type { Feeds } from './feeds.ts';
import type { Pump } from './pump.ts';
import type { SubscriptionOptions } from './request.ts';
import type { SubscriptionStatus } from './status.ts';

interface FeedTurns {
  /** Does one turn. Returns the number of bytes that were taken. */
  next(): number;
  /** Runs the pump, because entries were applied in these shards. A live subscription checks only their feeds, and all feeds every `checkEveryMs`. */
  noteNewEntries(shards: readonly ShardId[]): void;
}

interface FeedTurnsPorts {
  readonly options: Pick<SubscriptionOptions, 'every' | 'rateHz' | 'until'>;
  readonly feeds: Feeds;
  readonly delivery: Delivery;
  readonly pump: Pump;
  readonly status: SubscriptionStatus;
  readonly clock: Clock;
  /** Sends an event to the chart. */
  readonly tell: (event: Untimed<SubscriptionEvent>) => void;
}

const bounds = limits.subscriptions;

export function createFeedTurns({ options, feeds, delivery, pump, status, clock, tell }: FeedTurnsPorts): FeedTurns {
  /** The shards that the next turn checks; null: all. */
  let scope: readonly ShardId[] | null = null;
  let allCheckedAt = Number.NEGATIVE_INFINITY;
  let firstFeed = 0;

  function next(): number {
    const shards = scope;
    scope = null;
    if (status.state() === 'opening') {
      openIfReady();
      return 0;
    }
    // A subscriber that asked for LATEST may miss rows. So if it lags, reading goes on even while it has no room.
    const skipsRows = !options.every && status.state() === 'lagging';
    const chosen = shards === null ? feeds.all : feeds.forShards(shards);
    if (shards === null) allCheckedAt = clock.monotonic();
    if (!status.isSinkFull()) delivery.addClusterEvents();
    let bytes = 0;
    if (!status.isSinkFull() || skipsRows) {
      const inTurn = rotate(chosen);
      // Only LATEST can have a maximum rate.
      bytes = skipsRows || options.rateHz > 0 ? delivery.sendNewest(inTurn) : delivery.sendAll(inTurn);
      readMore(inTurn);
    }
    if (!status.isOver()) reportProgress(chosen);
    if (options.until !== null && hasReachedEnd()) tell({ type: 'closed' });
    return bytes;
  }

  function openIfReady(): void {
    const all = feeds.all;
    if (feeds.missing || !all.every(({ answered }) => answered)) return;
    tell({ type: 'opened', behind: all.some(({ caughtUp }) => !caughtUp) });
  }

  /** Puts another feed first at each call, so that a busy feed cannot keep the others waiting: a b c, then b c a. */
  function rotate(chosen: readonly Feed[]): readonly Feed[] {
    if (chosen.length < 2) return chosen;
    firstFeed = (firstFeed + 1) % chosen.length;
    return firstFeed === 0 ? chosen : [...chosen.slice(firstFeed), ...chosen.slice(0, firstFeed)];
  }

  /** Starts a read for each feed that is behind and has no rows left, up to `readsMax` at a time. */
  function readMore(chosen: readonly Feed[]): void {
    let reading = chosen.filter((feed) => feed.reading).length;
    for (const feed of chosen) {
      if (reading >= bounds.readsMax || status.isOver()) return;
      if (feed.reading || !feed.behind || feed.peek() !== null) continue;
      feed.readMore();
      if (feed.reading) reading++;
    }
  }

  /** Tells the chart when the subscription has caught up, or has fallen behind. */
  function reportProgress(chosen: readonly Feed[]): void {
    const state = status.state();
    if (state === 'live') {
      if (chosen.some(({ behind }) => behind)) tell({ type: 'overflow' });
      return;
    }
    if (state === 'opening' || (state === 'resuming' && feeds.missing)) return;
    // With a maximum rate, rows wait even if the subscriber keeps up.
    if (delivery.isKeeping() && options.rateHz === 0) return;
    if (chosen.every(({ caughtUp }) => caughtUp)) tell({ type: 'caughtUp', missing: feeds.missing });
  }

  /** True if everything up to the request's `untilCursor` was delivered. */
  function hasReachedEnd(): boolean {
    return !feeds.missing && feeds.all.every((feed) => feed.ended) && delivery.isDone();
  }

  return {
    next,
    noteNewEntries(shards) {
      const mayNarrow = status.state() === 'live' && clock.monotonic() - allCheckedAt < bounds.checkEveryMs;
      if (mayNarrow && pump.isIdle()) scope = shards;
      pump.run();
      scope = null;
    },
  };
}
