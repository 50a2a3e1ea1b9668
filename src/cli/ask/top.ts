import { invalidArgument, VedetteError } from '../../core/base/errors.ts';
import { DISK_USE, FULLEST_DISK } from '../../core/data/host-figures/fullest-disk.ts';
import { limits } from '../../core/base/limits.ts';
import { parseCount } from '../../core/base/text/units.ts';
import { type Ask, askCluster, brokersFlag } from '../common/ask-cluster.ts';
import { credentialFlags } from '../common/connect.ts';
import type { Command, Values } from '../common/flags.ts';
import { drawInPlace } from '../common/print/in-place.ts';
import { paintFor, widthOf } from '../common/print/paint.ts';
import { showWaitsWith } from '../common/patience.ts';
import { jsonLine, printable } from '../common/print/printable.ts';
import { stopSignal } from '../common/process/process.ts';
import { type Period, periodOf, sinceFlag, stepFlag, stepOf, untilFlag } from '../common/time-range.ts';
import { functionFlag, isCounter, newestColumns } from '../common/default-function.ts';
import { programLines } from './top-programs.ts';
import { stableOrder, type TopAnswer, type TopView, type Trend, topLines } from './top-screen.ts';
import { SUMMARIES } from '../summaries.ts';

const STEP = '15s';
/** They count only if no host reports a metric of that name. */
const SHORT_NAMES: ReadonlyMap<string, string> = new Map([
  ['cpu', 'system.cpu.utilization'],
  ['memory', 'system.memory.utilization'],
  ['disk', DISK_USE],
  ['load', 'system.cpu.load_average.1m'],
]);

export const topCommand: Command = {
  name: 'top',
  summary: SUMMARIES.top,
  words: 'METRIC',
  choices: [...SHORT_NAMES.keys()],
  details:
    'METRIC is the name of a metric, or cpu, memory, disk or load. With disk, a host counts with its fullest writable file system.',
  flags: {
    brokers: brokersFlag,
    ...credentialFlags,
    since: sinceFlag('5m'),
    until: untilFlag,
    step: stepFlag(STEP),
    fn: functionFlag,
    k: { value: 'N', default: '10', help: 'number of hosts or programs' },
    labels: {
      value: 'LIST',
      variable: 'VEDETTE_TOP_LABELS',
      help: 'only hosts or series with these labels, such as role=db,rack=r*',
    },
    programs: { variable: 'VEDETTE_TOP_PROGRAMS', help: 'rank programs; METRIC is then cpu (the default) or memory' },
    total: { help: 'with --programs: add up each program over all hosts' },
    workloads: { help: 'rank the workloads of Kubernetes, over all hosts; METRIC as with --programs' },
    once: { help: 'print once and exit; the default with --until, or if the output is not a terminal' },
    json: { help: 'print JSON once, as the HTTP API does' },
  },
  run: runTop,
};

const REFRESH_MS = 1_000;

/** A mean of all file systems would hide a full one. Sums and counts are not about one of them. */
const rankedMetric = (metric: string, fn: string): string =>
  metric === DISK_USE && fn !== 'sum' && fn !== 'count' ? FULLEST_DISK : metric;

async function runTop(values: Values): Promise<number> {
  const hasPrograms = values.switch('programs') || values.switch('workloads');
  const [word = hasPrograms ? 'cpu' : undefined, extra] = values.words;
  if (word === undefined)
    throw invalidArgument('words', 'missing METRIC; try vedette top system.cpu.utilization, or vedette top --programs');
  if (extra !== undefined)
    throw invalidArgument('words', `unexpected argument ${JSON.stringify(extra)}: vedette top takes one metric`);
  const period = periodOf(values);
  const step = stepOf(values, period, STEP);
  const chosen = values.optional('fn');
  const k = parseCount(values.text('k'), 'k', 1, limits.compute.topMax);
  const labels = values.optional('labels');
  if (hasPrograms && labels !== undefined)
    throw invalidArgument('labels', '--labels does not work with --programs or --workloads');
  if (hasPrograms) return topPrograms(values, word, period, k);
  if (values.switch('total')) throw invalidArgument('total', '--total needs --programs');
  return askCluster(values, async (ask) => {
    let metric = word === FULLEST_DISK ? DISK_USE : word;
    const queryOf = (fn: string) => ({
      metric: rankedMetric(metric, fn),
      fn,
      ...period.range,
      ...(labels && { labels }),
    });
    const topBy = (fn: string) => ask('GET /api/v1/topk', { query: { ...queryOf(fn), k: String(k) } });
    const usualFunction = () => chosen ?? (metric === DISK_USE ? 'max' : 'avg');
    let answer = await topBy(usualFunction());
    if (answer.rows.length === 0 && SHORT_NAMES.has(word)) {
      metric = SHORT_NAMES.get(word) ?? word;
      answer = await topBy(usualFunction());
    }
    let fn = usualFunction();
    // The answer does not include the unit and kind of the metric, so read them from the rows of the first host.
    const [busiest] = answer.rows;
    const [series] = busiest === undefined ? [] : await newestColumns(ask, busiest.hostId, metric, period);
    if (chosen === undefined && series !== undefined && isCounter(series)) {
      fn = 'rate';
      answer = await topBy(fn);
    }
    const query = queryOf(fn);
    const { warnings = [] } = answer;
    const { stdout } = process;
    if (values.switch('json')) {
      stdout.write(jsonLine(answer));
      return warnings.length === 0 ? 0 : 1;
    }
    if (warnings.length > 0) throw invalidArgument('words', warnings.join('; '));
    const title = `${metric}${query.metric === FULLEST_DISK ? ' of the fullest disk' : ''}, ${fn} of ${period.text}`;
    const view: TopView = { title, metric, unit: unitOf(fn, series?.unit ?? '') };
    const trendOf = (answer: TopAnswer) => askTrend(ask, { ...query, step }, answer);
    const paint = paintFor(stdout);
    let places: string[] = [];
    async function linesOf(shown: TopAnswer): Promise<string[]> {
      const trend = await trendOf(shown);
      places = stableOrder(places, shown.rows);
      return topLines(view, shown, places, trend, widthOf(stdout), paint);
    }
    return show(values, await linesOf(answer), async () => linesOf(await topBy(fn)));
  });
}

