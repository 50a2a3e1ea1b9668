// Which test files run at the same time, on two cores.
import { setImmediate as turn } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { atMost, fillCores, type Fits, type Job, runQueue } from '../../runner/queue.ts';

const TWO_CORES = fillCores(2, 24);

const busy = (seconds: number): Job => ({ seconds, processorSeconds: seconds, isSimulation: false, runsAlone: false });
const waiting = (seconds: number): Job => ({ ...busy(seconds), processorSeconds: seconds * 0.4 });
const simulation = (seconds: number): Job => ({ ...busy(seconds), isSimulation: true });
const alone = (seconds: number): Job => ({ ...waiting(seconds), runsAlone: true });

/** Plays the queue in virtual time. Returns the second at which each file starts. */
async function starts(files: Record<string, Job>, fits: Fits = TWO_CORES): Promise<Record<string, number>> {
  const started: Record<string, number> = {};
  const ends: { at: number; end: () => void }[] = [];
  let now = 0;
  const jobs = Object.entries(files).map(([name, job]) => ({ name, ...job }));
  const done = runQueue(jobs, fits, ({ name, seconds }) => {
    started[name] = now;
    return new Promise((end) => ends.push({ at: now + seconds, end }));
  });
  while (ends.length > 0) {
    const first = ends.sort((a, b) => a.at - b.at).shift();
    now = first?.at ?? now;
    first?.end();
    await turn();
  }
  await done;
  return started;
}

test('busy files get a core each, and the longest starts first', async () => {
  assert.equal(await starts({ a: busy(10), b: busy(20), c: busy(30) }), { c: 0, b: 0, a: 20 });
});

test('files that mostly wait share the cores, until these are nearly full', async () => {
  const files = { a: waiting(50), b: waiting(40), c: waiting(30), d: waiting(20), e: waiting(10) };
  assert.equal(await starts(files), { a: 0, b: 0, c: 0, d: 0, e: 20 });
});

test('on a slower machine than that of the recorded times, fewer files share the cores', async () => {
  const files = { a: waiting(50), b: waiting(40), c: waiting(30), d: waiting(20) };
  const slower = fillCores(2, 24, () => 2);
  assert.equal(await starts(files, slower), { a: 0, b: 0, c: 40, d: 50 });
});

test('files that seem to need no processor do not all start at once', async () => {
  const idle = { ...busy(10), processorSeconds: 0 };
  const files = Object.fromEntries(Array.from({ length: 8 }, (_, at) => [at, idle]));
  assert.ok(Object.values(await starts(files)).includes(10));
});

test('simulations take no place of another file, and at most one runs for each core', async () => {
  const files = { a: busy(5), b: busy(5), x: simulation(30), y: simulation(20), z: simulation(10) };
  assert.equal(await starts(files), { a: 0, b: 0, x: 0, y: 0, z: 20 });
});

test('a file that runs alone comes first, with only simulations beside it', async () => {
  const files = { a: waiting(100), one: alone(20), two: alone(10), x: simulation(5) };
  assert.equal(await starts(files), { one: 0, x: 0, two: 20, a: 30 });
  assert.equal(await starts(files, atMost(2)), { one: 0, two: 20, a: 30, x: 30 });
});

test('little memory, or --jobs, limits the number of files', async () => {
  const files = { a: waiting(30), b: waiting(20), x: simulation(10) };
  assert.equal(await starts(files, fillCores(2, 1)), { a: 0, b: 30, x: 0 });
  assert.equal(await starts(files, atMost(2)), { a: 0, b: 0, x: 20 });
});

test.run();
