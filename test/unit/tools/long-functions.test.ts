// level: slow
// scripts/long-functions.mjs refuses new functions of more than 100 lines, and lets the list of exceptions only shrink.
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDirectory } from '../../support/temp.ts';

const functionOf = (name: string, lines: number) => `export function ${name}() {\n${'  f();\n'.repeat(lines - 2)}}\n`;

/** A repository whose list has the function `old`. */
function repository() {
  const root = tempDirectory('long-functions');
  const git = (...args: string[]) =>
    execFileSync('git', ['-c', 'user.name=a', '-c', 'user.email=a@example.org', ...args], { cwd: root, stdio: 'pipe' });
  const write = (code: string, list: string) => {
    writeFileSync(join(root, 'a.ts'), code);
    writeFileSync(join(root, 'scripts/long-functions.txt'), list);
    git('add', '.');
    git('commit', '--allow-empty', '--no-gpg-sign', '-m', 'a');
  };
  mkdirSync(join(root, 'scripts'));
  git('init');
  write(functionOf('old', 150), 'a.ts old 150\n');
  return (code: string, list: string) => {
    write(code, list);
    return spawnSync(process.execPath, ['scripts/long-functions.mjs', root], { encoding: 'utf8' });
  };
}

test('a new function may have 100 lines, but not 101, even if it is put on the list', () => {
  const check = repository();
  const old = functionOf('old', 150);
  assert.is(check(old + functionOf('fresh', 100), 'a.ts old 150\n').status, 0);
  const tooLong = check(old + functionOf('fresh', 101), 'a.ts old 150\n');
  assert.is(tooLong.status, 1);
  assert.match(tooLong.stderr, /a\.ts:151 .*`fresh` has too many lines \(101\)/);
  const listed = check(old + functionOf('fresh', 101), 'a.ts old 150\na.ts fresh 101\n');
  assert.is(listed.status, 1);
  assert.match(listed.stderr, '"a.ts fresh" was added, but the list may only shrink');
});

test('a listed function may not grow, even if the list says so', () => {
  const check = repository();
  assert.match(check(functionOf('old', 151), 'a.ts old 150\n').stderr, 'a.ts old has grown from 150 to 151 lines');
  assert.match(check(functionOf('old', 151), 'a.ts old 151\n').stderr, '"a.ts old" had 150 lines, and may not grow');
});

test('a listed function that loses lines does not get them back', () => {
  const check = repository();
  assert.match(check(functionOf('old', 140), 'a.ts old 150\n').stderr, '"a.ts old" has 140 lines now');
  assert.is(check(functionOf('old', 140), 'a.ts old 140\n').status, 0);
  assert.is(check(functionOf('old', 150), 'a.ts old 150\n').status, 1);
});

test('a function that has become short must leave the list', () => {
  const check = repository();
  assert.match(
    check(functionOf('old', 90), 'a.ts old 150\n').stderr,
    '"a.ts old" is short now, or gone: remove this line',
  );
  assert.is(check(functionOf('old', 90), '').status, 0);
});

test.run();
