// `npm run native:sanitize` runs the addon's tests with AddressSanitizer and UndefinedBehaviorSanitizer.
import { spawnSync } from 'node:child_process';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { compileAddon, findCompiler } from './setup/native.mjs';
import { setUp } from './setup.mjs';
import { bundledName } from './test-files.mjs';

setUp('start', 'tests');

const root = dirname(dirname(fileURLToPath(import.meta.url)));
const addon = 'dist/native/sanitized.node';
const tests = ['storage/blocks', 'storage/columns', 'base/crc32c', 'base/node-disk', 'query/reduce'];

function fail(message) {
  process.stderr.write(`✘ ${message}\n`);
  process.exit(1);
}

if (process.platform !== 'linux') fail('the sanitizers only work on Linux');
const compiler = findCompiler();
if (compiler === undefined) {
  process.stdout.write('!! No C++ compiler: there is no addon to check.\n');
  process.exit(0);
}
const sanitizers = ['-fsanitize=address,undefined', '-fno-sanitize-recover=all'];
// The optimizer would take longer than the tests, and could remove a wrong access before it is checked.
const options = ['-O0', '-g1', '-fno-omit-frame-pointer', ...sanitizers];
await compileAddon(compiler, addon, options).catch((error) => fail(error.message));

const libraries = ['libasan.so', 'libubsan.so'].map((name) =>
  spawnSync(compiler, [`-print-file-name=${name}`], { encoding: 'utf8' }).stdout.trim(),
);
const env = Object.assign({}, process.env, {
  VEDETTE_NATIVE: join(root, addon),
  LD_PRELOAD: libraries.join(' '),
  // Node does not free everything at exit.
  ASAN_OPTIONS: 'detect_leaks=0',
  UBSAN_OPTIONS: 'print_stacktrace=1',
});
const runs = tests.map((name) => [name, `dist/tests/${bundledName(`unit/${name}.test.ts`)}`]);
runs.push(['fuzzed blocks', 'dist/test/fuzz/main.js', 'blocks', '--inputs=25000', '--jobs=1']);
for (const [name, ...command] of runs) {
  const run = spawnSync(process.execPath, command, { cwd: root, env, encoding: 'utf8' });
  if (run.status !== 0) fail(`${name}\n${run.stdout}${run.stderr}`);
  process.stdout.write(`✔ ${name}\n`);
}
