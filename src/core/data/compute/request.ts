// A query for aggregates or for the top k hosts.
import { invalidArgument } from '../../base/errors.ts';
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import { durationText } from '../../base/text/units.ts';
import type { ReduceFunction } from './functions.ts';
import type { Top } from './job.ts';
import type { Screen } from './screen.ts';

export interface ReduceRequest {
  readonly fn: ReduceFunction;
  /** Series selectors (core/data/model/names.ts). Empty selects all. */
  readonly metrics: readonly string[];
  /** Names or globs. Empty selects all. */
  readonly hosts: readonly string[];
  /** By host: its samples from this time on do not count. Only for series that are in no rows (features/names/count-once.ts). */
  readonly hostEnds?: Readonly<Record<string, Millis>>;
  /** Hosts that have only a part of a machine's samples. Neither a top k nor a screen leaves them out, because a part has no rank. */
  readonly splitHosts?: readonly string[];
  /** Values that labels of the series or of the host must have: names or globs. '' matches a missing label. */
  readonly labels: Readonly<Record<string, string>>;
  /** `host`, `metric`, `series` (series-group.ts), or a label of the series or of the host. Empty puts everything into one group. */
  readonly by: readonly string[];
  /** Both inclusive. */
  readonly startMs: Millis;
  readonly endMs: Millis;
  /** Steps begin at multiples of stepMs since 1970. Null: one step for the whole range. */
  readonly stepMs: Millis | null;
  /** Return only the first k hosts. Requires `by: ['host']` and no steps. */
  readonly top: Top | null;
  readonly screen?: Screen | undefined;
  /** Compute it in a thread of the pool, however small it is. Every part of a top k has this, also a part without `top`. */
  readonly inThread?: boolean;
  /** Only the keys of the groups are needed, so no sample is read. It requires `by: ['metric']` or `['series']`, and no steps or labels. */
  readonly onlyNames?: boolean;
  /** A gap that a restore or a recovery has left does not count as missing (queries/over-gaps.ts). */
  readonly overGaps?: boolean;
  /** Within a broker: files have the samples before the range, so the first stretch of each counter is held back for them (growth.ts). */
  readonly holdsFirsts?: boolean;
}

export type Range = Pick<ReduceRequest, 'startMs' | 'endMs' | 'stepMs'>;

export const endOfHost = ({ hostEnds = {} }: ReduceRequest, host: string): Millis =>
  Object.hasOwn(hostEnds, host) ? (hostEnds[host] ?? 0) : Number.POSITIVE_INFINITY;

export const stepsOf = ({ startMs, endMs, stepMs }: Range): number =>
  stepMs === null ? 1 : Math.floor(endMs / stepMs) - Math.floor(startMs / stepMs) + 1;

/** The step that has this time. A rollup may begin before the range. */
export const stepOf = ({ startMs, stepMs }: Range, time: Millis): number =>
  stepMs === null ? 0 : Math.max(0, Math.floor(time / stepMs) - Math.floor(startMs / stepMs));

/** The time at which the first step begins: at or before startMs. */
export const firstStepOf = ({ startMs, stepMs }: Range): Millis =>
  stepMs === null ? startMs : Math.floor(startMs / stepMs) * stepMs;

/** @param cells groups × steps. @throws VedetteError INVALID_ARGUMENT naming `by`. */
export function checkCells(cells: number): void {
  const { cellsMax } = limits.compute;
  if (cells > cellsMax)
    throw invalidArgument(
      'by',
      `the result may have ${cells} values; at most ${cellsMax} are allowed: use fewer groups or a longer step`,
    );
}

/** @throws VedetteError INVALID_ARGUMENT naming the field. */
export function checkRequest(request: ReduceRequest): void {
  const { by, startMs, endMs, stepMs, top } = request;
  const { stepsMax, topMax } = limits.compute;
  if (!Number.isFinite(startMs) || !Number.isFinite(endMs)) throw invalidArgument('start', 'start and end must be set');
  if (startMs > endMs) throw invalidArgument('start', `start (${startMs} ms) is after end (${endMs} ms)`);
  const range = endMs - startMs + 1;
  if (stepMs !== null && !(stepMs >= 1))
    throw invalidArgument('step', `step is ${stepMs} ms; it must be at least 1 ms`);
  if (stepMs !== null && stepMs > range)
    throw invalidArgument(
      'step',
      `step (${stepMs} ms) is longer than the range (${range} ms): use at most ${range}, or no step for a single value`,
    );
  const steps = stepsOf(request);
  if (steps > stepsMax) {
    const least = range / (stepsMax - 1);
    // Suggest whole minutes if possible: the history has a summary of each minute, which is faster to read.
    const unit = least > 30_000 ? 60_000 : least > 1_000 ? 1_000 : 1;
    const [step, advice] = [stepMs ?? 0, Math.ceil(least / unit) * unit].map(durationText);
    const message = `the range has ${steps} steps of ${step}; at most ${stepsMax} are allowed: use at least ${advice}`;
    throw invalidArgument('step', message);
  }
  const { labelsMax } = limits.compute;
  for (const [field, { length }] of [
    ['by', by],
    ['labels', Object.keys(request.labels)],
  ] as const)
    if (length > labelsMax) throw invalidArgument(field, `there are ${length} labels; the limit is ${labelsMax}`);
  if (new Set(by).size < by.length) throw invalidArgument('by', `${by.join(', ')} contains a name twice`);
  const isList =
    ['metric', 'series'].includes(by.join()) && stepMs === null && Object.keys(request.labels).length === 0;
  if (request.onlyNames === true && !isList)
    throw invalidArgument('by', 'a list of names is grouped by metric or by series, and has no steps or labels');
  if (top === null) return;
  if (!Number.isInteger(top.k) || top.k < 1 || top.k > topMax)
    throw invalidArgument('k', `k is ${top.k}; it must be a whole number from 1 to ${topMax}`);
  if (by.join() !== 'host' || stepMs !== null)
    throw invalidArgument('by', 'a top k is grouped by host and has no steps');
}
