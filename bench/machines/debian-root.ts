// The files of a small Debian 12 with systemd. debootstrap makes them once for each list of packages, and they stay in .cache/debian.
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { chmodSync, existsSync, mkdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { packageRoot } from '../../src/actors/stores/package-root.ts';
import { checkRoot, ownDirectory, removeLeftovers } from './sandbox.ts';

const SUITE = 'bookworm';
const BASE = ['systemd', 'systemd-sysv', 'dbus', 'curl'];
const CACHE = fileURLToPath(new URL('.cache/debian', packageRoot));
const roots = new Map<string, Promise<string>>();

/** Resolves to a directory that nobody may change. */
export function debianRoot(packages: readonly string[]): Promise<string> {
  checkRoot();
  const list = [...new Set([...BASE, ...packages])].sort().join();
  const root = roots.get(list) ?? provide(list);
  roots.set(list, root);
  return root;
}

async function provide(list: string): Promise<string> {
  // The root has programs with the setuid bit, which get no updates. So other users must not reach it.
  mkdirSync(CACHE, { recursive: true });
  chmodSync(CACHE, 0o700);
  removeLeftovers([CACHE]);
  const root = join(CACHE, `${SUITE}-${createHash('sha256').update(list).digest('hex').slice(0, 12)}`);
  if (existsSync(root)) return root;
  const unfinished = ownDirectory(CACHE);
  chmodSync(unfinished, 0o755);
  // debootstrap mounts /proc in the root. In namespaces, no mount and no process outlasts it.
  const unshare = ['--mount', '--pid', '--fork', '--kill-child', '--mount-proc'];
  const debootstrap = [process.env['VEDETTE_DEBOOTSTRAP'] ?? 'debootstrap', '--variant=minbase', `--include=${list}`];
  try {
    await promisify(execFile)('unshare', [...unshare, ...debootstrap, SUITE, unfinished]);
    // Another process may have been faster.
    if (!existsSync(root)) renameSync(unfinished, root);
    return root;
  } catch (error) {
    const { stdout = '', message } = error as Error & { stdout?: string };
    throw new Error(`Debian's debootstrap could not make a root: ${message}\n${stdout.slice(-1_000)}`, {
      cause: error,
    });
  } finally {
    rmSync(unfinished, { recursive: true, force: true });
  }
}
