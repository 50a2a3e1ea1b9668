// Turns blocks of hosts into samples of series: sorted by metric, labels and host, and in order of time.
import { cached } from '../cached.ts';
import type { Schema, SeriesDefinition } from '../frame.ts';
import type { HostId, Millis } from '../ids.ts';
import { promqlName } from '../prometheus/names.ts';
import { unpack } from '../series-codec.ts';
import { isMeasured } from '../series/sample-record.ts';
import { type Block, isRecord } from './blocks.ts';

export interface RunDefinition {
  readonly series: SeriesDefinition;
  /** The labels as JSON, sorted by name. */
  readonly labels: string;
}

/** The samples of one series of one host. */
export interface SeriesRun extends RunDefinition {
  readonly host: HostId;
  /** Strictly ascending. */
  readonly times: Float64Array;
  readonly values: Float64Array;
}

/** Gives all definitions of a series the same object. As in memory, another unit or kind makes another series only if it changes the name. */
export class Definitions {
  readonly #byMetric = new Map<string, Map<string, RunDefinition[]>>();

  intern(definition: RunDefinition): RunDefinition {
    const { series, labels } = definition;
    const byLabels = cached(this.#byMetric, series.metric, () => new Map());
    const others = byLabels.get(labels) ?? [];
    const known = others.find(
      ({ series: other }) =>
        (other.unit === series.unit && other.kind === series.kind) || promqlName(other) === promqlName(series),
    );
    if (known === undefined) byLabels.set(labels, others.concat(definition));
    return known ?? definition;
  }
}

/** A run while it is being filled. */
interface RunBuilder {
  readonly definition: RunDefinition;
  readonly host: HostId;
  /** The number of values that the blocks have for this series. */
  capacity: number;
  /** Its samples are at these positions of the arrays that all runs share. `to` is exclusive. */
  from: number;
  to: number;
}

function labelsText({ labels }: SeriesDefinition): string {
  const names = Object.keys(labels);
  const isSorted = names.every((name, at) => at === 0 || name > (names[at - 1] ?? ''));
  return JSON.stringify(isSorted ? labels : Object.fromEntries(names.sort().map((name) => [name, labels[name]])));
}

/**
 * The runs have the NaN and `STALE` of records, but not the gaps of rows. If a series has two samples with the same time, the one that comes
 * later in `blocks` wins.
 * @param blocks in the order of the log.
 */
export function seriesRuns(blocks: readonly Block[]): SeriesRun[] {
  const { all, columnsOf } = findSeries(blocks);
  let size = 0;
  for (const run of all) {
    run.from = run.to = size;
    size += run.capacity;
  }
  const [times, values] = [new Float64Array(size), new Float64Array(size)];
  blocks.forEach((block, number) => {
    const runs = columnsOf[number] ?? [];
    if (isRecord(block)) {
      const step = block.times.length === 1 ? 0 : 1;
      for (let at = 0; at < block.values.length; at++) {
        const run = runs[block.columns[at] ?? 0];
        if (run === undefined) continue;
        times[run.to] = block.times[at * step] ?? 0;
        values[run.to++] = block.values[at] ?? Number.NaN;
      }
      return;
    }
    const unpacked = unpack(block.packed);
    const rows = block.timestamps.length;
    runs.forEach((run, column) => {
      for (let row = 0; row < rows; row++) {
        const value = unpacked[column * rows + row] ?? Number.NaN;
        if (Number.isNaN(value)) continue;
        times[run.to] = block.timestamps[row] ?? 0;
        values[run.to++] = value;
      }
    });
  });
  return all
    .filter(({ from, to }) => to > from)
    .sort((a, b) => compareDefinitions(a.definition, b.definition) || compare(a.host, b.host))
    .map(({ definition: { series, labels }, host, from, to }) =>
      ascending({ series, labels, host, times: times.subarray(from, to), values: values.subarray(from, to) }),
    );
}

/** Returns all series, and for each block the series of its columns. They are looked up once for each host and schema. */
function findSeries(blocks: readonly Block[]): { all: RunBuilder[]; columnsOf: (readonly RunBuilder[])[] } {
  const definitions = new Definitions();
  const ofSchemas = new Map<Schema, readonly RunDefinition[]>();
  const hosts = new Map<HostId, { runs: Map<RunDefinition, RunBuilder>; columns: Map<Schema, RunBuilder[]> }>();
  const definitionsOf = ({ series: all }: Schema) =>
    all.map((series) => definitions.intern({ series, labels: labelsText(series) }));
  const columnsOf = blocks.map((block) => {
    const { host } = block;
    const own = cached(hosts, host, () => ({ runs: new Map(), columns: new Map() }));
    const runs = cached(own.columns, block.schema, (schema) =>
      cached(ofSchemas, schema, definitionsOf).map((definition) =>
        cached(own.runs, definition, () => ({ definition, host, capacity: 0, from: 0, to: 0 })),
      ),
    );
    if (!isRecord(block)) for (const run of runs) run.capacity += block.timestamps.length;
    else
      for (const column of block.columns) {
        const run = runs[column];
        if (run !== undefined) run.capacity++;
      }
    return runs;
  });
  return { all: [...hosts.values()].flatMap(({ runs }) => [...runs.values()]), columnsOf };
}

const compare = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0);

