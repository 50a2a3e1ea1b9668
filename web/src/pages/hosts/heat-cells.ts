// The data of the heat map: a value for each host and time step. A subscription brings the newest steps. The whole window is requested at
// first, and again from time to time. A window that ends in the past is requested once.
import { type Accessor, createEffect, createMemo, createSignal, onCleanup } from 'solid-js';
import type { Range } from '../../charts/time-view.ts';
import { nextTop, shareScale, type ValueScale } from '../../charts/value-scale.ts';
import { isTransient, messageOf, request } from '../../parts/api.ts';
import { caveatOf } from '../../store/caveat.ts';
import type { Host } from '../../store/host.ts';
import { aggregatedAs, type Metric, metricScale } from '../../store/metrics.ts';
import { usePastAnswer } from '../../store/moment.ts';
import { useSeries } from '../../store/series-names.ts';
import { onSteps } from '../../store/steps.ts';
import { type AggregateResult, serverNow, subscribe } from '../../stream/connection.ts';
import type { Series } from '../../stream/rows.ts';

/** The windows that users can choose. `step` is the width of a column, in seconds. */
export const HEAT_WINDOWS = [
  { seconds: 300, step: 3, label: '5 min' },
  { seconds: 900, step: 5, label: '15 min' },
  { seconds: 3600, step: 30, label: '1 h' },
  { seconds: 86_400, step: 600, label: '24 h' },
  { seconds: 7 * 86_400, step: 3600, label: '7 d' },
  { seconds: 30 * 86_400, step: 4 * 3600, label: '30 d' },
] as const;
export interface HeatWindow {
  readonly seconds: number;
  readonly step: number;
  readonly label: string;
}

/** The last steps are requested again with each new one, because some rows arrive late. */
const STEPS_AGAIN = 4;
/** The shortest interval at which the whole window is requested again. Hosts that were disconnected send their rows much later. */
const RELOAD_MS = 30_000;
/** A step is shown only this long after its end, so that its last rows have arrived. */
const UNDER_WAY_SECONDS = 2;
/** The minimum width in seconds. The map of a new cluster starts at its first row. */
const NARROWEST = 60;

export interface HeatCells {
  readonly range: Range;
  /** For each host, a value per step; null without rows. */
  readonly lines: ReadonlyMap<string, readonly (number | null)[]>;
  /** One series of the metric, which has its unit. */
  readonly series: Series | undefined;
  readonly scale: ValueScale;
  /** The value of the deepest colour. */
  readonly top: number;
  /** True until the first response. */
  readonly isLoading: boolean;
  readonly problem: string | null;
}

/** The query of the map. */
export interface HeatTerms {
  readonly metric: Metric;
  readonly fn: string;
  readonly window: HeatWindow;
  /** The end of the window in seconds since 1970; null for the present. */
  readonly at: number | null;
}

/** The end of the last whole step. */
const endOf = ({ at, window: { step } }: HeatTerms): number =>
  Math.floor((at ?? serverNow() / 1000 - UNDER_WAY_SECONDS) / step) * step;

async function askPast(terms: HeatTerms) {
  const { metric, fn, window } = terms;
  const endMs = endOf(terms) * 1000;
  const range = { start: `${endMs - window.seconds * 1000}`, end: `${endMs - 1}`, step: `${window.step}s` };
  const answer = await request('GET /api/v1/aggregate', {
    query: { metric: aggregatedAs(metric), fn, by: 'host', ...range },
  });
  const values = new Map<string, Map<number, number>>();
  for (const { group, timestamps, values: found } of answer.series)
    values.set(
      group['host'] ?? '',
      new Map(timestamps.flatMap((ms, at) => (typeof found[at] === 'number' ? [[ms / 1000, found[at]]] : []))),
    );
  return { values, notice: caveatOf(answer) };
}

