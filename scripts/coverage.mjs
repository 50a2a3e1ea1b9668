// `npm run coverage`: runs the tests and prints how much of src they cover. Details for each line are in coverage/lcov.info. Words after `--`
// select test files, as for `npm test`.
import { spawn } from 'node:child_process';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { setUp } from './setup.mjs';

setUp('tools');

const root = dirname(dirname(fileURLToPath(import.meta.url)));
const options = ['--include=src', '--reporter=text-summary', '--reporter=lcovonly'];
// Each test process writes megabytes, so the results are merged one by one.
const c8 = [fileURLToPath(import.meta.resolve('c8/bin/c8.js')), '--merge-async'].concat(options);
const tests = [process.execPath, join(root, 'scripts/test.mjs')].concat(process.argv.slice(2));

const child = spawn(process.execPath, c8.concat(tests), { cwd: root, stdio: 'inherit' });
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => child.kill(signal));
child.on('exit', (code) => process.exit(code ?? 1));
