// The data of the heat map: a value for each host and time step. A subscription brings the newest steps. The whole window is requested at
// first, and again from time to time. A window that ends in the past is requested once.
import { type Accessor, createEffect, createMemo, on, onCleanup } from 'solid-js';
import { cached } from '../../../../src/core/base/cached.ts';
import { isSameJson } from '../../../../src/core/base/collections.ts';
import { type Answer, combine, lastValue } from '../../answers/answer.ts';
import { createFeed } from '../../answers/feed.ts';
import { createAnswer } from '../../answers/read.ts';
import type { Range } from '../../charts/time-view.ts';
import { nextTop, shareScale, type ValueScale } from '../../charts/value-scale.ts';
import { request } from '../../parts/api.ts';
import type { Host } from '../../store/host.ts';
import { aggregatedAs, functionFor, type Metric, metricScale } from '../../store/metrics.ts';
import { LONG_PATIENCE_MS } from '../../store/moment.ts';
import { useSeries } from '../../store/series-names.ts';
import { onSteps } from '../../store/steps.ts';
import { type AggregateResult, linkState, serverNow, subscribe } from '../../stream/connection.ts';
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
/** For more hosts, queries are for all, because their names might not fit into an address. */
const NAMED_MAX = 50;

export interface HeatCells {
  readonly range: Range;
  /** For each host, a value per step; null without rows. */
  readonly lines: ReadonlyMap<string, readonly (number | null)[]>;
  /** One series of the metric, which has its unit. */
  readonly series: Series | undefined;
  readonly scale: ValueScale;
  /** The value of the deepest colour. */
  readonly top: number;
  readonly fn: string;
  /** The hosts that the query names; empty for all. */
  readonly named: readonly string[];
  readonly answer: Answer<unknown>;
  readonly estimate: string | undefined;
}

/** The query of the map. */
export interface HeatTerms {
  readonly metric: Metric;
  /** The function in the address, which may not suit the metric. */
  readonly fn: string | null;
  readonly window: HeatWindow;
  /** The end of the window in seconds since 1970; null for the present. */
  readonly at: number | null;
}

/** The end of the last whole step. */
const endOf = ({ at, window: { step } }: Pick<HeatTerms, 'at' | 'window'>): number =>
  Math.floor((at ?? serverNow() / 1000 - UNDER_WAY_SECONDS) / step) * step;

interface Query extends Pick<HeatTerms, 'window' | 'at'> {
  readonly metric: string;
  readonly fn: string;
  readonly hosts: readonly string[];
}

/** By host and step. */
type Steps = Map<string, Map<number, number>>;

function addSteps(all: Steps, { series }: AggregateResult): Steps {
  for (const { group, timestamps, values } of series) {
    const steps = cached(all, group['host'] ?? '', () => new Map<number, number>());
    timestamps.forEach((ms, at) => typeof values[at] === 'number' && steps.set(ms / 1000, values[at]));
  }
  return all;
}

async function askWindow(asked: Query, signal: AbortSignal) {
  const { metric, fn, hosts, window } = asked;
  const endMs = endOf(asked) * 1000;
  const range = { start: `${endMs - window.seconds * 1000}`, end: `${endMs - 1}`, step: `${window.step}s` };
  const query = { metric, fn, by: 'host', hosts: hosts.join(), ...range };
  const found = await request('GET /api/v1/aggregate', { query, signal });
  return { ...found, series: [], steps: addSteps(new Map(), found) };
}

/** Follows the newest steps. `steps` keeps those that have arrived, and is changed in place. */
function useNewestSteps(query: Accessor<Query | null>) {
  const everyMs = () => Math.min((query()?.window.step ?? 0) * 1000, RELOAD_MS);
  const feed = createFeed<AggregateResult>(() => everyMs() + LONG_PATIENCE_MS);
  const steps: Steps = new Map();
  createEffect(
    on(query, (asked) => {
      steps.clear();
      feed.reset();
      if (asked === null || asked.at !== null) return;
      const { metric, fn, hosts, window } = asked;
      const times = { stepMs: window.step * 1000, windowMs: STEPS_AGAIN * window.step * 1000, everyMs: everyMs() };
      function aggregate(result: AggregateResult): void {
        const oldest = serverNow() / 1000 - window.seconds - window.step;
        for (const ofHost of addSteps(steps, result).values())
          for (const time of ofHost.keys()) if (time < oldest) ofHost.delete(time);
        feed.take(result);
      }
      const error = (_code: string, message: string) => feed.fail(message);
      onCleanup(subscribe({ kind: 'aggregate', metric, fn, hosts, by: 'host', ...times }, { aggregate, error }));
    }),
  );
  return { feed, steps };
}

export function createHeatCells(hosts: Accessor<readonly Host[]>, terms: Accessor<HeatTerms>): Accessor<HeatCells> {
  const kind = useSeries(
    () => terms().metric,
    () => terms().window.seconds,
  );
  const series = () => lastValue(kind()) ?? undefined;
  const query = createMemo(
    (): Query | null => {
      const { metric, fn, window, at } = terms();
      const named = hosts().length > NAMED_MAX ? [] : hosts().map(({ hostId }) => hostId);
      if (!('value' in kind())) return null;
      return { metric: aggregatedAs(metric), fn: functionFor(fn, metric, series()), hosts: named, window, at };
    },
    null,
    { equals: isSameJson },
  );
  const whole = createAnswer({
    name: 'heat map',
    input: query,
    ask: askWindow,
    everyMs: () => (terms().at === null ? Math.max(RELOAD_MS, 500 * terms().window.step) : Infinity),
    patienceMs: LONG_PATIENCE_MS,
  });
  const newest = useNewestSteps(query);
  // The subscription does not repeat the steps of the time without a connection.
  createEffect(on(linkState, (state, before) => (before === 'lost' && void whole.refresh(), state)));

  return createMemo((): HeatCells => {
    const { metric, window, at } = terms();
    const { fn = metric.fn, hosts: named = [] } = query() ?? {};
    const isFed = at === null && newest.feed().state !== 'loading';
    const answer = combine({ kind: kind(), whole: whole(), newest: isFed ? newest.feed() : whole() });
    const { steps: values, estimateReason: estimate } = lastValue(whole()) ?? {};
    const { step, seconds } = window;
    const end = endOf(terms());
    let first = end;
    for (const steps of [...(values?.values() ?? []), ...newest.steps.values()])
      for (const time of steps.keys()) first = Math.min(first, time);
    const start = Math.min(Math.max(end - seconds, first), end - Math.ceil(NARROWEST / step) * step);
    const count = Math.round((end - start) / step);
    let highest = 0;
    const lines = new Map(
      hosts().map(({ hostId }) => {
        const sources = [values?.get(hostId), newest.steps.get(hostId)];
        const valueAt = (time: number) => sources[0]?.get(time) ?? sources[1]?.get(time) ?? null;
        const line = Array.from({ length: count }, (_, at) => valueAt(start + at * step));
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
    return { range: [start, end], lines, series: series(), scale, top, fn, named, answer, estimate };
  });
}
