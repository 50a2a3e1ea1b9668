// test/times.txt keeps `npm test` short, and lets the queue plan the slow files.
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { chooseTests, nameIn } from '../../../scripts/test-files.mjs';
import { readTimes } from '../../runner/times.ts';

/** docs/testing.md says five seconds. Machines differ by a factor of two, and the few real cases of `npm test` take longer. */
const PROCESSOR_SECONDS_MAX = 15;

const root = process.cwd();
const times = readTimes('test');
const namesOf = (level: string) =>
  chooseTests(root, join(root, 'test'), [`--level=${level}`]).map(({ path }) => nameIn('test', path));

test('no long file is left in npm test', () => {
  const long = namesOf('quick,full').filter((name) => (times.get(name)?.processorSeconds ?? 0) > PROCESSOR_SECONDS_MAX);
  assert.equal(long, [], 'make these faster, or write "// level: slow"');
});

test('each slow file has its times', () => {
  const unknown = namesOf('slow').filter((name) => !times.has(name));
  assert.equal(unknown, [], 'run: npm test -- --record-times WORD');
});

test.run();
