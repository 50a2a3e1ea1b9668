// A section with charts for each service whose series the host has. Load this file on demand: panels bring the parser of PromQL.
import { createMemo, For, Show } from 'solid-js';
import type { AlertMark } from '../../../charts/line-marks.ts';
import type { TimeView } from '../../../charts/time-view.ts';
import { Panel } from '../../../panels/panel.tsx';
import { equals } from '../../../panels/write-query.ts';
import { activeAlerts } from '../../../store/alerts.ts';
import { type Host, hostName } from '../../../store/host.ts';
import { marksOfRules } from '../alert-marks.ts';
import { HOST, type ServiceChart } from './chart-queries.ts';
import { CHARTS, metricsIn } from './service-charts.ts';
import { SERVICES, type Service } from './service-list.ts';

/** The metrics that the sections show. */
export const SHOWN: ReadonlySet<string> = new Set([
  ...SERVICES.map(({ prefix }) => `${prefix}up`),
  ...Object.values(CHARTS).flatMap((charts) => charts.flatMap(({ lines }) => Object.values(lines).flatMap(metricsIn))),
]);

interface SectionsProps {
  readonly hostId: string;
  /** The names of the host's metrics. */
  readonly metrics: ReadonlySet<string>;
  readonly found: Host['services'];
  readonly view: TimeView;
}

/** An alert whose threshold has another unit than the chart is marked at 0. */
function marksOf({ onAxis = [], rules = [] }: ServiceChart, hostId: string): AlertMark[] {
  const of = (names: readonly string[]) => marksOfRules(hostId, ({ name }) => names.includes(name));
  return [...of(onAxis), ...of(rules).map((mark) => ({ ...mark, threshold: 0 }))];
}

function Section(props: SectionsProps & { service: Service }) {
  const { name, title, prefix } = props.service;
  const linesOf = ({ lines }: ServiceChart) =>
    Object.entries(lines).filter(([, query]) => metricsIn(query).every((metric) => props.metrics.has(metric)));
  const charts = createMemo(() => CHARTS[name].filter((chart) => linesOf(chart).length > 0));
  const down = () =>
    activeAlerts().filter(
      ({ hostId, rule, state }) => hostId === props.hostId && rule === `${name}-down` && state !== 'recovering',
    );
  const servers = () => props.found.filter((one) => one.name === name);
  const isSeveral = createMemo(() => servers().length > 1);
  const notes = () =>
    servers().flatMap(({ state, port, reason }) =>
      state === 'read' && reason ? `${isSeveral() ? `${port}: ` : ''}${reason}` : [],
    );
  const host = equals('instance', hostName(props.hostId));
  return (
    <Show when={charts().length > 0 || props.metrics.has(`${prefix}up`)}>
      <section class="details service" id={`service-${name}`}>
        <header>
          <h2>{title}</h2>
          <For each={down()}>
            {({ labels }) => (
              <span class="pill" data-tone="bad">
                {isSeveral() && labels['port']} down
              </span>
            )}
          </For>
          <span class="muted small">{notes().join(' ')}</span>
        </header>
        <div class="metric-charts">
          <For each={charts()} fallback={<p class="muted">It has not answered in this time range.</p>}>
            {(chart) => (
              <Panel
                title={chart.title}
                unit={chart.unit}
                view={props.view}
                queries={linesOf(chart).map(([line, query]) => ({
                  name: isSeveral() ? `${line} {{port}}` : line,
                  promql: query.replaceAll(HOST, () => host),
                  // Shorter steps would only repeat the samples.
                  stepMin: '15s',
                }))}
                alerts={marksOf(chart, props.hostId)}
                expectsGaps
              />
            )}
          </For>
        </div>
      </section>
    </Show>
  );
}

export const ServiceSections = (props: SectionsProps) => (
  <For each={SERVICES}>{(service) => <Section {...props} service={service} />}</For>
);
