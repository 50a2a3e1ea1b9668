// `npm run native:sanitize` runs the addon's tests with AddressSanitizer and UndefinedBehaviorSanitizer.
import './setup.mjs';
import { spawnSync } from 'node:child_process';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { compileAddon, findCompiler } from './native.mjs';

const root = dirname(dirname(fileURLToPath(import.meta.url)));
const addon = 'dist/native/sanitized.node';
const tests = ['blocks', 'columns', 'crc32c', 'node-disk', 'reduce', 'snappy'];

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
const problem = compileAddon(compiler, addon, ['-O1', '-g', '-fno-omit-frame-pointer'].concat(sanitizers));
if (problem !== null) fail(problem);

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
const runs = tests.map((name) => [name, `test/unit/${name}.test.ts`]);
runs.push(['fuzzed blocks', 'dist/test/fuzz/main.js', 'blocks', '--inputs=25000', '--jobs=1']);
for (const [name, ...command] of runs) {
  const run = spawnSync(process.execPath, ['--import', 'tsx', ...command], { cwd: root, env, encoding: 'utf8' });
  if (run.status !== 0) fail(`${name}\n${run.stdout}${run.stderr}`);
  process.stdout.write(`✔ ${name}\n`);
}
