// The lines that a search finds.
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import { plainLine, plainText } from '../log-lines/lines.ts';
import type { vedette } from '../../data/proto/proto.ts';

export interface FoundLine {
  readonly atMs: Millis;
  /** Empty for a line of a container, and for one of a process outside all units. */
  readonly unit: string;
  readonly container: string;
  readonly priority: number;
  readonly text: string;
}

const { lineLengthMax, textLengthMax } = limits.logSearch;
/** About the size of a line's other fields. */
const FIELD_BYTES = 16;
const encoder = new TextEncoder();

/** Agents make their lines plain, and brokers do it again, because they do not trust agents. */
export const plainFound = ({ atMs, unit, container, priority, text }: vedette.v1.IFoundLine): FoundLine => ({
  atMs: plainLine({ atMs: atMs ?? 0 }).atMs,
  unit: plainText(unit ?? '', textLengthMax),
  container: plainText(container ?? '', textLengthMax),
  priority: Math.min(priority ?? 0, 7),
  text: plainText(text ?? '', lineLengthMax),
});

export const bytesOf = ({ unit, container, text }: FoundLine): number =>
  FIELD_BYTES + encoder.encode(unit + container + text).length;

export interface Newest<Line> {
  /** Oldest first. */
  readonly lines: readonly Line[];
  /** True if earlier lines are left out. */
  readonly hasMore: boolean;
}

export interface Room {
  readonly limit: number;
  readonly bytesMax: number;
}

/**
 * Merges lists by time, and keeps the newest lines that fit. Lines of one millisecond keep their order.
 * It keeps none from before the start of a list that was cut, so the result has no gap.
 */
export function mergeNewest<Line extends FoundLine>(lists: readonly Newest<Line>[], room: Room): Newest<Line> {
  const fromMs = Math.max(0, ...lists.map(({ lines, hasMore }) => (hasMore ? (lines[0]?.atMs ?? 0) : 0)));
  const all = lists.flatMap(({ lines }) => lines).sort((one, other) => one.atMs - other.atMs);
  let start = all.length;
  for (let bytes = 0; start > 0 && all.length - start < room.limit; start--) {
    const line = all[start - 1] as Line;
    bytes += bytesOf(line);
    if (bytes > room.bytesMax || line.atMs < fromMs) break;
  }
  return { lines: all.slice(start), hasMore: start > 0 || lists.some(({ hasMore }) => hasMore) };
}
