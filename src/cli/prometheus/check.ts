// `vedette prometheus check FILE`: prints what will work of a prometheus.yml or a Compose stack, and the commands that come next.
import { describeError, invalidArgument } from '../../core/base/errors.ts';
import { findingText } from '../../core/host/scrape-targets/config-fields.ts';
import { countText, durationText, shortList } from '../../core/base/text/units.ts';
import type { Command, Values } from '../common/flags.ts';
import { configFileOf, prometheusVersionFlag } from '../run/agent/scrape-config.ts';
import { cell, table } from '../common/print/table.ts';
import { examine, type Examined, type JobReport, type Remark } from './examine.ts';
import { printAnswer } from '../common/print/output.ts';

export const checkCommand: Command = {
  name: 'prometheus check',
  summary: 'say which parts of a prometheus.yml will work, and print the commands that come next',
  words: 'FILE…',
  details:
    'For the files of Docker Compose, named as for its -f, it also prints the override that puts vedette in the place of Prometheus.',
  flags: {
    'prometheus-version': prometheusVersionFlag,
    write: { help: 'for Compose: save the override beside the file' },
    image: { value: 'NAME', default: 'vedette', help: "for Compose: vedette's image" },
    'compose-service': { value: 'NAME', help: 'for Compose: the service of Prometheus, if its image does not tell' },
    json: { help: 'print JSON' },
  },
  run: runCheck,
};

function jobTable(jobs: readonly JobReport[]): string {
  const rows = jobs.map(({ name, intervalMs, targets, dropped, loopback, sources }) => [
    ...[cell(name), cell(durationText(intervalMs)), cell(targets), cell(loopback), cell(dropped)],
    cell(
      shortList(
        sources.map((kind) => (kind === 'static' || kind === 'file' ? kind : `${kind} (not asked)`)),
        5,
      ),
    ),
  ]);
  return table(['JOB', 'EVERY', 'TARGETS', 'ON LOOPBACK', 'DROPPED', 'SOURCES'], rows);
}

const UNREAD =
  'These files were not read. If Prometheus runs in a container, check its Compose file, or write their paths on this host:';
const COMPOSE = /^["']?(?:services|include)["']?\s*:/m;

async function examineWords(values: Values): Promise<Examined> {
  const [, path, ...others] = values.words;
  const usage = invalidArgument('words', 'name one file: vedette prometheus check /etc/prometheus/prometheus.yml');
  if (path === undefined) throw usage;
  const file = await configFileOf(path, values);
  const text = await file.files
    .read(file.path)
    .catch((error: unknown) => Promise.reject(invalidArgument('words', describeError(error))));
  if (COMPOSE.test(text)) return (await import('../compose/check-compose.ts')).checkCompose(values, [path, ...others]);
  if (others.length > 0) throw usage;
  if (values.switch('write'))
    throw invalidArgument('write', `--write needs a Compose file, and ${path} has no services`);
  return examine(file);
}

const remarkText = (remark: Omit<Remark, 'kind'>): string =>
  remark.file === '' ? remark.message : findingText(remark);

function overrideSection(override: Examined['override']): string[] {
  if (override === undefined) return [];
  return [`${override.isWritten ? 'Saved' : '--write saves this'} as ${override.path}:\n\n${override.text}`];
}

async function runCheck(values: Values): Promise<number> {
  const { jobs, ruleFiles, remarks, unread, commands, withoutAlertmanager, override } = await examineWords(values);
  const ofKind = (kind: Remark['kind']) =>
    remarks.filter((one) => one.kind === kind).map(({ kind: _, ...rest }) => rest);
  const [errors, unsupported, notes] = [ofKind('error'), ofKind('unsupported'), ofKind('note')];
  const ok = errors.length + unsupported.length === 0;
  const section = (title: string, lines: readonly string[]) =>
    lines.length === 0 ? [] : [`${title}\n${lines.map((line) => `  ${line}\n`).join('')}`];
  const verdict =
    errors.length > 0
      ? `The agent refuses this file: it has ${countText(errors.length, 'error')}.`
      : ok
        ? 'Everything in this file is supported.'
        : `The agent can use this file, but ${countText(unsupported.length, 'part')} will not work.`;
  const text = [
    ...(jobs.length > 0 ? [jobTable(jobs)] : []),
    ...section('Errors:', errors.map(remarkText)),
    ...section('Will not work:', unsupported.map(remarkText)),
    ...section('Notes:', notes.map(remarkText)),
    ...overrideSection(override),
    ...section(
      override ? 'Next, as in docs/compose.md:' : 'Next, as in docs/from-prometheus.md, with your own addresses:',
      commands,
    ),
    ...section('To switch Alertmanager off, as in docs/from-alertmanager.md:', withoutAlertmanager),
    [`${verdict}\n`, ...section(override ? 'No mount has these files:' : UNREAD, unread)].join(''),
  ];
  printAnswer(
    values,
    { ok, jobs, errors, unsupported, notes, ruleFiles, unread, commands, withoutAlertmanager, override },
    () => text.join('\n'),
  );
  return ok ? 0 : 1;
}
