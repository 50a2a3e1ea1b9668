// `vedette checks add`.
import type { Body } from '../../../actors/base/api/table/json.ts';
import { checkName } from '../../../core/base/check-name.ts';
import { mapValues } from '../../../core/base/collections.ts';
import { parseCheck } from '../../../core/features/checks/check.ts';
import { calledAs, completeUrl, nameFor, titleFor } from '../../../core/features/checks/guess.ts';
import { invalidArgument, VedetteError } from '../../../core/base/errors.ts';
import { labelsFrom } from '../../../core/data/model/names.ts';
import { print, printAnswer } from '../../common/print/output.ts';
import { findBrokers } from '../../common/ask-brokers.ts';
import type { Flags, Values } from '../../common/flags.ts';
import { printable } from '../../common/print/printable.ts';
import { hint, hintWarnings } from '../../common/process/process.ts';
import { readTextFile } from '../../common/files/read-file.ts';
import { dueText, howToCall } from './jobs.ts';

const FLAGS: Flags = {
  name: { value: 'NAME', help: 'add: the name of the check; by default, the host of its URL' },
  title: { value: 'TEXT', help: 'add: what pages and messages call it; it can be changed later' },
  every: { value: 'DURATION', help: 'add: the time between two runs; 30s by default' },
  timeout: { value: 'DURATION', help: 'add: the longest time of a run; 10s by default' },
  retries: { value: 'N', help: 'add: how often a failed run is repeated before it counts; 1 by default' },
  from: { value: 'NAME=VALUE', repeats: true, help: 'add: only agents with this label run it' },
  host: { value: 'HOST', help: 'add: the host that it belongs to; by default, the one in its URL' },
  detached: { help: 'add: it belongs to no host, even if its URL names one' },
  'depends-on': { value: 'CHECK,…', repeats: true, help: 'add: hold back its alerts while this check is down' },
  status: { value: 'CODE,…', repeats: true, help: 'add: the expected status, or a range; 200-299 by default' },
  text: { value: 'TEXT', help: 'add: a text that the body or a DNS record must contain' },
  absent: { value: 'TEXT', help: 'add: a text that neither may contain' },
  method: { value: 'METHOD', help: 'add: the method of the request; GET by default, or POST with a body' },
  body: { value: 'TEXT', help: 'add: the body of the request' },
  header: { value: 'NAME:VALUE', repeats: true, help: 'add: a header to send' },
  ca: { value: 'FILE', help: 'add: the authority to trust instead of the usual ones, as PEM' },
  insecure: { help: 'add: up even with an invalid certificate' },
  heartbeat: { value: 'DURATION', help: 'add: watch a scheduled job, which must call at least this often' },
  cron: { value: 'SCHEDULE', help: 'add: watch a scheduled job that starts at these times, such as "0 3 * * *"' },
  zone: { value: 'ZONE', help: 'add: the time zone of --cron; UTC by default' },
  grace: { value: 'DURATION', help: 'add: the time that the scheduled job has after each start; 1h by default' },
};

/** VEDETTE_INSECURE and others mean something else to other commands. */
export const addFlags: Flags = mapValues(FLAGS, (flag, name) => ({
  ...flag,
  variable: `VEDETTE_CHECK_${name.toUpperCase().replace('-', '_')}`,
}));

/** Repeated flags arrive joined by commas. A comma that no `Name:` follows belongs to a value. */
function headersIn(text: string): Record<string, string> {
  const headers = new Map<string, string>();
  for (const line of text.split(/,(?=[\w-]+:(?!\/\/))/)) {
    const [, name, value = ''] = /^([^:]+):(.*)$/s.exec(line) ?? [];
    if (name === undefined) throw invalidArgument('header', '--header must look like "Authorization: Bearer TOKEN"');
    if ((headers.get(name.trim()) ?? value) !== value)
      throw invalidArgument('header', `--header has ${name.trim()} twice; give it once, with all its values`);
    headers.set(name.trim(), value);
  }
  return Object.fromEntries(headers);
}

