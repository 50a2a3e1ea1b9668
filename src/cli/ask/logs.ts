// `vedette logs`: searches the logs of hosts, and follows them.
import { setTimeout as sleep } from 'node:timers/promises';
import type { Json } from '../../actors/base/api/table/json.ts';
import { describeError, hasCode, invalidArgument } from '../../core/base/errors.ts';
import { limits } from '../../core/base/limits.ts';
import { ERR, PRIORITIES, WARNING } from '../../core/host/log-search/priorities.ts';
import { countText } from '../../core/base/text/units.ts';
import { brokersFlag } from '../common/ask-cluster.ts';
import { findBrokers } from '../common/ask-brokers.ts';
import { credentialFlags } from '../common/connect.ts';
import type { Command, Flag, Values } from '../common/flags.ts';
import { paintFor } from '../common/print/paint.ts';
import { jsonLine } from '../common/print/printable.ts';
import { hint, hintWarnings } from '../common/process/process.ts';
import { localTime, periodOf, sinceFlag, untilFlag } from '../common/time-range.ts';
import { SUMMARIES } from '../summaries.ts';
import { printAnswer } from '../common/print/output.ts';

type Answer = Json<'LogLines'>;
type Search = (more: Readonly<Record<string, string>>) => Promise<Answer>;

const FILTERS = ['unit', 'container', 'text', 'priority', 'limit'] as const;
const names = (what: string): Flag => ({ value: 'NAME', repeats: true, help: `${what}, or a glob; can be repeated` });

export const logsCommand: Command = {
  name: 'logs',
  summary: SUMMARIES.logs,
  details: 'Agents need --logs. The exit code is 1 if there are no lines and a host did not answer.',
  words: '[HOST…]',
  flags: {
    brokers: brokersFlag,
    ...credentialFlags,
    host: names('only this host'),
    unit: names('only this unit'),
    container: names('only this container'),
    text: { value: 'TEXT', help: 'only lines with this text, in any case' },
    priority: { value: 'PRIORITY', choices: PRIORITIES, help: 'only lines of this priority or worse, such as err' },
    since: sinceFlag('1h'),
    until: untilFlag,
    limit: { value: 'N', default: String(limits.logSearch.lines), help: 'show the newest N lines' },
    follow: { help: 'go on, and print new lines' },
    json: { help: 'print JSON, as the HTTP API does; with --follow, one object for each line' },
  },
  run: runLogs,
};

function lineText({ atMs, host, unit, container, priority, text }: Json<'FoundLine'>): string {
  const paint = paintFor(process.stdout);
  const time = `${localTime(atMs)}.${String(atMs % 1000).padStart(3, '0')}`;
  const level = priority > WARNING ? '' : `${paint(priority <= ERR ? 'red' : 'yellow', `[${PRIORITIES[priority]}]`)} `;
  return `${paint('dim', time)} ${paint('cyan', host)} ${container || unit || '-'}: ${level}${text}\n`;
}

async function runLogs(values: Values): Promise<number> {
  const { sinceMs, untilMs, text: period } = periodOf(values);
  if (untilMs !== null && values.switch('follow'))
    throw invalidArgument('until', '--follow has no end: leave out --until');
  const query = {
    ...Object.fromEntries(FILTERS.map((name) => [name, values.optional(name) ?? ''])),
    host: [...values.words, values.optional('host') ?? ''].join(),
    from: String(Math.max(0, (untilMs ?? Date.now()) - sinceMs)),
    to: untilMs === null ? '' : String(untilMs),
  };
  const ask = await findBrokers(values);
  const search: Search = (more) => ask('GET /api/v1/logs', { query: { ...query, ...more } });
  if (values.switch('follow')) return follow(search, values.switch('json') ? (line) => jsonLine(line) : lineText);
  const answer = await search({});
  printAnswer(values, answer, () => answer.lines.map(lineText).join(''));
  if (answer.lines.length === 0 && answer.complete && !values.switch('json')) hint(`No line matches in ${period}.`);
  if (answer.hasMore)
    hint(`warning: earlier lines match, too. These are the newest ${answer.lines.length}; use --limit or --until`);
  hintWarnings(answer.warnings);
  return answer.lines.length === 0 && answer.missingHosts.length > 0 ? 1 : 0;
}

/** Runs until it is interrupted. After the first answer, it outlasts a broker that fails. */
async function follow(search: Search, textOf: (line: Json<'FoundLine'>) => string): Promise<never> {
  let warned: readonly string[] = [];
  function warn(warnings: readonly string[]): void {
    for (const warning of warnings) if (!warned.includes(warning)) hint(`warning: ${warning}`);
    warned = warnings;
  }
  function print(answer: Answer): string {
    process.stdout.write(answer.lines.map(textOf).join(''));
    warn(answer.warnings);
    return answer.next ?? 'start';
  }
  let next = print(await search({ follow: 'start' }));
  for (;;) {
    await sleep(limits.logSearch.followMs);
    try {
      const answer = await search({ follow: next, limit: String(limits.logSearch.linesMax) });
      if (answer.hasMore)
        hint(
          `warning: lines come too fast. Some are left out before the next ${countText(answer.lines.length, 'line')}`,
        );
      next = print(answer);
    } catch (error) {
      if (!hasCode(error, 'UNAVAILABLE')) throw error;
      warn([describeError(error)]);
    }
  }
}
