// A checkout says at once when its Node.js cannot build it.
import { spawnSync } from 'node:child_process';
import { test } from 'uvu';
import * as assert from 'uvu/assert';

function runWith(version: string, args: string[], command = 'run') {
  const pretend = `data:text/javascript,Object.defineProperty(process.versions, 'node', { value: '${version}' })`;
  const env = { ...process.env, npm_command: command };
  return spawnSync(process.execPath, ['--import', pretend, ...args], { encoding: 'utf8', env });
}

for (const [version, script] of [
  ['18.20.4', 'scripts/setup.mjs'],
  ['20.18.3', 'scripts/start.mjs'],
  ['21.7.3', 'scripts/prepare.mjs'],
  ['22.11.0', 'scripts/test.mjs'],
] as const)
  test(`${script} refuses Node.js ${version}, and names the versions that work`, () => {
    const { status, stderr } = runWith(version, [script]);
    assert.is(status, 1);
    assert.match(stderr, `you need Node.js 22.12 or newer, or 20.19 or a later 20. This is ${version}.`);
  });

test('the oldest versions that it names, and newer ones, are accepted', () => {
  for (const version of ['20.19.0', '22.12.0', '24.0.0'])
    assert.match(runWith(version, ['scripts/test.mjs', '--help']).stderr, /^usage:/);
});

test('npx, which would hide a refusal, goes on to the program', () => {
  assert.is(runWith('22.11.0', ['scripts/prepare.mjs'], 'exec').status, 0);
});

test.run();
