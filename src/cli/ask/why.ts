import type { Json } from '../../actors/base/api/table/json.ts';
import { invalidArgument } from '../../core/base/errors.ts';
import { changeSentence, inOrderOfInterest, seriesName } from '../../core/features/explain/sentences.ts';
import { beforeAndDuring, scoreText } from '../../core/features/explain/shown-values.ts';
import { type Millis, parseHostName } from '../../core/base/ids.ts';
import { limits } from '../../core/base/limits.ts';
import { parseCount } from '../../core/base/text/units.ts';
import { askCluster, brokersFlag } from '../common/ask-cluster.ts';
import { credentialFlags } from '../common/connect.ts';
import { shorten, sparkline } from '../common/print/figures-text.ts';
import { type Command, JSON_FLAG, type Values } from '../common/flags.ts';
import { type Paint, paintFor, widthOf } from '../common/print/paint.ts';
import { printable } from '../common/print/printable.ts';
import { type Period, periodOf, sinceFlag, untilFlag } from '../common/time-range.ts';
import { withNearestHost } from '../common/nearest-host.ts';
import { SUMMARIES } from '../summaries.ts';
import { printAnswer } from '../common/print/output.ts';

export const whyCommand: Command = {
  name: 'why',
  summary: SUMMARIES.why,
  words: 'HOST',
  flags: {
    brokers: brokersFlag,
    ...credentialFlags,
    metric: {
      value: 'NAME,…',
      repeats: true,
      help: 'compare only these: cpu, memory, disk, network, another word of their names, or selectors such as http_*',
    },
    since: sinceFlag('5m'),
    until: untilFlag,
    k: { value: 'N', default: '10', help: 'number of series' },
    json: JSON_FLAG,
  },
  run: runWhy,
};

async function runWhy(values: Values): Promise<number> {
  const [host, extra] = values.words;
  if (host === undefined)
    throw invalidArgument('words', 'vedette why needs a host: vedette why HOST; vedette hosts lists them');
  if (extra !== undefined)
    throw invalidArgument('words', `unexpected argument ${JSON.stringify(extra)}: vedette why takes one host`);
  const { since, sinceMs, untilMs, text } = periodOf(values);
  if (sinceMs < 1_000 || sinceMs > limits.explain.rangeMaxMs)
    throw invalidArgument('since', `--since ${since} must be from 1s to 31d`);
  const k = String(parseCount(values.text('k'), 'k', 1, limits.explain.kMax));
  const metric = values.optional('metric');
  const id = parseHostName(host, 'words');
  return askCluster(values, async (ask) => {
    const found = await ask('GET /api/v1/hosts/{id}', { params: { id } }).catch(async (error: unknown) =>
      Promise.reject(await withNearestHost(error, host, ask)),
    );
    const range = searchedRange(found, { since, sinceMs, untilMs }, /^\d/.test(values.optional('until') ?? ''));
    const query = { hosts: found.hostId, ...range, k, ...(metric && { metric }) };
    const answer = await ask('GET /api/v1/explain', { query: { ...query, onset: 'find' } });
    const { stdout } = process;
    const isGone = untilMs === null && found.state === 'offline';
    const period = isGone ? `the ${since} before it went offline` : text;
    const view = { host, period, metric, isOver: isGone || untilMs !== null };
    printAnswer(values, answer, () => `${whyLines(view, answer, widthOf(stdout), paintFor(stdout)).join('\n')}\n`);
    return 0;
  });
}

/** A smaller error of a clock is within the time between two rows. */
const SKEW_MIN_MS = 1_000;

/**
 * Rows have the times of the host's clock, so the range moves with its error.
 * @param isHostTime true if the end is written as a date and time, which people copy from charts and notifications.
 */
export function searchedRange(
  host: Pick<Json<'Host'>, 'state' | 'stateSince' | 'lastSeen' | 'clockSkewMs'>,
  { since, sinceMs, untilMs }: Pick<Period, 'since' | 'sinceMs' | 'untilMs'>,
  isHostTime: boolean,
): Period['range'] {
  const skewMs = isHostTime || Math.abs(host.clockSkewMs) < SKEW_MIN_MS ? 0 : host.clockSkewMs;
  if (untilMs === null && host.state !== 'offline' && skewMs === 0) return { start: `-${since}` };
  const lastMs = untilMs ?? host.lastSeen;
  // Rows may be newer than the last heartbeat, whose time is stored only now and then.
  const newestMs = host.state === 'offline' ? (host.stateSince ?? 0) : lastMs + limits.shard.lastSeenEveryMs;
  const endMs = untilMs ?? Math.max(lastMs, newestMs);
  return { start: `${Math.round(lastMs - sinceMs + skewMs)}`, end: `${Math.round(endMs + skewMs)}` };
}

