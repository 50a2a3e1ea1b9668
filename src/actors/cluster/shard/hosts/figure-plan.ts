// The figures of one host (core/data/host-figures), bound to its series in the store. A plan keeps nothing that the store does not have, so a new
// plan, or one of a new leader, continues where the stored figures end. For counters, that may be in the files.
//
// Invariant: a figure is computed for a time only when all its inputs have reached that time, or were given up. The series of one scrape
// arrive in several requests, in any order.
import { cached } from '../../../../core/base/cached.ts';
import { type Decimals, roundTo } from '../../../../core/base/text/decimals.ts';
import type { SampleRecord, Schema, SeriesDefinition } from '../../../../core/data/model/frame.ts';
import { DERIVED_FROM, isDerived, isLikeAgents, type Source } from '../../../../core/data/host-figures/derived.ts';
import type { Figure, Input, Output } from '../../../../core/data/host-figures/figures.ts';
import { figuresOf, isDimension, sourceOf } from '../../../../core/data/host-figures/sources.ts';
import { hostMetrics } from '../../../../core/data/model/host-metrics.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { sortedLabels } from '../../../../core/data/model/names.ts';
import { identityOf } from '../../../../core/data/prometheus/selector.ts';
import { isMeasured } from '../../../../core/data/series/sample-record.ts';
import type { TimesAndValues } from '../../../../core/data/series/sorted-samples.ts';
import { definitionBytes } from '../../../../core/data/model/series-codec.ts';
import type { SchemaCache } from '../schemas.ts';
import type { SeriesHost, SeriesStore, StoredSeries } from '../series/series-store.ts';

interface StoredInput extends Input {
  readonly series: StoredSeries;
}

/** The last samples of a host's counters in the files, by `identityOf`. */
export type Filed = Map<string, TimesAndValues>;

interface Column {
  readonly definition: SeriesDefinition;
  readonly block: Block;
  readonly column: number;
  readonly decimals: Decimals;
}

interface Block {
  readonly series: SeriesDefinition[];
  bytes: number;
  schema: Schema | null;
  /** The samples that are not in a record yet. */
  readonly byTime: Map<Millis, { readonly columns: number[]; readonly values: number[] }>;
}

interface Job {
  readonly figure: Figure<StoredInput>;
  /** Null for an output that is not stored. */
  readonly columns: readonly (Column | null)[];
  last: number[];
  doneMs: Millis;
  /** The values of the inputs at `doneMs`, if they are from the files. */
  filed?: Float64Array | undefined;
  /** Inputs whose newest sample is at or before this time are not waited for. */
  givenUpMs: Millis;
  /** The monotonic time since which some inputs are ahead of others. */
  waitsSince: Millis | null;
}

export interface PlanPorts {
  readonly store: SeriesStore;
  readonly intern: SchemaCache['intern'];
  /** The number of series that the host may still get. */
  readonly room: number;
  /** Series that have ended count only if they have samples after this time. */
  readonly afterMs: Millis;
}

const { waitMs, silentMs, seriesMax, scrapesAtOnce } = limits.figures;
const { blockBytes, blockSeries, recordSamples } = limits.protocols;
const NEVER: Millis = Number.NEGATIVE_INFINITY;

export class FigurePlan {
  readonly #ports: PlanPorts;
  readonly #host: SeriesHost;
  readonly #jobs: Job[] = [];
  readonly #blocks: Block[] = [];
  /** True if some samples have not been used yet. */
  isBehind = false;
  /** The newest sample of any input, at the last `advance`. */
  newestMs = NEVER;

  constructor(host: SeriesHost, ports: PlanPorts) {
    this.#ports = ports;
    this.#host = host;
    const current = [...host.series.values()].filter(({ isActive, newest }) => isActive || newest > ports.afterMs);
    const scrape = bestScrape(current);
    if (scrape === null) return;
    const figures = figuresOf<StoredInput>(scrape.source, {
      all: (metric, labels = {}) =>
        (scrape.inputs.get(metric) ?? []).filter((input) =>
          Object.entries(labels).every(([name, value]) => input.labels[name] === value),
        ),
      newestValue: ({ series }) => this.#valueAt(series, series.newest),
    });
    // The host may send some of the agent's metrics itself.
    const sent = new Set<string>();
    for (const { indexed, newest } of current) {
      const { definition } = indexed;
      const isOwn = Object.hasOwn(hostMetrics, definition.metric) && !isDerived(definition) && isLikeAgents(definition);
      if (isOwn && newest >= scrape.newest - silentMs) sent.add(definition.metric);
    }
    this.#addJobs(figures, scrape.source, sent);
  }

