// `npm run test:upgrade`: upgrades a cluster under load from the last release to this version, and prints each step. test/upgrade
// does the same in CI. The last line is `N passed, N failed`, and the exit code is 1 if any check has failed.
//
//   npm run test:upgrade -- COMMIT      starts from this tag or commit
//   npm run test:upgrade -- DIRECTORY   starts from this built checkout
import { RELEASES } from './upgrade-build.mjs';
import { upgradeFrom } from './upgrade-run.mjs';
import { setUp } from './setup.mjs';

setUp('start');

for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(130));

const [LAST] = RELEASES.keys();
const name = process.argv[2] ?? LAST;
if (name !== LAST && /^-|^\d+\.[\d.]*$/.test(name)) {
  if (name !== '--help') console.error(`✘ ${name} is not the last release`);
  console.error(`usage: npm run test:upgrade -- [${LAST} | COMMIT | DIRECTORY]`);
  process.exit(name === '--help' ? 0 : 2);
}
const checks = await upgradeFrom(name);
const failed = checks.filter(({ isMet }) => !isMet).length;
console.log(`${checks.length - failed} passed, ${failed} failed`);
process.exitCode = failed === 0 ? 0 : 1;
