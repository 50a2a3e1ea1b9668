// Turns host entries into samples of series: sorted by metric, labels and host, and in order of time.
import { cached } from '../../base/cached.ts';
import type { HostRows, SampleRecord, Schema, SeriesDefinition } from '../model/frame.ts';
import type { HostId } from '../../base/ids.ts';
import { unpack } from '../model/series-codec.ts';
import { timeAt } from '../series/sample-record.ts';
import { type HostEntry, isRecord } from './host-entries.ts';
import { compareNames, compareTexts, labelsText } from './definitions.ts';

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

/**
 * The runs have the NaN and `STALE` of records, but not the gaps of rows. If a series has two samples with the same time, the one that comes
 * later in `entries` wins. There may be hundreds of thousands of runs, so each becomes an object only when it is asked for.
 * @param entries in the order of the log. @param roomFor returns an array of at least this length, in which the runs keep their samples.
 */
export function eachRun(
  entries: readonly HostEntry[],
  roomFor = (length: number): Float64Array => new Float64Array(length),
): Iterable<SeriesRun> {
  const { definitions, texts, numbersOf } = sortDefinitions(new Set(entries.map(({ schema }) => schema)));
  const hosts = [...new Set(entries.map(({ host }) => host))].sort();
  const { keys, columnsOf } = numberRuns(entries, hosts, numbersOf);
  const { starts, ends, times, values } = gather(entries, columnsOf, keys.length, roomFor);
  return (function* () {
    for (let run = 0; run < keys.length; run++) {
      const [from, to, key = 0] = [starts[run], ends[run], keys[run]];
      const number = Math.floor(key / hosts.length);
      const [series, labels = '{}', host] = [definitions[number], texts[number], hosts[key % hosts.length]];
      if (from === to || series === undefined || host === undefined) continue;
      yield ascending({ series, labels, host, times: times.subarray(from, to), values: values.subarray(from, to) });
    }
  })();
}

/** Numbers the series of all schemas in sorted order. Definitions of the same series get the number of the first one. */
function sortDefinitions(schemas: ReadonlySet<Schema>) {
  const definitions = [...schemas].flatMap(({ series }) => series);
  const texts = definitions.map(labelsText);
  const compare = (a: number, b: number): number => {
    const one = definitions[a] as SeriesDefinition;
    const other = definitions[b] as SeriesDefinition;
    return (
      compareTexts(one.metric, other.metric) || compareTexts(texts[a] ?? '', texts[b] ?? '') || compareNames(one, other)
    );
  };
  const numbers = new Uint32Array(definitions.length);
  const firsts: number[] = [];
  for (const at of Array.from(numbers.keys()).sort(compare)) {
    if (firsts.length === 0 || compare(firsts.at(-1) ?? 0, at) !== 0) firsts.push(at);
    numbers[at] = firsts.length - 1;
  }
  let end = 0;
  return {
    definitions: firsts.map((at) => definitions[at]),
    texts: firsts.map((at) => texts[at]),
    numbersOf: new Map([...schemas].map((schema) => [schema, numbers.subarray(end, (end += schema.series.length))])),
  };
}

/** The key of a run is made of the numbers of its definition and its host. Returns the keys in order, and the run of each column of each host entry. */
function numberRuns(
  entries: readonly HostEntry[],
  hosts: readonly HostId[],
  numbersOf: ReadonlyMap<Schema, Uint32Array>,
) {
  const ofHosts = new Map(hosts.map((host, number) => [host, { number, columns: new Map<Schema, Float64Array>() }]));
  const columnsOf = entries.map(({ host, schema }) => {
    const { number = 0, columns = new Map<Schema, Float64Array>() } = ofHosts.get(host) ?? {};
    return cached(columns, schema, () =>
      new Float64Array(numbersOf.get(schema) ?? []).map((at) => at * hosts.length + number),
    );
  });
  const distinct = [...new Set(columnsOf)];
  const sorted = joined(distinct).sort();
  const keys = sorted.filter((key, at) => key !== sorted[at - 1]);
  for (const columns of distinct) columns.set(columns.map((key) => firstAtLeast(keys, key)));
  return { keys, columnsOf };
}

/** Copies the samples of each run side by side, in the order of the host entries. */
function gather(
  entries: readonly HostEntry[],
  columnsOf: readonly Float64Array[],
  runs: number,
  roomFor: (length: number) => Float64Array,
) {
  const starts = new Uint32Array(runs + 1);
  entries.forEach((entry, number) => countSamples(entry, columnsOf[number] as Float64Array, starts.subarray(1)));
  for (let run = 0; run < runs; run++) starts[run + 1] = (starts[run + 1] ?? 0) + (starts[run] ?? 0);
  const samples = starts[runs] ?? 0;
  const room = roomFor(2 * samples);
  const all = { ends: starts.slice(), times: room.subarray(0, samples), values: room.subarray(samples, 2 * samples) };
  entries.forEach((entry, number) => {
    if (isRecord(entry)) addRecord(entry, columnsOf[number] as Float64Array, all);
    else addRows(entry, columnsOf[number] as Float64Array, all);
  });
  return { starts, ...all };
}

