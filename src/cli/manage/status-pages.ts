// `vedette status-pages`: public status pages and their notes.
import type { Json } from '../../actors/base/api/table/json.ts';
import { checkName } from '../../core/base/check-name.ts';
import { invalidArgument, VedetteError } from '../../core/base/errors.ts';
import { takePublicName, withoutAddress } from '../../core/features/checks/guess.ts';
import { statusPageKind } from '../../core/features/status-pages/status-page.ts';
import { shortList } from '../../core/base/text/units.ts';
import { print, succeed, timeText } from '../common/print/output.ts';
import { brokersFlag } from '../common/ask-cluster.ts';
import { runAction } from '../common/actions.ts';
import { type AskBrokers, findBrokers } from '../common/ask-brokers.ts';
import { credentialFlags } from '../common/connect.ts';
import { documentActions } from '../common/document-actions.ts';
import { type Command, JSON_FLAG, type Values } from '../common/flags.ts';
import { type EntryFormat, formatOf } from '../common/files/named-entries.ts';
import { warnAbout } from '../common/print/print-documents.ts';
import { cell, table } from '../common/print/table.ts';
import { parseTime } from '../common/time-range.ts';
import { SUMMARIES } from '../summaries.ts';

type Words = readonly string[];

const plain = formatOf(statusPageKind);
/** With its name, a page never equals the stored one. So the brokers compare them, and notice a new order of the checks. */
const format: EntryFormat = {
  ...plain,
  parse: (name, written) => ({ name, ...(plain.parse(name, written) as object) }),
};

const usage = (words: string) => invalidArgument('words', `write vedette status-pages ${words}`);

function show(pages: readonly Json<'StatusPage'>[]): void {
  if (pages.length === 0)
    return void print('Nothing is public. Add a page with: vedette status-pages add acme "Web shop=shop"\n');
  const draw = (heads: string[], rows: string[][]) =>
    table(
      heads,
      rows.map((row) => row.map((text) => cell(text))),
    );
  print(
    draw(
      ['name', 'path', 'title', 'shows'],
      pages.map(({ name, title, checks }) => [name, `/status/${name}`, title, shortList(Object.keys(checks), 5)]),
    ),
  );
  const notes = pages.flatMap(({ name, notes }) =>
    notes.map(({ id, kind, startMs, endMs, text }) => [
      name,
      id,
      kind,
      timeText(startMs),
      endMs === null ? '–' : timeText(endMs),
      text,
    ]),
  );
  if (notes.length > 0) print(`\n${draw(['page', 'note', 'kind', 'start', 'end', 'text'], notes)}`);
  for (const { name, warnings } of pages) warnAbout(name, warnings);
}

/** The title is copied, so that a later change of it does not become public by itself. */
async function publicNames(words: Words, ask: AskBrokers): Promise<Record<string, string>> {
  const pairs = words.map((word) => word.split(/\s*=\s*(?=[^=]*$)/) as [shown: string, check?: string]);
  const taken = new Set(pairs.flatMap(([shown, check]) => (check === undefined ? [] : shown)));
  const checks: [string, string][] = [];
  for (const [word, check] of pairs) {
    if (check !== undefined) {
      checks.push([word, check]);
      continue;
    }
    const { title } = await ask('GET /api/v1/checks/{name}', { params: { name: checkName(word) } });
    if (title === undefined)
      throw invalidArgument('words', `the check ${word} has no title: write "PUBLIC NAME=${word}"`);
    checks.push([takePublicName(withoutAddress(title, word), taken), word]);
  }
  return Object.fromEntries(checks);
}

async function add(values: Values, [name, ...pairs]: Words): Promise<number> {
  if (name === undefined || pairs.length === 0) throw usage('add NAME "PUBLIC NAME=CHECK"…');
  const ask = await findBrokers(values);
  const checks = await publicNames(pairs, ask);
  if (Object.keys(checks).length < pairs.length)
    throw invalidArgument('words', 'two checks have the same public name; rename one');
  const body = { title: values.optional('title') ?? name, checks, version: 0 };
  if ((await ask('GET /api/v1/status-pages'))['status-pages'].some((page) => page.name === name))
    throw new VedetteError('ALREADY_EXISTS', `there is already a status page ${name}; change it with export and apply`);
  const page = await ask('PUT /api/v1/status-pages/{name}', { params: { name: checkName(name) }, body });
  warnAbout(name, page.warnings);
  return succeed(values, page, `${name} is public, at /status/${name} on the dashboard`);
}

async function note(values: Values, [name, text, extra]: Words): Promise<number> {
  if (name === undefined || text === undefined || extra !== undefined) throw usage('note NAME "TEXT"');
  const [start, end] = [values.optional('start'), values.optional('end')];
  const body: Json<'NewStatusNote'> = {
    text,
    kind: values.switch('maintenance') ? 'maintenance' : 'incident',
    ...(start !== undefined && { start: parseTime(start, 'start') }),
    ...(end !== undefined && { end: parseTime(end, 'end') }),
  };
  const ask = await findBrokers(values);
  const saved = await ask('POST /api/v1/status-pages/{name}/notes', { params: { name: checkName(name) }, body });
  return succeed(values, saved, `the note ${saved.id} is public`);
}

const changeNote =
  (outcome: 'ended' | 'deleted') =>
  async (values: Values, [name, id = '', extra]: Words): Promise<number> => {
    if (name === undefined || !/^\d+$/.test(id) || extra !== undefined) throw usage(`${values.words[0]} NAME ID`);
    const key =
      outcome === 'ended'
        ? 'POST /api/v1/status-pages/{name}/notes/{id}/end'
        : 'DELETE /api/v1/status-pages/{name}/notes/{id}';
    const ask = await findBrokers(values);
    return succeed(values, await ask(key, { params: { name: checkName(name), id } }), `the note ${id} is ${outcome}`);
  };

export const statusPagesCommand: Command = {
  name: 'status-pages',
  summary: SUMMARIES['status-pages'],
  words:
    'list | add NAME [PUBLIC=]CHECK… | note NAME TEXT | end-note NAME ID | delete-note NAME ID | export [NAME…] | check FILE… | apply FILE… | delete NAME',
  details: 'Everybody who reaches the dashboard can open a page, at /status/NAME.',
  flags: {
    brokers: brokersFlag,
    ...credentialFlags,
    title: { value: 'TEXT', help: 'add: the title of the page; by default its name' },
    maintenance: { help: 'note: it is about planned work, and not about an incident' },
    start: {
      value: 'TIME',
      variable: 'VEDETTE_NOTE_START',
      help: 'note: such as -10m or 2026-01-31T12:00Z; by default now',
    },
    end: { value: 'TIME', variable: 'VEDETTE_NOTE_END', help: 'note: such as +2h; by default it lasts until end-note' },
    json: JSON_FLAG,
  },
  run: runAction('status-pages', {
    ...documentActions(format, { show }),
    add,
    note,
    'end-note': changeNote('ended'),
    'delete-note': changeNote('deleted'),
  }),
};
