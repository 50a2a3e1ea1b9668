import { invalidArgument } from '../core/errors.ts';
import { parseHostName } from '../core/ids.ts';
import type { Millis } from '../core/ids.ts';
import { parseDuration } from '../core/units.ts';
import { type Ask, askCluster, brokersFlag, type Unencoded } from './cluster/ask-cluster.ts';
import { credentialFlags } from './common/connect.ts';
import { isShare, shorten, sparkline, valueText } from './common/figures-text.ts';
import type { Command, Values } from './common/flags.ts';
import { type Paint, paintFor, widthOf } from './common/paint.ts';
import { jsonLine, printable } from './common/printable.ts';
import { withNearestHost } from './common/nearest-host.ts';
import { parseUntil, sinceFlag, stepFlag, timeRange, untilFlag } from './common/time-range.ts';
import { functionFlag, isCounter, newestColumns } from './common/default-function.ts';
import type { Json } from '../actors/api/table/json.ts';

const STEP = '10s';

export const queryCommand: Command = {
  name: 'query',
  summary: 'show metrics of one host over time',
  words: 'HOST [METRIC…]',
  flags: {
    brokers: brokersFlag,
    ...credentialFlags,
    since: sinceFlag('1h'),
    until: untilFlag,
    step: stepFlag(STEP),
    fn: functionFlag,
    json: { help: 'print JSON, as the HTTP API does' },
  },
  run: runQuery,
};

export type HostSeries = Unencoded<Omit<Json<'HostMetrics'>, 'hostId'>>;

async function runQuery(values: Values): Promise<number> {
  const [host, ...metrics] = values.words;
  if (host === undefined)
    throw invalidArgument('words', 'vedette query needs a host: vedette query HOST METRIC…; vedette hosts lists them');
  const { since, step } = timeRange(values, STEP);
  const until = values.optional('until');
  const endMs = until === undefined ? Date.now() : parseUntil(until);
  const steps = { startMs: endMs - parseDuration(since, 'since'), endMs, stepMs: parseDuration(step, 'step') };
  const chosen = values.optional('fn');
  return askCluster(values, async (ask) => {
    // Without --until, the range ends at the current time by the broker's clock.
    const range = until === undefined ? { start: `-${since}` } : { start: `${steps.startMs}`, end: `${endMs - 1}` };
    const query = { metrics: metrics.join(), ...range, step };
    const id = parseHostName(host, 'words');
    const asking = chosen === undefined ? askWithDefaults(ask, id, query) : askFor(ask, id, query, chosen);
    const { fn, series } = await asking.catch(async (error: unknown) =>
      Promise.reject(await withNearestHost(error, host, ask)),
    );
    const { warnings = [], columns } = series;
    const isUnknown = columns.length === 0 && warnings.length > 0;
    if (values.switch('json')) {
      process.stdout.write(jsonLine(series));
      return isUnknown ? 1 : 0;
    }
    if (isUnknown) throw invalidArgument('words', warnings.join('; '));
    const { stdout } = process;
    const title = `${host}, ${fn} of each ${step} in the ${until === undefined ? `last ${since}` : `${since} before ${until}`}`;
    const lines = querySeries(title, withEmptySteps(series, steps), widthOf(stdout), paintFor(stdout), fn);
    stdout.write(`${lines.join('\n')}\n`);
    return 0;
  });
}

/** Adds the steps without samples, which answers leave out. Then the trend is a time axis, and an outage is blank. */
export function withEmptySteps(
  answer: HostSeries,
  { startMs, endMs, stepMs }: Readonly<Record<'startMs' | 'endMs' | 'stepMs', Millis>>,
): HostSeries {
  const rows = new Map(answer.timestamps.map((time, row) => [Math.floor(time / stepMs), row]));
  const first = Math.min(Math.floor(startMs / stepMs), ...rows.keys());
  const last = Math.max(Math.floor((endMs - 1) / stepMs), ...rows.keys());
  const steps = Array.from({ length: last - first + 1 }, (_, at) => first + at);
  const columns = answer.columns.map((column) => ({
    ...column,
    values: steps.map((step) => column.values[rows.get(step) ?? -1] ?? Number.NaN),
  }));
  return { ...answer, timestamps: steps.map((step) => step * stepMs), columns };
}

