// level: slow
// What a process loads and holds, as bin/vedette starts it.
import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDirectory } from '../../support/temp.ts';

/** Runs the program after `code`. */
function runAfter(code: string, args: readonly string[], home = '.') {
  const NODE_OPTIONS = `--import=data:text/javascript,${encodeURIComponent(code)}`;
  return spawnSync(`${home}/bin/vedette`, args, {
    encoding: 'utf8',
    env: { ...process.env, NODE_OPTIONS, VEDETTE_STACK: '1' },
  });
}

/** The sources of the files that a command has loaded. */
function sourcesOf(...args: string[]): string {
  const code = `import { createRequire } from 'node:module';
    process.on('exit', () => console.error(Object.keys(createRequire('/').cache).join('\\n')));`;
  const { status, stderr } = runAfter(code, args);
  assert.is(status, 0, stderr);
  const files = stderr.trim().split('\n');
  return files.map((file) => (existsSync(`${file}.map`) ? readFileSync(`${file}.map`, 'utf8') : file)).join();
}

test('the list of commands loads none of them, and an agent loads no code of a broker', () => {
  const [help, agent] = [sourcesOf('--help'), sourcesOf('agent', '--help')];
  assert.match(help, 'src/cli/summaries.ts');
  for (const part of ['cli/ask/hosts.ts', 'cli/run/broker/broker.ts', 'grpc-js', 'gen/proto'])
    assert.not.match(help, part);
  assert.match(agent, 'src/cli/run/agent/agent.ts');
  for (const part of ['actors/cluster/raft/', 'node_modules/zod/', 're2js', 'lezer']) assert.not.match(agent, part);
});

test('the command cluster loads no code of a broker', () => {
  const sources = sourcesOf('cluster', '--help');
  assert.match(sources, 'cluster-tables.ts');
  for (const part of ['actors/cluster/raft/', 'rules/built-in.ts', 'lezer']) assert.not.match(sources, part);
});

test('agents and brokers say why their addon cannot be loaded, but nothing if it is turned off', () => {
  const damaged = join(tempDirectory('addon'), 'vedette.node');
  writeFileSync(damaged, 'not a library');
  const logOf = (addon: string, args: readonly string[]) =>
    runAfter(`process.env.VEDETTE_NATIVE = ${JSON.stringify(addon)};`, args).stderr;
  // The wrong flags end the processes before they do anything.
  for (const args of [
    ['agent', '--brokers', '127.0.0.1:1', '--interval', 'never'],
    ['broker', '--id', 'b1', '--data', tempDirectory('data'), '--grpc', 'a b', '--http', 'a b'],
  ]) {
    assert.match(
      logOf(damaged, args),
      /WARN +the native addon \S+vedette.node cannot be loaded: .*Install vedette again/,
    );
    assert.not.match(logOf('0', args), 'addon');
  }
});

test('the files of the bundle export plain properties, which V8 can inline', () => {
  const files = readdirSync('dist/bundle').filter((name) => name.endsWith('.cjs'));
  const code = files.map((name) => readFileSync(join('dist/bundle', name), 'utf8')).join();
  const getters = code.split('Object.defineProperty(exports,').length - 1;
  assert.ok(getters < files.length / 2, `${files.length} files have ${getters} getters`);
});

test('V8 accepts the saved bytecode of a command, and that of a server', () => {
  const code = `import { Script } from 'node:vm';
    const { runInThisContext } = Script.prototype;
    Script.prototype.runInThisContext = function () {
      console.error(this.cachedDataRejected === false ? 'accepted' : 'missing or refused');
      return runInThisContext.call(this);
    };`;
  for (const command of ['cluster', 'broker']) {
    const { stderr } = runAfter(code, [command, '--help']);
    assert.equal([...new Set(stderr.trim().split('\n'))], ['accepted'], command);
  }
});

test('a stack trace names functions and their places in the source code, wherever the program is', () => {
  const home = join(tempDirectory('bundle'), 'my programs (old)');
  for (const path of ['bin', 'package.json', 'dist/bundle']) cpSync(path, join(home, path), { recursive: true });
  const { stderr } = runAfter(`String.prototype.padEnd = () => null.x;`, ['--help'], home);
  const [, file, line] = /\n +at overview \((.*):(\d+):\d+\)\n/.exec(stderr) ?? [];
  assert.is(file, join(home, 'src/cli/main.ts'), stderr);
  assert.match(readFileSync('src/cli/main.ts', 'utf8').split('\n')[Number(line) - 1] ?? '', 'SUMMARIES');

  // This file comes from the code cache, which was made in another folder.
  const cached = runAfter('', ['cluster', 'nonsense'], home).stderr;
  const source = 'src/cli/manage/cluster/cluster.ts';
  const [, cachedFile, cachedLine] = /\n +at actionOf \((.*):(\d+):\d+\)\n/.exec(cached) ?? [];
  assert.is(cachedFile, join(home, source), cached);
  assert.match(readFileSync(source, 'utf8').split('\n')[Number(cachedLine) - 1] ?? '', 'findAction(');
});

