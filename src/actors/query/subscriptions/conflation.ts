// Keeps only the newest row of each host, and counts the skipped ones. Used for subscribers that are too slow, or ask for a maximum rate.
//
// Invariants
//   1. Of the waiting rows of a host, only those with the newest timestamp are kept. (There are several if the row came in parts.) The
//      others are counted as skipped, except those of a backfill that are due by invariant 2. So delivered + skipped + waiting = added.
//   2. With a maximum rate, the rows of a host are at least one period apart. This is measured by the clock or, while a subscriber catches up,
//      by the timestamps of the rows, so that a backfill (the past rows that it gets first) is thinned out evenly.
//   3. Of the events, the newest one of each kind and subject is kept.
//   4. Partial rows replace each other series by series (newest-samples.ts), and one counts as skipped when it loses a sample. All that wait
//      for a host are due together, so invariant 2 holds for each of their series.
import { cached } from '../../../core/base/cached.ts';
import { NOT_BEGUN } from '../../../core/data/cluster/cursor.ts';
import type { HostId, LogIndex, Millis, ShardId } from '../../../core/base/ids.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import { selectRows } from '../../../core/data/model/series-codec.ts';
import type { Piece } from './feed.ts';
import { NewestSamples, ROW_BYTES } from './newest-samples.ts';

/** The position in the log of a waiting row or event. Cursors must not cover it until it is delivered. */
interface LogPosition {
  readonly shard: ShardId;
  /** The position before this entry. */
  readonly before: LogIndex;
}

/** A single row. */
export type WaitingRow = Piece & LogPosition;

interface WaitingEvent extends LogPosition {
  readonly event: vedette.v1.IEvent;
}

export interface Conflation {
  /** The number of waiting rows and events. */
  readonly size: number;
  readonly bytes: number;
  /** Returns the number of rows skipped since the last call. */
  takeSkipped(): number;
  /** Counts rows that another broker has skipped. */
  addSkipped(rows: number): void;
  /** Adds rows. @param catchingUp see invariant 2. */
  put(rows: Piece, place: LogPosition, catchingUp: boolean, nowMs: Millis): void;
  putEvent(event: vedette.v1.IEvent, place: LogPosition): void;
  /** Takes about `maxBytes` of the rows that are due. */
  takeRows(nowMs: Millis, maxBytes: number): WaitingRow[];
  takeEvents(): vedette.v1.IEvent[];
  /** The time at which the next row is due, by the clock of `nowMs`; null if none is waiting. */
  nextDue(): Millis | null;
  /** Moves the positions back, so that they do not cover waiting rows. */
  holdBack(indexes: LogIndex[]): void;
}

/** The partial rows of a host, and the position of the first one. */
interface WaitingSamples {
  readonly samples: NewestSamples;
  readonly place: LogPosition;
}

const timeOf = ({ timestamps }: WaitingRow): Millis => timestamps[0] ?? 0;
const sizeOf = (rows: readonly WaitingRow[]): number =>
  rows.reduce((sum, { packed }) => sum + packed.length + ROW_BYTES, 0);

const SWEEP_MS = 10 * 60_000;

/** Targets come and go, and a subscription may last for months. @returns `nowMs` */
function forgetSilent(sent: Map<HostId, { readonly dueAt: Millis }>, nowMs: Millis): Millis {
  for (const [host, { dueAt }] of sent) if (nowMs - dueAt >= SWEEP_MS) sent.delete(host);
  return nowMs;
}

