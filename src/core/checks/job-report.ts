// Reads what a call of a job reports (docs/jobs.md#calls). People keep the scripts that they wrote for other services, so it knows their words.
//
// Invariants:
//   1. A failure counts, whatever else the URL has.
//   2. Otherwise a call with a word that is not understood is refused. It never counts as a success.
//   3. The body counts only if the URL has no result, because scripts send the job's output in it.
import { cutText } from '../alerts/text.ts';
import { invalidArgument, type VedetteError } from '../errors.ts';
import { limits } from '../limits.ts';
import { type Field, fieldsInBody } from './job-body.ts';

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
const FAILURES = wordsOf('fail failed failure down error false');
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
const RESULTS = wordsOf('status state result statuscode exitcode exitstatus exit rc success ok');
/** In a body, these may mean anything. */
const RESULTS_IN_URL = wordsOf('s code');
const MESSAGES = wordsOf('msg message m');
/** These say nothing about the result. The last ones keep caches away. */
const IGNORED = wordsOf('ping rid create host env series metric duration stamp t ts time timestamp nocache');

const plainName = (name: string): string => name.toLowerCase().replaceAll(/[_-]/g, '');
const quoted = (text: string): string => JSON.stringify(cutText(text, 40));

export const isExitCode = (word: string): boolean => EXIT_CODE.test(word);

/** The cause of the failure that a word reports; null for a success; undefined if it reports neither. */
function causeIn(text: string): string | null | undefined {
  const word = text.trim().toLowerCase();
  if (isExitCode(word)) return Number(word) === 0 ? null : String(Number(word));
  if (SUCCESSES.has(word)) return null;
  if (FAILURES.has(word)) return 'fail';
  return OF_SYSTEMD.has(word) ? word : SIGNAL.exec(word)?.[1]?.toUpperCase();
}

function refusalOf([field, text]: Field, place: string): VedetteError {
  const word = text.trim().toLowerCase();
  const refuse = (message: string) => invalidArgument(field, message);
  if (word === '' && field === 'result' && place === '')
    return refuse('the exit code is empty: check the variable at the end of the URL, or remove the last slash');
  if (word === '') return refuse(`${field}${place} is empty: check the variable that should fill it`);
  const is = `${field}${place} is ${quoted(text)}`;
  if (STARTS.has(word)) return refuse(`${is}, but only the end of a job is recorded: remove this call`);
  if (word === 'exited') return refuse(`${is}, which does not tell how the job ended: send $EXIT_STATUS`);
  if (/^[$%]/.test(word)) return refuse(`${is}: the variable has not been replaced, so check the quotes around it`);
  if (place !== '') return refuse(`${is}, which is no known result: end the URL with /0 for a success, or with /fail`);
  return refuse(`${is}; it must be fail, or an exit code such as 0 or 1`);
}

function resultsInPath(result: string | undefined): Field[] {
  if (result === undefined) return [];
  // systemd's `$EXIT_CODE/$EXIT_STATUS` begins with `exited`. A slash at the end is harmless after a result.
  const words = result.replace(/^exited\//, '').split('/');
  if (words.length > 1 && words.at(-1) === '') words.pop();
  return words.map((word) => ['result', word]);
}

function resultsInBody(fields: readonly Field[]): Field[] {
  return fields.flatMap(([name, value]): Field[] => {
    const plain = plainName(name);
    if (name === '') return FAILURES.has(value.toLowerCase()) ? [['body', value]] : [];
    if (plain === 'error') return ['', '0', 'false'].includes(value) ? [] : [[name, 'fail']];
    if (!RESULTS.has(plain)) return [];
    // A sentence is output, unless its first word is a result.
    const [first = '', more] = value.trim().split(/[\s:,]+/, 2);
    return more === undefined || (causeIn(first) !== undefined && !isExitCode(first)) ? [[name, first]] : [];
  });
}

/** An exit code or a signal says more than a word does. */
const isExact = (cause: string): boolean => isExitCode(cause) || SIGNAL.test(cause);

/** Returns undefined for a success. @throws VedetteError INVALID_ARGUMENT */
export function failureIn({ result, query, body }: JobRequest): JobFailure | undefined {
  const parameters = [...query];
  const isResult = ([name]: Field) => RESULTS.has(plainName(name)) || RESULTS_IN_URL.has(plainName(name));
  const isMessage = ([name]: Field) => MESSAGES.has(plainName(name));
  const inUrl = [...resultsInPath(result), ...parameters.filter(isResult)];
  const fields = inUrl.length === 0 && typeof body === 'string' ? fieldsInBody(body) : [];
  const results = [...inUrl, ...resultsInBody(fields)];
  const causes = results.flatMap(([, word]) => causeIn(word) ?? []);
  const cause = causes.find(isExact) ?? causes.find((each) => each !== 'fail') ?? causes[0];
  if (cause !== undefined) {
    const [, text = ''] = [...parameters, ...fields].find(isMessage) ?? [];
    return { cause, message: cutText(text.replaceAll(/[\s\p{Cc}]+/gu, ' ').trim(), limits.checks.reasonMax) };
  }
  const unclear = results.find(([, word]) => causeIn(word) === undefined);
  if (unclear !== undefined) throw refusalOf(unclear, inUrl.length === 0 ? ' in the body' : '');
  const isIgnored = ([name]: Field) => name === '_' || IGNORED.has(plainName(name));
  const [unknown] = parameters.find((each) => !isResult(each) && !isMessage(each) && !isIgnored(each)) ?? [];
  if (unknown === undefined) return undefined;
  throw invalidArgument(
    'query',
    `the parameter ${quoted(unknown)} is unknown: remove it. To report a failure, end the path with /fail or an exit code`,
  );
}

function causeText(cause: string): string {
  if (isExitCode(cause)) return `the job has failed with exit code ${cause}`;
  if (SIGNAL.test(cause)) return `the job was ended by the signal ${cause}`;
  return `the job has reported a failure${cause === 'fail' ? '' : ` (${cause})`}`;
}

export const failureText = ({ cause, message }: JobFailure): string =>
  causeText(cause) + (message === '' ? '' : `: ${message}`);
