// Reduces rows (job.ts) in TypeScript. This is used if the native function is missing; tests check that both give the same results.
// The samples of the series store are always added by `addSamples`.
import { addExtreme, addMoment, addSquare, addTo, CELL, mergeCell, seriesIn, valueOf } from './cells.ts';
import { Growth, type HeldStretch, isGrowth } from './growth.ts';
import { type Job, type Reduced, REST, type Top } from './job.ts';
import { PackedChunks } from './packed-chunk.ts';
import { type Run, runNumbers } from './rate.ts';
import { bucketOf, mergeSketches, type Sketch, tally } from './sketch.ts';
import { CHUNK_ROWS, Slab } from './slab.ts';

interface Chunk {
  readonly slab: Slab;
  /** Null for a plain chunk. */
  readonly packed: PackedChunks | null;
  readonly schema: number;
  readonly offset: number;
  readonly rows: number;
}

interface Column {
  readonly chunk: Chunk;
  readonly column: number;
}

export function reduce(job: Job): Reduced {
  const groups = createGroups(job);
  const series: number[] = [];
  const numbers: number[] = [];
  let hostsDone = job.hosts.length;
  for (const [host, chunks] of [...chunksByHost(job)].sort(([a], [b]) => a - b)) {
    const firstGroup = (job.hosts[host] ?? 0) * job.seriesGroups;
    for (const [number, columns] of columnsBySeries(job, chunks)) {
      const samples = samplesOf(job, columns);
      if (samples.times.length === 0) continue;
      function hold({ count, firstMs, first, lastMs, growth, intervalMs, goesOn }: HeldStretch): void {
        series.push(host, number, count, Number(goesOn));
        numbers.push(count, firstMs, first, lastMs, growth, intervalMs);
      }
      if (job.windows === undefined)
        groups.add(firstGroup + (job.groupOfSeries[number] ?? 0), samples, job.holdsFirsts ? hold : undefined);
      else {
        series.push(host, number, samples.times.length, 0);
        for (const column of [samples.times, samples.values])
          for (let at = 0; at < column.length; at++) numbers.push(column[at] ?? 0);
      }
    }
    if (job.windows === undefined || numbers.length < job.windows.numbersMax) continue;
    hostsDone = host + 1;
    break;
  }
  return { ...groups.finish(), series: Int32Array.from(series), numbers: Float64Array.from(numbers), hostsDone };
}

/** Chunks that may contain selected samples, oldest first. */
function chunksByHost({ slabs, headers, hosts, schemas, startMs, endMs }: Job): Map<number, Chunk[]> {
  const found = new Map<number, Chunk[]>();
  slabs.forEach((memory, n) => {
    const slab = new Slab(memory);
    const packedChunks = new PackedChunks(memory);
    for (let header = headers[2 * n] ?? 0; header < (headers[2 * n + 1] ?? 0); header++) {
      const host = slab.host(header);
      const schema = slab.schema(header);
      if ((hosts[host] ?? -1) < 0 || schemas[3 * schema + 1] === schemas[3 * schema + 2]) continue;
      const rows = slab.rows(header);
      if (rows === 0 || slab.first(header) > endMs || slab.last(header) < startMs) continue;
      const chunk = {
        slab,
        packed: slab.isPacked(header) ? packedChunks : null,
        schema,
        offset: slab.offset(header),
        rows,
      };
      const others = found.get(host);
      if (others === undefined) found.set(host, [chunk]);
      else others.push(chunk);
    }
  });
  return found;
}

function columnsBySeries({ schemas, columns }: Job, chunks: readonly Chunk[]): Map<number, Column[]> {
  const found = new Map<number, Column[]>();
  for (const chunk of chunks) {
    const end = schemas[3 * chunk.schema + 2] ?? 0;
    for (let at = schemas[3 * chunk.schema + 1] ?? 0; at < end; at++) {
      const series = columns[2 * at + 1] ?? 0;
      const entry = { chunk, column: columns[2 * at] ?? 0 };
      const others = found.get(series);
      if (others === undefined) found.set(series, [entry]);
      else others.push(entry);
    }
  }
  return found;
}

interface Samples {
  readonly times: ArrayLike<number>;
  readonly values: ArrayLike<number>;
}

