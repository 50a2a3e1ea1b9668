// scripts/packed-lines.mjs refuses new lines that pack several things.
import { spawnSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDirectory } from '../../support/temp.ts';

function check(lines: readonly string[], list = '') {
  const root = tempDirectory('packed');
  for (const folder of ['src', 'scripts']) mkdirSync(join(root, folder));
  writeFileSync(join(root, 'src/a.ts'), lines.join('\n'));
  writeFileSync(join(root, 'scripts/packed-lines.txt'), list);
  const { status, stderr } = spawnSync(process.execPath, ['scripts/packed-lines.mjs', root], { encoding: 'utf8' });
  return { status, stderr };
}

test('packed declarations, assignments and fields are named with their lines', () => {
  const { status, stderr } = check([
    'const [a, b] = [x[0], y];',
    'const fine = 1;',
    'if (fine) [a, b] = [1, 2];',
    'call({ ...{ a, b }, c });',
    'const glob = `logs/*.log`;',
    'const [c, d]: [C, D] = [x, y];',
    '/** A cast. */ const [e, f] = [x, y] as [E, F];',
  ]);
  assert.is(status, 1);
  assert.match(stderr, 'src/a.ts:1,3,4,6,7  5 packed, 0 allowed');
});

test('a swap, the parts of a computed list, and comments are fine', () => {
  const { status, stderr } = check([
    '[list[0], list[1]] = [list[1], list[0]];',
    '[a, b] = [\n  b,\n  a,\n];',
    'const [first] = [...names];',
    'const [low, high] = [a, b].sort();',
    'call({ ...(a && { a }) }); // not ...{ a }',
  ]);
  assert.is(status, 0, stderr);
});

test('a listed line may stay, and leaves the list when it is unpacked', () => {
  assert.is(check(['const [a, b] = [x, y];'], 'src/a.ts 1').status, 0);
  assert.match(check(['const a = x;'], 'src/a.ts 1').stderr, 'src/a.ts has 0 now: remove this line');
});

test.run();
