// The hosts as cards and the table show them: live, or at a moment of the past (past-fleet.tsx).
import { type Accessor, type Component, createMemo, Show } from 'solid-js';
import type { Answer } from '../../answers/answer.ts';
import { noteOf } from '../../answers/answered.tsx';
import { createAnswer } from '../../answers/read.ts';
import { createOnScreen } from '../../charts/on-screen.ts';
import type { SparkData } from '../../charts/sparkline.tsx';
import { request } from '../../parts/api.ts';
import { DeleteHost } from '../../parts/delete-host.tsx';
import { HostNotes, isOld, stateOf } from '../../parts/host-state.tsx';
import { alertsOf } from '../../store/alerts.ts';
import { type Fleet, isOutdated } from '../../store/fleet.ts';
import type { Host } from '../../store/host.ts';
import { createLiveRows } from '../../store/live-rows.ts';
import { aggregatedAs, metricOf } from '../../store/metrics.ts';
import { newestMoment } from '../../store/newest-moment.ts';
import { gauge, withValues } from '../../store/points.ts';
import { FIGURE_METRICS, type Figures, figuresOf } from './figures.ts';

/** The values by which the table is sorted. */
export interface Order {
  readonly key: keyof Figures;
  readonly values: ReadonlyMap<string, number | null>;
}

export interface ShownHost {
  readonly figures: Accessor<Figures>;
  readonly history: (figure: 'cpu' | 'memory') => SparkData;
  /** True if the figures are older than the time that the page shows. */
  readonly isOld: Accessor<boolean>;
  readonly Notes: Component;
  /** Give it the element of the host. Its figures are loaded only while that is on the screen. */
  readonly watch: (element: Element) => void;
}

export interface FleetView {
  readonly isLive: boolean;
  readonly hosts: Accessor<readonly Host[]>;
  /** How well the hosts are known. */
  readonly answer: Accessor<Answer<unknown>>;
  /** Says which values are missing or estimated; '' if none are. */
  readonly notice: Accessor<string>;
  /** The length of the small charts, in seconds. */
  readonly seconds: number;
  /** The states by which hosts can be filtered. */
  readonly states: readonly string[];
  stateOf(host: Host): string;
  isIn(host: Host, state: string): boolean;
  /** Call it in the component of the host. */
  show(host: Host): ShownHost;
  /** Call it in the component that sorts. While the key is null, nothing is asked. */
  useOrder(key: Accessor<keyof Figures | null>): Accessor<Answer<Order>>;
}

export const WITH_ALERTS = 'with alerts';

const SECONDS = 180;
const SORT_EVERY_MS = 5_000;
/** A larger fleet is sorted less often. */
const SORT_MS_PER_HOST = 5;

/** The newest values would reorder the table all the time. A rate needs two samples, and an exporter may send one a minute. */
async function askOrder(key: keyof Figures, signal: AbortSignal) {
  const metric = metricOf(key);
  const query = {
    metric: aggregatedAs(metric),
    fn: metric.fn,
    by: 'host',
    start: metric.fn === 'rate' ? '-2m' : '-1m',
  };
  const { series, ...completeness } = await request('GET /api/v1/aggregate', { query, signal });
  const values = new Map(series.map(({ group, values: [value = null] }) => [group['host'] ?? '', value]));
  return { key, values, ...completeness };
}

export function createLiveFleet(fleet: Fleet): FleetView {
  const onScreen = createOnScreen();
  const live = createLiveRows({
    hostIds: onScreen.ids,
    metrics: FIGURE_METRICS,
    seconds: SECONDS,
    onEvent: () => void fleet.list.refresh(),
  });
  const isUnknown = createMemo(() => isOutdated(fleet.list()));
  const asKnown = (host: Host): Host => (isUnknown() ? { ...host, current: false } : host);
  const stateNow = (host: Host) => stateOf(asKnown(host));

  function show(host: Host): ShownHost {
    const rows = () => live.rowsOf(host.hostId);
    const newestRow = createMemo(() => rows().times.at(-1) ?? 0);
    const end = createMemo(() => newestMoment(host, newestRow()));
    return {
      figures: createMemo(() => figuresOf(rows())),
      history(figure) {
        // A host that also reports by OTLP has rows without this metric.
        const points = gauge(rows().columns.get(`system.${figure}.utilization`)?.values ?? []);
        const { times, lines } = withValues(rows().times, [{ points }]);
        return { times, values: lines[0]?.points ?? [], end: end() };
      },
      isOld: createMemo(() => isOld(asKnown(host)) || !live.isFollowed(host.hostId)),
      Notes: () => (
        <>
          <HostNotes host={asKnown(host)} newestRowMs={newestRow() * 1000} />
          <Show when={['offline', 'quiet'].includes(stateNow(host))}>
            <DeleteHost class="plain" host={host} onDeleted={() => void fleet.list.refresh()}>
              ×
            </DeleteHost>
          </Show>
        </>
      ),
      watch: (element) => onScreen.watch(element, host.hostId),
    };
  }
  return {
    isLive: true,
    hosts: createMemo(() => fleet.hosts),
    answer: fleet.list,
    notice: () => (fleet.list().state === 'fresh' ? noteOf(live.answer(), 'the figures') : ''),
    seconds: SECONDS,
    states: ['online', 'suspect', 'stale', 'offline', 'quiet', 'unseen', 'removed', 'unknown', WITH_ALERTS],
    stateOf: stateNow,
    isIn: (host, state) => (state === WITH_ALERTS ? alertsOf(host.hostId).length > 0 : stateNow(host) === state),
    show,
    useOrder: (key) =>
      createAnswer({
        name: 'order of hosts',
        input: key,
        ask: askOrder,
        everyMs: () => Math.max(SORT_EVERY_MS, SORT_MS_PER_HOST * fleet.hosts.length),
        keepsPrevious: true,
      }),
  };
}
