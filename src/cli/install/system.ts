// Changes to this host that installing and restoring share.
import { spawnSync } from 'node:child_process';
import { chmodSync, mkdirSync } from 'node:fs';
import { VedetteError } from '../../core/base/errors.ts';
import { STATE_DIRECTORY } from './paths.ts';
import type { Role } from './roles.ts';
import { serviceUser } from './unit.ts';

/** @returns the output of the command. @throws VedetteError if it fails. */
export function run(command: string, args: readonly string[]): string {
  const { status, stdout, stderr, error } = spawnSync(command, args, { encoding: 'utf8' });
  if (status === 0) return stdout;
  throw new VedetteError('INTERNAL', `${command} ${args.join(' ')} failed: ${(error?.message ?? stderr).trim()}`);
}

/** @returns true if the user of this service is new. */
export function ensureUser(role: Role): boolean {
  const user = serviceUser(role);
  if (spawnSync('id', [user]).status === 0) return false;
  const home = ['--home-dir', STATE_DIRECTORY, '--no-create-home', '--shell', '/usr/sbin/nologin'];
  run('useradd', ['--system', '--user-group', ...home, user]);
  return true;
}

const NOBODY = 65_534;

/** The user or group id of a service. Before its installation, that of nobody. */
function idOf(role: Role, kind: 'user' | 'group'): number {
  const { status, stdout } = spawnSync('id', [`-${kind[0]}`, serviceUser(role)], { encoding: 'utf8' });
  return status === 0 ? Number(stdout) : NOBODY;
}

/** Only root can find out. For others it is true. */
export const canRead = (role: Role, path: string): boolean =>
  process.getuid?.() !== 0 ||
  spawnSync('test', ['-r', path], { uid: idOf(role, 'user'), gid: idOf(role, 'group') }).status !== 1;

/** Creates a directory that all services can enter. If it exists, its mode is corrected. */
export function makeSharedDirectory(path: string): void {
  mkdirSync(path, { recursive: true });
  chmodSync(path, 0o755);
}
