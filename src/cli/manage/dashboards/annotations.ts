// `vedette annotate` adds a line of text to the charts of some hosts. `vedette annotations` lists and deletes such lines.
import { invalidArgument } from '../../../core/base/errors.ts';
import { limits } from '../../../core/base/limits.ts';
import { splitSelectors } from '../../../core/data/model/names.ts';
import { shortList } from '../../../core/base/text/units.ts';
import { print, printAnswer, succeed, timeText } from '../../common/print/output.ts';
import { brokersFlag } from '../../common/ask-cluster.ts';
import { runAction } from '../../common/actions.ts';
import { findBrokers } from '../../common/ask-brokers.ts';
import { credentialFlags } from '../../common/connect.ts';
import type { Command, Flag, Values } from '../../common/flags.ts';
import { jsonLine, printable } from '../../common/print/printable.ts';
import { hint, hintWarnings } from '../../common/process/process.ts';
import { cell, table } from '../../common/print/table.ts';
import { parseTime, periodOf, sinceFlag } from '../../common/time-range.ts';
import { SUMMARIES } from '../../summaries.ts';

const HOSTS_SHOWN = 5;

const hostsFlag: Flag = {
  value: 'NAME,…',
  repeats: true,
  variable: 'VEDETTE_ANNOTATION_HOSTS',
  help: 'names or globs, such as "web-*"; by default all hosts',
};
const jsonFlag: Flag = { help: 'print JSON, as the HTTP API does' };

const hostsText = (hosts: readonly string[]): string =>
  hosts.length === 0 ? 'all hosts' : shortList(hosts, HOSTS_SHOWN);

export const annotateCommand: Command = {
  name: 'annotate',
  summary: SUMMARIES.annotate,
  words: 'TEXT',
  details:
    'For example: vedette annotate "deployed 1.4.2" --hosts "web-*". To list or delete, use vedette annotations.',
  flags: {
    brokers: brokersFlag,
    ...credentialFlags,
    hosts: hostsFlag,
    at: { value: 'TIME', help: 'when it happened, such as -10m or 2026-01-31T12:00Z; by default now' },
    json: jsonFlag,
  },
  async run(values) {
    const [text, extra] = values.words;
    // More words are usually hosts: `--hosts web-1 web-2`, or a glob that the shell has expanded.
    if (text === undefined || extra !== undefined)
      throw invalidArgument(
        'words',
        'vedette annotate takes one text, in quotes: vedette annotate "deployed 1.4.2" --hosts web-1,web-2. To list or delete, use vedette annotations',
      );
    if (text === 'list') throw invalidArgument('words', 'did you mean vedette annotations list?');
    const at = values.optional('at');
    const hosts = splitSelectors(values.optional('hosts') ?? '');
    const body = { text, hosts, ...(at !== undefined && { atMs: parseTime(at, 'at') }) };
    const answer = await (await findBrokers(values))('POST /api/v1/annotations', { body });
    const done = `annotated ${hostsText(answer.hosts)} at ${timeText(answer.atMs)} (id ${answer.id})`;
    printAnswer(values, answer, `${printable(done)}\n`);
    hintWarnings(answer.warnings);
    return 0;
  },
};

export const annotationsCommand: Command = {
  name: 'annotations',
  summary: SUMMARIES.annotations,
  words: 'list | delete ID',
  details: 'To add one, use vedette annotate.',
  flags: { brokers: brokersFlag, ...credentialFlags, hosts: hostsFlag, since: sinceFlag('7d'), json: jsonFlag },
  run: runAction(
    'annotations',
    { list, delete: remove },
    'there are list and delete. To add one, use vedette annotate',
  ),
};

async function list(values: Values, [extra]: readonly string[]): Promise<number> {
  if (extra !== undefined)
    throw invalidArgument('words', `vedette annotations list takes no ${JSON.stringify(extra)}; did you mean --hosts?`);
  const { since, range } = periodOf(values);
  const { start } = range;
  const query = { start, hosts: values.optional('hosts') ?? '', limit: String(limits.annotations.stored.max) };
  const answer = await (await findBrokers(values))('GET /api/v1/annotations', { query });
  const rows = answer.annotations
    .toReversed()
    .map(({ id, atMs, hosts, text }) => [
      ...[cell(id, 'dim'), cell(timeText(atMs)), cell(hostsText(hosts))],
      cell(text.replaceAll(/\s+/g, ' ')),
    ]);
  if (values.switch('json')) print(jsonLine(answer));
  else if (rows.length === 0) print(`There are no annotations in the last ${since}.\n`);
  else print(table(['id', 'time', 'hosts', 'text'], rows));
  if (!answer.complete) hint(`warning: ${answer.incompleteReason}`);
  return 0;
}

async function remove(values: Values, [id, extra]: readonly string[]): Promise<number> {
  if (id === undefined || extra !== undefined)
    throw invalidArgument('words', 'vedette annotations delete takes one id; vedette annotations lists them');
  const answer = await (await findBrokers(values))('DELETE /api/v1/annotations/{id}', { params: { id } });
  return succeed(values, answer, `the annotation ${id} is deleted`);
}
