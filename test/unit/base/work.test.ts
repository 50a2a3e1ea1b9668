// Work that pauses: how it shares the event loop, and that doing things in parts gives the same results.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { programRoutes } from '../../../src/actors/query/queries/program-routes.ts';
import { createSharedResults } from '../../../src/actors/query/queries/shared-results.ts';
import { decodeAggregate, encodeAggregate } from '../../../src/actors/transports/grpc/aggregate-codec.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { OTHER, PROGRAM_NAME } from '../../../src/core/data/model/program.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import { jsonBytes } from '../../../src/core/base/text/text-output.ts';
import { finish, SLICE, sorted, type Work } from '../../../src/core/base/work.ts';
import { callerLeft, runWork } from '../../../src/streams/run-work.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';

const test = suite('work');

test('fifty queries together take no more of a turn than one, and all of them get on', async () => {
  let now = 0;
  const deferred: (() => void)[] = [];
  const clock = { monotonic: () => now, defer: (run: () => void) => void deferred.push(run) };
  const left = new AbortController();
  const done = Array.from({ length: 50 }, () => 0);
  function* endless(query: number): Work<void> {
    for (;;) {
      now++;
      done[query] = (done[query] ?? 0) + 1;
      yield SLICE;
    }
  }
  const outcomes = Promise.allSettled(done.map((_, query) => runWork(endless(query), clock, left.signal)));
  async function turn(): Promise<number> {
    const began = now;
    for (const run of deferred.splice(0)) run();
    await new Promise(setImmediate);
    return now - began;
  }
  for (let count = 0; count < 100; count++) assert.is(await turn(), limits.queries.turnMs);
  assert.ok(Math.min(...done) > 2 * limits.queries.turnMs);
  left.abort(callerLeft());
  while (deferred.length > 0) assert.is(await turn(), 0);
  assert.ok((await outcomes).every(({ status }) => status === 'rejected'));
});

test('a thousand small queries that follow each other leave turns to Raft, and do not wait behind a long one', async () => {
  let now = 0;
  const deferred: (() => void)[] = [];
  const clock = { monotonic: () => now, defer: (run: () => void) => void deferred.push(run) };
  const left = new AbortController();
  function* slices(count: number, units: number): Work<void> {
    for (let slice = 0; slice < count; slice++) {
      now++;
      yield units;
    }
  }
  const long = runWork(slices(Number.POSITIVE_INFINITY, SLICE), clock, left.signal).catch(() => {});
  let done = 0;
  void (async () => {
    for (; done < 1_000; done++) await runWork(slices(1, 10), clock);
  })();
  for (let turn = 0, began = 0; turn < 60; turn++, began = now) {
    if (turn > 0) for (const run of deferred.splice(0)) run();
    await new Promise(setImmediate);
    assert.ok(now - began <= limits.queries.longTurnMs + 2, `${now - began} pieces in one turn`);
  }
  assert.is(done, 1_000);
  left.abort(callerLeft());
  for (const run of deferred.splice(0)) run();
  await long;
});

test('small queries that had to wait do not all begin in the same turn', async () => {
  let now = 0;
  const deferred: (() => void)[] = [];
  const clock = { monotonic: () => now, defer: (run: () => void) => void deferred.push(run) };
  function* query(): Work<void> {
    now += 1;
    yield 10;
    now += 2;
  }
  const all = Promise.all(Array.from({ length: 200 }, () => runWork(query(), clock)));
  await new Promise(setImmediate);
  while (deferred.length > 0) {
    const began = now;
    for (const run of deferred.splice(0)) run();
    await new Promise(setImmediate);
    assert.ok(now - began <= limits.queries.longTurnMs, `a turn of ${now - began} ms`);
  }
  await all;
});

/** Returns the time that six endless queries get after each of the given times of other work. */
async function timesAfter(otherWorkMs: number[]): Promise<number[]> {
  let now = 0;
  const deferred: (() => void)[] = [];
  const clock = { monotonic: () => now, defer: (run: () => void) => void deferred.push(run) };
  function* endless(): Work<void> {
    for (;;) {
      now++;
      yield SLICE;
    }
  }
  for (let query = 0; query < 6; query++) void runWork(endless(), clock);
  const times = [];
  for (const ms of otherWorkMs) {
    now += ms;
    const began = now;
    for (const run of deferred.splice(0)) run();
    await new Promise(setImmediate);
    times.push(now - began);
  }
  return times;
}

