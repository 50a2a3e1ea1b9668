// `vedette alerts silence`, `silences` and `unsilence`.
import type { Json } from '../../../actors/base/api/table/json.ts';
import { NO_END } from '../../../core/alerts/send/silence.ts';
import { lacksOffset, momentIn, wallAt } from '../../../core/alerts/on-call/wall-clock.ts';
import { checkZone, parseWeekly, type Weekly } from '../../../core/alerts/send/weekly.ts';
import { invalidArgument } from '../../../core/base/errors.ts';
import { labelsFrom } from '../../../core/data/model/names.ts';
import { durationOf } from '../../../core/base/text/units.ts';
import { findBrokers } from '../../common/ask-brokers.ts';
import type { Flags, Values } from '../../common/flags.ts';
import { jsonLine, printable } from '../../common/print/printable.ts';
import { hint, hintWarnings } from '../../common/process/process.ts';
import { cell, table } from '../../common/print/table.ts';
import { timeOf } from '../../common/time-range.ts';
import { matchingText } from '../../../actors/features/provisioning/matching.ts';
import { print, printAnswer, timeText } from '../../common/print/output.ts';
import { localZone } from './drill.ts';

export const silenceFlags: Flags = {
  for: { value: 'DURATION', help: 'silence: duration; by default 1h, and no end with --weekly' },
  from: { value: 'TIME', help: 'silence: begin later, such as 2026-01-31T22:00, or in 2h' },
  until: { value: 'TIME', insteadOf: 'for', help: 'silence: the end, instead of --for' },
  label: {
    value: 'NAME=VALUE',
    repeats: true,
    variable: 'VEDETTE_SILENCE_LABEL',
    help: 'silence: only alerts with this label, of their own or of their host. drill: a label of the alert',
  },
  matcher: {
    value: 'TEXT',
    repeats: true,
    variable: 'VEDETTE_SILENCE_MATCHER',
    help: `silence: only alerts that fit this, as in Alertmanager, such as 'team=~"shop|pay"'; can be repeated`,
  },
  weekly: {
    value: 'TIMES',
    help: 'silence: only at these times, such as "sat,sun 02:00-04:00" or "mon-fri 02:00-03:00"',
  },
  zone: {
    value: 'NAME',
    variable: 'VEDETTE_SILENCE_ZONE',
    help: 'silence, drill: the time zone of --weekly, --from, --until and --at, such as Europe/Berlin; by default that of this host',
  },
  why: { value: 'TEXT', help: 'silence: a note for others' },
};

const LIKE_DURATION = /^(\d+(\.\d+)? ?(ms|s|secs?|seconds?|m|mins?|minutes?|h|hrs?|hours?|d|days?|w|weeks?))+$/i;

