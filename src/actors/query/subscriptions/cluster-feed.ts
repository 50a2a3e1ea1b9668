// Events of brokers and alerts for one subscription, from the state of the control group.
import type { AgreedEvent } from '../../../core/features/control/agreed-events.ts';
import type { LogIndex, Millis } from '../../../core/base/ids.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import type { SubscriptionOptions } from './request.ts';

export interface ClusterFeed {
  /** The index of the last event that was taken, for cursors. */
  readonly position: LogIndex;
  /** True if all events up to the requested end were taken. */
  readonly ended: boolean;
  /** Returns new events. */
  take(): vedette.v1.IEvent[];
}

/** An index before all events, but not 0: in a cursor, 0 means that it has no position. */
const BEFORE_ALL: LogIndex = 1;

/** @param sinceMs where to begin without a cursor; null: from now on. */
export function createClusterFeed(
  eventsNow: () => readonly AgreedEvent[],
  { cursor, until }: Pick<SubscriptionOptions, 'cursor' | 'until'>,
  sinceMs: Millis | null,
): ClusterFeed {
  const newest = () => eventsNow().at(-1)?.index ?? BEFORE_ALL;
  const end = until?.control ?? Number.POSITIVE_INFINITY;
  let position = cursor?.control || beginning();

  function beginning(): LogIndex {
    if (cursor !== null || sinceMs === null) return newest();
    return eventsNow().findLast(({ atMs }) => atMs < sinceMs)?.index ?? BEFORE_ALL;
  }

  return {
    get position() {
      return position;
    },
    get ended() {
      return position >= end || newest() > end;
    },
    take() {
      const events = eventsNow().filter(({ index }) => index > position && index <= end);
      position = events.at(-1)?.index ?? position;
      return events.map(({ index: _, ...event }) => event);
    },
  };
}

/** For subscriptions without events. */
export const noClusterFeed: ClusterFeed = { position: 0, ended: true, take: () => [] };
