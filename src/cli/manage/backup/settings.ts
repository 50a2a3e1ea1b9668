// The flags and certificates of an installed server, in a backup. They are one tar file, because that keeps their owners and modes on any store.
import { spawnSync } from 'node:child_process';
import { existsSync, lstatSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { mapValues } from '../../../core/base/collections.ts';
import { VedetteError } from '../../../core/base/errors.ts';
import { splitAddress } from '../../../core/base/text/units.ts';
import { isLocal } from '../../common/process/check-exposure.ts';
import { installedRoles, readSettings, type Settings } from '../../install/installed.ts';
import { keepFlags } from '../../install/kept.ts';
import {
  ACME_DIRECTORY,
  CERTIFICATE_DIRECTORY,
  CONFIG_DIRECTORY,
  configFile,
  STATE_DIRECTORY,
  tokenFileOf,
} from '../../install/paths.ts';
import { LISTEN_FLAGS } from '../../install/plan.ts';
import { PARTS, ROLES } from '../../install/roles.ts';
import { ensureUser, makeSharedDirectory, run } from '../../install/system.ts';
import type { RetentionFlag, RetentionTexts } from '../../run/broker/last-retention.ts';

export const SETTINGS_FILE = 'settings.tar';

/** Returns the problems. tar goes on after a file that it cannot read, such as a link that leads nowhere. */
export function saveSettings(backup: string): string[] {
  const archive = ['--file', join(backup, SETTINGS_FILE), '--directory=/'];
  // Certificates are often links. Those in the dashboard's own directory are not followed: it could point them at any file.
  const calls = [['--create', '--dereference', '--hard-dereference', ...archive, CONFIG_DIRECTORY.slice(1)]];
  if (existsSync(ACME_DIRECTORY)) calls.push(['--append', ...archive, ACME_DIRECTORY.slice(1)]);
  return calls.flatMap((args) => {
    const { status, stderr, error } = spawnSync('tar', args, { encoding: 'utf8' });
    return status === 0 ? [] : `some settings are missing: ${error?.message ?? stderr.split('\n')[0]}`;
  });
}

/**
 * Leaves out the addresses that only the old server has, and the name of its agent. Under that name, the agent of a trial would end the
 * hold.
 */
export function forThisHost({
  advertise: _grpc,
  'advertise-http': _http,
  'host-id': _id,
  ...flags
}: Settings): Settings {
  const moved = LISTEN_FLAGS.flatMap((flag) => {
    const address = flags[flag];
    if (address === undefined) return [];
    const { host, port } = splitAddress(address);
    return host === '::' || isLocal(host) ? [] : [[flag, `0.0.0.0:${port}`] as const];
  });
  return { ...flags, ...Object.fromEntries(moved) };
}

function hasOtherAuthority(unpacked: string): boolean {
  const own = `${CERTIFICATE_DIRECTORY}/ca.crt`;
  return existsSync(own) && existsSync(unpacked + own) && !readFileSync(own).equals(readFileSync(unpacked + own));
}

/** @throws VedetteError FAILED_PRECONDITION if a server was installed here before the restore. It would keep its own flags and certificates. */
export function checkNoOtherServer(backup: string): void {
  const own = `${CERTIFICATE_DIRECTORY}/ca.crt`;
  if (!installedRoles().includes('broker') || !existsSync(own)) return;
  const { status, stdout } = spawnSync('tar', [
    '--extract',
    '--to-stdout',
    '--file',
    join(backup, SETTINGS_FILE),
    own.slice(1),
  ]);
  if (status !== 0 || stdout.equals(readFileSync(own))) return;
  throw new VedetteError(
    'FAILED_PRECONDITION',
    'another server is installed here, and the backup would get its flags and certificates. First run: vedette uninstall server',
  );
}

function copyMissing(from: string, to: string): void {
  const stats = lstatSync(from, { throwIfNoEntry: false });
  if (stats === undefined) return;
  mkdirSync(dirname(to), { recursive: true });
  if (!existsSync(to)) run('cp', ['--archive', from, to]);
  else if (stats.isDirectory()) for (const name of readdirSync(from)) copyMissing(join(from, name), join(to, name));
}

/**
 * Puts the files in place, unless this host has them, and keeps the flags for the next installation.
 * @param data the directory of the restored broker. @param retention replaces the flags of the old one. @returns lines for the user.
 */
export function restoreSettings(backup: string, data: string, retention: RetentionTexts): string[] {
  process.umask(0o022);
  ROLES.forEach(ensureUser);
  makeSharedDirectory(STATE_DIRECTORY);
  const unpacked = mkdtempSync(`${STATE_DIRECTORY}/restore-`);
  try {
    run('tar', ['--extract', '--file', join(backup, SETTINGS_FILE), '--directory', unpacked]);
    const isOther = hasOtherAuthority(unpacked);
    if (isOther && installedRoles().length > 0)
      return [`${SETTINGS_FILE} was not used, because the services of this host belong to another cluster`];
    for (const part of PARTS.filter((each) => existsSync(unpacked + configFile(each)))) {
      const flags = forThisHost(readSettings(unpacked + configFile(part)));
      const isFormer = (flag: string) => 'retention' in retention && flag.startsWith('retention');
      const ofBroker = mapValues(flags, (value, flag) =>
        isFormer(flag) ? (retention[flag as RetentionFlag] ?? '100%') : value,
      );
      keepFlags(part, part === 'broker' ? { ...ofBroker, data } : flags);
      rmSync(unpacked + configFile(part));
    }
    for (const role of ROLES) rmSync(unpacked + tokenFileOf(role), { force: true });
    // The agents of the backup trust only its authority.
    const aside = isOther ? mkdtempSync(`${CERTIFICATE_DIRECTORY}.old-`) : null;
    if (aside !== null) renameSync(CERTIFICATE_DIRECTORY, aside);
    for (const directory of [CONFIG_DIRECTORY, ACME_DIRECTORY]) copyMissing(unpacked + directory, directory);
    return [
      `The certificates and flags are restored, too. So for one server, it is enough to run: sudo vedette install server`,
      ...(aside === null ? [] : [`The certificates of another authority have moved to ${aside}`]),
    ];
  } finally {
    rmSync(unpacked, { recursive: true, force: true });
  }
}
