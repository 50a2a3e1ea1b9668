// The sets of samples that the month's part of `bench exporters` stores. The same recording and sizes always give the same samples.
import type { SeriesDefinition } from '../../src/core/data/model/frame.ts';
import type { HostId, Millis } from '../../src/core/base/ids.ts';
import { labelsOf } from '../../src/core/data/prometheus/selector.ts';
import { fromPromqlLabels } from '../../src/core/data/prometheus/series.ts';
import { HOUR_MS, MINUTE_MS } from '../../src/core/base/text/units.ts';
import { createRandom } from '../../src/streams/random.ts';
import type { RecordedSeries, Recording } from './record.ts';
import { createReplay, type Pattern, patternOf } from './replay.ts';

export interface MonthSize {
  readonly hours: number;
  readonly hosts: number;
  readonly shards: number;
  /** The end of the files, a whole hour. */
  readonly endMs: Millis;
}

export interface SampleSet extends MonthSize {
  readonly name: 'month' | 'exporters' | 'agents';
  readonly patterns: readonly Pattern[];
  readonly everyMs: Millis;
}

/** The samples of a host in a span of time. */
export interface HostSpan {
  readonly host: HostId;
  readonly times: Float64Array;
  /** All values of the first series, then those of the second, and so on. */
  readonly values: Float64Array;
}

/** The month goes on for this long after its files. Brokers have these samples in memory. */
export const LIVE_MS = 20 * MINUTE_MS;
export const SCRAPE_MS = 15_000;
const MONTH_CORES = 2;
const SERVER_CORES = 32;

/** The month has only these metrics, and only the busiest series of each, except for the processor's. */
const ASKED = [
  /^node_load\d+$/,
  /^node_memory_(MemAvailable|MemFree|Cached|Buffers|Dirty|Slab)_bytes$/,
  /^node_(context_switches_total|intr_total|forks_total|procs_running|vmstat_pg(fault|pgout))$/,
  /^node_(netstat_Tcp_(In|Out)Segs|pressure_(cpu|io)_waiting_seconds_total|filesystem_avail_bytes)$/,
  /^node_network_(receive|transmit)_(bytes|packets)_total$/,
  /^node_disk_(read_bytes|written_bytes|writes_completed|io_time_seconds)_total$/,
];

export const nameOf = (series: SeriesDefinition): string => labelsOf(series)['__name__'] ?? '';

function askedOf(all: readonly RecordedSeries[]): RecordedSeries[] {
  const changes = ({ values }: RecordedSeries) => new Set(values).size;
  const asked = all.filter(({ series }) => ASKED.some((pattern) => pattern.test(nameOf(series))));
  const busiest = new Map(asked.sort((a, b) => changes(a) - changes(b)).map((one) => [nameOf(one.series), one]));
  return [...all.filter(({ series }) => nameOf(series) === 'node_cpu_seconds_total'), ...busiest.values()];
}

/** Repeats the series of the real cores, or leaves some out. */
function withCores(all: readonly RecordedSeries[], cores: number): RecordedSeries[] {
  const realCores = new Set(all.flatMap(({ series }) => series.labels['cpu'] ?? [])).size;
  return all.flatMap(({ series, values }) => {
    const cpu = series.labels['cpu'];
    if (cpu === undefined) return [{ series, values }];
    return Array.from({ length: cores }, (_, core) => core)
      .filter((core) => core % realCores === Number(cpu))
      .map((core) => ({ series: fromPromqlLabels({ ...labelsOf(series), cpu: `${core}` }).series, values }));
  });
}

export function setsOf({ exporter, agent }: Recording, size: MonthSize): Record<SampleSet['name'], SampleSet> {
  // A shard has as many hosts as in the month, so a file does.
  const quarter = { ...size, hosts: Math.ceil(size.hosts / 4), shards: Math.ceil(size.shards / 4) };
  const patternsWith = (all: readonly RecordedSeries[], cores: number) => withCores(all, cores).map(patternOf);
  return {
    month: { ...size, name: 'month', patterns: patternsWith(askedOf(exporter), MONTH_CORES), everyMs: SCRAPE_MS },
    exporters: {
      ...quarter,
      name: 'exporters',
      hours: Math.min(24, size.hours),
      patterns: patternsWith(exporter, SERVER_CORES),
      everyMs: SCRAPE_MS,
    },
    agents: {
      ...quarter,
      name: 'agents',
      hours: Math.ceil(Math.min(24, size.hours) / 3),
      patterns: agent.map(patternOf),
      everyMs: 1000,
    },
  };
}

export const startOf = ({ endMs, hours }: MonthSize): Millis => endMs - hours * HOUR_MS;

export const hostsOf = ({ name, hosts }: SampleSet): HostId[] =>
  Array.from(
    { length: hosts },
    (_, number) => (name === 'agents' ? `host-${number}` : `host-${number}:9100`) as HostId,
  );

/** Returns a function that gives the next span of each host, from the start of the set on. */
export function createSpans(set: SampleSet): (lengthMs: Millis) => HostSpan[] {
  const { name, patterns, everyMs } = set;
  const hosts = hostsOf(set).map((host, number) => ({
    host,
    // Each exporter is scraped at its own moment, and none at a step of a query, where stores differ.
    offsetMs: name === 'agents' ? 0 : 1 + ((number * 137) % (everyMs - 1)),
    replays: patterns.map((pattern, at) => createReplay(pattern, everyMs / 1000, createRandom(`${host}/${at}`))),
  }));
  let nextMs = startOf(set);
  return (lengthMs) => {
    const fromMs = nextMs;
    const length = lengthMs / everyMs;
    nextMs += lengthMs;
    return hosts.map(({ host, offsetMs, replays }) => {
      const values = new Float64Array(length * replays.length);
      replays.forEach((replay, at) => replay(values.subarray(at * length, (at + 1) * length)));
      return { host, times: Float64Array.from({ length }, (_, at) => fromMs + offsetMs + at * everyMs), values };
    });
  };
}

/** The series of a span, with the labels that PromQL shows. */
export const seriesIn = ({ patterns }: SampleSet, { host, times, values }: HostSpan) =>
  patterns.map(({ series }, at) => ({
    labels: { ...labelsOf(series), instance: host },
    values: values.subarray(at * times.length, (at + 1) * times.length),
  }));
