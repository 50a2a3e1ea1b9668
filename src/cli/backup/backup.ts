// `vedette backup`: copies the data directory of a running broker (data-files.ts), checks the copy, and writes backup.json.
import { readdirSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { type Identity, readIdentity } from '../../actors/stores/identity.ts';
import { createNodeDisk } from '../../actors/stores/node-disk.ts';
import { describeError, invalidArgument } from '../../core/errors.ts';
import type { GroupId } from '../../core/ids.ts';
import { sizeText } from '../../core/units.ts';
import type { Command, Values } from '../common/flags.ts';
import { jsonLine } from '../common/printable.ts';
import { hint } from '../common/process.ts';
import { brokerDataOf, installedBroker } from '../install/installed.ts';
import { copyDataFile, isLog, openDataFiles } from './data-files.ts';
import { incompleteGroups, openCopy } from './open-copy.ts';
import { type Manifest, writeManifest } from './manifest.ts';
import { damagedFiles, type MissingHistory, missingHistory } from './missing-history.ts';
import { nightlyFlags, runNightly } from './nightly.ts';
import { saveSettings } from './settings.ts';
import { checkEmpty, checkOutside, fillDirectory } from './target.ts';
import { SUMMARIES } from '../summaries.ts';

export const backupCommand: Command = {
  name: 'backup',
  summary: SUMMARIES.backup,
  words: '[DIR]',
  flags: {
    data: { value: 'DIR', help: 'data directory of the broker (default: that of the installed one)' },
    ...nightlyFlags,
    json: { help: 'print JSON' },
  },
  run: runBackup,
};

/** A working broker writes to its log all the time, because it stores its own metrics. */
const STALE_MS = 5 * 60_000;

/** Backups that nobody watches must leave this much to a broker on the same disk. Below 1 GiB, it raises an alert. */
const SPARE_BYTES = 2 * 1024 ** 3;

async function runBackup(values: Values): Promise<number> {
  const [target, extra] = values.words;
  const isNightly = values.optional('to') !== undefined;
  if ((target === undefined) !== isNightly || extra !== undefined || (!isNightly && values.optional('after')))
    throw invalidArgument('words', 'use: vedette backup DIR, or vedette backup --to DIR [--keep N] [--after COMMAND]');
  const brokerOf = () => identityIn(brokerDataOf(values)).broker;
  if (target === undefined) return runNightly(values, brokerOf, (folder) => save(values, folder, true));
  const problems = await save(values, target, false);
  // The copy is kept: it is better than none.
  for (const problem of problems) hint(`vedette: ${problem}`);
  return problems.length === 0 ? 0 : 1;
}

/** Resolves to the problems of the backup. */
async function save(values: Values, target: string, isNightly: boolean): Promise<string[]> {
  const source = brokerDataOf(values);
  const identity = identityIn(source);
  const { broker } = identity;
  checkOutside(target, source);
  checkEmpty(target);

  const files = openDataFiles(source);
  const lastWriteMs = Math.max(0, ...files.filter(isLog).map(({ modifiedMs }) => modifiedMs));
  const savedAt = new Date(lastWriteMs).toISOString();
  const isStale = Date.now() - lastWriteMs > STALE_MS;
  const problems = isStale ? [`the data is old: ${broker} has written nothing since ${savedAt}. Is it running?`] : [];
  const bytes = files.reduce((sum, file) => sum + file.bytes, 0);
  process.stderr.write(`copying ${sizeText(bytes)} …\n`);
  const spareBytes = isNightly && deviceOf(target) === deviceOf(source) ? SPARE_BYTES : 0;
  // A nightly folder gets its name when it is whole.
  const shown = isNightly ? dirname(target) : target;
  await fillDirectory(target, bytes + spareBytes, async () => {
    for (const file of files) await copyDataFile(file, join(target, file.path));
    problems.push(...(await damagedFiles(target, files)));
    const copy = openCopy(target, broker);
    const history = missingHistory(target, copy, identity);
    await copy.close();
    problems.push(...history.problems);
    if (isInstalled(source)) problems.push(...saveSettings(target));
    const manifest = await writeManifest(target, { savedAt, broker, cluster: copy.plan.cluster });
    const found = { incomplete: incompleteGroups(copy.plan), problems, accepted: history.accepted };
    process.stdout.write(values.switch('json') ? jsonLine({ ...manifest, ...found }) : textOf(shown, manifest, found));
  });
  return problems;
}

const deviceOf = (path: string): number => statSync(path, { throwIfNoEntry: false })?.dev ?? deviceOf(dirname(path));

/** Only root may read all settings. */
function isInstalled(data: string): boolean {
  const installed = process.getuid?.() === 0 ? installedBroker() : null;
  return installed !== null && resolve(installed.data) === resolve(data);
}

function identityIn(source: string): Identity {
  try {
    readdirSync(source);
  } catch (error) {
    throw invalidArgument('data', `--data: ${describeError(error)}`);
  }
  const identity = readIdentity(createNodeDisk(), source);
  if (identity === null) throw invalidArgument('data', `--data: ${source} is not the data directory of a broker`);
  return identity;
}

function textOf(
  target: string,
  { broker, cluster, files }: Manifest,
  { incomplete, problems, accepted }: MissingHistory & { readonly incomplete: readonly GroupId[] },
): string {
  const verdict = problems.length === 0 ? 'checked' : 'with problems';
  const lines = [`saved ${broker} of cluster ${cluster} in ${target}: ${files.length} files, ${verdict}`];
  if (incomplete.length > 0)
    lines.push(`This backup lacks all or part of ${incomplete.join(', ')}. Back up other brokers, too`);
  return `${[...lines, ...accepted].join('\n')}\n`;
}
