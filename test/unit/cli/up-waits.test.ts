// What `vedette up` says while it starts.
import { setImmediate as turn } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { watchStart } from '../../../src/cli/run/up/up-waits.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';

function startUp() {
  const clock = createVirtualClock();
  const states = new Map(['broker-1', 'agent', 'dashboard'].map((name) => [name, 'starting']));
  const cluster = { listens: false, isReady: false, ackedRows: 0, filesToConvert: 0 };
  const lines: (string | null)[] = [];
  watchStart({
    clock,
    children: () => [...states].map(([name, state]) => ({ name, state })),
    brokerHttp: new Map([['broker-1', '127.0.0.1:7511']]),
    figuresAt: async () => (cluster.listens ? cluster : null),
    filesToConvert: () => cluster.filesToConvert,
    isReady: () => cluster.isReady,
    show: (line) => lines.push(line),
  });
  /** Returns what is said in that time. */
  async function pass(seconds: number) {
    for (let second = 0; second < seconds; second++) {
      clock.advance(1_000);
      await turn();
    }
    return lines.splice(0);
  }
  return { states, cluster, pass };
}

test('a slow start says for what it waits, step by step, and never gives up', async () => {
  const { states, cluster, pass } = startUp();
  assert.equal(await pass(3), ['waiting for broker-1, agent, dashboard to start (3 s) …']);
  assert.equal(await pass(8), ['waiting for broker-1, agent, dashboard to start (11 s) …']);
  await pass(592);

  states.set('agent', 'ready').set('dashboard', 'ready');
  cluster.listens = true;
  assert.equal(await pass(3), ['waiting for the election of leaders (10 min) …']);
  states.set('broker-1', 'ready');
  assert.equal(await pass(3), ['waiting for the dashboard to reach a broker (10 min) …']);
  cluster.isReady = true;
  assert.equal(await pass(4), ['waiting for the first row (10 min) …']);
  cluster.ackedRows = 1;
  assert.equal(await pass(60), [null]);
});

test('the conversion of an old history is named, with the files that are left', async () => {
  const { cluster, pass } = startUp();
  cluster.filesToConvert = 40;
  assert.equal(await pass(3), ['waiting for the conversion of 40 history files (3 s) …']);
  cluster.filesToConvert = 31;
  assert.equal(await pass(3), ['waiting for the conversion of 31 history files (6 s) …']);
});

test('a quick start says nothing, also if its first row comes a moment after the address', async () => {
  const { cluster, pass } = startUp();
  assert.equal(await pass(2), []);
  cluster.listens = true;
  cluster.isReady = true;
  assert.equal(await pass(2), []);
  cluster.ackedRows = 1;
  assert.equal(await pass(60), [null]);
});

test.run();