/** The samples of one series of one host in time order. If two have the same time, the one applied later counts. */
function samplesOf({ startMs, endMs }: Job, columns: readonly Column[]): Samples {
  const times: number[] = [];
  const values: number[] = [];
  let ascending = true;
  let last = Number.NEGATIVE_INFINITY;
  for (const { chunk, column } of columns) {
    const { slab, packed, offset, rows } = chunk;
    const chunkTimes = packed?.times(offset, rows) ?? slab.numbers;
    const chunkValues = packed?.values(offset, column, rows) ?? slab.numbers;
    const timesAt = packed === null ? offset : 0;
    const valuesAt = packed === null ? offset + (1 + column) * CHUNK_ROWS : 0;
    for (let row = 0; row < rows; row++) {
      const time = chunkTimes[timesAt + row] ?? 0;
      const value = chunkValues[valuesAt + row] ?? 0;
      if (time < startMs || time > endMs || Number.isNaN(value)) continue;
      if (time <= last) ascending = false;
      last = time;
      times.push(time);
      values.push(value);
    }
  }
  if (ascending) return { times, values };
  const latest = new Map(times.map((time, at) => [time, values[at] ?? 0]));
  const sorted = [...latest].sort(([a], [b]) => a - b);
  return { times: sorted.map(([time]) => time), values: sorted.map(([, value]) => value) };
}

export interface Accumulators {
  readonly cells: Float64Array;
  /** For quantiles: the bucket of each sample, by cell. */
  readonly buckets: Map<number, number[]>;
}

/** Adds the samples of one series, which must be within the steps, to the cells of a group. Not for the growth of counters. */
export function addSamples(
  { fn: { kind }, startMs, stepMs, steps }: Pick<Job, 'fn' | 'startMs' | 'stepMs' | 'steps'>,
  into: Accumulators,
  group: number,
  samples: Samples,
): void {
  const { times, values } = samples;
  const firstStep = Math.floor(startMs / stepMs);
  for (let from = 0; from < times.length; ) {
    const step = steps === 1 ? 0 : Math.floor((times[from] ?? 0) / stepMs);
    const cell = group * steps + (steps === 1 ? 0 : step - firstStep);
    const next = (step + 1) * stepMs;
    let to = steps === 1 ? times.length : from + 1;
    while (to < times.length && (times[to] ?? 0) < next) to++;
    if (kind === 'avg' || kind === 'sum' || kind === 'count') addAll(into.cells, cell * CELL, values, from, to);
    else for (let at = from; at < to; at++) addValue(kind, into, cell, times[at] ?? 0, values[at] ?? 0);
    from = to;
  }
}

type Kind = Job['fn']['kind'];

function addValue(kind: Kind, { cells, buckets }: Accumulators, cell: number, time: number, value: number): void {
  const at = cell * CELL;
  const isFirst = cells[at] === 0;
  cells[at] = (cells[at] ?? 0) + 1;
  if (kind === 'min' || kind === 'max') addExtreme(cells, at + 1, kind === 'max', isFirst, value);
  else if (kind === 'first' || kind === 'last') addMoment(cells, at, kind === 'last', time, value, 0, 1);
  else if (kind === 'quantile') {
    addExtreme(cells, at + 1, false, isFirst, value);
    addExtreme(cells, at + 2, true, isFirst, value);
    const cellBuckets = buckets.get(cell);
    if (cellBuckets === undefined) buckets.set(cell, [bucketOf(value)]);
    else cellBuckets.push(bucketOf(value));
  } else {
    addTo(cells, at + 1, value);
    addSquare(cells, at + 3, value);
  }
}

/** Like `addTo` for each value, but several times as fast. */
function addAll(cells: Float64Array, at: number, values: ArrayLike<number>, from: number, to: number): void {
  let sum = 0;
  let error = 0;
  for (let n = from; n < to; n++) {
    const value = values[n] as number;
    const next = sum + value;
    const rounded = next - sum;
    error += sum - (next - rounded) + (value - rounded);
    sum = next;
  }
  cells[at] = (cells[at] ?? 0) + to - from;
  addTo(cells, at + 1, sum, error);
}

type ReducedGroups = Omit<Reduced, 'series' | 'numbers' | 'hostsDone'>;

