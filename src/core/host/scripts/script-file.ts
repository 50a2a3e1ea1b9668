// The file of `vedette agent --scripts`: the commands that the agent runs.
import { retriesOf } from '../../base/tries.ts';
import { didYouMean } from '../../base/text/did-you-mean.ts';
import { describeError, invalidArgument } from '../../base/errors.ts';
import type { Millis } from '../../base/ids.ts';
import { isObject } from '../../base/is-object.ts';
import { limits } from '../../base/limits.ts';
import { durationText, parseDuration } from '../../base/text/units.ts';

export interface Script {
  readonly name: string;
  /** The program and its arguments. */
  readonly command: readonly string[];
  readonly everyMs: Millis;
  readonly timeoutMs: Millis;
  readonly retries: number;
}

const FLAG = 'scripts';
const FIELDS = ['command', 'every', 'timeout', 'retries'];
/** These plugins report each line once, so a retry would always succeed. */
const READS_LOG = /(?:^|\/)check_log(?:files)?$/;
const EXAMPLE = 'command: [/usr/lib/nagios/plugins/check_users, -w, 5, -c, 10]';
const { max, everyMinMs, timeoutMinMs, durationMaxMs } = limits.scripts;

/** An argument may be a password, so no message quotes one. */
function commandOf(written: unknown): string[] {
  if (!Array.isArray(written) || written.length === 0 || written[0] === '')
    throw new Error(`command must be a list of the program and its arguments, because it gets no shell. ${EXAMPLE}`);
  const wrong = written.findIndex((word) => typeof word !== 'string' || word.includes('\0'));
  if (wrong >= 0) throw new Error(`item ${wrong + 1} of command is no text. Put it in quotes, such as "10:"`);
  return written as string[];
}

function durationIn(written: unknown, field: string, leastMs: Millis): Millis {
  if (typeof written !== 'string') throw new Error(`${field} must be a duration, such as 30s`);
  const ms = parseDuration(written, field);
  if (ms >= leastMs && ms <= durationMaxMs) return ms;
  throw new Error(
    `${field} must be between ${durationText(leastMs)} and ${durationText(durationMaxMs)}, not ${written}`,
  );
}

function parseScript(name: string, written: unknown): Script {
  if (!/^[^\p{C}]{1,100}$/u.test(name)) throw new Error('a name has 1 to 100 printable characters');
  if (!isObject(written)) throw new Error(`write its fields below its name, such as ${EXAMPLE}`);
  const unknown = Object.keys(written).find((field) => !FIELDS.includes(field));
  if (unknown !== undefined)
    throw new Error(`${JSON.stringify(unknown)} is not one of ${FIELDS.join(', ')}${didYouMean(unknown, FIELDS, '')}`);
  const command = commandOf(written['command']);
  const usualRetries = command.some((word) => READS_LOG.test(word)) ? 0 : limits.checks.retriesDefault;
  return {
    name,
    command,
    everyMs: durationIn(written['every'] ?? '1m', 'every', everyMinMs),
    // As in Nagios. Most plugins give up after 10 s, and then tell why.
    timeoutMs: durationIn(written['timeout'] ?? '1m', 'timeout', timeoutMinMs),
    retries: retriesOf(written['retries'] ?? usualRetries),
  };
}

/** @param document YAML whose values have stayed texts. @throws VedetteError INVALID_ARGUMENT */
export function parseScripts(document: unknown): Script[] {
  if (!isObject(document)) throw invalidArgument(FLAG, `write an entry for each script, such as users: { ${EXAMPLE} }`);
  const entries = Object.entries(document);
  if (entries.length > max) throw invalidArgument(FLAG, `there are ${entries.length} scripts; the limit is ${max}`);
  return entries.map(([name, written]) => {
    try {
      return parseScript(name, written);
    } catch (error) {
      throw invalidArgument(FLAG, `${JSON.stringify(name)}: ${describeError(error).replace(/^--/, '')}`);
    }
  });
}
