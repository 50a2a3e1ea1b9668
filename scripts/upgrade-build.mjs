// Builds older commits for tests, and keeps each in a directory below `~/.cache/vedette/releases`, for all checkouts.
//
// Invariant: a directory without a dot in its name is a whole build. It is made under another name, and then renamed.
import { execFile, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { THIS_VERSION } from './upgrade-processes.mjs';

const CACHE = join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'vedette/releases');
const ADDON = 'dist/native/vedette.node';

const git = (...args) => spawnSync('git', args, { cwd: THIS_VERSION, encoding: 'utf8' });
const run = (command, args, cwd) => promisify(execFile)(command, args, { cwd });
const remove = (path) => rmSync(path, { recursive: true, force: true, maxRetries: 3 });

/** The releases that tests and benchmarks build. The newest comes first. Only a whole hash can be fetched. */
export const RELEASES = new Map([
  ['0.7.0', 'd2f2df9a1d2336e7301325f9c86fd745c2eb1fad'],
  ['0.4.0', 'd9778d22bbab4c0c27f4dd5cf0344a8cfe5b75cd'],
]);

/** Returns the hash. A shallow clone lacks old commits, so they are fetched. */
function findCommit(name) {
  const hashOf = (commit) => git('rev-parse', '--verify', '--quiet', `${commit}^{commit}`).stdout?.trim();
  if (hashOf(name)) return hashOf(name);
  console.log(`fetching ${name}`);
  // In a complete clone, --depth would cut off the history.
  const depth = git('rev-parse', '--is-shallow-repository').stdout?.trim() === 'true' ? ['--depth=1'] : [];
  const fetched = git('fetch', ...depth, 'origin', name);
  if (fetched.status === 0) return hashOf(name) || hashOf('FETCH_HEAD');
  throw new Error(
    `This clone lacks ${name}, and cannot fetch it: ${fetched.error?.message ?? fetched.stderr.trim()}\n` +
      'Run `git fetch --unshallow`, or name a built checkout of the release: npm run test:upgrade -- DIRECTORY',
  );
}

/** Most packages are those of this checkout. Hard links save their installation, and outlast an update of ours. */
async function sharePackages(directory) {
  const ours = join(THIS_VERSION, 'node_modules');
  const packages = join(directory, 'node_modules');
  try {
    await run('cp', ['-al', `${ours}/.`, packages]);
  } catch {
    // On another file system, the set-up installs them.
    return remove(packages);
  }
  // The cache says which steps of the set-up are done, so each checkout needs its own.
  remove(join(packages, '.cache'));
  // npm replaces the packages that differ. It writes only this list in place, which would change ours through a link.
  const list = '.package-lock.json';
  remove(join(packages, list));
  cpSync(join(ours, list), join(packages, list));
  const flags = ['--include=dev', '--ignore-scripts', '--no-save', '--no-audit', '--no-fund', '--prefer-offline'];
  await run('npm', ['install', ...flags, '--prefix', directory], directory);
}

/** Compiling takes longer than all other steps. @returns false if the addon of this checkout has other sources, or is missing. */
function shareAddon(commit, directory) {
  const ours = join(THIS_VERSION, ADDON);
  if (!existsSync(ours) || git('diff', '--quiet', commit, '--', 'native').status !== 0) return false;
  cpSync(ours, join(directory, ADDON));
  return true;
}

/** The tests open no page, so the pages are left out. */
async function build(commit, directory) {
  console.log(`building ${git('log', '-1', '--format=%h %s', commit).stdout.trim()}`);
  mkdirSync(CACHE, { recursive: true });
  // A build that was killed has left its draft.
  for (const name of readdirSync(CACHE)) if (join(CACHE, name).startsWith(`${directory}.`)) remove(join(CACHE, name));
  const draft = mkdtempSync(`${directory}.`);
  const archive = `${draft}.tar`;
  await run('git', ['archive', '--output', archive, commit], THIS_VERSION);
  await run('tar', ['-xf', archive], draft);
  remove(archive);
  await sharePackages(draft);
  // Releases before 0.5.0 refuse this step.
  const services = existsSync(join(draft, 'scripts/services')) ? ['services'] : [];
  const native = shareAddon(commit, draft) ? [] : ['native'];
  await run(process.execPath, ['scripts/setup.mjs', 'generate', ...services, ...native, 'program'], draft);
  renameSync(draft, directory);
}

/** Waits until no other process has the lock. It is an abstract socket, so the kernel releases it if its process is killed. */
async function lock(directory) {
  const name = `\0vedette-release-${createHash('sha1').update(directory).digest('hex')}`;
  for (;;) {
    const server = createServer().listen(name);
    try {
      await once(server, 'listening');
      return server;
    } catch (error) {
      if (error.code !== 'EADDRINUSE') throw error;
    }
    await sleep(200);
  }
}

/**
 * @param name a version, a tag or a commit.
 * @returns the directory of its build, which other tests use, too.
 */
export async function builtRelease(name) {
  const commit = findCommit(RELEASES.get(name) ?? name);
  const directory = join(CACHE, commit);
  const held = await lock(directory);
  try {
    if (!existsSync(directory)) await build(commit, directory);
  } finally {
    held.close();
  }
  return directory;
}
