// The first tab of a host: its live charts, and folded groups of further ones. A folded group loads nothing.
import { createMemo, createSignal, For, type JSX, Show } from 'solid-js';
import { HeatChart } from '../../charts/heat-chart.tsx';
import { LineChart } from '../../charts/line-chart.tsx';
import { query } from '../../frame/address.ts';
import { timeOfDay } from '../../parts/format.ts';
import type { Gap } from '../../store/gaps.ts';
import { columnsOf, gauge, withValues } from '../../store/points.ts';
import { marksOf } from './alert-marks.ts';
import { brokerCharts } from './broker-charts.ts';
import { chartsOf, Details } from './details.tsx';
import { bandsOf, hostCharts, specOf } from './host-charts.ts';
import { useLeaderless } from './leaderless.ts';
import { ThingList } from './lists/thing-list.tsx';
import { isBroken } from './lists/things.ts';
import { OtherMetrics } from './other-metrics.tsx';
import { isOfService } from './services/service-list.ts';
import { draftOf, type ShownHost } from './shown-host.ts';
import { HostSites } from './sites.tsx';

/** Shorter times without a leader are not shown. */
const NOTICED_SECONDS = 1;
const CORES = 'system.cpu.core.utilization';

/**
 * The times in the visible range when the host's shard had no leader, in seconds, by the host's clock. Short ones are left out: most
 * elections take less than the time between two rows.
 */
function useGaps({ source, view }: ShownHost): () => Gap[] {
  const elections = useLeaderless(createMemo(() => source.host()?.shard ?? null));
  return createMemo(() => {
    const skew = source.host()?.clockSkewMs ?? 0;
    const [from, to] = view.range();
    return elections()
      .filter(([, , kind]) => kind !== 'unknown')
      .map(([start, end]): Gap => [(start + skew) / 1000, (end + skew) / 1000])
      .filter(([start, end]) => end >= from && start <= to && end - start >= NOTICED_SECONDS);
  });
}

function LiveCharts(props: { host: ShownHost; leaderless: Gap[] }) {
  const { id, broker, source, view, seen, table, write, newestRow, setDraft } = props.host;
  const cores = createMemo(() =>
    withValues(
      table().times,
      columnsOf(table(), CORES).map(({ series, values }, at) => ({
        name: `core ${series.labels['cpu.logical_number'] ?? at}`,
        points: gauge(values),
      })),
    ),
  );
  return (
    <div
      class="charts"
      data-answer={seen().answer.state}
      data-rows={source.rows.times.length + 0 * source.version()}
      data-newest={newestRow()}
    >
      <For each={broker === '' ? hostCharts : brokerCharts}>
        {(chart) => {
          const lines = createMemo(() => chart.lines(table()));
          const bands = createMemo(() => bandsOf(chart, table(), seen().extremes));
          const spec = () => specOf(chart, lines(), write(), table());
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
                explore={spec()}
                leaderless={props.leaderless}
                alerts={marksOf(chart, id, table())}
                onAlert={() => setDraft(chart.watch === undefined ? draftOf(spec()) : { metric: chart.watch })}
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
          explore={{ queries: [{ promql: write()('avg', CORES), name: 'core {{cpu_logical_number}}' }] }}
          onAlert={() => setDraft({ metric: CORES, fn: 'max' })}
        />
      </Show>
    </div>
  );
}

function Group(props: { title: string; about: string; isOpen?: boolean; hasProblem?: boolean; children: JSX.Element }) {
  const [isOpen, setOpen] = createSignal(props.isOpen === true);
  return (
    <details class="host-group" open={isOpen()} onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>
        {props.title}
        <Show when={props.hasProblem}>
          <i class="problem-mark" role="img" aria-label="has a problem" />
        </Show>
        <span class="muted small wide-only">{props.about}</span>
      </summary>
      <Show when={isOpen()}>
        <div class="host-tab">{props.children}</div>
      </Show>
    </details>
  );
}

export function ChartsTab(props: { host: ShownHost }) {
  const { host } = props;
  const { id, broker, source, view, newestRow, states } = host;
  const leaderless = useGaps(host);
  const rest = createMemo(() => new Set([...(host.metrics()?.others ?? [])].filter((metric) => !isOfService(metric))));
  // Without the memo, each new row would create the other charts and their search again.
  const hasRows = createMemo(() => newestRow() !== undefined || host.table().times.length > 0);
  const others = (title: 'All metrics' | 'Other metrics' | '') => (
    <OtherMetrics hostId={id} title={title} metrics={rest()} view={view} onAlert={host.setDraft} />
  );
  return (
    <>
      <Show when={leaderless().at(-1)}>
        {(last) => (
          <p class="muted small leaderless">
            <i /> {timeOfDay(last()[0] * 1000)}: shard {source.host()?.shard} lost its leader.
            {(broker !== '' || host.hasAgent()) && ' While a shard has none, its hosts keep their rows.'}
          </p>
        )}
      </Show>
      <Show
        when={
          host.isKnown() &&
          (hasRows() ? host.values().times.length === 0 : source.problem() === null && rest().size === 0)
        }
      >
        <p class="muted">
          {view.isLive() && !hasRows() ? `Waiting for rows of ${id} …` : `${id} has no rows in this time range.`}
        </p>
      </Show>
      <Show when={host.has('site.requests')}>
        <HostSites hostId={id} view={view} />
      </Show>
      <Show when={hasRows()}>
        <LiveCharts host={host} leaderless={leaderless()} />
      </Show>
      <Show when={host.has('site.requests')}>
        <Group title="Sites" about="requests, errors, time" isOpen>
          <Details host={host} group="sites" />
        </Group>
      </Show>
      <Show when={chartsOf(host, 'network').length > 0}>
        <Group
          title="Network"
          about="links, interfaces, packets, errors, TCP"
          hasProblem={states.things().links.some(isBroken)}
        >
          <ThingList host={host} title="Links" head="Interface" things={states.things().links} />
          <Details host={host} group="network" />
        </Group>
      </Show>
      <Show when={chartsOf(host, 'kernel').length + states.things().kernel.length > 0}>
        <Group
          title="Memory and kernel"
          about="clock, pressure, swap, processes"
          hasProblem={states.things().kernel.some(isBroken)}
        >
          <ThingList host={host} title="States" head="Part" things={states.things().kernel} />
          <Details host={host} group="kernel" />
        </Group>
      </Show>
      <Show when={rest().size > 0}>
        <Show when={host.hasAgent()} fallback={others(hasRows() && broker === '' ? 'Other metrics' : 'All metrics')}>
          <Group
            title="Other metrics"
            about="text files, exporters, node_exporter's series"
            isOpen={query('metric') !== null}
          >
            {others('')}
          </Group>
        </Show>
      </Show>
    </>
  );
}
