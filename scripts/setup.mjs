// `npm run setup`: installs and builds what is missing or out of date. setup/steps.mjs lists the steps.
//
//   npm run setup                      everything
//   npm run setup -- pages native      these steps, and those that they need
//   npm run setup -- --force pages     also if nothing has changed
//
// This file runs on old versions of Node.js, so that it can ask for a newer one. So must the scripts that import it, up to their call of `setUp`.
import { spawnSync } from 'child_process';
import { dirname, join } from 'path';
import { fileURLToPath } from 'url';

const thisFile = fileURLToPath(import.meta.url);

/** rolldown and Vite need these versions. The built program needs only the one in `engines` of package.json. */
export function canBuild() {
  const version = process.versions.node.split('.').map(Number);
  const major = version[0];
  const minor = version[1];
  return (major === 20 && minor >= 19) || (major === 22 && minor >= 12) || major > 22;
}

export function checkNode() {
  if (canBuild()) return;
  process.stderr.write(
    '✘ To build vedette, you need Node.js 22.12 or newer, or 20.19 or a later 20. This is ' +
      process.versions.node +
      '.\n  Get it from https://nodejs.org/, from your distribution, or with nvm (nvm install 24). Then run the same command again.\n',
  );
  process.exit(1);
}

/** Ends the process if a step fails. @param args the names of steps, as on the command line. */
export function setUp(...args) {
  checkNode();
  const main = join(dirname(thisFile), 'setup', 'main.mjs');
  const { status } = spawnSync(process.execPath, [main].concat(args), { stdio: ['ignore', 'inherit', 'inherit'] });
  if (status !== 0) process.exit(status || 1);
}

if (process.argv[1] === thisFile) setUp(...process.argv.slice(2));
