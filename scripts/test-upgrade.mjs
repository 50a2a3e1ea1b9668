// `npm run test:upgrade`: upgrades a cluster under load from each of the last two releases to this version (upgrade-cluster.mjs). The last line is
// `N passed, N failed`, and the exit code is 1 if any check has failed.
//
//   npm run test:upgrade -- 0.2.0       starts only from this release
//   npm run test:upgrade -- COMMIT      starts from this tag or commit
//   npm run test:upgrade -- DIRECTORY   starts from this built checkout
import './setup.mjs';
import { existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { buildCommit, RELEASES } from './upgrade-build.mjs';
import { upgradeCluster } from './upgrade-cluster.mjs';
import { killAll } from './upgrade-processes.mjs';

/** Its brokers cannot be in one cluster with this version, but its agents keep reporting. */
const FIRST = ['0.1.0', '394a52f3408a3fae983c5a176e1e29e84dc4d7fe'];
const COMMITS = new Map([...RELEASES, FIRST]);

const work = mkdtempSync(join(tmpdir(), 'vedette-upgrade-'));
process.on('exit', () => {
  void killAll();
  rmSync(work, { recursive: true, force: true, maxRetries: 3 });
});
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(130));

/** @returns the directory of the built program. */
async function programOf(name, directory) {
  // npm runs scripts in the root of the repository; INIT_CWD is the directory of the user.
  const given = resolve(process.env.INIT_CWD ?? '.', name);
  if (existsSync(join(given, 'bin/vedette.mjs'))) return given;
  mkdirSync(directory);
  await buildCommit(COMMITS.get(name) ?? name, directory);
  return directory;
}

const names = process.argv.length > 2 ? process.argv.slice(2) : [...RELEASES.keys()];
// The builds run side by side. They end before the first cluster starts, because it needs a quiet machine.
const [first, ...programs] = await Promise.allSettled(
  [FIRST[0], ...names].map((name, at) => programOf(name, join(work, `program-${at}`))),
);
let [passed, failed] = [0, 0];
for (const [at, name] of names.entries()) {
  const check = (what, isMet, evidence = '') => {
    console.log(isMet ? `✔ ${name}: ${what}` : `✘ ${name}: ${what}\n${evidence}`.trim());
    if (isMet) passed++;
    else failed++;
  };
  const unbuilt = [programs[at], first].find(({ status }) => status === 'rejected');
  if (unbuilt !== undefined) check('the releases are built', false, unbuilt.reason.message);
  else
    await upgradeCluster(programs[at].value, first.value, join(work, `cluster-${at}`), check, at === 0).catch((error) =>
      check('the upgrade runs to its end', false, error.stack),
    );
  await killAll();
}
console.log(`${passed} passed, ${failed} failed`);
process.exitCode = failed === 0 ? 0 : 1;
