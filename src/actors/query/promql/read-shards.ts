// Evaluates a selector over the samples of this broker's shards. The pool can reduce only what is in memory, so a range that begins in files
// is read in two parts, as if two queries had asked for them.
//
//   steps     ├──── their windows reach into files ────┼──── memory has their windows ────┤
import { invalidArgument, type VedetteError } from '../../../core/base/errors.ts';
import type { HostId, Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { firstAtLeast } from '../../../core/data/history/series-runs.ts';
import { partOf } from '../../../core/data/histograms/parts.ts';
import { type SeriesSelector, selectSeries } from '../../../core/data/prometheus/selector.ts';
import { instanceOf } from '../../../core/data/prometheus/series.ts';
import type { FoundSeries } from '../../../core/data/promql/codec.ts';
import type { SelectedSeries } from '../../../core/data/promql/evaluate.ts';
import { joinSteps, keyedSeries } from '../../../core/data/promql/join-steps.ts';
import { selectWindows, windowsOf } from '../../../core/data/promql/windows/reduced-windows.ts';
import { hasFigure } from '../../../core/data/promql/native/figures.ts';
import type { Note } from '../../../core/data/promql/native/notes.ts';
import {
  checkHistograms,
  histogramsSize,
  type Labels,
  type Samples,
  timeOf,
} from '../../../core/data/promql/samples.ts';
import { isInstant, noValues, type Selected, type Selection, windowsFit } from '../../../core/data/promql/select.ts';
import { endsFollowFromWindows, endsOf } from '../../../core/data/promql/staleness.ts';
import type { Work } from '../../../core/base/work.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { createPace, runPaced } from '../../../streams/run-work.ts';
import type { HostSamples, HostSeries, HostWindows, ReadableShard, Reader } from '../reader/reader.ts';
import { readerFor, type SampleSet, type SeriesSet, type SummarizedSamples } from '../reader/reader.ts';
import { addHostSeries, type HostSeriesRequest, matchesEither } from './host-series.ts';
import { readLabelList } from './label-lists.ts';
import { isLabelList } from './list-selections.ts';
import { createPartialAggregates, type PartialAggregates } from './partial-aggregates.ts';
import { createPartialRanks } from './partial-ranks.ts';
import { GUESS_LEAD_MS, rangeOf, samplesFor, selectSummarized } from './thinning.ts';
import { addWholeSeries } from './whole-series.ts';
import { cutText } from '../../../core/base/text/cut-text.ts';
import type { HostNames } from '../../../core/features/names/host-names.ts';
import {
  asSent,
  forMarked,
  isMarked,
  namesHost,
  namesMark,
  UNMARKED,
} from '../../../core/data/prometheus/host-label.ts';
import { NO_HOST } from '../../../core/base/instances.ts';
import type { Matcher } from '../../../core/data/promql/syntax.ts';

/** Rows go on leaving memory while a query pauses. */
const EVICTION_MARGIN_MS = 1_000;

export interface ReadShardsPorts {
  readonly clock: Clock;
  readonly reader: Reader;
  readonly names?: HostNames | undefined;
}

export interface ShardsResult extends FoundSeries {
  /** True if the selection may be reused, and each of its steps follows from the stored samples in its own window. */
  readonly mayKeep: boolean;
  /** The samples that were read: of all series, and of the one that had most. */
  readonly cost: { readonly samples: number; readonly longest: number };
}

/** @throws VedetteError INVALID_ARGUMENT if the selector matches too much. */
export type ReadShards = (
  shards: readonly ReadableShard[],
  selection: Selection,
  signal?: AbortSignal,
) => Promise<ShardsResult>;

export function createReadShards(ports: ReadShardsPorts): ReadShards {
  return (shards, selection, signal) => {
    const reader = readerFor(ports.reader, selection);
    const read = createReadOnce({ clock: ports.clock, names: ports.names, reader });
    return reader.despiteEviction(shards, rangeOf(selection), () => read(shards, selection, signal));
  };
}

function createReadOnce({ clock, reader, names }: ReadShardsPorts): ReadShards {
  return async (shards, selection, signal) => {
    const pace = createPace(clock, signal);
    const now = clock.now();
    async function read(selector: SeriesSelector): Promise<ShardsResult> {
      const request = { shards, selection, selector, reader, names, pace, signal, now };
      if (isLabelList(selection)) return { ...(await readLabelList(request)), mayKeep: false, cost: NO_COST };
      return (await readInParts(request)) ?? (await readSteps(request)) ?? readWithHistograms(request);
    }
    const { own, marked } = await runPaced(selectorsOf(selection.matchers), pace);
    const found = await read(own);
    return marked === null ? found : together(found, await read(marked));
  };
}

/**
 * The stores match `instance` with the host of a series, but a marked series has no such label (core/data/prometheus/host-label.ts). So a
 * selector that tests the label leaves these out. If it accepts a missing label, `marked` finds them at all hosts.
 */
function* selectorsOf(matchers: readonly Matcher[]): Work<{ own: SeriesSelector; marked: SeriesSelector | null }> {
  const testsInstance = matchers.some(
    ({ label, op, value }) => label === 'instance' && (op !== '=~' || value !== '.*'),
  );
  if (!testsInstance || namesMark(matchers)) return { own: yield* selectSeries(matchers), marked: null };
  const own = yield* selectSeries([UNMARKED, ...matchers]);
  const acceptsNone = (yield* own.learnHosts([NO_HOST])).length > 0;
  return { own, marked: acceptsNone ? yield* selectSeries(forMarked(matchers)) : null };
}

function together(a: ShardsResult, b: ShardsResult): ShardsResult {
  const missing = [a, b].flatMap(({ missingThroughMs }) => missingThroughMs ?? []);
  return {
    ...a,
    series: a.series.concat(b.series),
    missingThroughMs: missing.length === 0 ? null : Math.max(...missing),
    isThinned: a.isThinned || b.isThinned,
    mayKeep: a.mayKeep && b.mayKeep,
    cost: { samples: a.cost.samples + b.cost.samples, longest: Math.max(a.cost.longest, b.cost.longest) },
  };
}

const hasSteps = ({ fn }: Selection): boolean => fn !== 'series' && fn !== 'samples';

/** Null if the selection must be read as a whole. A refusal then names the figures of the whole, too. */
async function readInParts(request: HostSeriesRequest): Promise<ShardsResult | null> {
  const { shards, selection, selector, reader, pace } = request;
  const { steps } = selection;
  if (steps.count < 2 || selection.atMs !== null || !hasSteps(selection)) return null;
  const { startMs, endMs, leadMs = 0 } = samplesFor(selection);
  const afterMs = await reader.reducesAfter(shards, { selector, startMs: startMs - leadMs, endMs }, pace);
  if (afterMs === null || (await runPaced(matchesEither(selector), pace))) return null;
  const count = Math.ceil((afterMs + EVICTION_MARGIN_MS - (startMs - leadMs)) / steps.stepMs);
  if (count >= steps.count) return null;
  const laterSteps = { startMs: timeOf(steps, count), stepMs: steps.stepMs, count: steps.count - count };
  const newer = await readSteps({ ...request, selection: { ...selection, steps: laterSteps, mayReuse: true } });
  // The parts can be joined only if each newer step depends on nothing but the samples in its own window.
  if (newer?.mayKeep !== true) return null;
  const older = await readSteps({ ...request, selection: { ...selection, steps: { ...steps, count } } }, true);
  // If the files lack samples that memory still has, a read of the whole range gives a more complete answer.
  if (older === null || (older.missingThroughMs ?? afterMs) > afterMs) return null;
  const kept = await runPaced(keyedSeries(older.series), pace);
  const added = await runPaced(keyedSeries(newer.series), pace);
  if (kept === null || added === null) return null;
  const cost = { samples: older.cost.samples + newer.cost.samples, longest: older.cost.longest + newer.cost.longest };
  if (!isWithinLimits(selection, new Set([...kept.keys(), ...added.keys()]).size, cost)) return null;
  const joined = await runPaced(joinSteps({ kept, skipped: 0, reused: count, added, count: steps.count }), pace);
  return { ...older, series: [...joined.values()], cost };
}

/** Gives up with null when the first native histogram turns up, because a series that was added already may have histograms at other times. */
async function readSteps(request: HostSeriesRequest, prefersFiles = false): Promise<ShardsResult | null> {
  const { shards, selection, selector, reader, pace, signal } = request;
  const results = createResults(selection, lastRowsOf(reader, shards));
  function* addAll(batch: readonly (HostSeries | HostSamples | HostWindows)[]): Work<void> {
    for (const series of batch)
      if ('windows' in series) yield results.addWindows(series);
      else yield* results.add(series.host, series.labels, 'times' in series ? series : NOTHING);
  }
  const ofHosts = await addHostSeries(request, results);
  const query = { selector, signal, mayBorrow: true, prefersFiles, ...samplesFor(selection) };
  const read: SeriesSet<HostSeries> & Partial<Pick<SampleSet, 'isEstimate'>> = results.listsOnly
    ? await reader.series(shards, { selector, signal, ...rangeOf(selection) }, pace)
    : await reader.windows(shards, { reduced: windowsOf(selection), ...query }, pace);
  for await (const batch of read.batches) {
    if (batch.some((series) => partOf(series) !== undefined)) return null;
    await runPaced(addAll(batch), pace);
  }
  const missingThroughMs = read.missingThroughMs();
  const isThinned = ofHosts.isEstimate || read.isEstimate?.() === true;
  const isExact = missingThroughMs === null && !isThinned;
  const mayKeep = isExact && results.mayKeep() && !(await runPaced(matchesEither(selector), pace));
  const series = await runPaced(results.series(), pace);
  return { series, missingThroughMs, isThinned, mayKeep, cost: results.cost, mayHaveMoved: results.mayHaveMoved() };
}

async function readWithHistograms(request: HostSeriesRequest): Promise<ShardsResult> {
  const { shards, selection, reader, pace } = request;
  // Only numbers have ranks.
  const mayGroup = selection.grouping?.k === undefined || hasFigure(selection.fn);
  const results = createResults(
    mayGroup ? selection : { ...selection, grouping: undefined },
    lastRowsOf(reader, shards),
  );
  const ofHosts = await addHostSeries(request, results);
  const { missingThroughMs, isEstimate } = await addWholeSeries(request, results);
  const series = await runPaced(results.series(), pace);
  const isThinned = ofHosts.isEstimate || isEstimate;
  const mayHaveMoved = results.mayHaveMoved();
  return { series, missingThroughMs, isThinned, mayKeep: false, cost: results.cost, mayHaveMoved };
}

const NO_COST = { samples: 0, longest: 0 };

/** True if a read with so many series and samples would not be refused. */
export function isWithinLimits(selection: Selection, series: number, cost: ShardsResult['cost']): boolean {
  const { seriesMax, samplesMax, valuesMax } = limits.promql;
  const fits = series <= seriesMax && series * selection.steps.count <= valuesMax && cost.samples <= samplesMax;
  return fits && windowsFit(selection, cost.longest);
}

export interface Results {
  /** True if the request needs only labels. */
  readonly listsOnly: boolean;
  /** @throws VedetteError INVALID_ARGUMENT at a limit. */
  add(host: HostId, labels: Labels, samples: SummarizedSamples): Work<void>;
  /** Counts samples that were read, and wait to be added. @throws like `add`. */
  hold(samples: number): void;
}

/** Returns a function for the time of a host's newest row. That is Infinity if the host is offline or has no rows, because then all its series have ended. */
function lastRowsOf(reader: Reader, shards: readonly ReadableShard[]): (host: HostId) => Millis {
  // Series come shard by shard.
  let shard: ReadableShard | undefined;
  return (host) => {
    if (shard === undefined || reader.newest(shard, host) === undefined)
      shard = shards.find((one) => reader.newest(one, host) !== undefined);
    if (shard === undefined || shard.hosts.get(host)?.state === 'offline') return Number.POSITIVE_INFINITY;
    return reader.newest(shard, host) ?? Number.POSITIVE_INFINITY;
  };
}

function groupsOf({ grouping, steps }: Selection, holdHistograms: (size: number) => void): PartialAggregates | null {
  if (grouping === undefined) return null;
  const { k } = grouping;
  return k === undefined
    ? createPartialAggregates(grouping, steps.count, holdHistograms)
    : createPartialRanks(grouping, k, steps.count);
}

interface CollectedResults extends Results, Pick<ShardsResult, 'cost'> {
  /** @returns the units of work. @throws like `add`. */
  addWindows(series: HostWindows): number;
  series(): Work<SelectedSeries[]>;
  mayKeep(): boolean;
  mayHaveMoved(): boolean;
}

function createResults(selection: Selection, lastRowTime: (host: HostId) => Millis): CollectedResults {
  const found: SelectedSeries[] = [];
  const { fn, steps } = selection;
  let histogramValues = 0;
  const holdHistograms = (size: number) => checkHistograms((histogramValues += size));
  const groups = groupsOf(selection, holdHistograms);
  const noted = new Set<Note>();
  const { startMs } = rangeOf(selection);
  let series = 0;
  let values = 0;
  /** A group copies the values of a series, so all series are computed in the same arrays. */
  let scratch: Selected | undefined;
  const cost = { ...NO_COST };
  let mayKeep = selection.mayReuse === true;
  let mayHaveMoved = false;
  const showsStored = namesMark(selection.matchers);
  const into = () => (groups === null ? undefined : (scratch ??= noValues(steps)));

  function countSamples(count: number): void {
    cost.samples += count;
    cost.longest = Math.max(cost.longest, count);
  }

  /** Calls `add` with the host and the labels that the query sees. */
  function addAsSent<T>(
    add: (host: HostId, labels: Labels, item: T) => void,
    host: HostId,
    labels: Labels,
    item: T,
  ): void {
    if (showsStored) return add(host, labels, item);
    mayHaveMoved ||= host === NO_HOST && namesHost(labels['__name__'] ?? '', labels);
    return isMarked(labels) ? add(NO_HOST, asSent(labels), item) : add(host, labels, item);
  }

  function addWhole(host: HostId, labels: Labels, samples: Omit<SelectedSeries, 'labels'>): void {
    series = found.push({ labels: { ...labels, ...instanceOf(host) }, ...samples });
    values += samples.values.length;
    holdHistograms(histogramsSize(samples));
  }

  function addSelected(host: HostId, labels: Labels, selected: Selected | null): void {
    if (selected === null) return;
    if (groups === null) {
      found.push({ labels: { ...labels, ...instanceOf(host) }, ...selected });
      holdHistograms(histogramsSize(selected));
    } else {
      // A group has lost the name of the metric. So the first series with a note is sent, too, without its values.
      const notes = selected.notes?.filter((note) => !noted.has(note) && noted.add(note));
      if (notes?.length) found.push({ labels, notes, ...noValues(steps) });
      if (!groups.add(host, labels, selected)) return;
    }
    series++;
    values += steps.count;
  }

  const checkLimits = () => checkSize(selection, series, cost.samples, values);

  return {
    listsOnly: selection.fn === 'series',
    cost,
    mayKeep: () => mayKeep && !mayHaveMoved,
    mayHaveMoved: () => mayHaveMoved,
    hold(samples) {
      cost.samples += samples;
      checkLimits();
    },
    *series() {
      return groups === null ? found : found.concat(yield* groups.series());
    },
    addWindows({ host, labels, windows, samples }) {
      countSamples(samples);
      addAsSent(addSelected, host, labels, selectWindows(windows, selection, into()));
      checkLimits();
      return 100 + 5 * steps.count;
    },
    *add(host, labels, all) {
      countSamples(all.times.length);
      if (hasSteps(selection)) {
        const withEnds =
          isInstant(fn) && all.ends === undefined ? { ...all, ends: endsOf(all.times, lastRowTime(host)) } : all;
        if (withEnds !== all) mayKeep &&= endsFollowFromWindows(all.times, selection, GUESS_LEAD_MS);
        addAsSent(addSelected, host, labels, yield* selectSummarized(withEnds, selection, into()));
      } else {
        const one = samplesFrom(all, fn === 'series' ? all.times.length : firstAtLeast(all.times, startMs));
        addAsSent(addWhole, host, labels, one);
        yield 100 + one.values.length;
      }
      checkLimits();
    },
  };
}

/** Copies, because the arrays of a whole slice would stay in memory otherwise. */
function samplesFrom(all: Samples, first: number): Omit<SelectedSeries, 'labels'> {
  const times = all.times.slice(first);
  const samples = { times, values: all.values.slice(first), has: new Uint8Array(times.length).fill(1) };
  return all.histograms === undefined ? samples : { histograms: all.histograms.slice(first), ...samples };
}

function checkSize(selection: Selection, series: number, samples: number, values: number): void {
  const { seriesMax, samplesMax, valuesMax } = limits.promql;
  if (series > seriesMax)
    throw tooMuch(selection, `more than ${seriesMax} series`, 'add matchers, such as instance="…"');
  if (samples > samplesMax)
    throw tooMuch(selection, `more than ${samplesMax} samples`, 'add matchers, or query a shorter time');
  if (values > valuesMax)
    throw tooMuch(
      selection,
      `more than ${valuesMax} values (series × steps)`,
      'add matchers, or use a longer step',
      'step',
    );
}

const NOTHING: Pick<Samples, 'times' | 'values'> = { times: new Float64Array(0), values: new Float64Array(0) };

/** @param field `step` as in `tooManySteps`. */
function tooMuch({ matchers }: Selection, what: string, hint: string, field = 'query'): VedetteError {
  const text = matchers.map(({ label, op, value }) => `${label}${op}${JSON.stringify(cutText(value, 100))}`).join(', ');
  return invalidArgument(field, `{${text}} selects ${what}: ${hint}`);
}
