// Finds the time at which the rate of one kind of line rose. That raises no alert. It decides which outage the kind can explain.
import { hash32 } from '../../base/hash.ts';
import type { Millis } from '../../base/ids.ts';
import { logFailures } from '../../base/limits/log-failures.ts';

/** The lines of one kind that were read together. `shape` is that of the last. */
type Batch = Readonly<Record<'atMs' | 'lines' | 'shape', number>>;

/** The last batches of a kind, those since its rate rose, and the line to quote. */
export interface Seen {
  readonly batches: readonly Batch[];
  readonly risen: readonly Batch[];
  readonly text: string;
}

const { slotMs, riseWindowMs, riseFactor, riseEvidence, surgeFactor } = logFailures;

const shapeOf = (text: string): number => hash32(text.replace(/\d+/g, ''));
/** The log-likelihood of lines under their own rate. */
const fitOf = (lines: number, ms: Millis): number => lines && lines * Math.log(lines / Math.max(ms, slotMs));

/** A G-test at the best point of change. Returns the batches since then, or none. @param batches all since `fromMs`, oldest first. */
function risenPart(batches: readonly Batch[], fromMs: Millis, nowMs: Millis): readonly Batch[] {
  const firstOfShape = new Map(batches.map(({ shape }, at) => [shape, at] as const).reverse());
  const lastNew = Math.max(...firstOfShape.values());
  const all = batches.reduce((sum, { lines }) => sum + lines, 0);
  let best = { fit: fitOf(all, nowMs - fromMs) + riseEvidence, at: batches.length };
  let before = 0;
  for (const [at, { atMs, lines }] of batches.entries()) {
    const after = all - before;
    const fit = fitOf(before, atMs - fromMs) + fitOf(after, nowMs - atMs);
    // The very lines that came before explain nothing, unless they become a flood.
    const factor = at > lastNew ? surgeFactor : riseFactor;
    const isRise = after > 1 && after * (atMs - fromMs) > factor * before * (nowMs - atMs);
    if (isRise && fit > best.fit) best = { fit, at };
    before += lines;
  }
  return batches.slice(best.at);
}

/** @param countedMs the time since which all lines were counted. */
export function withBatch(seen: Seen | undefined, text: string, lines: number, countedMs: Millis, atMs: Millis): Seen {
  const fromMs = Math.max(countedMs, atMs - riseWindowMs);
  const earlier = seen?.batches.filter((one) => one.atMs >= fromMs && one.atMs <= atMs) ?? [];
  const batches = [...earlier, { atMs, lines, shape: shapeOf(text) }];
  const risen = risenPart(batches, fromMs, atMs);
  // An old error may be of the same kind as the new one.
  const usual = new Set(batches.slice(0, batches.length - risen.length).map(({ shape }) => shape));
  return {
    batches,
    risen,
    text: seen && usual.has(shapeOf(text)) && !usual.has(shapeOf(seen.text)) ? seen.text : text,
  };
}
