// The field `expect` of a check: the statuses and texts that make an answer a good one.
import { checkFields, textOf } from '../../base/fields.ts';
import { invalidArgument } from '../../base/errors.ts';
import { isObject } from '../../base/is-object.ts';

/** A status, or a range such as `200-399`. */
type Status = number | string;

export interface Expect {
  /** Only for HTTP. Empty accepts 200 to 299. A redirect is followed unless its status is listed. */
  readonly status: readonly Status[];
  /** The body of HTTP, or one answer of DNS, must contain it. '' accepts any. */
  readonly text: string;
  /** Neither the body nor any answer of DNS may contain it. '' forbids nothing. */
  readonly absent: string;
}

function statusOf(given: unknown): Status {
  const text = typeof given === 'number' || typeof given === 'string' ? String(given) : '';
  const [, first, last] =
    /^([1-5]\d\d)(?: ?[-–] ?([1-5]\d\d))?$/.exec(
      text.replace(/^(\d)xx$/i, (_, digit: string) => `${digit}00-${digit}99`),
    ) ?? [];
  if (first !== undefined && first <= (last ?? first)) return last === undefined ? Number(first) : `${first}-${last}`;
  throw invalidArgument(
    'expect.status',
    `expect.status is ${JSON.stringify(given)}; it must be a status such as 200, a range such as "200-399" or "4xx", or a list of them`,
  );
}

/** @throws VedetteError INVALID_ARGUMENT */
export function expectOf(written: unknown): Expect {
  if (!isObject(written))
    throw invalidArgument('expect', `expect is ${JSON.stringify(written)}; write {"status": 200, "text": "ok"}`);
  const json = checkFields(written, ['status', 'text', 'absent'], "check's expect");
  const read = (name: string) => textOf({ [`expect.${name}`]: json[name] }, `expect.${name}`);
  const [text, absent] = [read('text'), read('absent')];
  if (absent !== '' && text.includes(absent))
    throw invalidArgument(
      'expect.absent',
      `expect.absent is ${JSON.stringify(absent)}, which is in expect.text, so the check could never be up: change one of them`,
    );
  return { status: [json['status'] ?? []].flat().map(statusOf), text, absent };
}

export function boundsOf(status: Status): readonly [first: number, last: number] {
  const [first = 0, last = first] = String(status).split('-').map(Number);
  return [first, last];
}

export const expectsStatus = (expect: Expect, status: number): boolean =>
  (expect.status.length === 0 ? ['200-299'] : expect.status)
    .map(boundsOf)
    .some(([first, last]) => first <= status && status <= last);

/** The reason why an answer is down, or ''. @param has says whether the answer contains a text. */
export function textProblem({ text, absent }: Expect, has: (text: string) => boolean): string {
  if (absent !== '' && has(absent)) return 'forbidden text found';
  return text === '' || has(text) ? '' : 'expected text not found';
}