interface Result {
  /** The functions that were used, as the title names them. */
  readonly fn: string;
  readonly series: HostSeries;
}
type Query = Readonly<Record<string, string>> & { readonly metrics: string };

async function askFor(ask: Ask, host: string, query: Query, fn: string): Promise<Result> {
  return { fn, series: await ask('GET /api/v1/hosts/{id}/metrics', { params: { id: host }, query: { ...query, fn } }) };
}

/** Takes the rate of counters, and the average of everything else. */
async function askWithDefaults(ask: Ask, host: string, query: Query): Promise<Result> {
  const newest = await newestColumns(ask, host, query.metrics);
  const counters = new Set(newest.filter(isCounter).map(({ metric }) => metric));
  if (counters.size === 0) return askFor(ask, host, query, 'avg');
  const { series: rates } = await askFor(ask, host, query, 'rate');
  if (newest.every(isCounter)) return { fn: 'rate', series: rates };
  const { series: averages } = await askFor(ask, host, query, 'avg');
  // A step with a single sample has an average, but no rate.
  const indexes = new Map(rates.timestamps.map((time, at) => [time, at]));
  const columns = averages.columns.map((column) => {
    if (!counters.has(column.metric)) return column;
    const rate = rates.columns.find((other) => nameOf(other) === nameOf(column));
    const values = averages.timestamps.map((time) => rate?.values[indexes.get(time) ?? -1] ?? Number.NaN);
    return { ...column, unit: rate?.unit ?? `${column.unit}/s`, values };
  });
  return { fn: 'rate or average', series: { ...averages, columns } };
}

const FIGURE_WIDTH = 10;
const [TREND_MIN, TREND_MAX] = [10, 60];

/** The lines of the table, one for each series. */
export function querySeries(
  title: string,
  answer: Omit<HostSeries, 'timestamps'>,
  width: number,
  paint: Paint,
  fn = 'avg',
): string[] {
  const { columns, complete, incompleteReason = '' } = answer;
  const notes = [...(complete ? [] : [`Incomplete: ${incompleteReason}`]), ...(answer.warnings ?? [])];
  if (answer.estimateReason !== undefined) notes.push(`Estimate: ${answer.estimateReason}`);
  const note = notes.map((text) => paint('yellow', text));
  if (columns.length === 0) return [`${title}: no samples`, ...note];
  const named = columns.map((column) => ({ ...column, name: nameOf(column) }));
  const figures = 3 * (FIGURE_WIDTH + 1);
  const longest = Math.max(6, ...named.map(({ name }) => name.length));
  const nameWidth = Math.min(longest, width - figures - TREND_MIN - 2);
  const trendWidth = Math.min(TREND_MAX, width - figures - nameWidth - 2);
  const head = ['lowest', 'highest', 'last'].map((text) => ` ${text.padStart(FIGURE_WIDTH)}`).join('');
  return [
    paint('bold', title),
    '',
    paint('dim', `${'series'.padEnd(nameWidth)}  ${'trend'.padEnd(trendWidth)}${head}`),
    ...named.map(({ name, metric, unit, values }) => {
      const present = values.filter((value) => !Number.isNaN(value));
      const cells = [Math.min(...present), Math.max(...present), present.at(-1) ?? Number.NaN].map(
        (value) => ` ${valueText(value, unit, metric).padStart(FIGURE_WIDTH)}`,
      );
      const trend = paint(
        'cyan',
        sparkline(values, trendWidth, isShare(unit, metric) ? [0, 1] : undefined, fn).padEnd(trendWidth),
      );
      return `${shorten(name, nameWidth).padEnd(nameWidth)}  ${trend}${cells.join('')}`;
    }),
    ...note,
  ];
}

/** The metric with its label values. The names of the labels would be the same in every line. */
function nameOf({ metric, labels }: { metric: string; labels: Readonly<Record<string, string>> }): string {
  const names = Object.keys(labels).sort();
  return printable([metric, ...names.map((name) => labels[name])].join(' '));
}