  #addJobs(figures: readonly Figure<StoredInput>[], source: Source, sent: ReadonlySet<string>): void {
    const { store } = this.#ports;
    const taken = new Set<string>();
    let { room } = this.#ports;
    for (const figure of figures) {
      const last = figure.outputs.map(() => Number.NaN);
      let doneMs = NEVER;
      const columns = figure.outputs.map((output, at) => {
        const key = JSON.stringify([output[0], output[1] ?? {}]);
        if (sent.has(output[0]) || taken.has(key) || taken.size >= seriesMax) return null;
        const definition = definitionOf(output, source);
        const indexed = store.index.find(definition);
        const stored = indexed === undefined ? undefined : this.#host.series.get(indexed);
        if (stored?.isActive !== true && room-- <= 0) return null;
        taken.add(key);
        if (stored !== undefined) {
          last[at] = this.#valueAt(stored, stored.newest);
          doneMs = Math.max(doneMs, stored.newest);
        }
        return this.#addColumn(definition, hostMetrics[output[0]].decimals);
      });
      if (columns.some((column) => column !== null))
        this.#jobs.push({ figure, columns, last, doneMs, givenUpMs: NEVER, waitsSince: null });
    }
  }

  #addColumn(definition: SeriesDefinition, decimals: Decimals): Column {
    let block = this.#blocks.at(-1);
    if (block === undefined || block.bytes >= blockBytes || block.series.length >= blockSeries) {
      block = { series: [], bytes: 0, schema: null, byTime: new Map() };
      this.#blocks.push(block);
    }
    block.bytes += definitionBytes(definition);
    return { definition, block, column: block.series.push(definition) - 1, decimals };
  }

  #valueAt(series: StoredSeries, time: Millis): number {
    const [value = Number.NaN] = this.#ports.store.samples(series, time, time).values;
    return isMeasured(value) ? value : Number.NaN;
  }

  lacksCounters(): boolean {
    return this.#jobs.some(lacksCounters);
  }

  resume(filed: Filed): void {
    const find = (definition?: SeriesDefinition) => definition && filed.get(identityOf(definition));
    for (const job of this.#jobs.filter(lacksCounters)) {
      const outputs = job.columns.map((column) => find(column?.definition));
      const lastMs = Math.max(...outputs.map((series) => series?.times.at(-1) ?? NEVER));
      if (lastMs < job.doneMs || lastMs >= this.#host.newest) continue;
      const valueOf = (series?: TimesAndValues) => series?.values[series.times.indexOf(lastMs)] ?? Number.NaN;
      job.doneMs = lastMs;
      job.last = outputs.map(valueOf);
      job.filed = Float64Array.from(job.figure.inputs, ({ series }) => valueOf(find(series.indexed.definition)));
    }
  }

  /** Computes the figures that are due. @param now a monotonic time. @returns their records, and the number of samples that were read. */
  advance(now: Millis): { readonly records: SampleRecord[]; readonly read: number } {
    this.isBehind = false;
    let read = 0;
    for (const job of this.#jobs) {
      const readyMs = this.#readyUntil(job, now);
      if (readyMs > job.doneMs) read += this.#compute(job, readyMs);
    }
    return { records: this.#blocks.flatMap((block) => this.#recordsOf(block)), read };
  }

  #readyUntil(job: Job, now: Millis): Millis {
    let [slowest, fastest] = [Number.POSITIVE_INFINITY, NEVER];
    for (const { series } of job.figure.inputs) {
      fastest = Math.max(fastest, series.newest);
      const isAwaited = series.isActive && series.newest >= job.doneMs && series.newest > job.givenUpMs;
      if (isAwaited) slowest = Math.min(slowest, series.newest);
    }
    this.newestMs = Math.max(this.newestMs, fastest);
    if (slowest >= fastest || slowest > job.doneMs) job.waitsSince = null;
    if (slowest >= fastest) return fastest;
    this.isBehind = true;
    // Without stale markers, a device that is gone looks like one whose samples are late.
    if (now - (job.waitsSince ??= now) < waitMs) return slowest;
    job.givenUpMs = slowest;
    job.waitsSince = null;
    return this.#readyUntil(job, now);
  }

  #compute(job: Job, readyMs: Millis): number {
    const { figure, columns, last } = job;
    const { inputs } = figure;
    const none = () => new Float64Array(inputs.length).fill(Number.NaN);
    const scrapes = new Map<Millis, Float64Array>();
    let endMs = readyMs;
    inputs.forEach(({ series }, input) => {
      const { times, values } = this.#ports.store.firstSamples(series, job.doneMs, endMs, scrapesAtOnce);
      endMs = times[scrapesAtOnce] ?? endMs;
      for (let at = 0; at < times.length && at <= scrapesAtOnce; at++) {
        const value = values[at] ?? Number.NaN;
        if (isMeasured(value)) cached(scrapes, times[at] ?? 0, none)[input] = value;
      }
    });
    let before = job.filed ?? scrapes.get(job.doneMs) ?? none();
    job.filed = undefined;
    for (const [timeMs, now] of [...scrapes].sort(([a], [b]) => a - b)) {
      if (timeMs <= job.doneMs || timeMs > endMs) continue;
      figure.compute({ timeMs, seconds: (timeMs - job.doneMs) / 1000, now, before, last }).forEach((value, output) => {
        const place = columns[output];
        if (!place || !Number.isFinite(value)) return;
        const row = cached(place.block.byTime, timeMs, () => ({ columns: [], values: [] }));
        row.columns.push(place.column);
        row.values.push((last[output] = roundTo(value, place.decimals)));
      });
      before = now;
      job.doneMs = timeMs;
    }
    if (endMs < readyMs) {
      this.isBehind = true;
      job.doneMs = endMs;
    }
    return scrapes.size * inputs.length;
  }

  #recordsOf(block: Block): SampleRecord[] {
    if (block.byTime.size === 0) return [];
    const schema = (block.schema ??= this.#ports.intern(block.series));
    const rows = [...block.byTime].sort(([a], [b]) => a - b);
    block.byTime.clear();
    const records: SampleRecord[] = [];
    const rowsEach = Math.max(1, Math.floor(recordSamples / block.series.length));
    for (let from = 0; from < rows.length; from += rowsEach) {
      const some = rows.slice(from, from + rowsEach);
      records.push({
        host: this.#host.id,
        schema,
        times: Float64Array.from(
          some.flatMap(([time, row]) => (some.length === 1 ? time : row.values.map(() => time))),
        ),
        columns: Uint16Array.from(some.flatMap(([, { columns }]) => columns)),
        values: Float64Array.from(some.flatMap(([, { values }]) => values)),
      });
    }
    return records;
  }
}

