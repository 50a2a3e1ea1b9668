// The rate of a host or a group whose series come and go (core/data/compute/rate.ts), wherever their samples are.
import { strict as assert } from 'node:assert';
import { suite } from 'uvu';
import { rateOf } from '../../../scenarios/engine/model/rates.ts';
import { topKResponse } from '../../../src/actors/query/queries/aggregate-messages.ts';
import { finish } from '../../../src/core/base/work.ts';
import { decodePart, encodePart } from '../../../src/core/data/compute/codec.ts';
import { parseFunction } from '../../../src/core/data/compute/functions.ts';
import { merge, type PartialResult } from '../../../src/core/data/compute/partial.ts';
import { reduce } from '../../../src/core/data/compute/reduce.ts';
import type { ReduceRequest } from '../../../src/core/data/compute/request.ts';
import { createRandom, type Random } from '../../../src/streams/random.ts';
import { openBroker, type Sent } from '../../support/read-broker.ts';

const test = suite('rates');
const MINUTE = 60_000;
const START = Date.UTC(2026, 11, 10, 6);
const END = START + 60 * MINUTE;
const BY_HOST = { by: ['host'], top: { k: 10, lowest: false, rest: false } };

/** A counter that begins at zero, and is scraped every 15 s between two minutes of the hour. */
function counter(host: string, name: string, perSecond: number, from = 0, to = 60, offsetMs = 0): Sent[] {
  const series = { metric: 'sent_total', labels: { name }, unit: '', kind: 'counter' } as const;
  return Array.from({ length: 4 * (to - from) }, (_, n) => ({
    host,
    series,
    time: START + from * MINUTE + offsetMs + n * 15_000,
    value: perSecond * 15 * n,
  }));
}

const requestOf = (change: Partial<ReduceRequest>): ReduceRequest => ({
  fn: parseFunction('rate'),
  metrics: ['sent_total'],
  hosts: [],
  labels: {},
  by: [],
  startMs: START,
  endMs: END,
  stepMs: null,
  top: null,
  ...change,
});

const sentOver = (request: ReduceRequest, partial: PartialResult): PartialResult =>
  finish(decodePart(request, finish(encodePart({ partial, missing: [] })))).partial;

const FLOORS = { memory: null, 'memory and files': START + 24.3 * MINUTE, files: END };

/** Asks each host's own broker, with the samples in every place. @param expected the distinct values of each group, in order. */
async function assertRates(sent: readonly Sent[], change: Partial<ReduceRequest>, expected: readonly string[]) {
  const request = requestOf(change);
  for (const isRow of [true, false])
    for (const [place, floorMs] of Object.entries(FLOORS)) {
      const partials: PartialResult[] = [];
      for (const host of new Set(sent.map((one) => one.host))) {
        const own = sent.filter((one) => one.host === host).map((one) => ({ ...one, isRow }));
        const { reader, shards } = await openBroker(own, floorMs);
        partials.push(sentOver(request, await reader.reduce(shards, request)));
      }
      const result = finish(merge(request, partials));
      const found = result.groups.map(({ key, values }) => {
        const rounded = [...values].filter(Number.isFinite).map((value) => Number(value.toPrecision(6)));
        return [...key, ...new Set(rounded)].join(' ');
      });
      assert.deepEqual({ place, isRow, found }, { place, isRow, found: expected });
      assert.equal(topKResponse(result, { missing: [], unconfirmed: [] }).estimateReason, undefined);
    }
}

test('a host whose container is replaced every ten minutes does not overtake a busier one', async () => {
  const containers = [0, 1, 2, 3, 4, 5].flatMap((n) => counter('app-1', `c${n}`, 50, 10 * n, 10 * n + 10));
  const sent = [...containers, ...counter('db-1', 'c0', 100)];
  await assertRates(sent, BY_HOST, ['db-1 100', 'app-1 50']);
  for (const stepMs of [15_000, MINUTE, 7 * MINUTE, 30 * MINUTE])
    await assertRates(sent, { by: ['host'], stepMs }, ['app-1 50', 'db-1 100']);
});

test('a top 1 finds the busiest host, though the series of another one add up to more', async () => {
  const replaced = [0, 1, 2].flatMap((n) => counter('app-1', `c${n}`, 50, 20 * n, 20 * n + 20));
  const sent = [...replaced, ...counter('db-1', 'c0', 100)].map((one) => ({ ...one, isRow: true }));
  const { reader, shards } = await openBroker(sent, null);
  const request = requestOf({ by: ['host'], top: { k: 1, lowest: false, rest: true } });
  const { groups, rest } = finish(merge(request, [await reader.reduce(shards, request)]));
  assert.deepEqual([groups[0]?.key, groups[0]?.values[0], rest?.values[0]], [['db-1'], 100, 50]);
});

test('hosts that serve one after another have the rate of one', async () => {
  const sent = [0, 1, 2].flatMap((n) => counter(`web-${n}`, 'orders', 10, 20 * n, 20 * n + 20));
  for (const stepMs of [null, MINUTE, 25 * MINUTE]) await assertRates(sent, { stepMs }, ['10']);
});

test('a series counts for the time in which it ran, and the time in which none reported does not count', async () => {
  const jobs = [0, 50].flatMap((from) => ['a', 'b'].flatMap((n) => counter('batch', n + from, 5, from, from + 10)));
  await assertRates(jobs, {}, ['10']);
  const steady = counter('web-0', 'orders', 10);
  const late = counter('web-1', 'orders', 10, 30);
  await assertRates([...steady, ...late], { endMs: END - 15_000 }, [(10 + (10 * 1785) / 3585).toPrecision(6)]);
});

