// `vedette query`: the metrics of one host, or the result of a PromQL query.
import { invalidArgument, VedetteError } from '../../core/base/errors.ts';
import { parseHostName } from '../../core/base/ids.ts';
import { parseDuration } from '../../core/base/text/units.ts';
import { type Ask, askCluster, brokersFlag } from '../common/ask-cluster.ts';
import { credentialFlags } from '../common/connect.ts';
import { type Command, JSON_FLAG, type Values } from '../common/flags.ts';
import { paintFor, widthOf } from '../common/print/paint.ts';
import { jsonLine } from '../common/print/printable.ts';
import { withNearestHost } from '../common/nearest-host.ts';
import { type Period, periodOf, SINCE_HELP, stepFlag, stepOf, untilFlag } from '../common/time-range.ts';
import { functionFlag, isCounter, newestColumns } from '../common/default-function.ts';
import { askPromql, hasSeries, printPromql } from './query-promql.ts';
import { type HostSeries, nameOf, querySeries, withEmptySteps } from './query-screen.ts';
import { SUMMARIES } from '../summaries.ts';

const [SINCE, STEP] = ['1h', '10s'];

export const queryCommand: Command = {
  name: 'query',
  summary: SUMMARIES.query,
  words: 'HOST [METRIC…] | PROMQL',
  details: [
    'A single argument that is not the name of a host is a PromQL query. It is evaluated now or at --until; with --since or --step, over a range.',
    '',
    '  vedette query web-1 system.cpu.utilization --until -10m',
    `  vedette query 'topk(3, system_cpu_utilization_ratio{vedette_derived_from=~".*", state=""})'`,
    "  vedette query 'rate(system_network_host_io_bytes_total[1m])' --since 1h",
  ].join('\n'),
  flags: {
    brokers: brokersFlag,
    ...credentialFlags,
    // With a `default`, every PromQL query would be one over a range.
    since: { value: 'DURATION', help: `${SINCE_HELP} (default ${SINCE})` },
    until: untilFlag,
    step: stepFlag(STEP),
    fn: functionFlag,
    promql: { variable: 'VEDETTE_QUERY_PROMQL', help: 'take the argument as PromQL, even if a host has that name' },
    json: JSON_FLAG,
  },
  run: runQuery,
};

/** Such a word is more likely a host, even if it is valid PromQL: `web-1` is a subtraction. */
const LIKE_HOST = /^[\p{L}\p{N}_.:@/-]+$/u;

async function runQuery(values: Values): Promise<number> {
  const [first, ...metrics] = values.words;
  if (first === undefined)
    throw invalidArgument(
      'words',
      "vedette query needs a host or a PromQL query: vedette query HOST METRIC…, or vedette query 'PROMQL'; vedette hosts lists the hosts",
    );
  const period = periodOf(values, SINCE);
  const step = stepOf(values, period, STEP);
  return askCluster(values, async (ask) => {
    const evaluate = () => askPromql(ask, values, values.words.join(' '), period, step);
    if (values.switch('promql')) return printPromql(values, await evaluate());
    try {
      const result = await askHost(ask, values, period, step);
      // While rows may be missing, the brokers cannot say that a name is no host.
      const mayBeUnknown =
        metrics.length === 0 && result.series.columns.length === 0 && result.series.complete === false;
      const answer = mayBeUnknown ? await evaluate().catch(() => null) : null;
      if (answer !== null && (hasSeries(answer) || !LIKE_HOST.test(first))) return printPromql(values, answer);
      return printHost(values, result, period, step);
    } catch (error) {
      if (!(error instanceof VedetteError)) throw error;
      const isUnknown = error.code === 'NOT_FOUND';
      // PromQL can answer while the shard of such a host has no leader. And a query may be too long for the name of a host.
      const mayBeQuery = isUnknown || error.code === 'UNAVAILABLE' || error.field === 'words';
      if (metrics.length === 0 && !LIKE_HOST.test(first) && mayBeQuery) return printPromql(values, await evaluate());
      if (!isUnknown) throw error;
      const answer = metrics.length === 0 ? await evaluate().catch(() => null) : null;
      if (answer !== null && hasSeries(answer)) return printPromql(values, answer);
      const { message } = (await withNearestHost(error, first, ask)) as VedetteError;
      throw invalidArgument('words', message + promqlHint(values.words, answer !== null));
    }
  });
}

function promqlHint(words: readonly string[], isEmptyResult: boolean): string {
  const [first = ''] = words;
  if (words.length > 1)
    return words.some((word) => /[()]|^[=<>!+/]+$/.test(word)) ? '\nA PromQL query must be in quotes.' : '';
  if (isEmptyResult && !first.includes('-')) return '\nAs a PromQL query, it has no series at that time.';
  return first.startsWith('system.') ? `\nTo see this metric on all hosts, run: vedette top ${first}` : '';
}

async function askHost(ask: Ask, values: Values, period: Period, step: string): Promise<Result> {
  const [host = '', ...metrics] = values.words;
  const chosen = values.optional('fn');
  const query = { metrics: metrics.join(), ...period.range, step };
  const id = parseHostName(host, 'words');
  return chosen === undefined ? askWithDefaults(ask, id, query, period) : askFor(ask, id, query, chosen);
}

function printHost(values: Values, { fn, series }: Result, period: Period, step: string): number {
  const [host = ''] = values.words;
  const endMs = period.untilMs ?? Date.now();
  const steps = { startMs: endMs - period.sinceMs, endMs, stepMs: parseDuration(step, 'step') };
  const { warnings = [], columns } = series;
  const isUnknown = columns.length === 0 && warnings.length > 0;
  const { stdout } = process;
  if (values.switch('json')) {
    stdout.write(jsonLine(series));
    return isUnknown ? 1 : 0;
  }
  if (isUnknown) throw invalidArgument('words', warnings.join('; '));
  const title = `${host}, ${fn} of each ${step} in ${period.text}`;
  const lines = querySeries(title, withEmptySteps(series, steps), widthOf(stdout), paintFor(stdout), fn);
  stdout.write(`${lines.join('\n')}\n`);
  return 0;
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
async function askWithDefaults(ask: Ask, host: string, query: Query, period: Period): Promise<Result> {
  const newest = await newestColumns(ask, host, query.metrics, period);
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
