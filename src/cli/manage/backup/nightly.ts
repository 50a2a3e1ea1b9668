// `vedette backup --to DIR`: one of a series of backups. Each gets a folder with its time and its broker, and the oldest are removed.
// A bucket keeps them in its own way (bucket/archive.ts).
// The run of `vedette install backup` also reports to the broker, which alerts if it fails or does not run.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { describeError, failedPrecondition, invalidArgument } from '../../../core/base/errors.ts';
import { limits } from '../../../core/base/limits.ts';
import { hideSecrets } from '../../../core/base/net/secrets.ts';
import { parseCount } from '../../../core/base/text/units.ts';
import { HOLD_ADVICE } from '../../../core/features/upkeep/recovery.ts';
import type { Flags, Values } from '../../common/flags.ts';
import { isHeldIn } from '../../common/local-holdings.ts';
import { hint } from '../../common/process/process.ts';
import { brokerDataOf } from '../../install/installed.ts';
import { isInstalledAs } from '../../install/paths.ts';
import { reportBackup } from '../../install/tell-brokers.ts';
import { bucketFlags, isBucket, parseBucket } from './bucket/access.ts';
import { timeText } from './manifest.ts';

export const nightlyFlags: Flags = {
  to: { value: 'DIR', help: 'make each backup in a new folder of this directory, or in s3://BUCKET/PREFIX' },
  ...bucketFlags,
  keep: { value: 'N', default: '7', help: 'with --to: the number of backups to keep there' },
  after: {
    value: 'COMMAND',
    help: 'with --to: a shell command to run afterwards, such as rclone; $BACKUP is the new folder, or the bucket',
  },
  at: {
    value: 'HH:MM',
    default: '03:00',
    help: 'for vedette install backup: the time of day, in the zone of this host',
  },
};

/** The backup has failed, and the broker knows. The unit counts this as a success, so that `unit-failed` does not tell of it again. */
export const REPORTED_FAILURE = 4;

/** The place, its old backups and the command of --after may be those of the real cluster. */
const HELD = `no backup was made, because the cluster was held after a restore. ${HOLD_ADVICE}. Then run the backup again`;

const TIME = /^\d{4}-\d\d-\d\dT\d{6}Z-/;

export interface Nightly {
  /** An absolute path, or `s3://BUCKET/PREFIX`. */
  readonly directory: string;
  readonly keep: number;
  readonly command: string | undefined;
  readonly at: string;
}

/** @throws VedetteError INVALID_ARGUMENT */
export function nightlyOf(values: Values): Nightly {
  const at = values.text('at');
  if (!/^(?:[01]?\d|2[0-3]):[0-5]\d$/.test(at))
    throw invalidArgument('at', `--at ${JSON.stringify(at)} should be a time of day, such as 03:00`);
  const keep = parseCount(values.text('keep'), 'keep', 1, 10_000);
  const to = values.text('to');
  return { directory: isBucket(to) ? parseBucket(to).name : resolve(to), keep, command: values.optional('after'), at };
}

/** Removes the folders with this ending, except for `newest` and the latest `keep` others. Other files, and other brokers' backups, are not ours. */
function prune(directory: string, ending: string, keep = 0, newest = ''): void {
  const names = existsSync(directory) ? readdirSync(directory).sort().reverse() : [];
  const ours = names.filter(
    (name) => TIME.test(name) && name.replace(TIME, '') === ending && name !== basename(newest),
  );
  for (const name of ours.slice(keep)) rmSync(join(directory, name), { recursive: true });
}

/** Resolves to the reason why it has failed, if it has. */
async function runCommand(command: string, backup: string): Promise<string[]> {
  const env = { ...process.env, BACKUP: backup };
  const timeout = limits.upkeep.afterBackupMs;
  const child = spawn('sh', ['-c', command], { env, timeout, stdio: ['ignore', 'inherit', 'pipe'] });
  let tail = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    process.stderr.write(text);
    tail = (tail + text).slice(-limits.upkeep.problemLengthMax);
  });
  // After a timeout, children of the shell may still hold the pipe.
  child.once('exit', () => child.killed && child.stderr.destroy());
  const [code, signal] = (await once(child, 'close')) as [number | null, string | null];
  // Every viewer and receiver sees this line.
  const lastLine = hideSecrets(tail.trim().split('\n').at(-1) ?? '');
  return code === 0
    ? []
    : [`the command of --after has ended with ${code ?? signal}${lastLine ? `: ${lastLine}` : ''}`];
}

export interface Outcome {
  readonly problems: readonly string[];
  /** The shards that the broker does not have in full. */
  readonly lacks: readonly string[];
}

/** Says how to get the whole. Such a backup is no problem for `--keep`: in a large cluster, there is no better one of this broker. */
export function failsAsPartial(values: Values, lacks: Outcome['lacks']): boolean {
  if (lacks.length === 0 || values.switch('partial')) return false;
  hint(
    'vedette: the copy is kept, but it cannot restore the whole cluster. Back up other brokers, too, until each shard is in one of the backups, and restore them together: vedette restore DIR DIR…. Add --partial to each backup of such a set',
  );
  return true;
}

/** Makes a backup in `target`. */
type Save = (target: string) => Promise<Outcome>;

export interface Saved extends Outcome {
  readonly place: string;
}

export async function saveInFolder({ directory, keep }: Nightly, broker: string, save: Save): Promise<Saved> {
  // Two small backups may begin within one second.
  if (existsSync(join(directory, `${timeText()}-${broker}`))) await sleep(1_000);
  const time = timeText();
  const folderOf = (ending: string) => join(directory, `${time}-${ending}`);
  const unfinished = `${broker}.part`;
  const incomplete = `${broker}.incomplete`;
  prune(directory, unfinished);
  const saved = await save(folderOf(unfinished)).catch((error: unknown) => {
    prune(directory, unfinished);
    throw error;
  });
  const { problems } = saved;
  // A backup with problems is better than none, but must not push a good one out.
  const folder = folderOf(problems.length === 0 ? broker : incomplete);
  renameSync(folderOf(unfinished), folder);
  if (problems.length === 0) prune(directory, broker, keep - 1, folder);
  prune(directory, incomplete, 0, folder);
  return { place: folder, problems, lacks: saved.lacks };
}

export async function runNightly(values: Values, saveNext: (nightly: Nightly) => Promise<Saved>): Promise<number> {
  const nightly = nightlyOf(values);
  const { directory, command } = nightly;
  const isWatched = isInstalledAs('backup', values);
  const hasAnswered = isWatched && (await reportBackup({ event: 'started', directory }));
  const isHeld = isHeldIn(brokerDataOf(values));
  const { problems, lacks } = await (isHeld ? Promise.reject(failedPrecondition('to', HELD)) : saveNext(nightly))
    .then(async (saved): Promise<Outcome> => {
      const afterwards = command === undefined ? [] : await runCommand(command, saved.place);
      return { problems: [...saved.problems, ...afterwards], lacks: saved.lacks };
    })
    .catch((error: unknown): Outcome => ({ problems: [describeError(error)], lacks: [] }));
  for (const problem of problems) hint(`vedette: ${problem}`);
  const isReported =
    isWatched &&
    (await reportBackup({ event: 'ended', directory, problem: problems.join('; '), lacks: [...lacks] }, hasAnswered));
  // A cluster that is held can tell nobody, so the unit must fail.
  if (problems.length > 0) return isReported && !isHeld ? REPORTED_FAILURE : 1;
  // The cluster knows what the installed backups of all brokers have, and alerts if none has some shard.
  return !isReported && failsAsPartial(values, lacks) ? 1 : 0;
}
