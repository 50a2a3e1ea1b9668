// The table of a scenario that runs once for each choice, with made-up reports.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { casesText } from '../../../scenarios/engine/batch/cases.ts';
import type { Report } from '../../../scenarios/engine/run/report.ts';

const PASSED = { verdict: 'passed', expectations: [], faults: [], noMajority: [], stoppedShards: [], warnings: [] };
const expectations = [
  { expectation: 'available: 1', isMet: false, evidence: 'the slowest after 4 s\nhost-1 was late' },
];

test('the table counts every case once, and says why one has failed that stops no shard', () => {
  const reports = [
    { ...PASSED, case: 'a' },
    { ...PASSED, case: 'b', verdict: 'failed', expectations, stoppedShards: [{ shard: 'shard-0' }] },
    { ...PASSED, case: 'c', verdict: 'failed', expectations },
    { ...PASSED, case: 'd', verdict: 'invalid' },
    { ...PASSED, case: 'e', stoppedShards: [{ shard: 'shard-0' }] },
  ];
  const lines = casesText('title', 'pair', reports as unknown as Report[], (text) => text).split('\n');
  assert.is(lines[3], '  ✘ c  failed   every majority is alive; missed `available: 1`: the slowest after 4 s');
  assert.is(lines.at(-1), '2 of 5 pairs stop a shard; of the others, 1 passed, 1 failed, 1 proved nothing');
});

test.run();