/** Runs `story` in a process that sizes its heap, and returns its result. There, `live` takes processor time and makes garbage. */
function withSizedHeap(story: string, semiSpaceMiB: number) {
  const built = pathToFileURL(resolve('dist/src')).href;
  const program = `
    import { setImmediate } from 'node:timers/promises';
    import { getHeapSpaceStatistics } from 'node:v8';
    import { sizeHeapByLoad } from '${built}/cli/common/process/heap-growth.js';
    import { createVirtualClock } from '${built}/streams/time/virtual-clock.js';
    const clock = createVirtualClock();
    let usedMs = 0;
    process.cpuUsage = () => ({ user: 1000 * usedMs, system: 0 });
    sizeHeapByLoad(clock);
    const kept = new Array(100_000);
    const sizeOf = (name) => getHeapSpaceStatistics().find((space) => space.space_name === name).space_size / 2 ** 20;
    async function live(seconds, cores, objects = 2_000_000) {
      let oldPeak = 0;
      for (let second = 0; second < seconds; second++) {
        usedMs += 1000 * cores;
        clock.advance(1000);
        for (let at = 0; at < objects; at++) kept[at % kept.length] = { at };
        oldPeak = Math.max(oldPeak, sizeOf('old_space'));
        // Node.js reports collections a few turns later.
        for (let turn = 0; turn < 3; turn++) await setImmediate();
      }
      return { young: sizeOf('new_space'), oldPeak };
    }
    console.log(JSON.stringify(await (async () => { ${story} })()));`;
  // With one thread, the load of the machine does not change when a collection ends.
  const v8Flags = [`--max-semi-space-size=${semiSpaceMiB}`, '--single-threaded-gc', '--no-incremental-marking'];
  const flags = [...v8Flags, '--input-type=module', '--eval', program];
  const { stdout, stderr } = spawnSync(process.execPath, flags, { encoding: 'utf8' });
  assert.is(stderr, '');
  return JSON.parse(stdout);
}

test('the young generation stays small until the process is busy and makes much garbage', () => {
  const story = `
    const idle = await live(2, 0.03);
    const duringQuery = await live(1, 1);
    const afterQuery = await live(2, 0.03);
    const withLittleGarbage = await live(60, 0.5, 10_000);
    return { small: [idle, duringQuery, afterQuery, withLittleGarbage], busy: await live(6, 0.5) };`;
  const { small, busy } = withSizedHeap(story, 32);
  for (const { young } of small) assert.ok(young <= 4, JSON.stringify(small));
  assert.ok(busy.young >= 32, JSON.stringify(busy));
});

test('the old generation gets room while the process is busy, and gives it back afterwards', () => {
  const story = `
    globalThis.state = Array.from({ length: 500_000 }, (_, at) => ({ at }));
    await live(30, 0.03, 100_000);
    const idle = await live(20, 0.03, 100_000);
    const busy = await live(50, 0.5, 100_000);
    await live(40, 0.03, 100_000);
    return { idle, busy, idleAgain: await live(20, 0.03, 100_000) };`;
  const sizes = withSizedHeap(story, 1);
  assert.ok(sizes.busy.oldPeak > 1.5 * sizes.idle.oldPeak, JSON.stringify(sizes));
  assert.ok(sizes.busy.oldPeak > 1.5 * sizes.idleAgain.oldPeak, JSON.stringify(sizes));
});

test('a process makes baseline code only while it is busy, or must be quick', () => {
  const built = pathToFileURL(resolve('dist/src')).href;
  const program = `
    import { compileOnlyWhileBusy } from '${built}/cli/common/process/baseline-code.js';
    import { createVirtualClock } from '${built}/streams/time/virtual-clock.js';
    const clock = createVirtualClock();
    let usedMs = 0;
    let mustBeQuick = false;
    process.cpuUsage = () => ({ user: 1000 * usedMs, system: 0 });
    compileOnlyWhileBusy(clock, () => mustBeQuick);
    function compilesAfter(cores) {
      for (let second = 0; second < 10; second++) {
        usedMs += 1000 * cores;
        clock.advance(1000);
      }
      const fresh = new Function('n', 'return n + ' + usedMs);
      for (let call = 0; call < 100_000; call++) fresh(call);
      return %ActiveTierIsSparkplug(fresh);
    }
    const seen = [0.02, 0.5, 0.02].map(compilesAfter);
    mustBeQuick = true;
    console.log(...seen, compilesAfter(0.02));`;
  const v8Flags = ['--allow-natives-syntax', '--no-opt', '--no-maglev', '--no-baseline-batch-compilation'];
  const flags = [...v8Flags, '--input-type=module', '--eval', program];
  const { stdout, stderr } = spawnSync(process.execPath, flags, { encoding: 'utf8' });
  assert.is(stdout + stderr, 'false true false true\n');
});

test.run();