export interface WhyView {
  readonly host: string;
  /** Such as `the last 5m`. */
  readonly period: string;
  /** The value of --metric. */
  readonly metric?: string | undefined;
  /** True if the period ends before now. */
  readonly isOver: boolean;
}

const FIGURE_WIDTH = 11;
const SCORE_WIDTH = 6;
const [BEFORE_WIDTH, DURING_WIDTH] = [10, 5];

/** The local time, with the date unless it is today. */
function timeText(ms: Millis): string {
  const [day, time = ''] = new Date(ms).toLocaleString('sv').split(' ');
  return day === new Date().toLocaleDateString('sv') ? time : `${day} ${time}`;
}

export function whyLines(view: WhyView, answer: Json<'Explanation'>, width: number, paint: Paint): string[] {
  const { host, period, metric, isOver } = view;
  const notes = answer.complete ? [] : [paint('yellow', `Incomplete: ${answer.incompleteReason}`)];
  if (answer.changes.length === 0 && metric)
    return [
      printable(`${host} has no series for --metric ${metric} with samples in ${period} and in the time before.`),
      ...(answer.warnings ?? []).map((warning) => printable(warning)),
      ...notes,
    ];
  if (answer.changes.length === 0)
    return [
      printable(`${host} has too few samples in ${period}, or in the time before, to compare the two.`),
      'If it has only just begun to report, try a shorter --since.',
      ...notes,
    ];
  const sentence = changeSentence(inOrderOfInterest(answer.changes), isOver);
  const title =
    sentence === ''
      ? `Nothing stands out ${metric ? `for ${metric} ` : ''}on ${host} in ${period}.`
      : `${host} changed at ${timeText(answer.startMs)}, in ${period}.`;
  const changes = answer.changes.filter(({ score }) => score >= 1);
  const head = [paint('bold', printable(title)), ...(sentence === '' ? [] : [printable(`Since then, ${sentence}.`)])];
  if (changes.length === 0) return [...head, ...notes];
  const names = changes.map((change) => printable(seriesName(change)));
  const trendWidth = BEFORE_WIDTH + 1 + DURING_WIDTH;
  const room = width - trendWidth - 2 * (FIGURE_WIDTH + 1) - SCORE_WIDTH - 3;
  const nameWidth = Math.max(12, Math.min(room, Math.max(...names.map(({ length }) => length))));
  const figures = (before: string, during: string, score: string) =>
    ` ${before.padStart(FIGURE_WIDTH)} ${during.padStart(FIGURE_WIDTH)} ${score.padStart(SCORE_WIDTH)}`;
  const rows = changes.map((change, at) => {
    const [before = [], during = []] = [change.trend.before, change.trend.during].map((values) =>
      values.map((value) => value ?? Number.NaN),
    );
    const finite = [...before, ...during].filter(Number.isFinite);
    const scale = [Math.min(...finite), Math.max(...finite)] as const;
    const line = (values: number[], cells: number) => sparkline(values, cells, scale).padEnd(cells);
    const trend = `${paint('dim', `${line(before, BEFORE_WIDTH)}│`)}${paint(change.notable ? 'cyan' : 'dim', line(during, DURING_WIDTH))}`;
    const [from, to] = beforeAndDuring(change);
    const tone = (text: string) => (change.notable ? text : paint('dim', text));
    const score = scoreText(change.score);
    return `${tone(shorten(names[at] ?? '', nameWidth).padEnd(nameWidth))}  ${trend}${tone(figures(printable(from), printable(to), score))}`;
  });
  const titles = `${'series'.padEnd(nameWidth)}  ${'trend'.padEnd(trendWidth)}${figures('before', 'during', 'score')}`;
  const legend = `Compared with ${timeText(answer.beforeMs)} to ${timeText(answer.startMs)}. A change stands out from a score of 5.`;
  return [...head, '', paint('dim', titles), ...rows, '', paint('dim', legend), ...notes];
}
