// Log messages of all processes. They go to stderr, with their time and level:
//
//   2026-01-31T12:00:00.000Z WARN  b2 does not answer
//   {"time":"2026-01-31T12:00:00.000Z","level":"warn","message":"b2 does not answer"}      with --log-format json
//
// A message that was logged within the last minute is not repeated, but counted. After a warning, a message at the info level is
// logged again, because it may say that the problem is over.
import { BoundedMap } from '../../../core/base/bounded-map.ts';
import { invalidArgument } from '../../../core/base/errors.ts';
import { hideSecrets } from '../../../core/base/net/secrets.ts';
import { countText } from '../../../core/base/text/units.ts';
import type { Flag } from '../flags.ts';
import { jsonLine, printableLines } from '../print/printable.ts';

type Level = 'info' | 'warn' | 'error';

const FORMATS = ['text', 'json'] as const;
const REPEAT_MS = 60_000;
const REMEMBERED = 200;

/** A flag of `vedette up` and of all commands that it starts. */
export const logFormatFlag: Flag = {
  value: 'FORMAT',
  choices: FORMATS,
  default: 'text',
  help: 'format of log messages: text, or json',
};

let format: (typeof FORMATS)[number] = 'text';
let warningsLogged = 0;
const recent = new BoundedMap<string, { readonly at: number; readonly warningsLogged: number; suppressed: number }>(
  REMEMBERED,
);

/** @throws VedetteError INVALID_ARGUMENT for an unknown format. */
export function setLogFormat(name: string): void {
  const found = FORMATS.find((each) => each === name);
  if (found === undefined) throw invalidArgument('log-format', `--log-format must be text or json, not ${name}`);
  format = found;
}

/** Formats a message. In the text format, lines after the first are indented. */
export function logLine(level: Level, message: string): string {
  const time = new Date().toISOString();
  return format === 'json'
    ? jsonLine({ time, level, message })
    : `${time} ${level.toUpperCase().padEnd(5)} ${printableLines(message).replaceAll('\n', '\n    ')}\n`;
}

function log(level: Level, message: string): void {
  const now = performance.now();
  const before = recent.get(message);
  const followsWarning = level === 'info' && before?.warningsLogged !== warningsLogged;
  if (before !== undefined && now - before.at < REPEAT_MS && !followsWarning) {
    before.suppressed++;
    return;
  }
  if (level === 'warn') warningsLogged++;
  recent.set(message, { at: now, warningsLogged, suppressed: 0 });
  const suppressed = before?.suppressed ?? 0;
  const repeats = suppressed === 0 ? '' : ` (and ${countText(suppressed, 'time')} since it was last logged)`;
  process.stderr.write(logLine(level, message + repeats));
}

/** Logs at the info level. */
export const say = (message: string): void => log('info', message);
/** Logs a problem that an operator may have to fix. */
export const warn = (message: string): void => log('warn', hideSecrets(message));

/** True if error messages need a time and a level, because they go to a log. */
export const isLogging = (): boolean => format === 'json' || recent.size > 0;