const turnsOf = (count: number, ms: number): number[] => new Array(count).fill(ms);

test('queries do not prolong the burst of rows in each second, or a single long pause', async () => {
  const second = [200, 150, 110, ...turnsOf(30, 10)];
  const times = await timesAfter([...second, ...second, 5_000, ...turnsOf(30, 10), ...second]);
  assert.is(Math.max(...times), limits.queries.turnMs);
});

test('queries get a third of the time while a broker stays busy, and give it back afterwards', async () => {
  const times = await timesAfter([...turnsOf(20, 300), ...turnsOf(20, 70)]);
  assert.ok(Math.min(...times.slice(10, 20)) >= 150, times.join());
  assert.is(Math.max(...times.slice(20)), limits.queries.turnMs);
});

test('ranking 20,000 programs causes no pause', async () => {
  let now = 0;
  const turnsAt = [0];
  const clock = {
    now: () => 0,
    monotonic: () => now,
    defer(run: () => void) {
      setImmediate(() => turnsAt.push(now) && run());
    },
  };
  const labelsOf = (name: string) => ({
    host: 'web-1',
    get [PROGRAM_NAME]() {
      now += 0.005;
      return name;
    },
  });
  const names = [OTHER, ...Array.from({ length: 20_000 }, (_, at) => `job-${at + 1}`)];
  const sums = names.map((name, at) => ({ group: labelsOf(name), values: [at], counts: [1] }));
  const answers = [sums.slice(0, 1), sums];
  const pool = { call: async () => ({ series: answers.shift(), complete: true }) };
  const [route] = programRoutes(pool as never, clock as never);
  const answer = await route?.handle({ query: new URLSearchParams('k=2') } as never);
  assert.equal(JSON.stringify(answer).match(/job-\d+/g), ['job-20000', 'job-19999']);
  const longestMs = Math.max(...turnsAt.map((at, turn) => (turnsAt[turn + 1] ?? now) - at));
  assert.ok(longestMs <= limits.queries.longTurnMs, `a turn of ${longestMs} ms`);
});

test('a shared aggregate goes on until its last caller has left, and a later caller gets a new run', async () => {
  const shared = createSharedResults<string>(createVirtualClock(), () => 1);
  const runs: AbortSignal[] = [];
  const untilCancelled = (signal: AbortSignal) =>
    new Promise<string>((_, reject) => {
      runs.push(signal);
      signal.addEventListener('abort', () => reject(signal.reason));
    });
  const callers = [new AbortController(), new AbortController()];
  const outcomes = Promise.allSettled(callers.map(({ signal }) => shared.get('key', true, untilCancelled, signal)));
  const afterLeaving = callers.map((caller) => {
    caller.abort(callerLeft());
    return runs.map(({ aborted }) => aborted);
  });
  assert.equal(afterLeaving, [[false], [true]]);
  assert.is(await shared.get('key', true, async () => 'new'), 'new');
  await outcomes;
});

const numbers = (length: number): number[] => Array.from({ length }, (_, at) => (at * 7919) % 1_009);
const series = [40_000, 3, 0, ...numbers(100)].map((length, at) => ({
  group: { host: `hö"st-${at}` },
  values: numbers(length),
}));

test('sorting in parts keeps equal items in their order', () => {
  const items = numbers(20_000).map((key, at) => ({ key, at }));
  const byKey = (a: { key: number }, b: { key: number }) => a.key - b.key;
  assert.is(JSON.stringify(finish(sorted(items, 10, byKey))), JSON.stringify(items.toSorted(byKey)));
});

test('JSON in parts is the text of JSON.stringify', () => {
  const value = { none: undefined, series, odd: [undefined, Number.NaN, null, new Date(0), ...series], complete: true };
  assert.is(new TextDecoder().decode(finish(jsonBytes(value))), JSON.stringify(value));
});

test('an aggregate in parts has the bytes that other programs expect', () => {
  const response = { series, complete: false, incompleteReason: 'shard 3 is missing' };
  const { AggregateResponse } = vedette.v1;
  const bytes = AggregateResponse.encode(response).finish();
  assert.is(Buffer.compare(finish(encodeAggregate(response)), bytes), 0);
  assert.is(JSON.stringify(finish(decodeAggregate(bytes))), JSON.stringify(AggregateResponse.decode(bytes)));
});

test.run();