function createGroups(job: Job) {
  const { fn, steps, hostGroups, seriesGroups, top } = job;
  const { kind } = fn;
  const into: Accumulators = { cells: new Float64Array(hostGroups * seriesGroups * steps * CELL), buckets: new Map() };
  const { cells, buckets } = into;
  const runs: Run[][] = [];
  const request = { ...job, stepMs: steps === 1 ? null : job.stepMs };

  const cellsOf = (group: number) => cells.subarray(group * steps * CELL, (group + 1) * steps * CELL);
  const sketchOf = (cell: number): Sketch => tally(Int32Array.from(buckets.get(cell) ?? []));
  const isEmpty = (group: number): boolean => {
    for (let cell = group * steps; cell < (group + 1) * steps; cell++) if (cells[cell * CELL] !== 0) return false;
    return true;
  };

  return {
    add(group: number, samples: Samples, hold?: (first: HeldStretch) => void): void {
      if (!isGrowth(fn)) return addSamples(job, into, group, samples);
      const growth = new Growth(request, { cells: cellsOf(group), runs: (runs[group] ??= []) }, hold);
      growth.addSamples(samples.times, samples.values);
      growth.end();
    },
    finish(): ReducedGroups {
      const all = Array.from({ length: hostGroups * seriesGroups }, (_, group) => group).filter((g) => !isEmpty(g));
      const sketches = all.map((group) =>
        kind === 'quantile' ? Array.from({ length: steps }, (_, step) => sketchOf(group * steps + step)) : [],
      );
      const found = all.map((group, at) => ({
        group,
        cells: cellsOf(group),
        sketches: sketches[at] ?? [],
        runs: runs[group] ?? [],
      }));
      return top === null ? pack(found, 0) : select(job, found, top);
    },
  };
}

interface Group {
  readonly group: number;
  readonly cells: Float64Array;
  readonly sketches: readonly Sketch[];
  readonly runs: readonly Run[];
}

/** False if the rate of a group is not just the sum in its cell, so that only the caller can rank it. */
const isRankable = ({ cells, runs }: Group): boolean =>
  runs.every(
    ({ fromMs, toMs }) => runs.length === seriesIn(cells, 0) && fromMs === runs[0]?.fromMs && toMs === runs[0].toMs,
  );

function select({ fn, unranked }: Job, groups: readonly Group[], { k, lowest, rest }: Top): ReducedGroups {
  const values = groups.map(({ cells, sketches }) => valueOf(fn, cells, 0, sketches[0]));
  const split = new Set(unranked);
  const rankable = groups.map((one) => isRankable(one) && !split.has(one.group));
  const withValue = values.filter((value) => !Number.isNaN(value)).length;
  const sorted = Float64Array.from(values.filter((value, at) => rankable[at] && !Number.isNaN(value))).sort();
  const last =
    (lowest ? sorted[k - 1] : sorted.at(-k)) ?? (lowest ? Number.POSITIVE_INFINITY : Number.NEGATIVE_INFINITY);
  const isTop = (at: number): boolean => {
    const value = values[at] ?? Number.NaN;
    return !rankable[at] || (lowest ? value <= last : value >= last);
  };
  const chosen = groups.filter((_, at) => isTop(at));
  const others = rest ? groups.filter((_, at) => !isTop(at)) : [];
  if (others.length === 0) return pack(chosen, withValue);
  const cells = new Float64Array(CELL);
  for (const other of others) mergeCell(fn, cells, 0, other.cells, 0);
  const sketches = fn.kind === 'quantile' ? [mergeSketches(others.flatMap((other) => other.sketches))] : [];
  return pack([...chosen, { group: REST, cells, sketches, runs: others.flatMap(({ runs }) => runs) }], withValue);
}

function pack(groups: readonly Group[], groupsWithValue: number): ReducedGroups {
  const sketches = groups.flatMap((group) => group.sketches);
  return {
    groups: Int32Array.from(groups, ({ group }) => group),
    cells: Float64Array.from(groups.flatMap(({ cells }) => Array.from(cells))),
    sizes: Int32Array.from(sketches, ({ buckets }) => buckets.length),
    buckets: Int32Array.from(sketches.flatMap(({ buckets }) => Array.from(buckets))),
    counts: Float64Array.from(sketches.flatMap(({ counts }) => Array.from(counts))),
    groupsWithValue,
    runs: Float64Array.from(groups.flatMap(({ group, runs }) => runs.flatMap((run) => [group, ...runNumbers(run)]))),
  };
}
