// The `external_labels` of the agents' prometheus.yml. As in Prometheus, stored series do not have them: templates get them as
// `$externalLabels`, and Alertmanager as labels of the alerts. The agents report them as series (core/scrape-targets/config-series.ts).
import { isFromPrometheus } from '../../core/alerts/alert-log.ts';
import { kindOf } from '../../core/alerts/receivers/all.ts';
import { cached } from '../../core/cached.ts';
import type { Millis } from '../../core/ids.ts';
import { CONFIG_ERROR, EXTERNAL_LABEL } from '../../core/scrape-targets/config-series.ts';
import type { Clock } from '../../streams/clock.ts';
import { type RuleQueries, seriesAt } from './promql-values.ts';
import type { SendAlerts } from './sender.ts';

type Labels = Readonly<Record<string, string>>;
/** Never rejects. */
export type ExternalLabels = () => Promise<Labels>;

/** Alertmanager knows an alert by its labels, so they must outlast an outage of the agents. */
const QUERY = `group by (name, value) (${EXTERNAL_LABEL} or (last_over_time(${EXTERNAL_LABEL}[1h]) unless on () ${CONFIG_ERROR}))`;
const KEPT_MS: Millis = 15_000;

/** A label is left out while agents give it different values, because nothing says which one an alert should have. */
export function createExternalLabels(promql: RuleQueries, clock: Clock): ExternalLabels {
  let last = { labels: Promise.resolve<Labels>({}), at: Number.NEGATIVE_INFINITY };

  async function read(before: Labels): Promise<Labels> {
    const { series, complete } = await seriesAt(promql, QUERY, clock.now());
    const values = new Map<string, string[]>();
    for (const { labels, has } of series)
      if (has[0] === 1) cached(values, labels['name'] ?? '', () => []).push(labels['value'] ?? '');
    const agreed = [...values].flatMap(([name, [one, other]]) =>
      one && other === undefined ? [[name, one] as const] : [],
    );
    return { ...(!complete && before), ...Object.fromEntries(agreed) };
  }

  return () => {
    const at = clock.monotonic();
    if (at - last.at >= KEPT_MS) last = { at, labels: last.labels.then((before) => read(before).catch(() => before)) };
    return last.labels;
  };
}

/** For routes, which cannot wait. Returns the labels that were last read, or null before that, and has them read again if they are old. */
export function lastKnown(externalLabels: ExternalLabels): () => Labels | null {
  let known: Labels | null = null;
  let awaited: Promise<Labels> | undefined;
  return () => {
    const labels = externalLabels();
    if (labels !== awaited) void labels.then((read) => (known = read));
    awaited = labels;
    return known;
  };
}

export const withExternalLabels =
  (send: SendAlerts, externalLabels: ExternalLabels): SendAlerts =>
  async (receiver, alerts) => {
    const wantsThem = kindOf(receiver).managesAlerts || receiver.alertmanager !== undefined;
    if (!wantsThem || !alerts.some(isFromPrometheus)) return send(receiver, alerts);
    const external = await externalLabels();
    const sent = alerts.map((alert) =>
      isFromPrometheus(alert) ? { ...alert, labels: { ...external, ...alert.labels } } : alert,
    );
    const outcome = await send(receiver, sent);
    if (outcome.type === 'sent' || outcome.arrived === undefined) return outcome;
    const arrived = new Set(outcome.arrived);
    return { ...outcome, arrived: alerts.filter((alert, at) => arrived.has(sent[at] ?? alert)) };
  };
