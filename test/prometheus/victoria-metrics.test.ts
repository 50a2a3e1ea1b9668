// level: slow
// Sends a day of rows on to VictoriaMetrics, which is stopped and started again in between. None may be missing.
// needs: victoria-metrics
// watchdog: 240s
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as delay } from 'node:timers/promises';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { freePortBase } from '../../scenarios/engine/live/ports.ts';
import { compressSnappy } from '../../src/actors/base/stores/snappy.ts';
import { prometheus } from '../../src/core/data/proto/proto.ts';
import { startCluster } from '../support/cluster-process.ts';
import { peerProgram } from '../support/peer-programs.ts';
import { tempDirectory } from '../support/temp.ts';
import { until } from '../support/until.ts';

const test = suite('rows for VictoriaMetrics');
const SECONDS = 86_400;
const ROWS_PER_REQUEST = 3_600;
const RESTARTS_AFTER = new Set([4, 11, 18]);
/** Brokers take rows that are up to 24 hours old, or 5 minutes ahead. */
const START_MS = Math.floor(Date.now() / 1000 - SECONDS + 180) * 1000;

function samplesFrom(second: number): Uint8Array<ArrayBuffer> {
  const labels = [
    { name: '__name__', value: 'day_of_rows' },
    { name: 'instance', value: 'host-1' },
  ];
  const samples = Array.from({ length: ROWS_PER_REQUEST }, (_, at) => ({
    value: second + at,
    timestamp: START_MS + (second + at) * 1000,
  }));
  return new Uint8Array(compressSnappy(prometheus.WriteRequest.encode({ timeseries: [{ labels, samples }] }).finish()));
}

test('a day of rows, with three restarts', async () => {
  const port = (await freePortBase(1)) + 1;
  const url = `http://127.0.0.1:${port}`;
  const storage = tempDirectory('victoria-metrics');
  async function start(): Promise<ChildProcess> {
    const child = spawn(
      peerProgram('victoria-metrics'),
      [`-storageDataPath=${storage}`, `-httpListenAddr=127.0.0.1:${port}`, '-dedup.minScrapeInterval=1ms'],
      { stdio: 'ignore' },
    );
    process.on('exit', () => child.kill('SIGKILL'));
    await until('VictoriaMetrics is ready', async () => (await fetch(`${url}/health`).catch(() => null))?.ok === true);
    return child;
  }
  async function stored(): Promise<readonly number[]> {
    await fetch(`${url}/internal/force_flush`);
    const response = await fetch(
      `${url}/api/v1/export?match[]=day_of_rows&start=${START_MS / 1000 - 1}&end=${START_MS / 1000 + SECONDS}`,
    );
    const lines = (await response.text()).split('\n').filter((line) => line !== '');
    return lines.flatMap((line) => (JSON.parse(line) as { readonly values: readonly number[] }).values);
  }
  const storedCount = async () => new Set(await stored().catch(() => [])).size;

  let victoria = start();
  const cluster = await startCluster(['--remote-write', `${url}/api/v1/write`]);
  for (let hour = 0; hour * ROWS_PER_REQUEST < SECONDS; hour++) {
    const response = await fetch(`http://${cluster.http[0]}/prometheus/api/v1/write`, {
      method: 'POST',
      headers: { 'Content-Type': 'application/x-protobuf', 'Content-Encoding': 'snappy' },
      body: samplesFrom(hour * ROWS_PER_REQUEST),
    });
    assert.ok(response.ok, await response.text());
    if (!RESTARTS_AFTER.has(hour)) continue;
    const child = await victoria;
    // Without this, all rows could arrive after the last restart.
    await until(
      'it has received rows since its start',
      async () => (await storedCount()) > (hour - 3) * ROWS_PER_REQUEST,
      60_000,
    );
    child.kill('SIGTERM');
    await once(child, 'exit');
    // VictoriaMetrics is down while the next rows arrive.
    victoria = delay(1_500).then(start);
  }

  await until('all rows have arrived', async () => (await storedCount()) >= SECONDS, 120_000);
  const values = new Set(await stored());
  assert.is(values.size, SECONDS);
  assert.ok([...values].every((value) => value >= 0 && value < SECONDS));
  await cluster.stop();
  (await victoria).kill();
});

test.run();
