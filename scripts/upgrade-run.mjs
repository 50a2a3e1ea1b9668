// Runs one upgrade (upgrade-cluster.mjs), for `npm run test:upgrade` and for test/upgrade.
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { builtRelease } from './upgrade-build.mjs';
import { upgradeCluster } from './upgrade-cluster.mjs';
import { killAll } from './upgrade-processes.mjs';

const work = mkdtempSync(join(tmpdir(), 'vedette-upgrade-'));
process.on('exit', () => {
  void killAll();
  rmSync(work, { recursive: true, force: true, maxRetries: 3 });
});

/** @returns the directory of the built program. */
async function programOf(name) {
  // npm runs scripts in the root of the repository; INIT_CWD is the directory of the user.
  const given = resolve(process.env.INIT_CWD ?? '.', name);
  return existsSync(join(given, 'bin/vedette.mjs')) ? given : builtRelease(name);
}

/** Prints each check when it is made, and returns all. @param name a version, a tag, a commit, or the directory of a built checkout. */
export async function upgradeFrom(name) {
  const checks = [];
  function check(claim, isMet, evidence = '') {
    console.log(isMet ? `✔ ${name}: ${claim}` : `✘ ${name}: ${claim}\n${evidence}`.trim());
    checks.push({ claim, isMet, evidence });
  }
  try {
    await upgradeCluster(await programOf(name), mkdtempSync(join(work, 'cluster-')), check);
  } catch (error) {
    check('the upgrade runs to its end', false, error.stack);
  }
  await killAll();
  return checks;
}
