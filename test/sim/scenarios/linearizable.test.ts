// Tests the linearizability checker: it rejects a corpus of bad histories, accepts good ones, and agrees with a search through all orders.
import { readFileSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  describeContradiction,
  findContradiction,
  type Operation,
} from '../../../scenarios/engine/sim/checks/linearizable.ts';
import { packageRoot } from '../../../src/actors/base/stores/package-root.ts';
import { readHistories } from '../../support/histories.ts';
import { fc } from '../../support/fast-check.ts';

const readCorpus = (file: string) =>
  readHistories(readFileSync(new URL(`test/sim/scenarios/histories/${file}`, packageRoot), 'utf8'));
const [bad, good] = [readCorpus('bad.txt'), readCorpus('good.txt')];

for (const { name, operations } of bad)
  test(`rejects: ${name}`, () => {
    const contradiction = findContradiction(operations);
    assert.ok(contradiction, 'the history was accepted');
    assert.ok(contradiction.stuck.length > 0, describeContradiction(contradiction));
  });

for (const { name, operations } of good)
  test(`accepts: ${name}`, () => {
    const contradiction = findContradiction(operations);
    assert.is(contradiction === null ? null : describeContradiction(contradiction), null);
  });

test('the corpus is complete', () => {
  assert.ok(bad.length >= 20 && good.length >= 10);
  assert.ok([...bad, ...good].every(({ operations }) => operations.length > 0));
});

/** The definition: there is a valid order of all completed operations and some of the others. */
function isLinearizable(operations: readonly Operation[], value = 0): boolean {
  if (operations.every(({ end }) => end === Number.POSITIVE_INFINITY)) return true;
  const firstEnd = Math.min(...operations.map(({ end }) => end));
  return operations.some((next) => {
    if (next.call > firstEnd || (next.type === 'read' && next.value !== value)) return false;
    const others = operations.filter((other) => other !== next);
    return isLinearizable(others, next.type === 'write' ? next.value : value);
  });
}

const anOperation = fc.record({
  isWrite: fc.boolean(),
  seen: fc.nat(4),
  call: fc.nat(12),
  length: fc.nat(8),
  isUnknown: fc.boolean(),
});

test('the result equals that of a search through all orders', () => {
  let rejected = 0;
  const property = fc.property(fc.array(anOperation, { maxLength: 7 }), (all) => {
    let written = 0;
    const operations = all.map(({ isWrite, seen, call, length, isUnknown }): Operation => {
      const end = isWrite && isUnknown ? Number.POSITIVE_INFINITY : call + length;
      return { key: 0, type: isWrite ? 'write' : 'read', value: isWrite ? ++written : seen, call, end };
    });
    const expected = isLinearizable(operations);
    if (!expected) rejected++;
    return (findContradiction(operations) === null) === expected;
  });
  fc.assert(property, { numRuns: 3000, seed: 7 });
  assert.ok(rejected > 300, 'there were enough bad histories');
});

test('a long history with bursts and unknown outcomes is checked quickly', () => {
  const operations: Operation[] = [];
  for (let burst = 0; burst < 50; burst++) {
    const at = burst * 100;
    for (let n = 1; n <= 40; n++)
      operations.push({
        key: 0,
        type: 'write',
        value: burst * 40 + n,
        call: at + n,
        end: n % 9 === 0 ? Number.POSITIVE_INFINITY : at + 60,
      });
    for (const [n, seen] of [7, 20, 33].entries())
      operations.push({ key: 0, type: 'read', value: burst * 40 + seen, call: at + 42 + 5 * n, end: at + 44 + 5 * n });
  }
  const began = process.cpuUsage();
  assert.is(findContradiction(operations), null);
  const { user } = process.cpuUsage(began);
  assert.ok(user < 2_000_000, `${user} µs`);
});

test.run();
