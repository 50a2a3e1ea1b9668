// The hosts at a moment of the past. The brokers keep no past states, so a host's state is told from its samples up to that moment.
import { Show } from 'solid-js';
import { type Json, request } from '../../parts/api.ts';
import { duration } from '../../parts/format.ts';
import { usualStep } from '../../store/gaps.ts';
import type { Host } from '../../store/host.ts';
import { aggregatedAs, metricOf } from '../../store/metrics.ts';
import { rangeUntil, stepSince, usePastAnswer } from '../../store/moment.ts';
import type { Figures } from './figures.ts';
import type { FleetView } from './fleet-view.tsx';

/** A value counts for this many seconds, as in PromQL. */
export const LOOKBACK = 300;
const [STEP, LONG_STEP, MANY_HOSTS] = [5, 30, 1_000];
/** As for the state `stale`: a host is silent after this many seconds, and this many of its intervals. */
const [SILENT_SECONDS, SILENT_SAMPLES] = [15, 3];
const KEYS = ['cpu', 'memory', 'disk', 'in', 'out', 'load'] as const;

type Line = Json<'Aggregate'>['series'][number];
type Lines = Partial<Record<keyof Figures, Line>>;

interface Past {
  readonly hosts: readonly Host[];
  readonly lines: ReadonlyMap<string, Lines>;
  readonly step: number;
  readonly notice: string;
}

/** The list no longer has a target that Prometheus has removed, but its samples stay. */
const unlisted = (hostId: string): Host => ({
  ...{ shard: 0, owner: '', clockSkewMs: 0, rejection: '', duplicates: [], jobs: [], services: [] },
  ...{ hostId, kind: 'host', state: 'removed', stateSince: null, current: true, labels: {}, firstSeen: 0, lastSeen: 0 },
});

async function askPast(at: number): Promise<Past> {
  const range = rangeUntil(at, LOOKBACK);
  const list = await request('GET /api/v1/hosts');
  const step = stepSince(at - LOOKBACK, list.hosts.length > MANY_HOSTS ? LONG_STEP : STEP);
  const answers = await Promise.all(
    KEYS.map((key) => {
      const metric = metricOf(key);
      const fn = metric.fn === 'rate' ? 'rate' : 'last';
      const steps = key === 'disk' ? {} : { step: `${step}s` };
      return request('GET /api/v1/aggregate', {
        query: { metric: aggregatedAs(metric), fn, by: 'host', ...range, ...steps },
      });
    }),
  );
  const lines = new Map<string, Lines>();
  KEYS.forEach((key, index) => {
    for (const line of answers[index]?.series ?? []) {
      const hostId = line.group['host'] ?? '';
      lines.set(hostId, { ...lines.get(hostId), [key]: line });
    }
  });
  const listed = new Set(list.hosts.map(({ hostId }) => hostId));
  const reason = list.reason || answers.find(({ complete }) => !complete)?.incompleteReason;
  return {
    // A host can have samples from before it was first seen.
    hosts: [
      ...list.hosts.filter(({ hostId, firstSeen }) => lines.has(hostId) || firstSeen <= at * 1000),
      ...[...lines.keys()].filter((hostId) => !listed.has(hostId)).map(unlisted),
    ],
    lines,
    step,
    notice: reason
      ? `Some values are missing: ${reason}`
      : (answers.find((one) => one.estimateReason)?.estimateReason ?? ''),
  };
}

const timesOf = (line: Line | undefined): number[] => line?.timestamps.map((ms) => ms / 1000) ?? [];

export function createPastFleet(at: number): FleetView {
  const { answer, problem } = usePastAnswer(() => askPast(at));
  const linesOf = ({ hostId }: Host): Lines => answer()?.lines.get(hostId) ?? {};
  const valueOf = (host: Host, key: keyof Figures) => linesOf(host)[key]?.values.at(-1) ?? null;

  /** The seconds for which the host had been silent; 0 if it was reporting, and null if it has no values at all. */
  function silenceOf(host: Host): number | null {
    const { disk, ...stepped } = linesOf(host);
    const [times] = Object.values(stepped)
      .map(timesOf)
      .sort((a, b) => (b.at(-1) ?? 0) - (a.at(-1) ?? 0));
    if (times === undefined) return disk === undefined ? null : 0;
    const step = answer()?.step ?? STEP;
    const age = at - (times.at(-1) ?? 0) - step;
    // A single sample does not tell the interval, which may be a minute.
    const interval = times.length > 1 ? usualStep(times, step) : 60;
    return age > Math.max(SILENT_SECONDS, SILENT_SAMPLES * interval) ? age : 0;
  }
  const stateOf = (host: Host) => (silenceOf(host) === 0 ? 'reporting' : 'without values');

  return {
    isLive: false,
    hosts: () => answer()?.hosts ?? [],
    isLoaded: () => answer() !== null,
    problem,
    notice: () => answer()?.notice ?? '',
    seconds: LOOKBACK,
    states: ['reporting', 'without values'],
    stateOf,
    isIn: (host, state) => stateOf(host) === state,
    show: (host) => ({
      figures: () =>
        Object.fromEntries(KEYS.map((key) => [key, valueOf(host, key)])) as Record<keyof Figures, number | null>,
      history: (key) => ({ times: timesOf(linesOf(host)[key]), values: linesOf(host)[key]?.values ?? [], end: at }),
      isOld: () => silenceOf(host) !== 0,
      Notes: () => (
        <Show when={silenceOf(host) !== 0}>
          <span class="pill" data-tone="warn">
            no values{silenceOf(host) === null ? '' : ` for ${duration((silenceOf(host) ?? 0) * 1000)}`}
          </span>
        </Show>
      ),
    }),
    hasFigures: () => true,
    sortValue: valueOf,
  };
}
