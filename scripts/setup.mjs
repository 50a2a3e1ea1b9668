// Sets up everything that is missing or out of date: dependencies, generated messages, the tables of services, the native addon, the program
// and the web pages. If nothing has changed, it only compares file times.
//
// It has no dependencies, and runs on old versions of Node, so that it can ask for a newer one. It does not need git, so that it works in an
// unpacked archive, too.
//
// `node scripts/setup.mjs` sets up everything. `node scripts/setup.mjs generate native` repeats the given steps.
import { spawnSync } from 'child_process';
import { createHash } from 'crypto';
import fs from 'fs';
import { dirname, join } from 'path';
import { fileURLToPath } from 'url';
import { compileAddon, findCompiler } from './native.mjs';
import { SHARED_WITH_PAGES } from './shared-with-pages.mjs';

const root = dirname(dirname(fileURLToPath(import.meta.url)));
const stamps = join(root, 'node_modules', '.cache', 'vedette');
/** False if this file is imported by `npm start` or `npm test`, whose arguments are not for this script. */
const isMain = process.argv[1] !== undefined && process.argv[1].endsWith(join('scripts', 'setup.mjs'));
const forced = isMain ? process.argv.slice(2) : [];

function say(line) {
  process.stderr.write(line + '\n');
}

/** Checks the version of Node against `engines` in package.json. */
function checkNode() {
  const least = JSON.parse(fs.readFileSync(join(root, 'package.json'), 'utf8')).engines.node.replace('>=', '');
  const required = least.split('.').map(Number);
  const found = process.versions.node.split('.').map(Number);
  if (found[0] > required[0] || (found[0] === required[0] && found[1] >= required[1])) return;
  say('vedette needs Node ' + least + ' or newer; this is ' + process.version + '.');
  say('Install a newer one: from https://nodejs.org/, from your distribution, or with nvm (nvm install 22).');
  process.exit(1);
}

/** A hash of the names, sizes and times of all files below the given paths. */
function fingerprint(paths) {
  const hash = createHash('sha256').update(process.platform + ' ' + process.arch + '\n');
  const add = (path) => {
    const stats = fs.statSync(path);
    if (stats.isDirectory()) for (const name of fs.readdirSync(path).sort()) add(join(path, name));
    else hash.update(path.slice(root.length) + ':' + stats.size + ':' + stats.mtimeMs + '\n');
  };
  for (const path of paths) if (fs.existsSync(join(root, path))) add(join(root, path));
  return hash.digest('hex');
}

const isSelected = (name) => forced.length === 0 || forced.indexOf(name) >= 0;

/** The fingerprint of the inputs when a step last ran. */
function stampOf(name) {
  const stamp = join(stamps, name);
  return fs.existsSync(stamp) ? fs.readFileSync(stamp, 'utf8') : '';
}

function run(command, args, variables) {
  return spawnSync(command, args, {
    cwd: root,
    env: Object.assign({}, process.env, variables),
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'pipe'],
    maxBuffer: 64 * 1024 * 1024,
  });
}

/** Runs a step if its inputs have changed. If it fails, prints its output and exits. */
function step(name, what, inputs, outputs, act) {
  if (!isSelected(name)) return;
  const current = fingerprint(inputs);
  const isThere = outputs.every((output) => fs.existsSync(join(root, output)));
  if (isThere && stampOf(name) === current && forced.indexOf(name) < 0) return;
  fs.rmSync(join(stamps, name), { force: true });
  timed(what, act);
  // If an output is still missing, the step is tried again next time.
  if (!outputs.every((output) => fs.existsSync(join(root, output)))) return;
  fs.mkdirSync(stamps, { recursive: true });
  fs.writeFileSync(join(stamps, name), current);
}

function timed(what, act) {
  const began = Date.now();
  if (process.stderr.isTTY) process.stderr.write('  ' + what + ' …');
  else if (act === install) say('  ' + what + ' …');
  const problem = act();
  const seconds = ((Date.now() - began) / 1000).toFixed(1) + ' s';
  if (process.stderr.isTTY) process.stderr.write('\r\x1b[2K');
  if (problem !== null) {
    say('✘ ' + what + ' failed after ' + seconds + '\n' + problem);
    process.exit(1);
  }
  say('✔ ' + what + ' (' + seconds + ')');
}

const failed = (result) => (result.error ? result.error.message : (result.stdout + result.stderr).trim());
const outcome = (result) => (result.status === 0 ? null : failed(result));

