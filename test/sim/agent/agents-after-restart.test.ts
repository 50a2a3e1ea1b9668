// level: full
// Agents return to brokers that have all restarted. Complete brokers and agents run on virtual time.
// Only a broker's clock is paused here, because no keepalive ends a connection that still waits for its handshake.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { listHosts, startAgent, started } from '../../support/scenes.ts';

/** All brokers were down for five seconds, and have just started. */
async function afterRestart() {
  const cluster = await started(1, 3, 1);
  const agents = Array.from({ length: 6 }, (_, n) => startAgent(cluster, `web-${n}`, n).agent);
  await cluster.advance(3_000);
  for (const id of cluster.ids) cluster.crash(id);
  await cluster.advance(5_000);
  for (const id of cluster.ids) cluster.start(id);
  const inLine = () => agents.filter(({ status }) => status.state === 'inLine').length;
  const areCurrent = () => agents.every(({ status }) => status.queuedRows === 0);
  return { cluster, inLine, areCurrent };
}

test('agents keep their places while the brokers are too busy to answer, and then catch up', async () => {
  const { cluster, inLine, areCurrent } = await afterRestart();
  for (const id of cluster.ids) cluster.clockOf(id).pause();
  await cluster.advance(10_000);
  assert.is(inLine(), 6);
  for (const id of cluster.ids) cluster.clockOf(id).resume();
  await cluster.until('the agents are current', areCurrent, 15_000);
});

test('agents leave a broker that hangs after its start, and are current within 15 s', async () => {
  const { cluster, inLine, areCurrent } = await afterRestart();
  cluster.clockOf(cluster.ids[2] as BrokerId).pause();
  await cluster.advance(8_000);
  assert.ok(inLine() > 0, 'some agents wait for the broker that hangs');
  await cluster.until('the agents are current', areCurrent, 7_000);
  const states = (await listHosts(cluster, 0)).map(({ state }) => state);
  assert.equal(states, Array(6).fill('online'));
});

test.run();