const lacksCounters = ({ columns, last }: Job): boolean =>
  columns.some((column, at) => column?.definition.kind === 'counter' && Number.isNaN(last[at]));

function definitionOf([metric, labels = {}]: Output, source: Source): SeriesDefinition {
  const { unit, kind } = hostMetrics[metric];
  const given = Object.entries(labels).filter(([, value]) => value !== '');
  return { metric, labels: sortedLabels({ ...Object.fromEntries(given), [DERIVED_FROM]: source }), unit, kind };
}

interface Scrape {
  readonly source: Source;
  /** The source, and the labels that all its series have. */
  readonly key: string;
  /** By metric. */
  readonly inputs: Map<string, StoredInput[]>;
  size: number;
  newest: Millis;
}

const origins = new WeakMap<StoredSeries['indexed'], Pick<Scrape, 'source' | 'key'>>();

function originOf(indexed: StoredSeries['indexed']): Pick<Scrape, 'source' | 'key'> | null {
  const known = origins.get(indexed);
  if (known !== undefined) return known;
  const { definition, name, labels } = indexed;
  const source = isDerived(definition) ? null : sourceOf(name, labels);
  if (source === null) return null;
  const key = JSON.stringify([source, Object.entries(labels).filter(([label]) => !isDimension(source, label))]);
  return cached(origins, indexed, () => ({ source, key }));
}

/** A host may have several exporters, or one that two jobs scrape. Of those that still report, the one with the most series counts. */
function bestScrape(all: readonly StoredSeries[]): Scrape | null {
  const scrapes = new Map<string, Scrape>();
  for (const series of all) {
    const { indexed } = series;
    const origin = originOf(indexed);
    if (origin === null) continue;
    const scrape = cached(scrapes, origin.key, () => ({ ...origin, inputs: new Map(), size: 0, newest: NEVER }));
    cached(scrape.inputs, indexed.name, () => []).push({ labels: indexed.labels, series });
    scrape.size++;
    scrape.newest = Math.max(scrape.newest, series.newest);
  }
  const newest = [...scrapes.values()].reduce((time, scrape) => Math.max(time, scrape.newest), NEVER);
  const reporting = [...scrapes.values()].filter((scrape) => scrape.newest >= newest - silentMs);
  return reporting.sort((a, b) => b.size - a.size || (a.key < b.key ? -1 : 1))[0] ?? null;
}