/** True if all packages in package-lock.json are installed. Packages for other platforms may be missing. */
function isInstalled() {
  const installedLock = join(root, 'node_modules', '.package-lock.json');
  if (!fs.existsSync(installedLock)) return false;
  const required = JSON.parse(fs.readFileSync(join(root, 'package-lock.json'), 'utf8')).packages;
  const found = JSON.parse(fs.readFileSync(installedLock, 'utf8')).packages;
  return Object.keys(required).every((path) => {
    if (path === '') return true;
    if (found[path] === undefined) return required[path].optional === true;
    if (!fs.existsSync(join(root, path, 'package.json'))) return false;
    return found[path].version === required[path].version && found[path].integrity === required[path].integrity;
  });
}

function install() {
  const npm = process.env.npm_execpath;
  // By default, npm waits more than a minute for a registry that does not respond.
  const retryFlags = ['--fetch-retry-mintimeout=1000', '--fetch-retry-maxtimeout=8000'];
  const args = ['ci', '--include=dev', '--no-audit', '--no-fund'].concat(retryFlags);
  // Use the running npm if there is one, and the one in PATH otherwise.
  const isNpm = npm !== undefined && /npm-cli\.[cm]?js$/.test(npm);
  // The first variable is for prepare.mjs. The others undo flags that were meant for an npm that has started this script.
  const variables = { VEDETTE_SETUP_IS_INSTALLING: '1', npm_config_global: 'false', npm_config_dry_run: 'false' };
  const result = isNpm ? run(process.execPath, [npm].concat(args), variables) : run('npm', args, variables);
  if (result.status === 0) return null;
  if (result.error && result.error.code === 'ENOENT')
    return 'npm is not on PATH. It comes with Node: https://nodejs.org/';
  const text = failed(result);
  const unreachable = /ENOTFOUND|EAI_AGAIN|ECONNREFUSED|ETIMEDOUT|ECONNRESET|EHOSTUNREACH|ENETUNREACH|network/.test(
    text,
  );
  const advice =
    'The package registry cannot be reached. Check the network and the proxy (npm config get proxy), or name a mirror:\n' +
    '  npm config set registry https://your.mirror.example/\nThen run the same command again.';
  return unreachable ? text + '\n\n' + advice : text;
}

function generate() {
  fs.mkdirSync(join(root, 'gen'), { recursive: true });
  const bin = join(root, 'node_modules', 'protobufjs-cli', 'bin');
  const places = ['proto/grpc/health/v1', 'proto/opentelemetry', 'proto/prometheus', 'proto/vedette/v1'];
  const files = [].concat(
    ...places.map((place) => fs.readdirSync(join(root, place)).map((name) => place + '/' + name)),
  );
  const flags = '-t static-module -w es6 --es6 --force-number --no-service --no-verify --no-delimited'.split(' ');
  const code = run(
    process.execPath,
    [join(bin, 'pbjs')].concat(flags, ['-p', 'proto', '-o', 'gen/proto.js'], files.sort()),
  );
  if (code.status !== 0) return failed(code);
  return outcome(run(process.execPath, [join(bin, 'pbts'), '-o', 'gen/proto.d.ts', 'gen/proto.js']));
}

const services = () => outcome(run(process.execPath, ['--import', 'tsx', 'scripts/services/main.ts']));

/** The addon is optional: without a compiler, slower TypeScript code is used instead. */
const native = (compiler) => compileAddon(compiler, 'dist/native/vedette.node', ['-O3']);

function nativeStep() {
  if (!isSelected('native')) return;
  const inputs = ['native', 'scripts/native.mjs'];
  const current = fingerprint(inputs);
  const output = join(root, 'dist/native/vedette.node');
  if (fs.existsSync(output) && stampOf('native') === current && forced.indexOf('native') < 0) return;
  const compiler = findCompiler();
  if (compiler === undefined) {
    say(
      '!! No C++ compiler: checksums, aggregates and Snappy run in TypeScript, several times slower, and writes are synced in two steps. Install g++ and run this again.',
    );
    return;
  }
  step('native', 'building the native addon', inputs, ['dist/native/vedette.node'], () => native(compiler));
}

/** Compiles and bundles the program. The generated messages are copied without comments and indentation, which saves 3 MB in each process. */
function program() {
  fs.mkdirSync(join(root, 'dist/gen'), { recursive: true });
  const messages = fs.readFileSync(join(root, 'gen/proto.js'), 'utf8');
  const short = messages.replace(/^\s*\/\*\*[\s\S]*?\*\/\n/gm, '').replace(/^ +/gm, '');
  fs.writeFileSync(join(root, 'dist/gen/proto.js'), short);
  return compile('tsconfig.build.json') || outcome(run(process.execPath, ['scripts/bundle.mjs']));
}

function compile(config) {
  return outcome(run(process.execPath, [join(root, 'node_modules/typescript/bin/tsc'), '-p', config]));
}

