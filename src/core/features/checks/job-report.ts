// Reads what a call of a job reports (docs/jobs.md#calls). People keep the scripts that they wrote for other services, so it knows their words.
//
// Invariants:
//   1. A failure counts, whatever else the URL has.
//   2. Otherwise a URL with a result that is not understood is refused. It never counts as a success.
//   3. Scripts send the job's output in the body. So it is never refused, and counts only if it plainly states a failure, and the URL has no result.
import { invalidArgument, type VedetteError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { type Field, fieldsInBody } from './job-body.ts';
import { cutText } from '../../base/text/cut-text.ts';

export interface JobRequest {
  /** The path after the job's own URL and a slash. */
  readonly result?: string | undefined;
  readonly query: Iterable<Field>;
  readonly body: unknown;
}

export interface JobFailure {
  /** An exit code, a signal, a result of systemd, or `fail`. */
  readonly cause: string;
  readonly message: string;
}

const wordsOf = (text: string): ReadonlySet<string> => new Set(text.split(/\s+/));

const SUCCESSES = wordsOf('ok up success successful succeeded complete completed done finished passed healthy true');
/** These mean a failure in any field. */
const FAILURES = wordsOf('fail failed failure down error');
const YES = wordsOf('true yes 1');
const NO = wordsOf('false no none 0');
const STARTS = wordsOf('start started run running log');
/** The values of `$SERVICE_RESULT` and `$EXIT_CODE` that mean a failure. */
const OF_SYSTEMD = wordsOf(
  'exit-code signal core-dump timeout watchdog oom-kill start-limit-hit resources protocol killed dumped',
);
const SIGNAL =
  /^(?:SIG)?(HUP|INT|QUIT|ILL|TRAP|ABRT|BUS|FPE|KILL|USR[12]|SEGV|PIPE|ALRM|TERM|STKFLT|XCPU|XFSZ|VTALRM|PROF|IO|PWR|SYS|RTM(?:IN|AX)(?:[+-]\d\d?)?)$/i;
/** Exit codes of Windows have 32 bits, and PowerShell prints them with a sign. */
const EXIT_CODE = /^-?\d{1,10}$/;

// Names are compared in lower case, and without `_` and `-`.
const STATES = wordsOf('status state result');
const EXITS = wordsOf('exitcode exitstatus exit rc');
/** In a body, these may mean anything. */
const RESULTS_IN_URL = wordsOf('statuscode code s');
/** These say yes or no, so their numbers are no exit codes. */
const SUCCESS_FLAGS = wordsOf('success ok');
const FAILURE_FLAGS = wordsOf('fail failed failure error');
const RESULTS = new Set([...STATES, ...EXITS, ...RESULTS_IN_URL, ...SUCCESS_FLAGS, ...FAILURE_FLAGS]);
const MESSAGES = wordsOf('msg message m');

const plainName = (name: string): string => name.toLowerCase().replaceAll(/[_-]/g, '');
const plainWord = (text: string): string => text.trim().toLowerCase();
const isFlag = (name: string): boolean => SUCCESS_FLAGS.has(plainName(name)) || FAILURE_FLAGS.has(plainName(name));
const quoted = (text: string): string => JSON.stringify(cutText(text, 40));

export const isExitCode = (word: string): boolean => EXIT_CODE.test(word);

/** The cause of the failure that a field reports; null for a success; undefined if it reports neither. */
function causeIn([name, text]: Field): string | null | undefined {
  const word = plainWord(text);
  if (FAILURES.has(word)) return 'fail';
  if (SUCCESS_FLAGS.has(plainName(name))) {
    if (YES.has(word) || SUCCESSES.has(word)) return null;
    return NO.has(word) ? 'fail' : undefined;
  }
  if (FAILURE_FLAGS.has(plainName(name))) {
    if (NO.has(word) || (word === '' && plainName(name) === 'error')) return null;
    return YES.has(word) ? 'fail' : undefined;
  }
  if (isExitCode(word)) return Number(word) === 0 ? null : String(Number(word));
  if (SUCCESSES.has(word)) return null;
  if (word === 'false') return 'fail';
  return OF_SYSTEMD.has(word) ? word : SIGNAL.exec(word)?.[1]?.toUpperCase();
}

function refusalOf([field, text]: Field): VedetteError {
  const word = plainWord(text);
  const refuse = (message: string) => invalidArgument(field, message);
  if (word === '' && field === 'result')
    return refuse('the exit code is empty: check the variable at the end of the URL, or remove the last slash');
  if (word === '') return refuse(`${field} is empty: check the variable that should fill it`);
  const is = `${field} is ${quoted(text)}`;
  if (STARTS.has(word)) return refuse(`${is}, but only the end of a scheduled job is recorded: remove this call`);
  if (word === 'exited') return refuse(`${is}, which does not tell how the job ended: send $EXIT_STATUS`);
  if (/^[$%]/.test(word)) return refuse(`${is}: the variable has not been replaced, so check the quotes around it`);
  if (isFlag(field)) return refuse(`${is}; it must be true or false`);
  return refuse(`${is}; it must be fail, or an exit code such as 0 or 1`);
}

function resultsInPath(result: string | undefined): Field[] {
  if (result === undefined) return [];
  // systemd's `$EXIT_CODE/$EXIT_STATUS` begins with `exited`. A slash at the end is harmless after a result.
  const words = result.replace(/^exited\//, '').split('/');
  if (words.length > 1 && words.at(-1) === '') words.pop();
  return words.map((word) => ['result', word]);
}

const hasFailureWord = ([, value]: Field): boolean => FAILURES.has(plainWord(value));

/** Output may have an HTTP status or a count under the name of a result. */
function statesFailure(field: Field): boolean {
  const name = plainName(field[0]);
  if (field[0] === '' || STATES.has(name)) return hasFailureWord(field);
  if (FAILURE_FLAGS.has(name)) return plainWord(field[1]) === 'true';
  return (SUCCESS_FLAGS.has(name) || EXITS.has(name)) && typeof causeIn(field) === 'string';
}

/** An exit code or a signal says more than a word does. */
const isExact = (cause: string): boolean => isExitCode(cause) || SIGNAL.test(cause);

/** Returns undefined for a success. @throws VedetteError INVALID_ARGUMENT */
export function failureIn({ result, query, body }: JobRequest): JobFailure | undefined {
  const parameters = [...query];
  const isResult = ([name]: Field) => RESULTS.has(plainName(name));
  const isMessage = ([name]: Field) => MESSAGES.has(plainName(name));
  const inUrl = [...resultsInPath(result), ...parameters.filter(isResult)];
  const fields = inUrl.length === 0 && typeof body === 'string' ? fieldsInBody(body) : [];
  const inOthers = parameters.filter((each) => !isMessage(each) && hasFailureWord(each));
  const causes = [...inUrl, ...inOthers, ...fields.filter(statesFailure)].flatMap((each) => causeIn(each) ?? []);
  const cause = causes.find(isExact) ?? causes.find((each) => each !== 'fail') ?? causes[0];
  if (cause !== undefined) {
    const [, text = ''] = [...parameters, ...fields].find(isMessage) ?? [];
    return { cause, message: cutText(text.replaceAll(/[\s\p{Cc}]+/gu, ' ').trim(), limits.checks.reasonMax) };
  }
  const unclear = inUrl.find((each) => causeIn(each) === undefined);
  if (unclear !== undefined) throw refusalOf(unclear);
  return undefined;
}

function causeText(cause: string): string {
  if (isExitCode(cause)) return `the scheduled job has failed with exit code ${cause}`;
  if (SIGNAL.test(cause)) return `the scheduled job was ended by the signal ${cause}`;
  return `the scheduled job has reported a failure${cause === 'fail' ? '' : ` (${cause})`}`;
}

export const failureText = ({ cause, message }: JobFailure): string =>
  causeText(cause) + (message === '' ? '' : `: ${message}`);
