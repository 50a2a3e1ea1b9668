// level: slow
// watchdog: 180s
// compile: never
// sources: test/run.ts test/runner test/support/open-handles.ts scripts/test.mjs scripts/test-files.mjs
// Runs the test runner, as `npm test` has bundled it, on files that hang, crash, have no tests, or fail by chance.
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { readTimes } from '../../runner/times.ts';
import { readPassed } from '../../runner/unchanged.ts';
import { tempDirectory } from '../../support/temp.ts';
import { until } from '../../support/until.ts';

const test = suite('test runner');

const HEAD = "import { test } from 'uvu';\nimport * as assert from 'uvu/assert';\n";
const ONE = "test('a', () => {});\ntest.run();";

/** Runs these files, given as name and text. They are written inside the repository, so that they can import its packages. */
function run(files: Readonly<Record<string, string>>, ...args: string[]) {
  mkdirSync('dist', { recursive: true });
  const directory = mkdtempSync(join('dist', 'test-runner-'));
  mkdirSync(join(directory, 'sim'));
  try {
    for (const [name, text] of Object.entries(files))
      writeFileSync(join(directory, name.includes('.') ? name : `${name}.test.ts`), text);
    const words = ['dist/tests/run.js', `--in=${directory}`, ...args];
    const { status, stdout, stderr } = spawnSync(process.execPath, words, { encoding: 'utf8' });
    const last = stdout.trimEnd().split('\n').at(-1);
    return { status, stdout, stderr, last, times: readTimes(directory), passed: readPassed(directory) };
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

/** Test files with exactly one failure each: the text of the file, the expected message, and the number of tests that pass. */
const faults: Readonly<Record<string, [text: string, message: RegExp, passed: number]>> = {
  'a failing test': [`${HEAD}test('b', () => assert.is(1, 2));\n${ONE}`, /FAIL +"b"/, 1],
  'no test': [`${HEAD}test.run();`, /it registers no test/, 0],
  'a test that never runs': [`${HEAD}test('a', () => {});`, /test never runs/, 0],
  'a suite that never runs': [
    "import { suite } from 'uvu';\nconst ring = suite('ring');\nring('a', () => {});",
    /ring never runs: end the file with ring\.run\(\)/,
    0,
  ],
  // Built from parts, so that this file does not contain a skipped test itself.
  'tests left out': [`${HEAD}test${'.only'}('b', () => {});\n${ONE}`, /left out by \.only\(\)/, 0],
  'a crash before its tests': [`${HEAD}${ONE}\nthrow new Error('broken');`, /exit code 1 before its tests/, 0],
  'a crash after its tests': [
    `${HEAD}${ONE}\nprocess.on('exit', () => process.exit(3));`,
    /all tests passed, but the process ended with exit code 3/,
    1,
  ],
  'an exit during a test': [`${HEAD}test('b', () => process.exit(0));\n${ONE}`, /no test|before its tests/, 0],
  'an open server': [
    `// watchdog: 8s\n${HEAD}import { createServer } from 'node:net';\ncreateServer().listen(0, '127.0.0.1');\n${ONE}`,
    /still open: .*a server on .*127\.0\.0\.1[\s\S]*within \d s, although its tests had finished/,
    1,
  ],
  'a blocked thread': [
    `// watchdog: 8s\n${HEAD}test('b', () => {\n  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);\n});\n${ONE}`,
    /within \d s; it did not report its open handles, so its event loop is probably blocked/,
    0,
  ],
};

test('every kind of failure is detected, named and counted', () => {
  const { status, stdout, last } = run(
    Object.fromEntries(Object.entries(faults).map(([name, [text]]) => [name, text])),
  );
  for (const [name, [, message, passed]] of Object.entries(faults)) {
    const from = stdout.indexOf(`✘ ${name}.test.ts`);
    assert.ok(from >= 0, `${name}: ${stdout}`);
    const output = stdout.slice(from).split(/\n[✔✘] .*\.test\.ts /)[0] ?? '';
    assert.match(output, new RegExp(`${name}\\.test\\.ts +${passed} passed, 1 failed`));
    assert.match(output, message);
  }
  const passed = Object.values(faults).reduce((sum, fault) => sum + fault[2], 0);
  assert.is(last, `${passed} passed, ${Object.keys(faults).length} failed`);
  assert.is(status, 1);
});

test('passed tests are counted, and processes that a test file started are killed', async () => {
  const { status, stdout, last } = run({
    parent: `${HEAD}import { spawn } from 'node:child_process';\ntest('b', () => {\n  const child = spawn('sleep', ['600'], { stdio: 'inherit' });\n  child.unref();\n  console.log('\\n# pid', child.pid);\n});\n${ONE}`,
    single: `${HEAD}${ONE}`,
  });
  assert.is(last, '3 passed, 0 failed');
  assert.is(status, 0);
  const pid = Number(/# pid (\d+)/.exec(stdout)?.[1]);
  assert.ok(pid > 0, stdout);
  const stat = () => readFile(`/proc/${pid}/stat`, 'utf8').catch(() => '');
  await until('the process is gone or a zombie', async () => /^$| Z /.test(await stat()));
});

test('slow files run only if their level is asked for, or if a word matches no others', () => {
  const files = {
    'raft-one': `${HEAD}${ONE}`,
    'raft-more': `// level: full\n${HEAD}${ONE}`,
    'raft-many': `// level: slow\n${HEAD}${ONE}`,
  };
  const ran = (...args: string[]) => [...run(files, ...args).stdout.matchAll(/✔ raft-(\w+)/g)].map(([, name]) => name);
  assert.equal(ran().sort(), ['more', 'one']);
  assert.equal(ran('raft-').sort(), ['more', 'one']);
  assert.equal(ran('raft-many'), ['many']);
  assert.equal(ran('--level=quick'), ['one']);
  assert.equal(ran('--level=slow'), ['many']);
});

test('a misspelt mark stops the run, so that no file is left out by it', () => {
  const { status, stderr } = run({ typo: `// level: long\n${HEAD}${ONE}` });
  assert.is(status, 1);
  assert.match(stderr, 'typo.test.ts: "// level: long" is no mark; write full or slow');
});

test('the last lines name what was left out, and how to run it', () => {
  const files = { one: `${HEAD}${ONE}`, 'one-slow': `// level: slow\n${HEAD}${ONE}` };
  assert.match(
    run(files).stdout,
    /Left out 1 file\.[\s\S]*npm test -- --level=all[\s\S]*\.ci\/run\n\n1 passed, 0 failed\n$/,
  );
  assert.match(run(files, 'one').stdout, 'Left out 1 file. To run all: npm test -- --level=all one\n');
  const all = run(files, '--level=all');
  assert.not.match(all.stdout, 'Left out');
  assert.is(all.last, '2 passed, 0 failed');
});

test('a file that needs a program must be slow, so that `npm test` installs nothing', () => {
  const { status, stderr } = run({ page: `// needs: chromium\n${HEAD}${ONE}` });
  assert.is(status, 1);
  assert.match(stderr, 'page.test.ts needs chromium, but `npm test` installs nothing; write "// level: slow"');
});

test('the file that may take longest starts first', () => {
  const files = {
    a: `${HEAD}${ONE}`,
    b: `// level: full\n${HEAD}${ONE}`,
    c: `// level: full\n// watchdog: 90s\n${HEAD}${ONE}`,
  };
  const order = [...run(files, '--jobs=1').stdout.matchAll(/✔ (\w)/g)].map(([, name]) => name);
  assert.equal(order, ['c', 'b', 'a']);
});

test('recorded times decide the order, before the guesses', () => {
  const files = { a: `${HEAD}${ONE}`, b: `// level: full\n${HEAD}${ONE}`, 'times.txt': ' 50.0  2.0  a.test.ts\n' };
  const order = [...run(files, '--jobs=1').stdout.matchAll(/✔ (\w)/g)].map(([, name]) => name);
  assert.equal(order, ['a', 'b']);
});

test('--record-times counts the processor time of children, also of one that nobody waits for, and forgets deleted files', () => {
  const busy = "while (process.cpuUsage().user < 3e6); console.log('done');";
  // The runner looks every two seconds.
  const leaves = `const child = spawn(process.execPath, ['-e', "${busy} setInterval(() => {}, 1000)"]);
await once(child.stdout, 'data');
await sleep(5000);
child.stdout.destroy(), child.stderr.destroy(), child.stdin.destroy(), child.unref();`;
  const imports = `import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';`;
  const files = {
    leaves: `${HEAD}${imports}\n${leaves}\n${ONE}`,
    parent: `${HEAD}${imports}\nspawnSync(process.execPath, ['-e', "${busy}"]);\n${ONE}`,
    other: `// level: slow\n${HEAD}${ONE}`,
    'times.txt': '9.0 1.0 other.test.ts\n9.0 1.0 deleted.test.ts\n',
  };
  const { times } = run(files, '--record-times');
  assert.equal([...times.keys()], ['leaves.test.ts', 'other.test.ts', 'parent.test.ts']);
  for (const name of ['leaves', 'parent']) assert.ok((times.get(`${name}.test.ts`)?.processorSeconds ?? 0) >= 3, name);
});

test('a file with sources runs until it has passed with them, after each change, and when a word selects it', () => {
  const folder = tempDirectory('sources');
  writeFileSync(join(folder, 'tool'), 'one');
  const tool = `// sources: ${relative('.', folder)}\n${HEAD}${ONE}`;
  const passed = `${run({ tool }).passed.get('tool.test.ts')}  tool.test.ts\n`;
  const files = { tool, 'passed.txt': passed };
  assert.match(run(files).stdout, 'it has passed with these sources: tool.test.ts\n0 passed, 0 failed');
  assert.is(run(files, 'tool').last, '1 passed, 0 failed');

  const broken = run({ ...files, tool: `${tool}\nprocess.exit(1);` });
  assert.is(broken.status, 1);
  assert.ok(passed.startsWith(broken.passed.get('tool.test.ts') ?? 'none'), 'a failure is not recorded');
  writeFileSync(join(folder, 'tool'), 'two');
  assert.is(run(files).last, '1 passed, 0 failed');
  rmSync(folder, { recursive: true });
  assert.match(run(files).stderr, folder);
});

test('a simulation that hangs beside other files is still ended', () => {
  const { stdout, last } = run({
    'sim/loop': `// watchdog: 2s\n${HEAD}setInterval(() => {}, 1000);\n${ONE}`,
    other: `${HEAD}${ONE}`,
  });
  assert.match(stdout, /✘ sim\/loop\.test\.ts[\s\S]*did not end within 2 s/);
  assert.match(last ?? '', /passed, 1 failed/);
});

const WITH_BROWSER = '// level: slow\n// needs: chromium\n';
const FAILS_ONCE = `${HEAD}import { existsSync, writeFileSync } from 'node:fs';
test('b', () => {
  const note = new URL(\`\${import.meta.url}.ran\`);
  const hasRun = existsSync(note);
  writeFileSync(note, '');
  assert.ok(hasRun);
});
${ONE}`;

test('with --retry, a file with a browser that passes its second run is named as flaky, and the run passes', () => {
  const chance = `${WITH_BROWSER}${FAILS_ONCE}`;
  const { status, stdout } = run({ chance, steady: `${HEAD}${ONE}` }, '--retry', '--level=all');
  assert.match(stdout, /\nflaky: chance\.test\.ts\n3 passed, 0 failed\n$/);
  assert.match(stdout, /\nfirst run of chance\.test\.ts: FAIL "b" Expected value to be truthy/);
  assert.is(status, 0);
  assert.is(run({ chance }, '--level=all').last, '1 passed, 1 failed');
});

test('files with only our own code and marked files get no second run, and a file that fails twice has failed', () => {
  const { status, stdout, last } = run(
    {
      crashes: `${WITH_BROWSER}// retry: never\n${FAILS_ONCE}`,
      ours: FAILS_ONCE,
      command: `// level: slow\n// needs: curl\n${FAILS_ONCE}`,
      broken: `${WITH_BROWSER}${HEAD}test('b', () => assert.is(1, 2));\n${ONE}`,
    },
    '--retry',
    '--level=all',
  );
  assert.match(stdout, '\nonce more, alone: broken.test.ts\n');
  assert.not.match(stdout, 'flaky: ');
  assert.match(stdout, /\nlast run of broken\.test\.ts: FAIL "b" Expected values to be strictly equal/);
  assert.is(last, '4 passed, 4 failed');
  assert.is(status, 1);
});

test('only a file that needs the registry gets the extra authorities', () => {
  const sees = (value: string) =>
    `${HEAD}test('a', () => assert.is(process.env.NODE_EXTRA_CA_CERTS, ${value}));\ntest.run();`;
  const files = { plain: sees('undefined'), installs: `// level: slow\n// needs: registry\n${sees("'/dev/null'")}` };
  process.env['NODE_EXTRA_CA_CERTS'] = '/dev/null';
  assert.is(run(files, '--level=all').last, '2 passed, 0 failed');
  delete process.env['NODE_EXTRA_CA_CERTS'];
});

test('npm test refuses a wrong option, and a word that matches nothing', () => {
  const refusal = (...args: string[]) => {
    const { status, stderr } = spawnSync(process.execPath, ['scripts/test.mjs', 'ports.test', ...args], {
      encoding: 'utf8',
    });
    assert.is(status, 2);
    return stderr;
  };
  assert.match(refusal('--level', 'all'), '--level is not understood\nusage: npm test');
  assert.match(refusal('--jobs=0'), '--jobs=0 is not understood');
  assert.match(refusal('nosuchword'), 'no test file matches nosuchword');
});

test('if no file matches the words, the run fails', () => {
  const { status, last } = run({});
  assert.is(last, '0 passed, 1 failed');
  assert.is(status, 1);
});

test.run();
