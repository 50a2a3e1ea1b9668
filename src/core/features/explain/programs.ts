// Gives the programs of a host the past that they lack. An agent lists only its busiest programs, and adds the others up as `other`. So a
// program has no samples before it enters the list, or after it has left.
//
//   CPU      counts as 0 there: a program that uses any enters the list.
//   memory   counts as what `other` lost when the program entered, or gained when it left. A new program has taken nothing from `other`.
//            These steps are taken out of `other`, because they are no change of the host.
import { cached } from '../../base/cached.ts';
import type { SeriesDefinition } from '../../data/model/frame.ts';
import { firstAtLeast } from '../../data/history/series-runs.ts';
import type { Millis } from '../../base/ids.ts';
import { isOther, PROGRAM_CPU, PROGRAM_MEMORY, PROGRAM_NAME } from '../../data/model/program.ts';
import type { Work } from '../../base/work.ts';
import type { Measured } from './points.ts';

type Named = Pick<SeriesDefinition, 'metric' | 'labels'>;

export const isProgram = ({ metric, labels }: Named): boolean =>
  (metric === PROGRAM_CPU || metric === PROGRAM_MEMORY) && Object.hasOwn(labels, PROGRAM_NAME);

/** Shorter times without samples are gaps: the program was in the list. */
const ABSENT_AT_EDGE_MS = 5_000;
const ABSENT_BETWEEN_MS = 60_000;
/** A leak begins in `other`. What `other` has gained in this time before a program enters counts as growth of that program. */
const GROWTH_MS = 60_000;

/** A time in which a program was not in the list. */
interface Absence {
  /** Positions in the times of the host. `to` is not included. */
  readonly from: number;
  readonly to: number;
  /** The position of the program's next sample. */
  readonly next: number;
  value: number;
}

/** @param hostTimes the times of the host's rows, in case it has no `other`. */
export function* withPasts(programs: readonly Measured[], hostTimes: Float64Array): Work<Measured[]> {
  const whole: Measured[] = [];
  for (const metric of [PROGRAM_CPU, PROGRAM_MEMORY]) {
    const all = programs.filter(({ series }) => series.metric === metric);
    const rest = all.find(({ series }) => isOther(series.labels));
    const grid = rest ?? { times: hostTimes, weights: null };
    const absences = new Map<Measured, Absence[]>();
    for (const program of all.filter((one) => one !== rest)) {
      absences.set(program, absencesOf(program, grid.times, metric === PROGRAM_MEMORY));
      yield program.times.length;
    }
    if (rest !== undefined) whole.push(metric === PROGRAM_MEMORY ? shareMemory(rest, absences) : rest);
    for (const [program, own] of absences) {
      whole.push(own.length === 0 ? program : filled(program, own, grid));
      yield grid.times.length;
    }
  }
  return whole;
}

/** @param keepsValue true if the program is taken to have had its nearest value, until more is known. */
function absencesOf({ times, values }: Measured, grid: Float64Array, keepsValue: boolean): Absence[] {
  const found: Absence[] = [];
  for (let next = 0; next <= times.length; next++) {
    const isEdge = next === 0 || next === times.length;
    const fromMs: Millis = next === 0 ? (grid[0] ?? 0) - 1 : (times[next - 1] ?? 0);
    const toMs: Millis = next === times.length ? (grid[grid.length - 1] ?? 0) + 1 : (times[next] ?? 0);
    if (toMs - fromMs < (isEdge ? ABSENT_AT_EDGE_MS : ABSENT_BETWEEN_MS)) continue;
    const [from, to] = [firstAtLeast(grid, fromMs + 1), firstAtLeast(grid, toMs)];
    if (from < to) found.push({ from, to, next, value: keepsValue ? (values[next] ?? values[next - 1] ?? 0) : 0 });
  }
  return found;
}

/** Sets the value of each absence. @returns `rest` without the steps that the changes of the list have caused. */
function shareMemory(rest: Measured, absences: ReadonlyMap<Measured, readonly Absence[]>): Measured {
  type Move = { readonly absence: Absence; readonly bytes: number };
  const moves = new Map<number, { readonly left: Move[]; readonly entered: Move[] }>();
  const movesAt = (at: number) => cached(moves, at, () => ({ left: [], entered: [] }));
  for (const [{ values }, own] of absences)
    for (const absence of own) {
      const { from, to, next } = absence;
      if (next > 0 && from > 0) movesAt(from).left.push({ absence, bytes: values[next - 1] ?? 0 });
      if (next < values.length && to < rest.times.length)
        movesAt(to).entered.push({ absence, bytes: values[next] ?? 0 });
    }
  if (moves.size === 0) return rest;
  const bytesOf = (some: readonly Move[]) => some.reduce((sum, { bytes }) => sum + bytes, 0);
  function share(some: readonly Move[], seen: number): number {
    const all = bytesOf(some);
    const moved = Math.max(0, Math.min(all, seen));
    for (const { absence, bytes } of some) absence.value = all === 0 ? 0 : (bytes * moved) / all;
    return moved;
  }
  const values = rest.values.slice();
  let offset = 0;
  for (let at = 1; at < values.length; at++) {
    const { left, entered } = moves.get(at) ?? {};
    const value = values[at] ?? 0;
    if (left !== undefined && entered !== undefined) {
      const last = values[at - 1] ?? 0;
      const earlier = values[Math.min(at - 1, firstAtLeast(rest.times, (rest.times[at] ?? 0) - GROWTH_MS))] ?? 0;
      offset -= share(left, value + offset - last + bytesOf(entered));
      offset += share(entered, Math.min(last, earlier) - (value + offset));
    }
    values[at] = value + offset;
  }
  return { ...rest, values: values.map((value) => Math.max(0, value - offset)) };
}

function filled(program: Measured, absences: readonly Absence[], grid: Pick<Measured, 'times' | 'weights'>): Measured {
  const length = absences.reduce((sum, { from, to }) => sum + to - from, program.times.length);
  const [times, values] = [new Float64Array(length), new Float64Array(length)];
  const weights = (program.weights ?? grid.weights) === null ? null : new Float64Array(length).fill(1);
  let [copied, at] = [0, 0];
  for (const { from, to, next, value } of [...absences, { from: 0, to: 0, next: program.times.length, value: 0 }]) {
    times.set(program.times.subarray(copied, next), at);
    values.set(program.values.subarray(copied, next), at);
    weights?.set(program.weights?.subarray(copied, next) ?? [], at);
    at += next - copied;
    copied = next;
    times.set(grid.times.subarray(from, to), at);
    values.fill(value, at, at + to - from);
    weights?.set(grid.weights?.subarray(from, to) ?? [], at);
    at += to - from;
  }
  return { ...program, times, values, weights };
}