function topPrograms(values: Values, by: string, period: Period, k: number): Promise<number> {
  if (by !== 'cpu' && by !== 'memory')
    throw invalidArgument('words', `programs are ranked by cpu or memory, not by ${JSON.stringify(by)}`);
  if ((values.optional('fn') ?? 'avg') !== 'avg')
    throw invalidArgument('fn', 'programs are ranked by their mean; leave out --fn');
  const subject = values.switch('workloads') ? 'workloads' : 'programs';
  const total = `${values.switch('total')}` as const;
  const workloads = `${values.switch('workloads')}` as const;
  const query = { by, total, workloads, ...period.range, k: String(k) } as const;
  const { stdout } = process;
  return askCluster(values, async (ask) => {
    const askPrograms = () => ask('GET /api/v1/programs', { query });
    const nextLines = async () =>
      programLines({ subject, by, period: period.text }, await askPrograms(), widthOf(stdout), paintFor(stdout));
    if (!values.switch('json')) return show(values, await nextLines(), nextLines);
    stdout.write(jsonLine(await askPrograms()));
    return 0;
  });
}

/** Prints the lines. In a terminal, it replaces them with new ones until the user stops it. */
async function show(values: Values, first: string[], nextLines: () => Promise<string[]>): Promise<number> {
  if (!process.stdout.isTTY || values.switch('once') || values.optional('until') !== undefined) {
    process.stdout.write(`${first.join('\n')}\n`);
    return 0;
  }
  const drawing = drawInPlace(process.stdout);
  const stopping = stopSignal().then(() => true);
  let lines = first;
  let problem: string[] = [];
  showWaitsWith((text) => drawing.draw([...lines, `not up to date: ${text}`]));
  for (;;) {
    drawing.draw([...lines, ...problem]);
    const pause = new Promise<boolean>((resolve) => setTimeout(() => resolve(false), REFRESH_MS));
    if (await Promise.race([stopping, pause])) break;
    try {
      lines = await Promise.race([nextLines(), stopping.then(() => lines)]);
      problem = [];
    } catch (error) {
      // Keep showing the last values. The cluster may be back soon.
      if (!(error instanceof VedetteError)) throw error;
      problem = [`not up to date: ${printable(error.message)}`];
    }
  }
  drawing.end();
  return 0;
}

const unitOf = (fn: string, unit: string): string => (fn === 'count' ? '' : `${unit}${fn === 'rate' ? '/s' : ''}`);

async function askTrend(ask: Ask, query: Readonly<Record<string, string>>, { rows }: TopAnswer): Promise<Trend> {
  if (rows.length === 0) return new Map();
  const { series } = await ask('GET /api/v1/aggregate', {
    query: {
      ...query,
      by: 'host',
      hosts: rows.map(({ hostId }) => hostId).join(),
    },
  });
  // The response leaves out steps without samples. So each value is placed at its own time.
  const times = [...new Set(series.flatMap(({ timestamps }) => timestamps))].sort((a, b) => a - b);
  return new Map(
    series.map(({ group, timestamps, values }) => {
      const valueByTime = new Map(timestamps.map((time, at) => [time, values[at] ?? Number.NaN]));
      return [group['host'] ?? '', times.map((time) => valueByTime.get(time) ?? Number.NaN)];
    }),
  );
}