/** A duration among the words would be taken for a host or a rule, and nothing would be silenced. */
function checkWords(values: Values, words: readonly string[]): void {
  const hasEnd = (values.optional('for') ?? values.optional('until')) !== undefined;
  if (values.optional('for') !== undefined && values.optional('until') !== undefined)
    throw invalidArgument('until', 'give either --for or --until');
  const matcher = words.find((word) => /^(?:"[^"]+"|[\p{L}\p{N}_.]+)(?:=|!=|!~)/u.test(word));
  if (matcher !== undefined)
    hint(`warning: ${JSON.stringify(matcher)} is taken for a host or a rule; for a label, write --matcher before it`);
  const span = words.find((word) => LIKE_DURATION.test(word));
  if (span !== undefined && !hasEnd) {
    const meant =
      durationOf(span) === null ? 'write the duration after --for, such as --for 90m' : `did you mean --for ${span}?`;
    throw invalidArgument('words', `${JSON.stringify(span)} is not the name of a host or a rule; ${meant}`);
  }
  if (
    words.length > 2 ||
    (words.length === 0 && (values.optional('label') ?? values.optional('matcher')) === undefined)
  )
    throw invalidArgument(
      'words',
      'vedette alerts silence takes a host, and perhaps a rule, or --label or --matcher: silence backup-1 cpu-high --for 2h',
    );
}

function timeFlag(values: Values, name: 'from' | 'until', zone: string): number | undefined {
  const text = values.optional(name);
  if (text === undefined) return undefined;
  const inMs = durationOf(text);
  if (inMs !== null) return Date.now() + inMs;
  const time = lacksOffset(text) ? momentIn(zone, text) : timeOf(text);
  if (!Number.isNaN(time)) return time;
  throw invalidArgument(
    name,
    `--${name} ${JSON.stringify(text)} is not a time: write 2026-01-31T22:00, 2026-01-31T21:00Z, 2h for two hours from now, or -10m for ten minutes ago`,
  );
}

function weeklyFlag(values: Values, zone: string): Weekly | undefined {
  const text = values.optional('weekly');
  if (text === undefined) return undefined;
  const [, days, from, to] = /^([a-z][-–:a-z, ]*)(?:(\d[\d:]*) ?[-–] ?([\d:]+))?$/i.exec(text.trim()) ?? [];
  if (days === undefined)
    throw invalidArgument(
      'weekly',
      `--weekly is ${JSON.stringify(text)}; write the days and a time: "sat,sun 02:00-04:00"`,
    );
  const named = days.replace(/ *([-–]) */g, '$1').split(/[, ]+/);
  return parseWeekly({ days: named.filter(Boolean), from, to, zone });
}

/** The time in a zone. It names the zone, unless that is the one of this host. */
const timeIn = (zone: string, ms: number): string =>
  zone === localZone()
    ? timeText(ms)
    : `${new Date(wallAt(zone, ms)).toLocaleString('sv', { timeZone: 'UTC' })} in ${zone}`;

const labelsText = ({ labels = {}, matchers = [] }: Json<'Silence'>): string =>
  [...Object.entries(labels).map(([name, value]) => `${name}=${value}`), ...matchers].join(', ');

/** `until 2026-01-31 12:00:00`, `every sat 02:00-04:00 (Europe/Berlin)`. */
function whenText({ from = 0, until, weekly }: Json<'Silence'>, zone = weekly?.zone ?? localZone()): string {
  return [
    ...(weekly === undefined ? [] : [`every ${weekly.days.join(', ')} ${weekly.from}-${weekly.to} (${weekly.zone})`]),
    ...(from > Date.now() ? [`from ${timeIn(zone, from)}`] : []),
    ...(until === NO_END ? [] : [`until ${timeIn(zone, until)}`]),
  ].join(' ');
}

export async function silence(values: Values, words: readonly string[]): Promise<number> {
  checkWords(values, words);
  const zone = checkZone(values.optional('zone') ?? localZone(), 'zone');
  const from = timeFlag(values, 'from', zone);
  const until = timeFlag(values, 'until', zone);
  const weekly = weeklyFlag(values, zone);
  const span = values.optional('for') ?? (until === undefined && weekly === undefined ? '1h' : undefined);
  const pairs = values.optional('label')?.split(',');
  const matchers = values.each('matcher');
  const body: Json<'NewSilence'> = {
    ...{ hosts: words.slice(0, 1), rules: words.slice(1), why: values.optional('why') ?? '' },
    ...(pairs !== undefined && { labels: labelsFrom(pairs, 'label', `for either, write --matcher 'NAME=~"a|b"'`) }),
    ...(matchers.length > 0 && { matchers }),
    ...(from !== undefined && { from }),
    ...(until !== undefined && { until }),
    ...(span !== undefined && { for: span }),
    ...(weekly !== undefined && { weekly }),
  };
  const ask = await findBrokers(values);
  const answer = await ask('POST /api/v1/silences', { body });
  const what = `${words.toReversed().join(' of ') || 'everything'}${labelsText(answer) ? ` with ${labelsText(answer)}` : ''}`;
  printAnswer(values, answer, () => `${printable(what)} is silenced ${whenText(answer, zone)}\n`);
  if (weekly !== undefined && answer.window !== null)
    hint(
      `${answer.active ? 'now' : 'next'}: ${timeIn(zone, answer.window.from)} to ${timeIn(zone, answer.window.until)}`,
    );
  if (!values.switch('json')) hint(matchingText('it', answer.matching));
  hint(`to end it sooner: vedette alerts unsilence ${answer.id}`);
  hintWarnings(answer.warnings);
  return 0;
}

export async function silences(values: Values): Promise<number> {
  const ask = await findBrokers(values);
  const answer = await ask('GET /api/v1/silences');
  if (answer.complete === false) hint(`warning: ${answer.incompleteReason}`);
  if (values.switch('json')) print(jsonLine(answer));
  else if (answer.silences.length === 0) print('Nothing is silenced.\n');
  else
    print(
      table(
        ['id', 'when', 'hosts', 'rules', 'labels', 'why', 'by'],
        answer.silences.map((each) => [
          cell(each.id),
          cell(whenText(each), each.active ? undefined : 'dim'),
          cell(each.hosts.join(', ') || 'all'),
          cell(each.rules.join(', ') || 'all'),
          cell(labelsText(each) || '–'),
          cell(each.why),
          cell(each.by ?? ''),
        ]),
      ),
    );
  for (const { id, warnings = [] } of answer.silences)
    for (const warning of warnings) hint(`warning: ${id}: ${warning}`);
  return 0;
}

export async function unsilence(values: Values, [id, extra]: readonly string[]): Promise<number> {
  if (id === undefined || extra !== undefined)
    throw invalidArgument(
      'words',
      'vedette alerts unsilence takes the id of a silence; vedette alerts silences lists them',
    );
  const ask = await findBrokers(values);
  const answer = await ask('DELETE /api/v1/silences/{id}', { params: { id } });
  printAnswer(values, answer, `the silence ${id} has ended\n`);
  return 0;
}