/** @param rateHz the maximum number of rows per second and host; 0 for no limit. */
export function createConflation(rateHz: number): Conflation {
  const periodMs = rateHz > 0 ? 1000 / rateHz : 0;
  const newest = new Map<HostId, WaitingRow[]>();
  const events = new Map<string, WaitingEvent>();
  const partial = new Map<HostId, WaitingSamples>();
  /** With a rate: for each host, when its partial rows are due next, and the timestamp at which they were due last. */
  const partialSent = new Map<HostId, { readonly dueAt: Millis; readonly time: Millis }>();
  /** Rows that are due, in order: those of a backfill with a rate, and partial ones. */
  let dueRows: WaitingRow[] = [];
  /** With a rate: for each host, when its next row is due, and the timestamp of its last row. */
  const dueAt = new Map<HostId, Millis>();
  const lastTime = new Map<HostId, Millis>();
  let bytes = 0;
  let skipped = 0;
  let sweptMs = 0;

  function putRow(row: WaitingRow, catchingUp: boolean, nowMs: Millis): void {
    const { host } = row;
    const last = lastTime.get(host);
    const kept = newest.get(host);
    const keptTime = kept?.[0] === undefined ? Number.NEGATIVE_INFINITY : timeOf(kept[0]);
    if (timeOf(row) < keptTime) {
      skipped++;
      return;
    }
    if (timeOf(row) > keptTime) drop(host);
    // A row may come in parts, with the same time.
    const isDue = last === undefined || timeOf(row) === last || timeOf(row) >= last + periodMs;
    if (periodMs > 0 && catchingUp && isDue) {
      dueRows.push(row);
      bytes += sizeOf([row]);
      markSent(row, nowMs);
      return;
    }
    newest.set(host, [...(newest.get(host) ?? []), row]);
    bytes += sizeOf([row]);
  }

  function putPartial(piece: Piece, place: LogPosition, catchingUp: boolean, nowMs: Millis): void {
    const { host } = piece;
    piece.timestamps.forEach((time, row) => {
      const waiting = cached(partial, host, () => ({ samples: new NewestSamples(host), place }));
      bytes -= waiting.samples.bytes;
      skipped += waiting.samples.put(piece, row);
      bytes += waiting.samples.bytes;
      const last = partialSent.get(host)?.time;
      const isDue = last === undefined || time === last || time >= last + periodMs;
      if (periodMs > 0 && catchingUp && isDue) release(host, waiting, nowMs);
    });
  }

  /** Makes the partial rows of a host due. */
  function release(host: HostId, { samples, place }: WaitingSamples, nowMs: Millis): void {
    const rows = samples.rows();
    partial.delete(host);
    for (const row of rows) dueRows.push({ ...row, ...place });
    if (periodMs > 0) partialSent.set(host, { dueAt: nowMs + periodMs, time: rows.at(-1)?.timestamps[0] ?? 0 });
  }

  function drop(host: HostId): void {
    const kept = newest.get(host) ?? [];
    skipped += kept.length;
    bytes -= sizeOf(kept);
    newest.delete(host);
  }

  function markSent(row: WaitingRow, nowMs: Millis): void {
    if (periodMs === 0) return;
    dueAt.set(row.host, nowMs + periodMs);
    lastTime.set(row.host, timeOf(row));
  }

  return {
    get size() {
      return newest.size + partial.size + dueRows.length + events.size;
    },
    get bytes() {
      return bytes;
    },
    takeSkipped() {
      const count = skipped;
      skipped = 0;
      return count;
    },
    addSkipped(rows) {
      skipped += rows;
    },
    put(rows, place, catchingUp, nowMs) {
      if (rows.isPartial === true) return putPartial(rows, place, catchingUp, nowMs);
      const { timestamps, packed } = rows;
      // The timestamps ascend, so only the last row is needed, unless a backfill is being thinned out.
      const from = periodMs > 0 && catchingUp ? 0 : timestamps.length - 1;
      skipped += from;
      for (let r = from; r < timestamps.length; r++) {
        const row = { ...rows, timestamps: [timestamps[r] ?? 0], packed: selectRows(packed, timestamps.length, [r]) };
        putRow({ ...row, ...place }, catchingUp, nowMs);
      }
    },
    putEvent(event, place) {
      const key = `${event.kind}\n${event.subject}`;
      events.delete(key);
      events.set(key, { event, ...place });
    },
    takeRows(nowMs, maxBytes) {
      if (nowMs - sweptMs >= SWEEP_MS) sweptMs = forgetSilent(partialSent, nowMs);
      const taken: WaitingRow[] = [];
      let size = 0;
      let at = 0;
      // Rows that are due can no longer be replaced, so only about one response of them is made due at a time.
      let released = dueRows.length === 0 ? 0 : maxBytes;
      for (const [host, waiting] of partial) {
        if (released >= maxBytes) break;
        if ((partialSent.get(host)?.dueAt ?? nowMs) > nowMs) continue;
        released += waiting.samples.bytes;
        release(host, waiting, nowMs);
      }
      for (; at < dueRows.length && size < maxBytes; at++) {
        const row = dueRows[at];
        if (row === undefined) break;
        taken.push(row);
        size += sizeOf([row]);
      }
      if (at > 0) dueRows = dueRows.slice(at);
      for (const [host, rows] of newest) {
        if (size >= maxBytes) break;
        if ((dueAt.get(host) ?? nowMs) > nowMs) continue;
        newest.delete(host);
        taken.push(...rows);
        size += sizeOf(rows);
        for (const row of rows) markSent(row, nowMs);
      }
      bytes -= size;
      return taken;
    },
    takeEvents() {
      const taken = [...events.values()].map(({ event }) => event);
      events.clear();
      return taken;
    },
    nextDue() {
      let next: Millis | null = null;
      for (const host of newest.keys()) next = Math.min(next ?? Number.POSITIVE_INFINITY, dueAt.get(host) ?? 0);
      for (const host of partial.keys())
        next = Math.min(next ?? Number.POSITIVE_INFINITY, partialSent.get(host)?.dueAt ?? 0);
      return next;
    },
    holdBack(indexes) {
      const hold = ({ shard, before }: LogPosition) => {
        indexes[shard] = Math.min(indexes[shard] ?? NOT_BEGUN, before);
      };
      dueRows.forEach(hold);
      for (const { place } of partial.values()) hold(place);
      for (const rows of newest.values()) rows.forEach(hold);
      for (const event of events.values()) hold(event);
    },
  };
}