/** The tests get their own copy of the sources, because they also import files of the pages. Links lead to what is not compiled. */
function tests() {
  fs.mkdirSync(join(root, 'dist/tests'), { recursive: true });
  for (const name of ['gen', 'bundle']) {
    fs.rmSync(join(root, 'dist/tests', name), { force: true });
    fs.symlinkSync('../' + name, join(root, 'dist/tests', name));
  }
  return compile('tsconfig.test.json');
}

/** Only `npm test` needs this step. */
export function compileTests() {
  const sources = ['src', 'gen', 'scenarios', 'bench', 'test', 'web/src', 'lab', 'scripts', 'package-lock.json'];
  const settings = ['tsconfig.json', 'tsconfig.build.json', 'tsconfig.test.json'];
  withLock(() => step('tests', 'compiling the tests', sources.concat(settings), ['dist/tests/test'], tests));
}

function pages() {
  const vite = join(root, 'node_modules/vite/bin/vite.js');
  return outcome(run(process.execPath, [vite, 'build', '--config', 'web/vite.config.ts', '--logLevel', 'warn']));
}

/** Identifies a process by its id and start time, because ids are reused. */
function processName(pid) {
  try {
    const stat = fs.readFileSync('/proc/' + pid + '/stat', 'utf8');
    return pid + ' ' + stat.slice(stat.lastIndexOf(')') + 2).split(' ')[19];
  } catch {
    return String(pid);
  }
}

function isRunning(name) {
  const pid = Number(name.split(' ')[0]);
  try {
    process.kill(pid, 0);
  } catch (error) {
    return error.code === 'EPERM';
  }
  return processName(pid) === name;
}

/** Only one set-up can run at a time. A second one waits for the first. If the first has died, its lock is removed. */
function withLock(act) {
  const lock = join(root, '.setup.lock');
  const mine = lock + '.' + process.pid;
  fs.writeFileSync(mine, processName(process.pid));
  const take = () => {
    try {
      // Creating a link is atomic, so nobody can read an incomplete lock.
      fs.linkSync(mine, lock);
      return true;
    } catch (error) {
      if (error.code === 'EEXIST') return false;
      throw error;
    }
  };
  try {
    for (let waited = 0; !take(); waited++) {
      const holder = readOrEmpty(lock);
      if (holder !== '' && !isRunning(holder)) removeStaleLock(lock, holder);
      else if (waited === 0) say('  another set-up is running (process ' + holder.split(' ')[0] + '); waiting for it');
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 100);
    }
  } finally {
    fs.unlinkSync(mine);
  }
  const release = () => {
    if (readOrEmpty(lock) === processName(process.pid)) fs.rmSync(lock, { force: true });
  };
  process.on('exit', release);
  act();
  release();
}

/** Removes the lock only if `holder` still holds it. If two processes find the same dead holder, only one succeeds. */
function removeStaleLock(lock, holder) {
  const aside = lock + '.dead.' + process.pid;
  try {
    fs.renameSync(lock, aside);
    if (fs.readFileSync(aside, 'utf8') !== holder) fs.linkSync(aside, lock);
    fs.unlinkSync(aside);
  } catch {
    // Another process was faster.
  }
}

function readOrEmpty(path) {
  try {
    return fs.readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}

checkNode();
const unknown = forced.find(
  (name) => ['generate', 'services', 'native', 'program', 'types', 'pages'].indexOf(name) < 0,
);
if (unknown !== undefined) {
  say('setup: unknown step ' + unknown + '; the steps are: generate services native program types pages');
  process.exit(2);
}
withLock(() => {
  if (!isInstalled()) timed('installing dependencies', install);
  const tools = ['package-lock.json', 'scripts/setup.mjs'];
  step('generate', 'generating messages', ['proto'].concat(tools), ['gen/proto.js', 'gen/proto.d.ts'], generate);
  const described = ['services', 'scripts/services'].concat(tools);
  step('services', 'checking the services', described, ['gen/services/charts.ts'], services);
  nativeStep();
  const sources = ['src', 'scenarios/engine', 'bench', 'test/fuzz', 'proto', 'tsconfig.json', 'tsconfig.build.json'];
  step(
    'program',
    'compiling',
    sources.concat(tools, 'gen/services', 'scripts/bundle.mjs'),
    ['dist/src/cli/main.js', 'dist/bundle/main.cjs'],
    program,
  );
  const client = ['src/client', 'src/actors/api/table', 'tsconfig.client.json'].concat(tools);
  step('types', "writing the client's types", client, ['dist/src/client/node.d.ts'], () =>
    compile('tsconfig.client.json'),
  );
  const web = ['web', 'docs', 'CHANGELOG.md', 'src/client', 'src/core/protocols/wire-reader.ts'].concat(
    SHARED_WITH_PAGES,
  );
  step('pages', 'building the pages', web.concat(tools), ['dist/web/index.html'], pages);
});