export function createHeatCells(hosts: Accessor<readonly Host[]>, terms: Accessor<HeatTerms>): Accessor<HeatCells> {
  const [version, setVersion] = createSignal(0);
  /** About the whole window, and about its newest steps. Each stays until those are requested again. */
  const [problem, setProblem] = createSignal<string | null>(null);
  const [newestProblem, setNewestProblem] = createSignal<string | null>(null);
  const series = useSeries(
    () => terms().metric,
    () => terms().window.seconds,
  );
  const past = usePastAnswer(() => (terms().at === null ? null : askPast(terms())));
  /** By host and step. */
  let liveValues = new Map<string, Map<number, number>>();

  createEffect(() => {
    const { metric, fn, window } = terms();
    const stepsByHost = new Map<string, Map<number, number>>();
    liveValues = stepsByHost;
    let newest = 0;
    setVersion(0);
    setProblem(null);
    setNewestProblem(null);
    if (terms().at !== null) return;

    function take(result: AggregateResult): void {
      const oldest = serverNow() / 1000 - window.seconds - window.step;
      for (const { group, timestamps, values: found } of result.series) {
        const host = group['host'] ?? '';
        const steps = stepsByHost.get(host) ?? new Map<number, number>();
        stepsByHost.set(host, steps);
        timestamps.forEach((time, at) => {
          const value = found[at] ?? null;
          if (value !== null) steps.set(time / 1000, value);
          newest = Math.max(newest, time / 1000);
        });
        for (const step of steps.keys()) if (step < oldest) steps.delete(step);
      }
      setVersion((count) => count + 1);
    }

    async function loadAll(): Promise<void> {
      const query = {
        metric: aggregatedAs(metric),
        fn,
        by: 'host',
        step: `${window.step}s`,
        start: `-${window.seconds}s`,
      };
      try {
        const result = await request('GET /api/v1/aggregate', { query });
        take(result);
        if (liveValues === stepsByHost) setProblem(caveatOf(result));
      } catch (error) {
        if (liveValues === stepsByHost && !isTransient(error)) setProblem(messageOf(error));
      }
    }

    void loadAll();
    const stepMs = window.step * 1000;
    const reloading = setInterval(() => void loadAll(), Math.max(RELOAD_MS, stepMs / 2));
    const unsubscribe = subscribe(
      {
        kind: 'aggregate',
        metric: aggregatedAs(metric),
        fn,
        by: 'host',
        stepMs,
        windowMs: STEPS_AGAIN * stepMs,
        everyMs: Math.min(stepMs, RELOAD_MS),
      },
      {
        aggregate(result) {
          setNewestProblem(caveatOf(result));
          const first =
            Math.min(...result.series.map(({ timestamps }) => timestamps[0] ?? Number.POSITIVE_INFINITY)) / 1000;
          // After a lost connection or a failed request, the missing steps are requested, too.
          if (Number.isFinite(first) && first > newest + window.step) void loadAll();
          else take(result);
        },
      },
    );
    onCleanup(() => {
      clearInterval(reloading);
      unsubscribe();
    });
  });

  return createMemo((): HeatCells => {
    const { metric, fn, window } = terms();
    const isLive = terms().at === null;
    const isLoading = isLive ? version() === 0 : past.answer() === null;
    const values = isLive ? liveValues : past.answer()?.values;
    const { step, seconds } = window;
    const end = endOf(terms());
    let first = end;
    for (const steps of values?.values() ?? []) for (const time of steps.keys()) first = Math.min(first, time);
    const start = Math.min(Math.max(end - seconds, first), end - Math.ceil(NARROWEST / step) * step);
    const count = Math.round((end - start) / step);
    let highest = 0;
    const lines = new Map(
      hosts().map(({ hostId }) => {
        const steps = values?.get(hostId);
        const line = Array.from({ length: count }, (_, at) => steps?.get(start + at * step) ?? null);
        for (const value of line) highest = Math.max(highest, value ?? 0);
        if (!line.includes(null)) return [hostId, line] as const;
        // The time between two scrapes of an exporter is no gap.
        const filled = [...line.keys()].filter((at) => line[at] !== null);
        return [
          hostId,
          onSteps(
            filled,
            line.filter((value) => value !== null),
            count,
            'held',
          ),
        ] as const;
      }),
    );
    const scale = metricScale(metric, series(), fn === 'rate');
    const top = scale === shareScale ? 1 : nextTop(scale, 0, highest);
    return {
      range: [start, end],
      lines,
      series: series(),
      scale,
      isLoading,
      top,
      problem: problem() ?? newestProblem() ?? past.problem() ?? past.answer()?.notice ?? null,
    };
  });
}
