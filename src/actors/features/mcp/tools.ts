// The tools. Each is a GET of the table of routes, which gives its description and arguments. Views of hosts, alerts, checks and targets
// name the fields that they pass on, so a secret that a route gains later stays out.
import { rankOf } from '../../../core/base/severity.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Answer } from '../../base/api/table/json.ts';
import type { RouteKey, Table } from '../../base/api/table/routes.ts';
import type { View } from './short-answer.ts';

interface Definition<Name, Given> {
  /** Follows the route's summary in the description. */
  readonly hint: string;
  /** The route's parameters that the tool has. */
  readonly takes: readonly Name[];
  readonly defaults?: Readonly<Record<string, string>>;
  readonly params?: Readonly<Record<string, string>>;
  /** Says how to get a smaller answer. */
  readonly narrow: string;
  readonly view: (answer: Given) => View;
}

export type Tool = Definition<string, never> & { readonly name: string; readonly key: RouteKey };

const tool = <Key extends RouteKey & `GET ${string}`>(
  name: string,
  key: Key,
  definition: Definition<Table[Key] extends { query: infer Query } ? keyof Query & string : never, Answer<Key>>,
): Tool => ({ name, key, ...definition });

const pick = <T, Name extends keyof T>(value: T, ...names: Name[]) =>
  Object.fromEntries(names.map((name) => [name, value[name]])) as Pick<T, Name>;

const timeText = (ms: number | null): string => (ms ? (new Date(ms).toJSON()?.replace('.000', '') ?? '') : '');

/** Sorts by state, so that a cut takes the results that matter least. */
const troubleFirst = <T extends { readonly state: string }>(results: readonly T[], ...last: string[]): T[] =>
  results.toSorted((a, b) => last.indexOf(a.state) - last.indexOf(b.state));

/** At most `pointsMax` of the points, with the last one. */
function thinned<Point>(all: readonly Point[]): Point[] {
  const every = Math.ceil(all.length / limits.mcp.pointsMax);
  return all.filter((_, at) => (all.length - 1 - at) % every === 0);
}

const cutNote = (shown: number, all: number): string => `${shown} of ${all} points; ask for a shorter range to see all`;

/** Thins a long series out. The extremes are those of all points, so a peak is never lost. */
function pointsOf(values: readonly (readonly [number, string])[]): object {
  const shown = (point?: readonly [number, string]) => point && [timeText(point[0] * 1000), point[1]];
  const points = thinned(values).map(shown);
  if (points.length === values.length) return { points };
  const numberOf = (text: string) => Number(text.replace('Inf', 'Infinity'));
  const sorted = values.filter(([, text]) => text !== 'NaN').sort((a, b) => numberOf(a[1]) - numberOf(b[1]));
  return { cut: cutNote(points.length, values.length), min: shown(sorted[0]), max: shown(sorted.at(-1)), points };
}

function histogramsOf(all: readonly (readonly [number, { readonly count: string; readonly sum: string }])[]): object {
  const histograms = thinned(all).map(([seconds, one]) => [timeText(seconds * 1000), pick(one, 'count', 'sum')]);
  return histograms.length === all.length
    ? { histograms }
    : { cut: cutNote(histograms.length, all.length), histograms };
}

const OF_HISTOGRAMS = 'A native histogram is shown without its buckets. Use histogram_quantile(0.9, rate(NAME[5m])).';

function seriesView({ data, warnings, infos }: Answer<'GET /prometheus/api/v1/query'>): View {
  const results =
    data.resultType === 'matrix'
      ? data.result.map(({ metric, values, histograms }) => ({
          metric,
          ...(histograms && histogramsOf(histograms)),
          ...(values && pointsOf(values)),
        }))
      : data.resultType === 'vector'
        ? data.result.map(({ metric, value, histogram }) =>
            histogram ? { metric, histogram: pick(histogram[1], 'count', 'sum') } : { metric, value: value?.[1] },
          )
        : [{ value: data.result[1] }];
  const hint = results.some((one) => 'histogram' in one || 'histograms' in one) ? OF_HISTOGRAMS : '';
  return {
    results,
    warnings,
    infos,
    hint: results.length > 0 ? hint : 'No series matches. metric_names lists the names.',
  };
}

const FEWER_SERIES = 'Select by labels, or aggregate with sum by (…) or topk(10, …).';
const FEWER_RANKS = 'Use a smaller k, or name some hosts.';

export const METRIC_NAMES = tool('metric_names', 'GET /prometheus/api/v1/label/{name}/values', {
  hint: 'The label is `__name__`, so these are the names of the metrics for PromQL.',
  params: { name: '__name__' },
  takes: ['match[]', 'start', 'end'],
  narrow: 'Use search, such as "disk", or match, such as {job="node"}.',
  view: ({ data, warnings }) => ({ warnings, results: data }),
});