/** The fields that the flags give. */
function fieldsOf(values: Values): Record<string, unknown> {
  const read = <T>(name: string, parse: (text: string) => T): T | undefined => {
    const text = values.optional(name);
    return text === undefined ? undefined : parse(text);
  };
  const expect = {
    status: read('status', (text) => text.split(/\s*,\s*/)),
    text: values.optional('text'),
    absent: values.optional('absent'),
  };
  return {
    ...Object.fromEntries(
      ['title', 'every', 'timeout', 'retries', 'heartbeat', 'cron', 'zone', 'grace'].map((name) => [
        name,
        values.optional(name),
      ]),
    ),
    host: values.switch('detached') ? '' : values.optional('host'),
    dependsOn: read('depends-on', (text) => text.split(/\s*,\s*/)),
    from: read('from', (text) => labelsFrom(text.split(/,(?=[^,=]+=)/), 'from')),
    expect: (expect.status ?? expect.text ?? expect.absent) === undefined ? undefined : expect,
    method: values.optional('method'),
    body: values.optional('body'),
    headers: read('header', headersIn),
    ca: read('ca', (path) => readTextFile(path, 'ca', { keepsWrongBytes: true })),
    insecure: values.switch('insecure') || undefined,
  };
}

export async function add(values: Values, words: readonly string[]): Promise<number> {
  const isJob = (values.optional('heartbeat') ?? values.optional('cron')) !== undefined;
  const all = [values.optional('name') ?? [], words].flat();
  if (words.length === 0 && !isJob)
    throw invalidArgument('words', 'vedette checks add takes a URL, such as example.com');
  if (isJob ? all.length !== 1 : all.length > 2)
    throw invalidArgument(
      'words',
      'write vedette checks add [NAME] URL, or for a scheduled job: add NAME --heartbeat 25h',
    );
  if (values.switch('detached') && values.optional('host') !== undefined)
    throw invalidArgument('detached', '--detached means no host: leave out either it or --host');
  const url = isJob ? undefined : completeUrl(all.pop() ?? '');
  const [given] = all;
  // The error about a name would quote a URL, and its password.
  if (given?.includes('/') === true)
    throw invalidArgument('words', `the name of a check cannot be a URL: write add ${isJob ? 'NAME' : 'NAME URL'}`);
  const called = given === undefined ? undefined : calledAs(given, []);
  if (called !== undefined) checkName(called.name);
  const written = { ...fieldsOf(values), url };
  parseCheck(written);

  const ask = await findBrokers(values);
  const { checks, complete, incompleteReason } = await ask('GET /api/v1/checks');
  if (!complete) hint(`warning: ${incompleteReason}`);
  const same = checks.find((check) => (given === undefined ? check.url === url : check.name === called?.name));
  if (same !== undefined)
    throw new VedetteError(
      'ALREADY_EXISTS',
      given === undefined
        ? `${same.name} checks this URL already; to add a second check, give it a name`
        : `there is already a check ${same.name}; delete it first, or change it with vedette checks apply`,
    );
  const taken = checks.map((check) => check.name);
  const name = called?.name ?? nameFor(url ?? '', taken);
  const body = { ...written, version: 0 } as Body<'PUT /api/v1/checks/{name}'>;
  const title = values.optional('title') ?? (called === undefined ? titleFor(url ?? '', name) : called.title);
  const check = await ask('PUT /api/v1/checks/{name}', {
    params: { name },
    body: { ...body, ...(title && { title }) },
  });
  const what = isJob ? `a scheduled job, ${dueText(check)}` : `${check.url}, every ${check.every}`;
  printAnswer(values, check, `${printable(`${name} is stored: ${what}`)}\n`);
  hintWarnings(check.warnings ?? []);
  if (isJob && !values.switch('json')) print(`${howToCall(check, values)}\n`);
  return 0;
}
