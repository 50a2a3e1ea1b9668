// `npm run test:upgrade`: upgrades a cluster under load from each of the last two releases to this version, and prints each step. The files in
// test/upgrade do the same in CI. The last line is `N passed, N failed`, and the exit code is 1 if any check has failed.
//
//   npm run test:upgrade -- 0.4.0       starts only from this release
//   npm run test:upgrade -- COMMIT      starts from this tag or commit
//   npm run test:upgrade -- DIRECTORY   starts from this built checkout
import { RELEASES } from './upgrade-build.mjs';
import { upgradeFrom } from './upgrade-run.mjs';
import { setUp } from './setup.mjs';

setUp('start');

for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(130));

const LAST_TWO = [...RELEASES.keys()].slice(0, 2);
const names = process.argv.length > 2 ? process.argv.slice(2) : LAST_TWO;
const wrong = names.find((name) => /^-|^\d+\.[\d.]*$/.test(name) && !RELEASES.has(name));
if (wrong !== undefined) {
  if (wrong !== '--help') console.error(`✘ ${wrong} is no release`);
  console.error(`usage: npm run test:upgrade -- [${LAST_TWO.join(' | ')} | COMMIT | DIRECTORY]…`);
  process.exit(wrong === '--help' ? 0 : 2);
}
const checks = [];
for (const name of names) checks.push(...(await upgradeFrom(name)));
const failed = checks.filter(({ isMet }) => !isMet).length;
console.log(`${checks.length - failed} passed, ${failed} failed`);
process.exitCode = failed === 0 ? 0 : 1;
