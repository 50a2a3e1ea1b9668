// The page of one host. Its charts share cursor and zoom.
import { createMemo, createSignal, For, lazy, Show } from 'solid-js';
import { Dynamic } from 'solid-js/web';
import { labelsOfHost } from '../../../../src/core/labels.ts';
import './host.css';
import { PageHosts } from '../../annotations/chart-hosts.ts';
import { HeatChart } from '../../charts/heat-chart.tsx';
import { LineChart } from '../../charts/line-chart.tsx';
import { createPageView, TIME_KEYS, TimeControls } from '../../charts/time-controls.tsx';
import { HostChanges } from '../../explain/alert-changes.tsx';
import { WhatChanged } from '../../explain/what-changed.tsx';
import { go, hostPath, link } from '../../frame/address.ts';
import { DeleteHost } from '../../parts/delete-host.tsx';
import { bytes, shortDuration, timeOfDay, wholeDuration } from '../../parts/format.ts';
import {
  AlertNote,
  duplicatesText,
  rejectionText,
  StateMark,
  stateOf,
  stateText,
  toneOf,
} from '../../parts/host-state.tsx';
import { RuleDialog, type RuleDraft } from '../../parts/rule-dialog.tsx';
import { type Retention, retention } from '../../store/cluster.ts';
import type { Gap } from '../../store/gaps.ts';
import { brokerOf, type Host, hostName } from '../../store/host.ts';
import { newestMoment } from '../../store/newest-moment.ts';
import { columnsOf, gauge, withValues } from '../../store/points.ts';
import { PROGRAM_METRICS } from '../../store/programs.ts';
import { AlertsHere } from '../alerts/alerts-here.tsx';
import { HostSilence } from '../alerts/host-silence.tsx';
import type { Page } from '../page.ts';
import { Containers } from './containers.tsx';
import { Details } from './details.tsx';
import { Facts } from './facts.tsx';
import { FileSystems } from './file-systems.tsx';
import { useMetricList } from './metric-list.ts';
import { OtherMetrics } from './other-metrics.tsx';
import { brokerCharts } from './broker-charts.ts';
import { bandsOf, CHARTED, hostCharts, specOf } from './host-charts.ts';
import { queryWriter } from './host-queries.ts';
import { Presence } from './presence.tsx';
import { Programs } from './programs/programs.tsx';
import { createHostSource } from './host-data.ts';
import { marksOf } from './alert-marks.ts';
import { useLeaderless } from './leaderless.ts';
import { useServices } from './services/use-services.ts';

const Peers = lazy(async () => ({ default: (await import('./peers.tsx')).Peers }));
const ServiceHints = lazy(async () => ({ default: (await import('./services/service-hints.tsx')).ServiceHints }));

/** Shorter times without a leader are not shown. */
const NOTICED_SECONDS = 1;
/** In ranges longer than this, the page explains the bands that metric-chart.tsx draws around gauges. */
const BANDS_SECONDS = 2 * 3600;

