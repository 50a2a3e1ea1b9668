// Builds an older commit for `npm run test:upgrade`.
import { execFile, spawnSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { THIS_VERSION } from './upgrade-processes.mjs';

const git = (...args) => spawnSync('git', args, { cwd: THIS_VERSION, encoding: 'utf8' });
const run = (command, args, cwd) => promisify(execFile)(command, args, { cwd });

/** Only a whole hash can be fetched. */
export const RELEASES = new Map([
  ['0.3.0', '2328feaea5df2eb4e07794488e3723093b2e7282'],
  ['0.2.0', '1c277794b065d71e7eff833c630a32a6b5a0ca1e'],
]);

/** Returns the hash. A shallow clone lacks old commits, so they are fetched. */
function findCommit(name) {
  const hashOf = (commit) => git('rev-parse', '--verify', '--quiet', `${commit}^{commit}`).stdout?.trim();
  if (hashOf(name)) return hashOf(name);
  console.log(`fetching ${name}`);
  // In a complete clone, --depth would cut off the history.
  const depth = git('rev-parse', '--is-shallow-repository').stdout?.trim() === 'true' ? ['--depth=1'] : [];
  const fetched = git('fetch', ...depth, 'origin', name);
  if (fetched.status === 0) return hashOf('FETCH_HEAD');
  throw new Error(
    `This clone lacks ${name}, and cannot fetch it: ${fetched.error?.message ?? fetched.stderr.trim()}\n` +
      'Run `git fetch --unshallow`, or name a built checkout of the release: npm run test:upgrade -- DIRECTORY',
  );
}

/** If this checkout has all packages of the other one, links to them save an installation. */
function sharePackages(directory) {
  const packagesOf = (checkout) => JSON.parse(readFileSync(join(checkout, 'package-lock.json'), 'utf8')).packages;
  const ours = packagesOf(THIS_VERSION);
  const isShared = ([path, { integrity }]) => path === '' || ours[path]?.integrity === integrity;
  if (!Object.entries(packagesOf(directory)).every(isShared)) return;
  mkdirSync(join(directory, 'node_modules'));
  // The cache says which steps of the set-up are done, so each checkout needs its own.
  for (const name of readdirSync(join(THIS_VERSION, 'node_modules')).filter((each) => each !== '.cache'))
    symlinkSync(join(THIS_VERSION, 'node_modules', name), join(directory, 'node_modules', name));
}

/** Builds the program in an empty directory. The test opens no page, so the pages are left out. */
export async function buildCommit(name, directory, steps = ['generate', 'native', 'program']) {
  const commit = findCommit(name);
  console.log(`building ${git('log', '-1', '--format=%h %s', commit).stdout.trim()}`);
  await run('git', ['archive', '--output', `${directory}.tar`, commit], THIS_VERSION);
  await run('tar', ['-xf', `${directory}.tar`], directory);
  sharePackages(directory);
  await run(process.execPath, ['scripts/setup.mjs', ...steps], directory);
}
