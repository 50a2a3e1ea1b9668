// Checks, as people write them and as the control group stores them (docs/checks.md).
//
//   { "url": "https://example.com/health", "every": "30s", "from": {"region": "eu"}, "expect": {"status": 200, "text": "ok"} }
//   { "heartbeat": "25h" }                               a job, which calls us (job.ts)
//
// Invariant: no error repeats a URL, a body or the value of a header, because they may hold secrets.
import { checkFields, labelsOf, spanWithin, textOf } from '../../base/fields.ts';
import { invalidArgument } from '../../base/errors.ts';
import type { Millis } from '../../base/ids.ts';
import { isObject } from '../../base/is-object.ts';
import { limits } from '../../base/limits.ts';
import { durationText } from '../../base/text/units.ts';
import { type Expect, expectOf } from './expect.ts';
import { isJob, JOB_FIELDS, type JobCheck, jobJson, parseJob } from './job.ts';
import { parseRelations, RELATION_FIELDS, type Relations, relationsOf } from './owner.ts';
import { requestOf } from './request.ts';
import { parseTarget, TLS_PROTOCOLS } from './target.ts';
import { retriesOf } from '../../base/tries.ts';
import { parseTitle } from './title.ts';

type Texts = Readonly<Record<string, string>>;
type Fields = Readonly<Record<string, unknown>>;

export interface ServiceCheck {
  readonly kind: 'service';
  /** `parseTarget` accepts it. */
  readonly url: string;
  readonly everyMs: Millis;
  /** For a whole run, with all its redirects. */
  readonly timeoutMs: Millis;
  /** How often a failed run is repeated before it counts (tries.ts). */
  readonly retries: number;
  /** Labels that an agent must have to run it. Values are names or globs. */
  readonly from: Texts;
  readonly expect: Expect;
  /** Only for HTTP. The body is a secret; '' sends none. */
  readonly method: string;
  readonly body: string;
  /** Only for HTTP. The values are secrets. */
  readonly headers: Texts;
  /** The certificates to trust instead of the usual ones, as PEM; or ''. */
  readonly ca: string;
  /** True if the service is up even with an invalid certificate. */
  readonly insecure: boolean;
}

export type Check = (ServiceCheck | JobCheck) & Relations & { readonly title?: string; readonly paused?: true };

const SERVICE_FIELDS = [
  'url',
  'every',
  'timeout',
  'retries',
  'from',
  'expect',
  'method',
  'body',
  'headers',
  'ca',
  'insecure',
];
const { everyMaxMs, timeoutMaxMs, lengthMax, retriesDefault } = limits.checks;

/** @throws VedetteError INVALID_ARGUMENT naming the field. */
export function parseCheck(written: unknown): Check {
  const json = checkFields(written, [...SERVICE_FIELDS, ...JOB_FIELDS, ...RELATION_FIELDS, 'title', 'paused'], 'check');
  const { length } = JSON.stringify(json);
  if (length > lengthMax)
    throw invalidArgument('body', `the check has ${length} characters; at most ${lengthMax} are allowed`);
  const paused = json['paused'] ?? false;
  if (typeof paused !== 'boolean')
    throw invalidArgument('paused', `paused is ${JSON.stringify(paused)}; it must be true or false`);
  const check = isJob(json) ? parseJob(json, SERVICE_FIELDS) : parseService(json);
  const title = parseTitle(json);
  return { ...check, ...parseRelations(json), ...(title !== '' && { title }), ...(paused && { paused }) };
}

