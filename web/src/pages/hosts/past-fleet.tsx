// The hosts at a moment of the past. The brokers keep no past states, so a host's state is told from its samples up to that moment.
import { createMemo, Show } from 'solid-js';
import { lastValue, mapAnswer } from '../../answers/answer.ts';
import { createAnswer } from '../../answers/read.ts';
import { type Json, request } from '../../parts/api.ts';
import { duration } from '../../parts/format.ts';
import { silenceAt } from '../../store/gaps.ts';
import type { Host } from '../../store/host.ts';
import { fetchHosts } from '../../store/long-lists.ts';
import { aggregatedAs, metricOf } from '../../store/metrics.ts';
import { LONG_PATIENCE_MS, rangeUntil, stepSince } from '../../store/moment.ts';
import type { Figures } from './figures.ts';
import type { FleetView } from './fleet-view.tsx';

/** A value counts for this many seconds, as in PromQL. */
export const LOOKBACK = 300;
const [STEP, LONG_STEP, MANY_HOSTS] = [5, 30, 1_000];
const KEYS = ['cpu', 'memory', 'disk', 'in', 'out', 'load'] as const;

type Line = Json<'Aggregate'>['series'][number];
type Lines = Partial<Record<keyof Figures, Line>>;

interface Past {
  readonly hosts: readonly Host[];
  readonly lines: ReadonlyMap<string, Lines>;
  readonly step: number;
  readonly doubt: string | undefined;
  readonly estimate: string;
}

/** The list no longer has a target that Prometheus has removed, but its samples stay. */
const unlisted = (hostId: string): Host => ({
  ...{ shard: 0, owner: '', clockSkewMs: 0, rejection: '', duplicates: [], jobs: [], services: [] },
  ...{ hostId, kind: 'host', state: 'removed', stateSince: null, current: true, labels: {}, firstSeen: 0, lastSeen: 0 },
});

async function askPast(at: number, signal: AbortSignal): Promise<Past> {
  const range = rangeUntil(at, LOOKBACK);
  const list = await fetchHosts();
  const step = stepSince(at - LOOKBACK, list.hosts.length > MANY_HOSTS ? LONG_STEP : STEP);
  const answers = await Promise.all(
    KEYS.map((key) => {
      const metric = metricOf(key);
      const fn = metric.fn === 'rate' ? 'rate' : 'last';
      const steps = key === 'disk' ? {} : { step: `${step}s` };
      return request('GET /api/v1/aggregate', {
        query: { metric: aggregatedAs(metric), fn, by: 'host', ...range, ...steps },
        signal,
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
  return {
    // A host can have samples from before it was first seen.
    hosts: [
      ...list.hosts.filter(({ hostId, firstSeen }) => lines.has(hostId) || firstSeen <= at * 1000),
      ...[...lines.keys()].filter((hostId) => !listed.has(hostId)).map(unlisted),
    ],
    lines,
    step,
    doubt: list.reason || answers.find(({ complete }) => !complete)?.incompleteReason,
    estimate: answers.find((one) => one.estimateReason)?.estimateReason ?? '',
  };
}

const timesOf = (line: Line | undefined): number[] => line?.timestamps.map((ms) => ms / 1000) ?? [];

export function createPastFleet(at: number): FleetView {
  const past = createAnswer({
    name: 'past fleet',
    input: () => at,
    ask: askPast,
    patienceMs: LONG_PATIENCE_MS,
    doubt: ({ doubt }) => doubt,
  });
  const answer = createMemo(() => lastValue(past()));
  const linesOf = ({ hostId }: Host): Lines => answer()?.lines.get(hostId) ?? {};
  const valueOf = (host: Host, key: keyof Figures) => linesOf(host)[key]?.values.at(-1) ?? null;

  /** The seconds for which the host had been silent; 0 if it was reporting, and null if it has no values at all. */
  function silenceOf(host: Host): number | null {
    const { disk, ...stepped } = linesOf(host);
    const [times] = Object.values(stepped)
      .map(timesOf)
      .sort((a, b) => (b.at(-1) ?? 0) - (a.at(-1) ?? 0));
    if (times === undefined) return disk === undefined ? null : 0;
    return silenceAt(times, answer()?.step ?? STEP, at);
  }
  const stateOf = (host: Host) => (silenceOf(host) === 0 ? 'reporting' : 'without values');

  return {
    isLive: false,
    hosts: () => answer()?.hosts ?? [],
    answer: past,
    notice: () => answer()?.estimate ?? '',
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
      watch() {},
    }),
    useOrder: (sorted) =>
      createMemo(() => {
        const key = sorted() ?? 'cpu';
        return mapAnswer(past(), ({ hosts }) => ({
          key,
          values: new Map(hosts.map((host) => [host.hostId, valueOf(host, key)])),
        }));
      }),
  };
}
