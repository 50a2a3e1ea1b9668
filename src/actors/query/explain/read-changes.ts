// Scores the series of this broker's shards while the reader streams them, and keeps the best k.
//
// The work pauses, but stays on the main thread. Worker threads cannot read the series store, and their reductions have a cell for each pair
// of a host and a series, which is far too many when every host has programs of its own.
import { SERVICE_METRICS } from '../../../../gen/services/metrics.ts';
import {
  BestChanges,
  type ChartedChange,
  type ExplainRequest,
  type FoundChanges,
  type Periods,
  periodsOf,
} from '../../../core/features/explain/change.ts';
import { CommonLabels } from '../../../core/features/explain/common-labels.ts';
import { HostSeries } from '../../../core/features/explain/host-series.ts';
import type { Measured } from '../../../core/features/explain/points.ts';
import { compare, onsetOf, trendOf } from '../../../core/features/explain/score.ts';
import { matchTopics } from '../../../core/features/explain/topics.ts';
import type { SeriesDefinition } from '../../../core/data/model/frame.ts';
import { type Detail, minutesAt } from '../../../core/data/history/detail.ts';
import { DERIVED_FROM_IN_PROMQL } from '../../../core/data/host-figures/derived.ts';
import type { HostId, Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { matchSeries } from '../../../core/data/model/names.ts';
import { learnHosts, matchHosts } from '../../../core/data/model/own-hosts.ts';
import { selectSeries } from '../../../core/data/prometheus/selector.ts';
import type { Matcher } from '../../../core/data/promql/syntax.ts';
import { MINUTE_MS } from '../../../core/base/text/units.ts';
import { each, type Work } from '../../../core/base/work.ts';
import { type Pace, runPaced } from '../../../streams/run-work.ts';
import type { HostSamples, ReadableShard, Reader } from '../reader/reader.ts';

export interface ChangesRead {
  readonly reader: Pick<Reader, 'samples'>;
  readonly shards: readonly ReadableShard[];
  readonly request: ExplainRequest;
  readonly pace: Pace;
  readonly signal?: AbortSignal | undefined;
}

type Gaps = Pick<FoundChanges, 'missingThroughMs' | 'isEstimate'>;
/** `common` is complete only when all series of the host have been visited. */
type Visit = (host: HostId, points: Measured, common: CommonLabels) => void;

/** @throws VedetteError like `Reader.samples`. */
export async function readChanges(read: ChangesRead): Promise<FoundChanges> {
  const { request, pace } = read;
  const searched = request.findsOnset ? await findOnset(read) : null;
  const onsetMs = searched?.onsetMs ?? null;
  const periods = periodsOf(request, onsetMs);
  const best = new BestChanges<Omit<ChartedChange, 'commonLabels'> & { readonly common: CommonLabels }>(request.k);
  let compared = 0;
  const score: Visit = (hostId, points, common) => {
    const comparison = compare(points, periods);
    if (comparison === null) return;
    compared++;
    const change = {
      hostId,
      metric: points.series.metric,
      labels: points.series.labels,
      unit: points.unit,
      ...comparison,
    };
    best.add(change, () => ({ ...change, common, trend: trendOf(points, periods) }));
  };
  if (searched?.all)
    await runPaced(
      each(
        searched.all,
        ([, { times }]) => 500 + times.length,
        (series) => score(...series),
      ),
      pace,
    );
  const gaps = searched?.all ? searched.gaps : await visitSeries(read, periods, score);
  const changes = best.list().map(({ common, ...change }) => ({ ...change, commonLabels: common.of(change) }));
  return { changes, compared, onsetMs, ...gaps };
}

const matchOnsetMetrics = ({ onsetMetrics }: ExplainRequest): ((series: SeriesDefinition) => boolean) =>
  onsetMetrics.length === 0 ? () => false : matchSeries(onsetMetrics);

/** The onset is that of the series with the greatest notable change. `all` has the series, unless they are too large to keep. */
async function findOnset(read: ChangesRead) {
  const { request } = read;
  const periods = periodsOf(request);
  const decides = matchOnsetMetrics(request);
  const all: Parameters<Visit>[] = [];
  let heldPoints = 0;
  let best = { onsetMs: null as Millis | null, score: 0, decides: false };
  const gaps = await visitSeries(read, periods, (host, points, common) => {
    heldPoints += points.times.length;
    if (heldPoints <= limits.explain.heldPointsMax) all.push([host, points, common]);
    const isDeciding = decides(points.series);
    const onsetMs = best.decides && !isDeciding ? null : onsetOf(points, periods);
    const found = onsetMs === null ? null : compare(points, periodsOf(request, onsetMs));
    if (found?.notable === true && (found.score > best.score || isDeciding !== best.decides))
      best = { onsetMs, score: found.score, decides: isDeciding };
  });
  return { onsetMs: best.onsetMs, gaps, all: heldPoints <= limits.explain.heldPointsMax ? all : null };
}

/** Selectors leave out the series that are derived from those of exporters, unless they name their label. */
const WITH_DERIVED: Matcher = { label: DERIVED_FROM_IN_PROMQL, op: '=~', value: '.*' };
const COUNTER_NAMES = `.*_(total|sum|count|bucket)|${SERVICE_METRICS.counters}`;
/** A long time is read from the rollups of files, in about this many intervals. */
const INTERVALS = 150;

/** Gauges and counters need different rollups, so a long time takes two reads. */
function readsFor({ beforeMs, startMs, endMs }: Periods): { matchers: Matcher[]; detail: Detail }[] {
  const common = {
    needed: minutesAt([beforeMs], endMs - beforeMs),
    cuts: Float64Array.of(beforeMs - 1, startMs - 1, endMs),
    intervalMs: Math.max(1, Math.floor((endMs - beforeMs) / INTERVALS / MINUTE_MS)) * MINUTE_MS,
  };
  if (endMs - beforeMs < limits.history.minutesFromMs)
    return [{ matchers: [WITH_DERIVED], detail: { ...common, rollups: 'expired', keep: 'last' } }];
  return (['!~', '=~'] as const).map((op) => ({
    matchers: [WITH_DERIVED, { label: '__name__', op, value: COUNTER_NAMES }],
    detail: { ...common, rollups: 'uncut', keep: op === '=~' ? 'last' : 'sum' },
  }));
}

async function visitSeries(read: ChangesRead, periods: Periods, visit: Visit): Promise<Gaps> {
  const { reader, shards, request, pace, signal } = read;
  await runPaced(
    learnHosts(request.hosts, () => shards.flatMap(({ hosts }) => [...hosts.keys()])),
    pace,
  );
  const hosts = matchHosts(request.hosts);
  const isSelected = matchTopics(request.metrics);
  const range = { startMs: periods.beforeMs, endMs: periods.endMs };
  let gaps: Gaps = { missingThroughMs: null, isEstimate: false };
  // The series of a host come one after another.
  let current: ReturnType<typeof beginHost> | null = null;
  function beginHost(host: HostId) {
    const common = new CommonLabels();
    // The series that are not selected give the others their past.
    const series = new HostSeries((points) => {
      if (isSelected(points.series)) visit(host, points, common);
    });
    return { host, common, series };
  }
  function* finishHost(): Work<void> {
    if (current !== null) yield* current.series.finish();
    current = null;
  }
  function* add(batch: readonly HostSamples[]): Work<void> {
    for (const samples of batch) {
      const { host, definition } = samples;
      if (current?.host !== host) yield* finishHost();
      current ??= beginHost(host);
      current.common.add(definition);
      yield current.series.add(definition, samples);
    }
  }
  for (const { matchers, detail } of readsFor(periods)) {
    const selector = { ...(await runPaced(selectSeries(matchers), pace)), hosts };
    const found = await reader.samples(shards, { selector, signal, ...range, detail: () => detail }, pace);
    for await (const batch of found.batches) await runPaced(add(batch), pace);
    await runPaced(finishHost(), pace);
    gaps = {
      missingThroughMs: Math.max(gaps.missingThroughMs ?? 0, found.missingThroughMs() ?? 0) || null,
      isEstimate: gaps.isEstimate || found.isEstimate(),
    };
  }
  return gaps;
}
