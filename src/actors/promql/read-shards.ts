// Evaluates a selector over the rows of this broker's shards: those in memory (a shard's `window`), and also those on disk if some of the
// range has left memory.
import { invalidArgument, VedetteError } from '../../core/errors.ts';
import type { Schema } from '../../core/frame.ts';
import type { HostId, Millis } from '../../core/ids.ts';
import { limits } from '../../core/limits.ts';
import { instanceOf } from '../../core/prometheus/series.ts';
import type { FoundSeries } from '../../core/promql/codec.ts';
import type { SelectedSeries } from '../../core/promql/evaluate.ts';
import type { Labels, Samples } from '../../core/promql/samples.ts';
import { isInstant, type Selection, selectSteps, spanOf } from '../../core/promql/select.ts';
import { endsOf } from '../../core/promql/staleness.ts';
import type { Clock } from '../../streams/clock.ts';
import { missingThrough } from '../compute/plan.ts';
import type { Reducer } from '../queries/reducer.ts';
import type { Shard } from '../shard/shard.ts';
import { addHostSeries } from './host-series.ts';
import { labelsOf, type SeriesSelector, selectSeries } from './matching.ts';
import { readStored, type Stored } from './stored-samples.ts';
import { createTimeSlicer, type TimeSlicer } from './time-slicer.ts';

export interface ReadShardsPorts {
  readonly clock: Clock;
  /** Also reads from disk. Null if this broker keeps no history. */
  readonly reducer: Reducer | null;
}

type ReadableShard = Pick<Shard, 'id' | 'window' | 'hosts'>;

/** @throws VedetteError INVALID_ARGUMENT if the selector matches too much. */
export type ReadShards = (shards: readonly Shard[], selection: Selection) => Promise<FoundSeries>;

export function createReadShards({ clock, reducer }: ReadShardsPorts): ReadShards {
  return async (shards, selection) => {
    const timeSlicer = createTimeSlicer(clock);
    const selector = selectSeries(selection.matchers);
    const results = createResults(selection, (host) => lastRowOf(shards, host));
    const { fromMs, toMs } = spanOf(selection);
    const startMs = Math.floor(fromMs) + 1;
    await addHostSeries({ shards, selection, selector, reducer }, results);
    const missing = missingThrough(shards, selector.hosts, { startMs, endMs: toMs });
    // A list of series is read from memory alone, as long as part of the range is still in memory.
    const needsDisk = missing !== null && !(results.listsOnly && missing < toMs);
    if (needsDisk && reducer !== null) {
      try {
        const stored = await readStored(reducer, shards, selection, selector);
        for (const { host, series, samples } of stored.series) {
          results.add(host, labelsOf(series), samples, stored);
          const wait = timeSlicer();
          if (wait !== null) await wait;
        }
        return { series: results.found, missingThroughMs: stored.missingThroughMs, isThinned: stored.isThinned };
      } catch (error) {
        // The rows in memory are better than nothing. The answer names the missing range.
        if (!(error instanceof VedetteError && error.code === 'UNAVAILABLE')) throw error;
      }
    }
    await readMemory(shards, selector, results, { startMs, endMs: toMs }, timeSlicer);
    return { series: results.found, missingThroughMs: needsDisk ? missing : null, isThinned: false };
  };
}

interface Range {
  readonly startMs: Millis;
  readonly endMs: Millis;
}

async function readMemory(
  shards: readonly ReadableShard[],
  selector: SeriesSelector,
  results: Results,
  { startMs, endMs }: Range,
  timeSlicer: TimeSlicer,
): Promise<void> {
  for (const { window } of shards)
    for (const host of [...window.hosts.keys()]) {
      if (!selector.hosts(host)) continue;
      if (results.listsOnly) listSeries(window.schemas(host, startMs, endMs), host, selector, results);
      else
        for (const { series, ...samples } of window.series(host, startMs, endMs, selector.columnsOf))
          results.add(host, labelsOf(series), samples);
      const wait = timeSlicer();
      if (wait !== null) await wait;
    }
}

function listSeries(schemas: ReadonlySet<Schema>, host: HostId, selector: SeriesSelector, results: Results): void {
  const listed = new Set<string>();
  for (const schema of schemas)
    for (const column of selector.columnsOf(schema)) {
      const [key = '', series] = [schema.keys[column], schema.series[column]];
      if (listed.has(key) || series === undefined) continue;
      listed.add(key);
      results.add(host, labelsOf(series), NOTHING);
    }
}

export interface Results {
  /** True if the request needs only labels. */
  readonly listsOnly: boolean;
  readonly found: readonly SelectedSeries[];
  /** @param overrides replaces parts of the selection. @throws VedetteError INVALID_ARGUMENT at a limit. */
  add(host: HostId, labels: Labels, samples: Samples, overrides?: Pick<Stored, 'fn' | 'rangeMs' | 'scale'>): void;
}

/** The time of the host's newest row. Infinity if the host is offline or has no rows, because then all its series have ended. */
function lastRowOf(shards: readonly ReadableShard[], host: HostId): Millis {
  const shard = shards.find(({ window }) => window.hosts.has(host));
  if (shard?.hosts.get(host)?.state === 'offline') return Number.POSITIVE_INFINITY;
  return shard?.window.newest(host) ?? Number.POSITIVE_INFINITY;
}

function createResults(selection: Selection, lastRowTime: (host: HostId) => Millis): Results {
  const found: SelectedSeries[] = [];
  let [samples, values] = [0, 0];
  const { seriesMax, samplesMax, valuesMax } = limits.promql;
  return {
    listsOnly: selection.fn === 'series',
    found,
    add(host, labels, all, { fn, rangeMs, scale } = { ...selection, scale: 1 }) {
      samples += all.times.length;
      const own = { ...labels, ...instanceOf(host) };
      if (fn === 'samples' || fn === 'series') {
        const { times, values: numbers } = fn === 'series' ? NOTHING : all;
        found.push({ labels: own, values: numbers, times, has: new Uint8Array(times.length).fill(1) });
        values += times.length;
      } else {
        const withEnds = isInstant(fn) ? { ends: endsOf(all.times, lastRowTime(host)), ...all } : all;
        const selected = selectSteps(withEnds, { ...selection, fn, rangeMs });
        if (selected === null) return;
        if (scale !== 1) selected.values.set(selected.values.map((value) => value * scale));
        found.push({ labels: own, ...selected });
        values += selection.steps.count;
      }
      if (found.length > seriesMax)
        throw tooMuch(selection, `more than ${seriesMax} series`, 'add matchers, such as instance="…"');
      if (samples > samplesMax)
        throw tooMuch(selection, `more than ${samplesMax} samples`, 'add matchers, or query a shorter time');
      if (values > valuesMax)
        throw tooMuch(
          selection,
          `more than ${valuesMax} values (series × steps)`,
          'add matchers, or use a longer step',
        );
    },
  };
}

const NOTHING: Pick<Samples, 'times' | 'values'> = { times: new Float64Array(0), values: new Float64Array(0) };

function tooMuch({ matchers }: Selection, what: string, hint: string): VedetteError {
  const text = matchers.map(({ label, op, value }) => `${label}${op}${JSON.stringify(value)}`).join(', ');
  return invalidArgument('query', `{${text}} selects ${what}: ${hint}`);
}
