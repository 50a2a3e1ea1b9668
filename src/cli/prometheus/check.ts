// `vedette prometheus check FILE`: prints what will work of a prometheus.yml or a Compose stack, and the commands that come next.
import { describeError, invalidArgument } from '../../core/base/errors.ts';
import { findingText } from '../../core/host/scrape-targets/config-fields.ts';
import { countText, durationText, shortList } from '../../core/base/text/units.ts';
import type { Command, Values } from '../common/flags.ts';
import { configFileOf, prometheusVersionFlag } from '../run/agent/scrape-config.ts';
import { cell, table } from '../common/print/table.ts';
import { examine, type Examined, type JobReport, type Remark } from './examine.ts';
import { type Version, versionOfFile } from './version.ts';
import { printAnswer } from '../common/print/output.ts';

const SHOWN_VERSION = '3 if the file shows that, else 2';

export const checkCommand: Command = {
  name: 'prometheus check',
  summary: 'say which parts of a prometheus.yml will work, and print the commands that come next',
  words: 'FILE…',
  details:
    'For the files of Docker Compose, named as for its -f, it also prints the override that puts vedette in the place of Prometheus.',
  flags: {
    'prometheus-version': { ...prometheusVersionFlag, defaultText: SHOWN_VERSION, defaultHelp: SHOWN_VERSION },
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
const ASSUMED =
  'The file does not show its version, so Prometheus 2 is assumed. If "prometheus --version" says 3, add --prometheus-version 3: the two give some series other labels';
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
  const shown = await versionOfFile(file);
  const isGiven = values.isSet('prometheus-version');
  const examined = await examine(isGiven ? file : { ...file, version: shown?.version ?? file.version });
  const remark = versionRemark(shown, isGiven ? file.version : null);
  return { ...examined, remarks: [...remark.map((one) => ({ file: '', line: 0, ...one })), ...examined.remarks] };
}

/** @param given the value of --prometheus-version. */
function versionRemark(shown: Version | null, given: 2 | 3 | null): Pick<Remark, 'kind' | 'message'>[] {
  if (given === null)
    return [{ kind: 'note', message: shown ? `${shown.reason}, so the file is read as by that version` : ASSUMED }];
  if (shown === null || shown.version === given) return [];
  const message = `${shown.reason}. With --prometheus-version ${given}, the agent gives some series other labels than Prometheus does`;
  return [{ kind: 'unsupported', message }];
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
  const unchecked = ofKind('unchecked');
  const ok = errors.length + unsupported.length + unchecked.length === 0;
  const section = (title: string, lines: readonly string[]) =>
    lines.length === 0 ? [] : [`${title}\n${lines.map((line) => `  ${line}\n`).join('')}`];
  const verdict =
    errors.length > 0
      ? `The agent refuses this file: it has ${countText(errors.length, 'error')}.`
      : ok
        ? 'Everything in this file is supported.'
        : unsupported.length > 0
          ? `The agent can use this file, but ${countText(unsupported.length, 'part')} will not work.`
          : `${countText(unchecked.length, 'part')} could not be checked. The rest is supported.`;
  const text = [
    ...(jobs.length > 0 ? [jobTable(jobs)] : []),
    ...section('Errors:', errors.map(remarkText)),
    ...section('Will not work:', unsupported.map(remarkText)),
    ...section('Not checked:', unchecked.map(remarkText)),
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
    { ok, jobs, errors, unsupported, unchecked, notes, ruleFiles, unread, commands, withoutAlertmanager, override },
    () => text.join('\n'),
  );
  return ok ? 0 : 1;
}