function parseService(json: Fields): ServiceCheck {
  if (typeof json['url'] !== 'string' || json['url'].trim() === '')
    throw invalidArgument(
      'url',
      'url is missing: write one such as https://example.com, or heartbeat or cron for a scheduled job',
    );
  const url = json['url'].trim();
  const { protocol } = parseTarget(url);
  const expect = expectOf(json['expect'] ?? {});
  const { method, body } = requestOf(json, expect);
  const headers = headersOf(json['headers'] ?? {});
  const ca = textOf(json, 'ca').trim();
  if (ca.includes('PRIVATE KEY')) throw invalidArgument('ca', 'ca contains a private key: give only the certificate');
  if (ca !== '' && !/^-----BEGIN CERTIFICATE-----\r?\n/m.test(ca))
    throw invalidArgument(
      'ca',
      'ca is no certificate: give the text of the PEM file, with its line -----BEGIN CERTIFICATE-----',
    );
  const insecure = json['insecure'] ?? false;
  if (typeof insecure !== 'boolean')
    throw invalidArgument('insecure', `insecure is ${JSON.stringify(insecure)}; it must be true or false`);
  for (const [field, isGiven, protocols] of [
    ['expect.status', expect.status.length > 0, ['http', 'https']],
    ['expect.text', expect.text !== '', ['http', 'https', 'dns']],
    ['expect.absent', expect.absent !== '', ['http', 'https', 'dns']],
    ['body', body !== '', ['http', 'https']],
    ['method', method !== 'GET', ['http', 'https']],
    ['headers', Object.keys(headers).length > 0, ['http', 'https']],
    ['ca', ca !== '', TLS_PROTOCOLS],
    ['insecure', insecure, TLS_PROTOCOLS],
  ] as const)
    if (isGiven && !protocols.some((each) => each === protocol))
      throw invalidArgument(field, `${field} is for ${protocols.join(', ')}: leave it out for ${protocol}://`);
  return {
    ...{ kind: 'service', url, expect, method, body, headers, ca, insecure },
    everyMs: spanWithin(json, 'every', 30_000, 1_000, everyMaxMs),
    timeoutMs: spanWithin(json, 'timeout', 10_000, 10, timeoutMaxMs),
    retries: retriesOf(json['retries'] ?? retriesDefault),
    from: fromOf(json['from'] ?? {}),
  };
}

function fromOf(written: unknown): Texts {
  if (isObject(written) && Object.values(written).every((value) => typeof value !== 'object'))
    return labelsOf(written, 'from');
  throw invalidArgument('from', `from is ${JSON.stringify(written)}; it must have labels, such as {"region": "eu"}`);
}

function headersOf(written: unknown): Texts {
  if (!isObject(written))
    throw invalidArgument('headers', 'headers must be an object such as {"Authorization": "Bearer TOKEN"}');
  return Object.fromEntries(
    Object.entries(written).map(([name, value]: [string, unknown]) => {
      if (!/^[\w!#$%&'*+.^`|~-]+$/.test(name))
        throw invalidArgument(
          'headers',
          'the name of a header has a space, a colon or the like: write {"Name": "value"}',
        );
      const text = typeof value === 'number' ? String(value) : value;
      if (typeof text === 'string' && /^[\t -~]*$/.test(text.trim())) return [name, text.trim()];
      throw invalidArgument('headers', `the header ${name} must be one line of ASCII text`);
    }),
  );
}

/** Returns the check in the form that `parseCheck` reads. */
export const checkJson = (check: Check) => ({
  ...(check.title !== undefined && { title: check.title }),
  ...definitionOf(check),
  ...relationsOf(check),
});

function definitionOf(check: Check) {
  if (check.kind === 'job') return { url: '', ...jobJson(check), ...(check.paused && { paused: true }) };
  const { url, everyMs, timeoutMs, retries, from, expect, method, body, headers, ca, insecure } = check;
  const [status, ...more] = expect.status;
  return {
    ...{ url, every: durationText(everyMs), timeout: durationText(timeoutMs), from },
    expect: {
      ...(status !== undefined && { status: more.length === 0 ? status : expect.status }),
      ...(expect.text !== '' && { text: expect.text }),
      ...(expect.absent !== '' && { absent: expect.absent }),
    },
    // An agent refuses a check with a field that it does not know, so defaults are left out.
    ...(retries !== retriesDefault && { retries }),
    ...((method !== 'GET' || body !== '') && { method }),
    ...(body !== '' && { body }),
    ...(Object.keys(headers).length > 0 && { headers }),
    ...(ca !== '' && { ca }),
    ...(insecure && { insecure }),
    ...(check.paused && { paused: true }),
  };
}

/** What the agents of a check get. */
export const assignmentOf = (check: ServiceCheck): { definition: string; retries: number } => ({
  definition: JSON.stringify(definitionOf({ ...check, retries: retriesDefault })),
  retries: check.retries,
});