export const TOOLS: readonly Tool[] = [
  tool('hosts', 'GET /api/v1/hosts', {
    hint: 'Those in trouble come first.',
    takes: [],
    narrow: 'Use search, such as "web-*", "state=offline" or "role=db".',
    view: ({ hosts, complete, reason }) => ({
      complete,
      incompleteReason: reason,
      results: troubleFirst(hosts, 'online', 'retired').map((host) => ({
        ...pick(host, 'hostId', 'kind', 'state', 'labels', 'rejection'),
        lastSeen: host.state === 'online' ? '' : timeText(host.lastSeen),
        services: host.services.map(({ name }) => name),
      })),
    }),
  }),
  tool('alerts', 'GET /api/v1/alerts', {
    hint: 'Firing and critical ones come first. Past ones have the state `ended`.',
    takes: ['id'],
    narrow: 'Use search, such as "state=firing severity=critical", a rule or a host.',
    view: ({ alerts, past, complete }) => {
      const bySeverity = alerts.toSorted((a, b) => rankOf(a.severity) - rankOf(b.severity));
      const results = [...troubleFirst(bySeverity, 'recovering', 'pending', 'silenced'), ...past].map((alert) => ({
        ...pick(
          alert,
          'id',
          'state',
          'severity',
          'rule',
          'host',
          'text',
          'textNow',
          'unknown',
          'value',
          'labels',
          'annotations',
        ),
        began: timeText(alert.beganMs),
        ended: alert.state === 'ended' ? timeText(alert.sinceMs) : '',
        acknowledgedBy: alert.acknowledged?.by,
        whatChanged: alert.explanation?.text,
      }));
      return { complete, results };
    },
  }),
  tool('checks', 'GET /api/v1/checks', {
    hint: 'A check probes a URL, or waits for a scheduled job to report. Those that are down come first.',
    takes: [],
    narrow: 'Use search, such as "state=down" or a name.',
    view: (list) => ({
      ...pick(list, 'complete', 'incompleteReason'),
      results: troubleFirst(list.checks, 'unknown', 'up').map((check) => ({
        ...pick(check, 'name', 'title', 'state', 'url', 'reason', 'durationMs'),
        certificateExpires: timeText(check.certificateEndMs),
        lastPing: timeText(check.lastPingMs),
      })),
    }),
  }),
  tool('targets', 'GET /prometheus/api/v1/targets', {
    hint: 'Those that are down come first.',
    takes: ['scrapePool'],
    narrow: 'Name a scrapePool, or use search, such as "state=down".',
    view: ({ data: { activeTargets, problems }, warnings }) => {
      const targets = activeTargets.map((target) => ({
        state: target.health,
        ...pick(target, 'scrapePool', 'scrapeUrl', 'labels', 'agent', 'lastError', 'lastScrape'),
      }));
      return { warnings, problems, results: troubleFirst(targets, 'unknown', 'up') };
    },
  }),
  tool('top_hosts', 'GET /api/v1/topk', {
    hint: 'Try system.cpu.utilization, system.memory.utilization or system.filesystem.utilization, which go from 0 to 1.',
    takes: ['metric', 'fn', 'hosts', 'labels', 'start', 'end', 'k', 'order'],
    narrow: FEWER_RANKS,
    view: ({ rows, ...facts }) => ({ ...facts, results: rows.map((row) => pick(row, 'hostId', 'value')) }),
  }),
  tool('top_programs', 'GET /api/v1/programs', {
    hint: 'It shows what keeps a host busy.',
    takes: ['by', 'total', 'workloads', 'hosts', 'labels', 'start', 'end', 'k'],
    narrow: FEWER_RANKS,
    view: ({ programs, ...facts }) => ({ ...facts, results: programs }),
  }),
  tool('what_changed', 'GET /api/v1/explain', {
    hint: 'To explain an alert, give its host, and start when it began. `before` and `during` are means.',
    takes: ['hosts', 'metric', 'start', 'end', 'k', 'onset'],
    narrow: FEWER_RANKS,
    view: ({ changes, beforeMs, startMs, endMs, ...facts }) => ({
      ...facts,
      before: `${timeText(beforeMs)} to ${timeText(startMs)}`,
      during: `${timeText(startMs)} to ${timeText(endMs)}`,
      results: changes.map((one) => pick(one, 'hostId', 'metric', 'labels', 'unit', 'before', 'during', 'notable')),
    }),
  }),
  tool('promql', 'GET /prometheus/api/v1/query', {
    hint: 'The label `instance` names the host: system_cpu_utilization_ratio{instance="web-1"}.',
    takes: ['query', 'time'],
    defaults: { time: 'now' },
    narrow: FEWER_SERIES,
    view: seriesView,
  }),
  tool('promql_range', 'GET /prometheus/api/v1/query_range', {
    hint: `A series with more than ${limits.mcp.pointsMax} points is thinned out, and has its min and max.`,
    takes: ['query', 'start', 'end', 'step'],
    defaults: { start: '-1h', end: 'now', step: '1m' },
    narrow: `${FEWER_SERIES} A longer step helps, too.`,
    view: seriesView,
  }),
  METRIC_NAMES,
];
