// The queries over the whole month, and the comparison of their answers.
import { HOUR_MS, MINUTE_MS } from '../../src/core/base/text/units.ts';
import { rangePath } from '../support/exporter-client.ts';
import { LIVE_MS, nameOf, type SampleSet, SCRAPE_MS } from './sets.ts';

export interface MonthQuery {
  readonly title: string;
  /** A dashboard has several. */
  readonly paths: readonly string[];
  /** VictoriaMetrics has its own definition of `rate`. */
  readonly hasRate: boolean;
}

const STEPS = 480;

export function queriesOf({ hours, endMs: filedMs, patterns, hosts }: SampleSet): MonthQuery[] {
  const endMs = filedMs + LIVE_MS;
  const stepMs = Math.ceil((hours * HOUR_MS) / STEPS / SCRAPE_MS) * SCRAPE_MS;
  const startMs = endMs - Math.floor((hours * HOUR_MS) / stepMs) * stepMs;
  const ranges = (title: string, ...queries: string[]) => ({
    title,
    paths: queries.map((query) => `${rangePath(query, { startMs, endMs, stepMs })}&nocache=1`),
    hasRate: queries.some((query) => query.includes('rate(')),
  });
  const list = (title: string, path: string) => ({
    title,
    paths: [`${path}?start=${startMs / 1000}&end=${endMs / 1000}&nocache=1`],
    hasRate: false,
  });
  const host = `{instance="host-${Math.min(1, hosts - 1)}:9100"}`;
  // Like Grafana's $__rate_interval, this window leaves out no sample.
  const window = `[${Math.max(5 * MINUTE_MS, stepMs + SCRAPE_MS) / 1000}s]`;
  const ownCpu = `sum by (mode) (rate(node_cpu_seconds_total${host}${window}))`;
  const panels = [...new Set(patterns.map(({ series }) => nameOf(series)))].map((name) => {
    if (name === 'node_cpu_seconds_total') return ownCpu;
    return name.endsWith('_total') ? `rate(${name}${host}${window})` : `${name}${host}`;
  });
  return [
    ranges('one host', ownCpu),
    ranges('load of all', 'node_load1'),
    ranges('max_over_time', `max_over_time(node_memory_MemAvailable_bytes[${stepMs / 1000}s])`),
    ranges('avg_over_time', `avg_over_time(node_memory_MemFree_bytes[${stepMs / 1000}s])`),
    ranges('all CPU', 'sum by (instance) (rate(node_cpu_seconds_total[5m]))'),
    ranges(`${panels.length} panels`, ...panels),
    list('names of hosts', 'label/instance/values'),
    list('names of metrics', 'label/__name__/values'),
    list('names of labels', 'labels'),
  ];
}

type Point = [time: number, value: string];

interface Series {
  readonly metric: Record<string, string>;
  /** An instant query has `value` in place of `values`. */
  readonly value?: Point;
  readonly values?: Point[];
}

interface Answer {
  readonly data?: string[] | { readonly result: Series[] };
  readonly error?: string;
  readonly warnings?: readonly string[];
}

/** The values of an answer by series and time. A name in a list has the value 1. */
export type Points = ReadonlyMap<string, number>;

/** @returns also the reason why the answers are no fair comparison; '' if they are one. */
export function pointsOf(texts: readonly string[]): { readonly points: Points; readonly problem: string } {
  const points = new Map<string, number>();
  let problem = '';
  for (const [panel, text] of texts.entries()) {
    const { data = [], error, warnings = [] } = JSON.parse(text) as Answer;
    const before = points.size;
    if (Array.isArray(data)) for (const name of data) points.set(name, 1);
    else
      for (const { metric, value: only, values = only ? [only] : [] } of data.result) {
        // VictoriaMetrics keeps the name after more functions.
        const labels = Object.entries(metric).filter(([name]) => name !== '__name__');
        const series = `${panel} ${labels.map(String).sort().join()}`;
        for (const [time, value] of values) points.set(`${series} ${time}`, Number(value));
      }
    problem ||= error ?? warnings[0] ?? (points.size === before ? 'the answer is empty' : '');
  }
  return { points, problem };
}

/** Either system may choose any of the series that tie. So `topk` is compared by the values of each step, in order. */
export function byRank(points: Points): Points {
  const ranks = new Map<string, number>();
  const ranked = new Map<string, number>();
  for (const [key, value] of [...points].sort((a, b) => b[1] - a[1])) {
    const time = key.slice(key.lastIndexOf(' '));
    ranks.set(time, (ranks.get(time) ?? 0) + 1);
    ranked.set(`rank ${ranks.get(time)}${time}`, value);
  }
  return ranked;
}

/** VictoriaMetrics stores decimal numbers, and brokers add up in different orders. */
export const TOLERANCE = 1e-9;

/**
 * Returns '' if `found` has all expected points. A list may have more names, because brokers also store samples about themselves.
 * @param comparesValues false to compare only series and times.
 */
export function differenceOf(
  found: Points,
  expected: Points,
  { paths }: Pick<MonthQuery, 'paths'>,
  comparesValues: boolean,
): string {
  const isList = !paths[0]?.startsWith('query_range');
  for (const [key, value] of expected) {
    const own = found.get(key);
    if (own === undefined && isList && /^(vedette|b\d$)/.test(key)) continue;
    if (own === undefined) return `${key} is missing`;
    if (comparesValues && !(Math.abs(own - value) <= TOLERANCE * Math.abs(value)))
      return `${key} is ${own}, not ${value}`;
  }
  return isList || found.size === expected.size ? '' : `it has ${found.size} values, not ${expected.size}`;
}