test('series that are scraped at different moments add up, also in short steps, and before the end of a range', async () => {
  const sent = [0, 1, 2].flatMap((n) => counter(`web-${n}`, 'orders', 10, 0, 60, 1_000 + 6_000 * n));
  for (const stepMs of [15_000, 30_000, MINUTE]) await assertRates(sent, { endMs: END - 1, stepMs }, ['30']);
  await assertRates(sent, { startMs: START + 24.5 * MINUTE, endMs: START + 25.5 * MINUTE }, ['30']);
  await assertRates(sent, { startMs: END - MINUTE, endMs: END + 10 * MINUTE }, ['30']);
});

test('a series that misses some scrapes has not ended', async () => {
  const isMissed = ({ time }: Sent) => [10, 25, 40].includes(Math.floor((time - START) / MINUTE)) && time % MINUTE > 0;
  const sent = [...counter('web-0', 'a', 10), ...counter('web-0', 'b', 10).filter((one) => !isMissed(one))];
  await assertRates(sent, { stepMs: MINUTE }, ['20']);
});

test('two containers that take turns have the rate of one', async () => {
  for (const minutes of [1, 4]) {
    const turn = (n: number) => counter('app-1', n % 2 === 0 ? 'blue' : 'green', 50, minutes * n, minutes * (n + 1));
    const sent = Array.from({ length: 10 }, (_, n) => turn(n)).flat();
    for (const stepMs of [null, MINUTE, 3 * MINUTE, 5 * MINUTE]) await assertRates(sent, { stepMs }, ['50']);
  }
});

test('a long pause does not change the rate of a series, and its increase has the growth across the pause', async () => {
  const job = [0, 50].flatMap((from) => counter('batch', 'a', 50, from, from + 10));
  const outage = counter('batch', 'a', 50).filter(
    ({ time }) => time < START + 10 * MINUTE || time >= END - 10 * MINUTE,
  );
  for (const sent of [job, outage])
    for (const stepMs of [null, MINUTE, 10 * MINUTE]) await assertRates(sent, { stepMs }, ['50']);
  await assertRates(outage, { fn: parseFunction('increase') }, [String(50 * 3585)]);
});

test('series that report seldom do not pause between their samples, even if they miss one', async () => {
  const isKept = ({ time }: Sent) => (time - START) % (10 * MINUTE) === 0 && time !== START + 30 * MINUTE;
  const sent = [...counter('web-0', 'a', 10), ...counter('web-0', 'b', 10)].filter(isKept);
  for (const stepMs of [null, MINUTE, 20 * MINUTE]) await assertRates(sent, { stepMs }, ['20']);
});

/** A counter with random gaps, whose interval changes now and then. */
function irregular(random: Random, name: string): Sent[] {
  const series = { metric: 'sent_total', labels: { name }, unit: '', kind: 'counter' } as const;
  const sent: Sent[] = [];
  let intervalS = 15;
  let value = 0;
  for (let time = START + 1000 * random.integer(0, 600); time < END; time += 1000 * intervalS) {
    value += random.integer(0, 900);
    sent.push({ host: 'web-0', series, time, value });
    if (random.next() < 0.1) time += 1000 * random.integer(10, 400);
    if (random.next() < 0.1) intervalS = [7, 15, 45, 60, 130][random.integer(0, 4)] ?? 15;
  }
  return sent;
}

function modelled(all: readonly (readonly Sent[])[], stepMs: number, stepStartMs: number): number {
  const nextMs = stepMs === 0 ? END + 1 : stepStartMs + stepMs;
  const each = all.map((sent) => {
    const upTo = sent.filter(({ time }) => time < nextMs);
    const own = upTo.slice(Math.max(0, upTo.filter(({ time }) => time < stepStartMs).length - 1));
    return {
      times: own.map(({ time }) => time),
      growth: (from: number, to: number) => (own[to]?.value ?? 0) - (own[from]?.value ?? 0),
      later: sent.slice(upTo.length).map(({ time }) => time),
    };
  });
  return rateOf(each, { startMs: START, endMs: END, stepMs });
}

test('series with random gaps have the rate of the model, wherever their samples are', async () => {
  const random = createRandom(1);
  for (let round = 0; round < 4; round++) {
    const all = ['a', 'b', 'c'].map((name) => irregular(random, name));
    const rows = all.flat().map((one) => ({ ...one, isRow: true }));
    const brokers = {
      native: await openBroker(rows, null),
      typescript: await openBroker(rows, null, reduce),
      store: await openBroker(all.flat(), null),
      'rows and files': await openBroker(rows, random.integer(START, END)),
      'store and files': await openBroker(all.flat(), random.integer(START, END)),
    };
    for (const [place, { reader, shards }] of Object.entries(brokers))
      for (const stepMs of [null, 45_000, MINUTE, 5 * MINUTE]) {
        const request = requestOf({ stepMs });
        const { groups, timestamps } = finish(merge(request, [await reader.reduce(shards, request)]));
        timestamps.forEach((time, step) => {
          const found = groups[0]?.values[step] ?? Number.NaN;
          const expected = modelled(all, stepMs ?? 0, time);
          const isSame = Object.is(found, expected) || Math.abs(found - expected) < 1e-6;
          assert.ok(isSame, `round ${round}, ${place}, step ${step} of ${stepMs} ms: ${found}, not ${expected}`);
        });
      }
  }
});

test.run();
