// `vedette backup`: copies the data directory of a running broker (data-files.ts), checks the copy, and writes backup.json.
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { type Identity, readIdentity } from '../../../actors/base/stores/identity.ts';
import { createNodeDisk } from '../../../actors/base/stores/disk/node-disk.ts';
import { describeError, invalidArgument } from '../../../core/base/errors.ts';
import type { GroupId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { sizeText } from '../../../core/base/text/units.ts';
import { HOLD_ADVICE, HOLD_TEXT, isGap, lossText } from '../../../core/features/upkeep/recovery.ts';
import { createRealClock } from '../../../streams/time/real-clock.ts';
import type { Command, Values } from '../../common/flags.ts';
import { hint } from '../../common/process/process.ts';
import { openProgress } from '../../common/print/progress.ts';
import { brokerDataOf, installedBroker } from '../../install/installed.ts';
import { holdingsIn, isHeldIn } from '../../common/local-holdings.ts';
import { bucketAt, isBucket, KEEP_PASSPHRASE, passphraseNeedsBucket, secretsOf } from './bucket/access.ts';
import { archiveOf, claim } from './bucket/archive.ts';
import { pruneBucket, saveMakingRoom } from './bucket/prune.ts';
import { stagingScope, withStaging } from './bucket/staging.ts';
import { upload, type Uploaded } from './bucket/upload.ts';
import { copyDataFile, isHistoryFile, isLog, openDataFiles, type OpenFile, openFile } from './data-files.ts';
import { checkMounted, deviceOf } from './disks.ts';
import { incompleteGroups, openCopy } from './open-copy.ts';
import { type About, bytesOf, type Manifest, pathsIn, writeManifest } from './manifest.ts';
import { damagedFiles, type MissingHistory, missingHistory } from './missing-history.ts';
import {
  failsAsPartial,
  type Nightly,
  nightlyFlags,
  type Outcome,
  runNightly,
  type Saved,
  saveInFolder,
} from './nightly.ts';
import { saveSettings } from './settings.ts';
import { checkEmpty, checkOutside, fillDirectory } from './target.ts';
import { SUMMARIES } from '../../summaries.ts';
import { printAnswer } from '../../common/print/output.ts';

export const backupCommand: Command = {
  name: 'backup',
  summary: SUMMARIES.backup,
  words: '[DIR]',
  flags: {
    data: { value: 'DIR', help: 'data directory of the broker (default: that of the installed one)' },
    ...nightlyFlags,
    partial: { help: 'succeed although the broker has only some shards, because you back up other brokers, too' },
    json: { help: 'print JSON' },
  },
  run: runBackup,
};

/** A working broker writes to its log all the time, because it stores its own metrics. */
const STALE_MS = 5 * 60_000;

/** Backups that nobody watches must leave this much to a broker on the same disk. Below 1 GiB, it raises an alert. */
const SPARE_BYTES = 2 * 1024 ** 3;
/** The copy for a bucket is removed afterwards, so it must only let the broker go on writing. */
const BRIEF_SPARE_BYTES = 2 * limits.log.reserveBytes;

async function runBackup(values: Values): Promise<number> {
  const [target, extra] = values.words;
  const isNightly = values.optional('to') !== undefined;
  if ((target === undefined) !== isNightly || extra !== undefined || (!isNightly && values.optional('after')))
    throw invalidArgument('words', 'use: vedette backup DIR, or vedette backup --to DIR [--keep N] [--after COMMAND]');
  if (target !== undefined && isBucket(target))
    throw invalidArgument('words', 'for a bucket, use: vedette backup --to s3://BUCKET/PREFIX');
  if (!isBucket(values.optional('to') ?? '') && values.isSet('passphrase-file')) throw passphraseNeedsBucket();
  if (target === undefined)
    return runNightly(values, (nightly) => (isBucket(nightly.directory) ? saveToBucket : saveToDisk)(values, nightly));
  const { problems, lacks } = await save(values, target, target);
  if (isHeldIn(brokerDataOf(values))) hint(`warning: ${HOLD_TEXT}. ${HOLD_ADVICE}`);
  // The copy is kept: it is better than none.
  for (const problem of problems) hint(`vedette: ${problem}`);
  return failsAsPartial(values, lacks) || problems.length > 0 ? 1 : 0;
}

async function saveToDisk(values: Values, nightly: Nightly): Promise<Saved> {
  const source = brokerDataOf(values);
  const { broker } = identityIn(source);
  checkMounted(nightly.directory, source);
  return saveInFolder(nightly, broker, (folder) => save(values, folder, nightly.directory));
}

async function saveToBucket(values: Values, { directory: place, keep }: Nightly): Promise<Saved> {
  const owner = identityIn(brokerDataOf(values));
  const secrets = secretsOf(values);
  const archive = archiveOf(bucketAt(place, secrets), secrets.passphrase, owner);
  const ports = { ...archive, owner, scope: stagingScope(), clock: createRealClock() };
  if (await claim(ports, owner)) hint(KEEP_PASSPHRASE);
  const send: Send = (about, files, problems) => {
    const progress = openProgress();
    progress.say(`listing ${place} …`);
    const uploadAll = () => upload({ ...ports, progress: (text) => progress.say(text) }, about, files, problems);
    return saveMakingRoom(ports, keep, uploadAll).finally(() => progress.end());
  };
  return withStaging(owner, place, async (staging) => {
    const saved = await save(values, staging, place, send);
    const problems = [...saved.problems];
    await pruneBucket(ports, keep).catch((error: unknown) =>
      problems.push(`the new backup is saved, but old ones were not removed: ${describeError(error)}`),
    );
    return { place, problems, lacks: saved.lacks };
  });
}

type Send = (about: About, files: readonly OpenFile[], problems: readonly string[]) => Promise<Uploaded>;

/**
 * @param shown the place that the user has named.
 * @param send uploads the copy. Its history files are then empty stand-ins, because the check needs only their names.
 */
async function save(values: Values, target: string, shown: string, send?: Send): Promise<Outcome> {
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
  const direct = new Map(send && files.filter(isHistoryFile).map((file) => [file.path, file]));
  const copied = files.filter(({ path }) => !direct.has(path));
  process.stderr.write(`copying ${sizeText(bytesOf(files))} …\n`);
  const sharesDisk = values.isSet('to') && deviceOf(target) === deviceOf(source);
  const spareBytes = send ? BRIEF_SPARE_BYTES : SPARE_BYTES;
  return fillDirectory(target, bytesOf(copied) + (sharesDisk ? spareBytes : 0), async () => {
    for (const file of copied) await copyDataFile(file, join(target, file.path));
    for (const path of direct.keys()) {
      mkdirSync(dirname(join(target, path)), { recursive: true });
      writeFileSync(join(target, path), '');
    }
    problems.push(...(await damagedFiles(target, copied)));
    const copy = openCopy(target, broker);
    const history = missingHistory(target, copy, identity);
    await copy.close();
    problems.push(...history.problems);
    if (isInstalled(source)) problems.push(...saveSettings(target));
    const about = { savedAt, broker, cluster: copy.plan.cluster };
    const opened = (path: string) => direct.get(path) ?? openFile(target, path);
    const saved = await (send?.(about, pathsIn(target).map(opened), problems) ?? writeManifest(target, about));
    const losses = Object.values(holdingsIn(target).losses).map(
      (loss) => `${isGap(loss) ? 'from before a restore or a recovery' : 'accepted'}: ${lossText(loss)}`,
    );
    const result = {
      problems,
      ...saved,
      incomplete: incompleteGroups(copy.plan),
      accepted: [...history.accepted, ...losses],
    };
    printAnswer(values, result, () => textOf(shown, result));
    return { problems: result.problems, lacks: result.incomplete };
  });
}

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

interface Result extends Manifest, MissingHistory, Partial<Omit<Uploaded, keyof Manifest | 'problems'>> {
  readonly incomplete: readonly GroupId[];
}

function textOf(target: string, result: Result): string {
  const { broker, cluster, files, incomplete, problems, accepted, uploadedBytes, unreadBytes, replacedPieces } = result;
  const verdict =
    problems.length > 0
      ? 'with problems'
      : `${incomplete.length > 0 ? 'only some shards, ' : ''}checked${unreadBytes ? ' in part' : ''}`;
  const sent = uploadedBytes === undefined ? '' : `; uploaded ${sizeText(uploadedBytes)}`;
  const lines = [`saved ${broker} of cluster ${cluster} in ${target}: ${files.length} files, ${verdict}${sent}`];
  if (unreadBytes) lines.push(`${sizeText(unreadBytes)} of the saved history was not read back this time`);
  if (replacedPieces) lines.push(`The store had damaged ${replacedPieces} of the pieces. They were uploaded again`);
  if (result.lostPieces)
    lines.push(`The store has lost ${result.lostPieces} of the last backup's pieces. This backup has all of its own`);
  if (incomplete.length > 0) lines.push(`This backup lacks all or part of ${incomplete.join(', ')}`);
  return `${[...lines, ...accepted].join('\n')}\n`;
}
