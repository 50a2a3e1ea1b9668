// level: slow
// watchdog: 180s
// `vedette up` on a machine that is too busy for its processes. SIGSTOP stands for that.
import { once } from 'node:events';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { startCluster } from '../../support/cluster-process.ts';
import { until } from '../../support/until.ts';
import { startVedette } from '../../support/vedette-process.ts';

const ONE = ['--brokers', '1', '--shards', '1', '--replicas', '1'];
const WAIT_MS = 60_000;

test('after a killed run, the next one waits for a broker that is slow to stop, and says so', async () => {
  const first = await startCluster(ONE);
  const broker = await first.pid('broker-1');
  process.kill(broker, 'SIGSTOP');
  first.process.kill('SIGKILL');
  await once(first.process, 'exit');
  const { child, output, closed } = startVedette(...first.process.spawnargs.slice(2));
  const says = (text: RegExp) =>
    until(`it says ${text}`, () => text.test(output()) || child.exitCode !== null, WAIT_MS);
  try {
    await says(/earlier run[^]*earlier run/);
  } finally {
    process.kill(broker, 'SIGCONT');
  }
  await says(/vedette ready/);
  assert.is(child.exitCode, null, output());
  child.kill('SIGTERM');
  await closed;
});

test.run();