interface Gathered {
  /** For each run, the place of its next sample. */
  readonly ends: Uint32Array;
  readonly times: Float64Array;
  readonly values: Float64Array;
}

function countSamples(entry: HostEntry, runOf: Float64Array, counts: Uint32Array): void {
  const columns = isRecord(entry) ? entry.columns : null;
  const each = isRecord(entry) ? 1 : entry.timestamps.length;
  for (let at = 0, length = (columns ?? runOf).length; at < length; at++) {
    const run = (runOf[columns === null ? at : (columns[at] ?? 0)] ?? 0) | 0;
    counts[run] = (counts[run] ?? 0) + each;
  }
}

function addRecord(record: SampleRecord, runOf: Float64Array, { ends, times, values }: Gathered): void {
  for (let at = 0; at < record.values.length; at++) {
    const run = (runOf[record.columns[at] ?? 0] ?? 0) | 0;
    const place = ends[run] ?? 0;
    times[place] = timeAt(record, at);
    values[place] = record.values[at] ?? Number.NaN;
    ends[run] = place + 1;
  }
}

function addRows({ packed, timestamps }: HostRows, runOf: Float64Array, { ends, times, values }: Gathered): void {
  const unpacked = unpack(packed);
  const rows = timestamps.length;
  for (let column = 0; column < runOf.length; column++) {
    const run = (runOf[column] ?? 0) | 0;
    let place = ends[run] ?? 0;
    for (let row = 0; row < rows; row++) {
      const value = unpacked[column * rows + row] ?? Number.NaN;
      if (Number.isNaN(value)) continue;
      times[place] = timestamps[row] ?? 0;
      values[place++] = value;
    }
    ends[run] = place;
  }
}

/** The position of the first number that is at least `least`, or the length if there is none. */
export function firstAtLeast(sorted: Float64Array, least: number): number {
  let low = 0;
  for (let high = sorted.length; low < high; ) {
    const middle = (low + high) >>> 1;
    if ((sorted[middle] ?? 0) < least) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Sorts the samples by time. Of those with one time, the last one stays. */
export function ascending<Run extends Pick<SeriesRun, 'times' | 'values'>>(run: Run): Run {
  const { times } = run;
  let at = 1;
  while (at < times.length && (times[at] ?? 0) > (times[at - 1] ?? 0)) at++;
  if (at >= times.length) return run;
  const order = Array.from(times.keys())
    .sort((a, b) => (times[a] ?? 0) - (times[b] ?? 0))
    .filter((sample, place, all) => times[sample] !== times[all[place + 1] ?? -1]);
  return pick(run, order);
}

const pick = <Run extends Pick<SeriesRun, 'times' | 'values'>>(run: Run, positions: readonly number[]): Run => ({
  ...run,
  times: new Float64Array(positions.map((at) => run.times[at] ?? 0)),
  values: new Float64Array(positions.map((at) => run.values[at] ?? 0)),
});

/** Groups items by their host and series, and keeps their order. */
function bySeries<Item extends RunDefinition & { readonly host: HostId }>(items: Iterable<Item>): Item[][] {
  const groups: Item[][] = [];
  const byMetric = new Map<string, Map<HostId, Map<string, Item[][]>>>();
  for (const item of items) {
    const byHost = cached(byMetric, item.series.metric, () => new Map());
    const byLabels = cached(byHost, item.host, () => new Map());
    const others = byLabels.get(item.labels) ?? [];
    const own = others.find(([first = item]) => compareNames(first.series, item.series) === 0);
    if (own !== undefined) {
      own.push(item);
      continue;
    }
    const group = [item];
    groups.push(group);
    byLabels.set(item.labels, others.concat([group]));
  }
  return groups;
}

/** Joins the runs of each series. Of samples with the same time, the one in the later run wins. */
export const joinRuns = (runs: Iterable<SeriesRun>): SeriesRun[] =>
  bySeries(runs).flatMap((own) => {
    const [first] = own;
    if (first === undefined || own.length === 1) return own;
    return ascending({ ...first, times: concatenated(own, 'times'), values: concatenated(own, 'values') });
  });

const concatenated = (runs: readonly SeriesRun[], column: 'times' | 'values'): Float64Array =>
  joined(runs.map((run) => run[column]));

export function joined(pieces: readonly Float64Array[]): Float64Array {
  const all = new Float64Array(pieces.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const piece of pieces) {
    all.set(piece, at);
    at += piece.length;
  }
  return all;
}
