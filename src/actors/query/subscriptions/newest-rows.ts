// Delivers LATEST subscriptions that are behind, or have a maximum rate. It keeps the newest row of each host, and sends it when it is due and
// the subscriber can take it.
import type { HostId, ShardId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Clock, Timer } from '../../../streams/time/clock.ts';
import type { Conflation } from './conflation.ts';
import type { FeedItem } from './feed.ts';
import type { Outgoing } from './outgoing.ts';

export interface NewestRowsPorts {
  readonly conflation: Conflation;
  readonly out: Outgoing;
  readonly clock: Clock;
  readonly shardOf: (host: HostId) => ShardId;
  /** The last entry of the shard that was taken before the current feed item. */
  readonly positionIn: (shard: ShardId) => number;
  /** True if the rows are part of a backfill. @param isThinned true if another broker has already applied the maximum rate. */
  readonly isCatchingUp: (isThinned: boolean) => boolean;
  /** True while nothing may be sent, because the subscriber is full. */
  readonly isSinkFull: () => boolean;
  readonly isOver: () => boolean;
  /** Called when rows are due. */
  readonly onDue: () => void;
}

export interface NewestRows {
  /** Keeps the newest rows of a feed item for `emit`. @param isThinned true if another broker has already applied the maximum rate. */
  keep(item: FeedItem, isThinned: boolean): void;
  /** Sends the rows that are due, until the subscriber is full. */
  emit(): void;
  stop(): void;
}

export function createNewestRows(ports: NewestRowsPorts): NewestRows {
  const { conflation, out, clock } = ports;
  let timer: Timer | null = null;

  function placeOf(host: HostId) {
    const shard = ports.shardOf(host);
    return { shard, before: ports.positionIn(shard) };
  }

  return {
    keep(item, isThinned) {
      const catchingUp = ports.isCatchingUp(isThinned);
      for (const piece of item.pieces) conflation.put(piece, placeOf(piece.host), catchingUp, clock.monotonic());
      for (const event of item.events) conflation.putEvent(event, placeOf((event.subject ?? '') as HostId));
      conflation.addSkipped(item.conflatedRows);
      if (item.gap !== null) out.draft.addGap(item.gap);
    },
    emit() {
      timer?.cancel();
      timer = null;
      let room = !ports.isSinkFull();
      while (room && !ports.isOver()) {
        for (const row of conflation.takeRows(clock.monotonic(), limits.subscriptions.responseBytes))
          out.draft.addRow(row);
        for (const event of conflation.takeEvents()) out.draft.addEvent(event);
        // The number of skipped rows is sent with the rows that replace them.
        if (out.draft.empty && out.hasResponded) break;
        out.draft.addSkipped(conflation.takeSkipped());
        room = out.deliver();
      }
      const due = conflation.nextDue();
      if (!room || due === null || ports.isOver()) return;
      timer = clock.after(Math.max(limits.subscriptions.gatherMs, due - clock.monotonic()), () => {
        timer = null;
        ports.onDue();
      });
    },
    stop() {
      timer?.cancel();
    },
  };
}
