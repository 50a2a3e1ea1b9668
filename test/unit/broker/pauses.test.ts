// The record of a broker's pauses.
import { createHook } from 'node:async_hooks';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { watchPauses } from '../../../src/cli/run/broker/watch-pauses.ts';
import { type Pause, PauseRecord } from '../../../src/core/data/cluster/pauses.ts';
import { SLICE, type Work } from '../../../src/core/base/work.ts';
import { currentActivity, doing, during } from '../../../src/streams/activity.ts';
import { createRealClock } from '../../../src/streams/time/real-clock.ts';
import { repeat } from '../../../src/streams/time/repeat.ts';
import { runWork } from '../../../src/streams/run-work.ts';

const ofRules: Pause = {
  ms: 400,
  parts: new Map([
    ['rules', 300],
    ['garbage_collection', 60],
  ]),
  runningMs: 380,
  waitingMs: 15,
};

test('a pause is logged with what ran, and counted by its cause', () => {
  const record = new PauseRecord();
  assert.is(
    record.add(ofRules, 0),
    'this broker paused for 400 ms, cause rules: rules 300 ms, garbage_collection 60 ms, other 40 ms. ' +
      'It ran for 380 ms, waited for a core for 15 ms, and was blocked for 5 ms',
  );
  assert.equal(record.totals.get('rules'), { count: 1, ms: 400 });
});

test('work is not blamed for time in which the thread did not run', () => {
  const lineFor = (changes: Partial<Pause>) => new PauseRecord().add({ ...ofRules, ...changes }, 0) ?? '';
  assert.match(lineFor({ runningMs: 50, waitingMs: 340 }), 'cause no_core');
  assert.match(lineFor({ runningMs: 50, waitingMs: 10 }), 'cause blocked');
  assert.match(lineFor({ parts: new Map([['garbage_collection', 390]]), runningMs: 150 }), 'cause garbage_collection');
  assert.match(lineFor({ parts: new Map([['rules', 30]]) }), 'cause other');
});

test('a broker that pauses all the time logs one pause a minute, and each that is longer', () => {
  const record = new PauseRecord();
  const lines = Array.from({ length: 150 }, (_, second) =>
    record.add({ ...ofRules, ms: second === 70 ? 500 : 400 }, 1_000 * second),
  );
  assert.equal(
    lines.flatMap((line, second) => (line === null ? [] : [second])),
    [0, 60, 70, 130],
  );
  assert.match(lines[60] ?? '', 'and 59 more');
  assert.is(record.totals.get('rules')?.count, 150);
});

test('a long pause at the start does not hide a shorter one with another cause', () => {
  const record = new PauseRecord();
  const parts = new Map();
  assert.match(record.add({ ms: 1_500, parts, runningMs: 300, waitingMs: 1_200 }, 0) ?? '', 'cause no_core');
  assert.match(record.add({ ms: 1_400, parts, runningMs: 1, waitingMs: 1 }, 20_000) ?? '', 'cause blocked');
  assert.is(record.add({ ms: 1_500, parts, runningMs: 300, waitingMs: 1_200 }, 30_000), null);
});

const clock = createRealClock();
let onLine = (_line: string): void => {};
const lengths: number[] = [];
watchPauses(
  clock,
  (line) => onLine(line),
  (ms) => lengths.push(ms),
);
const later = (ms: number) => new Promise<void>((resolve) => clock.after(ms, resolve));
const block = (ms: number) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);

test('in a real event loop, a long turn names its work and its collections', async () => {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void;
  const logged = new Promise<string>((resolve) => {
    onLine = (line) => line.includes('snapshots') && resolve(line);
  });
  const ticking = repeat(clock, 50, () => {});
  await later(1);
  doing('rules');
  await Promise.resolve();
  block(400);
  during('snapshots', () => block(100));
  collect();
  const line = await logged;
  ticking.cancel();
  for (const part of ['rules', 'snapshots', 'garbage_collection']) assert.match(line, new RegExp(`${part} \\d+ ms`));
  assert.is(currentActivity(), 'other');
  assert.ok(lengths.some((ms) => line.includes(`paused for ${Math.round(ms)} ms`)));
});

test('work keeps its name in later turns', async () => {
  const names = new Set<string>();
  function* work(): Work<void> {
    for (let slice = 0; slice < 4; slice++) {
      block(6);
      yield SLICE;
      names.add(currentActivity());
    }
  }
  await during('history', () => runWork(work(), clock));
  assert.equal([...names], ['history']);
});

test('the watch does not keep an idle loop turning', async () => {
  let turns = 0;
  const hook = createHook({ init: (_id, type) => void (type === 'Immediate' && turns++) }).enable();
  await later(200);
  hook.disable();
  assert.ok(turns < 20, `${turns} turns`);
});

test.run();