const compareDefinitions = (a: RunDefinition, b: RunDefinition): number =>
  a === b ? 0 : compare(a.series.metric, b.series.metric) || compare(a.labels, b.labels);

/** Sorts the samples by time. Of those with one time, the last one stays. */
export function ascending(run: SeriesRun): SeriesRun {
  const { times } = run;
  let at = 1;
  while (at < times.length && (times[at] ?? 0) > (times[at - 1] ?? 0)) at++;
  if (at >= times.length) return run;
  const order = Array.from(times.keys())
    .sort((a, b) => (times[a] ?? 0) - (times[b] ?? 0))
    .filter((sample, place, all) => times[sample] !== times[all[place + 1] ?? -1]);
  return pick(run, order);
}

const pick = (run: SeriesRun, positions: readonly number[]): SeriesRun => ({
  ...run,
  times: new Float64Array(positions.map((at) => run.times[at] ?? 0)),
  values: new Float64Array(positions.map((at) => run.values[at] ?? 0)),
});

/** Keeps some samples of each run, and the runs that have any left. */
export function filterRuns(
  runs: readonly SeriesRun[],
  isKept: (value: number, time: Millis, run: SeriesRun) => boolean,
): SeriesRun[] {
  const left: SeriesRun[] = [];
  const kept: number[] = [];
  for (const run of runs) {
    let count = 0;
    for (let at = 0; at < run.times.length; at++)
      if (isKept(run.values[at] ?? 0, run.times[at] ?? 0, run)) kept[count++] = at;
    if (count > 0) left.push(count === run.times.length ? run : pick(run, kept.slice(0, count)));
  }
  return left;
}

/** Like `seriesRuns`, but without NaN and `STALE`. */
export const measuredRuns = (blocks: readonly Block[]): SeriesRun[] => filterRuns(seriesRuns(blocks), isMeasured);

/** The samples from `fromMs` to `toMs`, both inclusive. */
export function clipRun(run: SeriesRun, fromMs: Millis, toMs: Millis): SeriesRun {
  const { times, values } = run;
  if ((times[0] ?? fromMs) >= fromMs && (times.at(-1) ?? toMs) <= toMs) return run;
  const from = times.findIndex((time) => time >= fromMs);
  const after = times.findIndex((time) => time > toMs);
  const [begin, end] = [from < 0 ? times.length : from, after < 0 ? times.length : after];
  return { ...run, times: times.subarray(begin, end), values: values.subarray(begin, end) };
}

/** Groups items by their host and series, and keeps their order. */
export function bySeries<Item extends RunDefinition & { readonly host: HostId }>(items: Iterable<Item>): Item[][] {
  const definitions = new Definitions();
  const hosts = new Map<HostId, Map<RunDefinition, Item[]>>();
  for (const item of items) {
    const own = cached(hosts, item.host, () => new Map());
    const definition = definitions.intern(item);
    const others = own.get(definition);
    if (others === undefined) own.set(definition, [item]);
    else others.push(item);
  }
  return [...hosts.values()].flatMap((own) => [...own.values()]);
}

/** Joins the runs of each series. Of samples with the same time, the one in the later run wins. */
export const joinRuns = (runs: Iterable<SeriesRun>): SeriesRun[] =>
  bySeries(runs).flatMap((own) => {
    const [first] = own;
    if (first === undefined || own.length === 1) return own;
    return ascending({ ...first, times: concatenated(own, 'times'), values: concatenated(own, 'values') });
  });

export function concatenated(runs: readonly SeriesRun[], column: 'times' | 'values'): Float64Array {
  const all = new Float64Array(sampleCountOf(runs));
  let at = 0;
  for (const run of runs) {
    all.set(run[column], at);
    at += run[column].length;
  }
  return all;
}

export const sampleCountOf = (runs: readonly SeriesRun[]): number =>
  runs.reduce((sum, { times }) => sum + times.length, 0);
