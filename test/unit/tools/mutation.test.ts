// level: slow
// runs: in spare time
// compile: never
// The mutation of charts (`npm run mutate`), with a small chart.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { findCharts, lineOf } from '../../mutation/charts.ts';
import { describe, type Mutant, mutantsOf } from '../../mutation/mutants.ts';
import { createTestFinder } from '../../mutation/test-files.ts';
import { tryMutants, type Verdict, type Watcher } from '../../mutation/trial.ts';

const test = suite('mutation of charts');

test("the project's charts are found, each with its tests and the lines of its parts", async () => {
  const charts = await findCharts('.');
  const names = charts.map(({ name }) => name);
  for (const name of ['agent', 'broker', 'raft-machine', 'subscription']) assert.ok(names.includes(name), name);
  const testsOf = createTestFinder('.', () => 0);
  for (const found of charts) assert.ok(testsOf(found.file)[0]?.startsWith('test/unit/'), found.file);
  assert.is(testsOf('src/machines/broker.ts')[0], 'test/unit/broker/broker-chart.test.ts');

  const directory = mkdtempSync(join('dist', 'mutation-'));
  try {
    const file = join(directory, 'chart.ts');
    const text = [
      'x.createMachine({',
      '  on: { go: 1 },',
      '  states: {',
      '    a: {',
      '      on: {',
      "        'b.c': 1,",
    ];
    writeFileSync(file, text.join('\n'));
    const place = { file, exported: '' };
    const mutant = { path: ['a'], slot: 'on', key: 'b.c', index: 0, change: 'leaveOut', what: '' } as const;
    assert.is(lineOf('.', place, mutant), 6);
    assert.is(
      lineOf('.', place, { ...mutant, key: 'd' }),
      5,
      'a part that is not in the file has the nearest line above it',
    );
    assert.is(lineOf('.', place, { ...mutant, path: [], key: 'go' }), 2);
  } finally {
    rmSync(directory, { recursive: true });
  }
});

const LAMP = `import { setup } from 'xstate';
export const lamp = setup({ guards: { never: () => false } }).createMachine({
  id: 'lamp', initial: 'off',
  states: {
    off: { on: { start: 'on', unused: 'on', loop: { guard: 'never', target: 'spin' }, crash: 'on' } },
    on: {},
    spin: { always: 'spun' },
    spun: { always: 'spin' },
  },
});`;
const TESTS = `import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { initialTransition, transition } from 'xstate';
import { lamp } from './lamp.ts';
const after = (type) => transition(lamp, initialTransition(lamp)[0], { type })[0].value;
test('start', () => assert.is(after('start'), 'on'));
test('loop', () => assert.is(after('loop'), 'off'));
if (after('crash') !== 'on') process.exit(7);
test.run();`;

test('a mutation is found by a failed test, an endless loop or a crash', async () => {
  const directory = mkdtempSync(join('dist', 'mutation-'));
  try {
    writeFileSync(join(directory, 'lamp.ts'), LAMP);
    writeFileSync(join(directory, 'lamp.test.ts'), TESTS);
    const on = { start: 'on', unused: 'on', loop: { guard: 'never', target: 'spin' }, crash: 'on' };
    const mutants = mutantsOf({ states: { off: { on } } });
    const verdicts = new Map<string, Verdict>();
    const place = { file: join(directory, 'lamp.ts'), exported: 'lamp' };
    const watcher: Watcher<Mutant> = {
      judged: (mutant, verdict) => void verdicts.set(describe(mutant), verdict),
      took: () => {},
    };
    await tryMutants(place, join(directory, 'lamp.test.ts'), mutants, -1, watcher);
    assert.is(verdicts.size, 0, 'a slow file is skipped in this round');
    await tryMutants(place, join(directory, 'lamp.test.ts'), mutants, Number.POSITIVE_INFINITY, watcher);
    const noticedBy = [...verdicts].map(([what, verdict]) => [what, verdict.noticedBy]);
    assert.equal(noticedBy, [
      ['off, on start: transition to on left out', 'a failed test'],
      ['off, on unused: transition to on left out', null],
      ['off, on loop: transition to spin left out', null],
      ['off, on loop: guard never always true', 'a failed test'],
      ['off, on crash: transition to on left out', 'a process that ended'],
    ]);
    assert.match(verdicts.get('off, on start: transition to on left out')?.output ?? '', /FAIL.*"start"/);
    assert.match(verdicts.get('off, on loop: guard never always true')?.output ?? '', /[Ii]nfinite loop/);
  } finally {
    rmSync(directory, { recursive: true });
  }
});

test.run();
