// The services of a host, and the charts of one of them. Load this file on demand: panels bring the parser of PromQL.
import { createMemo, For, Show } from 'solid-js';
import { CHARTED } from '../../../../../gen/services/charted.ts';
import { CHARTS } from '../../../../../gen/services/charts.ts';
import type { ServiceChart, ServiceFacts } from '../../../../../src/core/host/services/tables.ts';
import { hasGap, isAlertOf } from '../../../../../src/core/host/services/coverage.ts';
import type { AlertMark } from '../../../charts/line-marks.ts';
import { query } from '../../../frame/address.ts';
import { Panel } from '../../../panels/panel.tsx';
import { equals } from '../../../panels/write-query.ts';
import { activeAlerts, isUrgent } from '../../../store/alerts.ts';
import { hostName } from '../../../store/host.ts';
import { marksOfRules } from '../alert-marks.ts';
import { ThingList } from '../lists/thing-list.tsx';
import { brokenFirst, type Thing } from '../lists/things.ts';
import { draftOf, type ShownHost } from '../shown-host.ts';
import { linkedAlert, tabPath } from '../tabs.ts';
import { type Found, ServiceHints, titleOf } from './service-hints.tsx';
import { SERVICES } from './service-list.ts';

/** An alert whose threshold has another unit than the chart is marked at 0. */
function marksOf({ onAxis, rules }: ServiceChart, hostId: string): AlertMark[] {
  const of = (names: readonly string[]) => marksOfRules(hostId, ({ name }) => names.includes(name));
  return [...of(onAxis), ...of(rules).map((mark) => ({ ...mark, threshold: 0 }))];
}

const hasMetric = (host: ShownHost, metric: string): boolean => host.metrics()?.others.has(metric) === true;

const metricsIn = (promql: string): string[] => promql.match(/\w+(?=\{\$host)/g) ?? [];

/** One side of an `or` suffices: versions of an exporter may have different names. */
function canDraw(host: ShownHost, promql: string): boolean {
  const sides = promql.split(' or ').map(metricsIn);
  return sides.some((metrics) => metrics.length > 0 && metrics.every((metric) => hasMetric(host, metric)));
}

const linesOf = (host: ShownHost, { lines }: ServiceChart) =>
  Object.entries(lines).filter(([, promql]) => canDraw(host, promql));

const chartsOf = (host: ShownHost, { name }: ServiceFacts) =>
  CHARTS[name]?.filter((chart) => linesOf(host, chart).length > 0) ?? [];

function Charts({ host, service }: { host: ShownHost; service: ServiceFacts }) {
  const charts = createMemo(() => chartsOf(host, service));
  const isSeveral = createMemo(() => host.found().filter(({ name }) => name === service.name).length > 1);
  const queriesOf = (chart: ServiceChart) =>
    linesOf(host, chart).map(([line, promql]) => ({
      name: isSeveral() ? `${line} {{port}}` : line,
      promql: promql.replaceAll('$host', () => equals('instance', hostName(host.id))),
      // Shorter steps would only repeat the samples.
      stepMin: '15s',
    }));
  return (
    <section class="details service" id={`service-${service.name}`}>
      <header>
        <h2>{service.title}</h2>
      </header>
      <div class="metric-charts">
        <For
          each={charts()}
          fallback={<p class="muted">{host.isKnown() && 'It has no figures in this time range.'}</p>}
        >
          {(chart) => (
            <Panel
              title={chart.title}
              unit={chart.unit}
              view={host.view}
              queries={queriesOf(chart)}
              alerts={marksOf(chart, host.id)}
              onAlert={() => host.setDraft(draftOf({ queries: queriesOf(chart) }))}
              expectsGaps
            />
          )}
        </For>
      </div>
    </section>
  );
}

/** @param found missing for a service of which only an exporter tells. */
function stateOf(host: ShownHost, name: string, found?: Found): Pick<Thing, 'state' | 'tone'> {
  const service: Found = found ?? { name, port: 0, state: 'read' };
  const alerts = activeAlerts().filter((alert) => alert.host === host.id && isAlertOf(service, alert));
  if (found?.down || alerts.some(({ serviceDown }) => serviceDown)) return { state: 'down', tone: 'bad' };
  if (alerts[0] !== undefined)
    return {
      state: alerts[0].rule.replace(`${name}-`, '').replaceAll('-', ' '),
      tone: alerts.some(isUrgent) ? 'bad' : 'warn',
    };
  if (found === undefined) return { state: 'from an exporter', tone: undefined };
  if (found.downOnly) return { state: 'up, no figures', tone: 'ok' };
  if (found.state === 'refused') return { state: 'cannot be read', tone: 'warn' };
  return found.state === 'read' ? { state: 'up', tone: 'ok' } : { state: 'not watched', tone: undefined };
}

export function ServicesTab({ host }: { host: ShownHost }) {
  const charted = createMemo(() =>
    SERVICES.filter(({ name }) => CHARTED[name]?.some((metric) => hasMetric(host, metric))),
  );
  const listed = createMemo(() => {
    const found = host.found().map((one) => ({
      kind: one.name,
      name: titleOf(one, host.found()),
      ...stateOf(host, one.name, one),
      // The reasons of the others are in their hints.
      detail: hasGap(one) ? '' : (one.reason ?? ''),
      figures: [one.port > 0 ? `${one.port}` : '–', one.unit ?? one.container ?? '–'],
      ...(one.unit !== undefined && { unit: one.unit }),
    }));
    const scraped = charted().filter(({ name }) => !found.some(({ kind }) => kind === name));
    return brokenFirst([
      ...found,
      ...scraped.map(({ name, title }) => ({ kind: name, name: title, ...stateOf(host, name) })),
    ]);
  });
  const chosen = createMemo(() => {
    const wanted = [query('service'), linkedAlert(host.id)?.service, ...listed().map(({ kind }) => kind)];
    return wanted.flatMap((name) => charted().filter((service) => service.name === name))[0];
  });
  const things = () =>
    listed().map(({ kind, ...thing }) => ({
      ...thing,
      path: charted().some(({ name }) => name === kind) ? tabPath(host.id, 'services', { service: kind }) : undefined,
      isChosen: kind === chosen()?.name,
    }));
  return (
    <>
      <ThingList
        host={host}
        title="Services"
        about={charted().length > 1 ? 'Choose one for its charts.' : ''}
        head="Service"
        columns={['Port', 'Runs in']}
        things={things()}
      />
      <ServiceHints hostId={host.id} services={host.found()} />
      <Show when={chosen()} keyed>
        {(service) => <Charts host={host} service={service} />}
      </Show>
    </>
  );
}