function HostView(props: { id: string }) {
  /** The broker's id if this host is a broker that reports itself; otherwise ''. */
  const broker = brokerOf(props.id);
  const source =
    broker === ''
      ? createHostSource(props.id, CHARTED, Object.values(PROGRAM_METRICS))
      : createHostSource(props.id, []);
  const newestRow = () => {
    source.version();
    return source.rows.times.at(-1);
  };
  const end = createMemo(() => newestMoment(source.host(), newestRow()));
  const view = createPageView(end);
  const found = () => source.host()?.services ?? [];
  const metrics = useMetricList(
    props.id,
    view,
    createMemo(() =>
      found()
        .map(({ state }) => state)
        .join(),
    ),
  );
  const others = () => metrics()?.others;
  const services = useServices(others);

  const seen = source.within(view.range);
  const table = () => seen().table;
  const write = createMemo(() =>
    queryWriter({
      hostId: props.id,
      times: table().times,
      columns: [...table().columns.values()],
      step: seen().loaded?.step ?? 0,
    }),
  );
  const cores = createMemo(() =>
    withValues(
      table().times,
      columnsOf(table(), 'system.cpu.core.utilization').map(({ series, values }, at) => ({
        name: `core ${series.labels['cpu.logical_number'] ?? at}`,
        points: gauge(values),
      })),
    ),
  );
  const elections = useLeaderless(createMemo(() => source.host()?.shard ?? null));
  /**
   * The times in the visible range when the host's shard had no leader, in seconds, by the host's clock. Short ones are left out: most
   * elections take less than the time between two rows.
   */
  const leaderless = createMemo(() => {
    const skew = source.host()?.clockSkewMs ?? 0;
    const [from, to] = view.range();
    return elections()
      .map(([start, end]): Gap => [(start + skew) / 1000, (end + skew) / 1000])
      .filter(([start, end]) => end >= from && start <= to && end - start >= NOTICED_SECONDS);
  });
  /** Only agents report labels of their host. */
  const hasAgent = () => broker !== '' || Object.keys(source.host()?.labels ?? {}).length > 0;
  const duplicates = () => duplicatesOf(source.host());
  const [watching, setWatching] = createSignal<RuleDraft | null>(null);

  return (
    <>
      <Show when={watching()}>
        {(start) => <RuleDialog start={{ ...start(), hostId: props.id }} onClose={() => setWatching(null)} />}
      </Show>
      <div class="head">
        <a href={link(broker === '' ? '/' : '/cluster')} class="muted">
          {broker === '' ? 'Hosts' : 'Cluster'}
        </a>
        <span class="muted">/</span>
        <h1>{broker || hostName(props.id)}</h1>
        <Show when={source.host()}>
          {(host) => (
            <>
              <span class="pill" data-tone={toneOf(stateOf(host()))} data-state={stateOf(host())}>
                <StateMark state={stateOf(host())} />
                {stateText(host(), (newestRow() ?? 0) * 1000) || 'online'}
              </span>
              <AlertNote hostId={props.id} />
              <HostSilence hostId={props.id} labels={labelsOfHost(host())} />
              <Show when={stateOf(host()) === 'offline'}>
                <DeleteHost hostId={props.id} onDeleted={() => go('/')}>
                  Delete
                </DeleteHost>
              </Show>
              <Facts table={table()} shard={host().shard} labels={host().labels} />
            </>
          )}
        </Show>
        <Show when={!source.isUnknown()}>
          <div class="controls">
            <TimeControls view={view} />
          </div>
        </Show>
      </div>
      <Show when={source.isUnknown()}>
        <section class="card empty">
          <h2>There is no host {props.id}</h2>
          <p class="muted">
            It appears when its agent reports. <a href={link('/')}>All hosts</a>
          </p>
        </section>
      </Show>
      <Show when={broker === '' && source.host()}>{(host) => <Presence host={host()} onChoose={view.zoom} />}</Show>
      <AlertsHere path={hostPath(props.id)} />
      <HostChanges hostId={props.id} />
      <Show when={found().length > 0}>
        <ServiceHints services={found()} />
      </Show>
      <Show when={rejectionText(source.host()) || duplicates()}>
        {(text) => (
          <p class="notice" role="status">
            {text()}
          </p>
        )}
      </Show>
      <Show when={source.problem()}>
        {(problem) => (
          <p class="notice" role="status">
            {problem()}
          </p>
        )}
      </Show>
      <Show when={!source.isUnknown() && source.delay()}>
        {(reason) => <p class="muted small">Earlier rows are missing: {reason()}. Trying again …</p>}
      </Show>
      <Show when={seen().extremes.length > 0 || (others()?.size && view.range()[1] - view.range()[0] > BANDS_SECONDS)}>
        <p class="muted small kept">
          Lines are averages. The pale bands reach from the lowest to the highest value. {keptText(retention())}
        </p>
      </Show>
      <Show when={leaderless().at(-1)}>
        {(last) => (
          <p class="muted small leaderless">
            <i /> {timeOfDay(last()[0] * 1000)}: shard {source.host()?.shard} had no leader for{' '}
            {shortDuration((last()[1] - last()[0]) * 1000)}.
            {hasAgent() && ' The host kept its rows and sent them afterwards.'}
          </p>
        )}
      </Show>
      <Show
        when={newestRow() !== undefined || metrics()?.own.has('system.filesystem.utilization')}
        fallback={
          source.problem() === null &&
          !source.isUnknown() &&
          !others()?.size && (
            <p class="muted">
              {view.isLive() ? `Waiting for rows of ${props.id} …` : `${props.id} has no rows in this time range.`}
            </p>
          )
        }
      >
        <Show when={table().times.length === 0 && newestRow() !== undefined}>
          <p class="muted">{props.id} has no rows in this time range.</p>
        </Show>
        <div class="charts" data-rows={source.rows.times.length + 0 * source.version()} data-newest={newestRow()}>
          <For each={broker === '' ? hostCharts : brokerCharts}>
            {(chart) => {
              const lines = createMemo(() => chart.lines(table()));
              const bands = createMemo(() => bandsOf(chart, table(), seen().extremes));
              return (
                <Show when={lines().length > 0}>
                  <LineChart
                    title={chart.title}
                    form={chart.form}
                    scale={chart.scale}
                    top={chart.top?.(table())}
                    times={table().times}
                    loaded={seen().loaded}
                    lines={lines()}
                    bands={bands()}
                    view={view}
                    explore={specOf(chart, lines(), write(), table())}
                    leaderless={leaderless()}
                    alerts={marksOf(chart, props.id, table())}
                    onAlert={chart.watch === undefined ? undefined : () => setWatching({ metric: chart.watch ?? '' })}
                  />
                </Show>
              );
            }}
          </For>
          <Show when={cores().lines.length > 0}>
            <HeatChart
              title="Cores"
              times={cores().times}
              loaded={seen().loaded}
              rows={cores().lines}
              view={view}
              explore={{
                queries: [
                  { promql: write()('avg', 'system.cpu.core.utilization'), name: 'core {{cpu_logical_number}}' },
                ],
              }}
            />
          </Show>
          <Containers table={table()} view={view} write={write()} />
          <Show when={broker === ''}>
            <FileSystems hostId={props.id} view={view} onAlert={() => setWatching({ metric: 'disk' })} />
          </Show>
          <Show when={metrics()?.own.has('vedette.agent.sockets')}>
            <Peers hostId={props.id} view={view} />
          </Show>
        </div>
      </Show>
      <Show when={broker === ''}>
        <Programs hostId={props.id} source={source} view={view} />
      </Show>
      <Dynamic
        component={services.sections()}
        hostId={props.id}
        metrics={others() ?? new Set<string>()}
        found={found()}
        view={view}
      />
      <Show when={metrics()}>
        {(known) => <Details hostId={props.id} own={known().own} view={view} onAlert={setWatching} />}
      </Show>
      <Show when={services.rest().size > 0 && services.rest()}>
        {(names) => (
          <OtherMetrics
            hostId={props.id}
            title={
              (newestRow() === undefined || broker !== '') && names().size === others()?.size
                ? 'All metrics'
                : 'Other metrics'
            }
            metrics={names()}
            view={view}
            onAlert={setWatching}
          />
        )}
      </Show>
      <Show when={!source.isUnknown()}>
        <WhatChanged view={view} hosts={[props.id]} />
      </Show>
    </>
  );
}

const duplicatesOf = (host: Host | null): string => (host === null ? '' : duplicatesText(host));

function keptText(retention: Retention | null): string {
  if (retention === null) return '';
  const [samples, minutes] = [retention.samplesMs, retention.minutesMs].map(wholeDuration);
  const limit = retention.bytesMax > 0 ? `, or less if the files exceed ${bytes(retention.bytesMax)}` : '';
  return `An agent's samples are kept for ${samples}. Their summaries of each minute, and the samples of exporters, are kept for ${minutes}${limit}.`;
}

export const hostPage: Page = {
  path: /^\/hosts\/([^/]+)$/,
  section: 'Hosts',
  title: hostName,
  keys: [['/', 'search'], ...TIME_KEYS],
  view: (props) => (
    <PageHosts.Provider value={() => [hostName(props.id)]}>
      <HostView id={props.id} />
    </PageHosts.Provider>
  ),
};
