// level: slow
// needs: prometheus promtool
// Imports noisy gauges from a real Prometheus. With one sample a minute, their rollups take more room than the samples.
import { execFileSync, spawn } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { freePortBase } from '../../scenarios/engine/live/ports.ts';
import { DAY_MS, MINUTE_MS } from '../../src/core/base/text/units.ts';
import { createRandom } from '../../src/streams/random.ts';
import { startCluster } from '../support/cluster-process.ts';
import { peerProgram } from '../support/peer-programs.ts';
import { tempDirectory } from '../support/temp.ts';
import { until } from '../support/until.ts';
import { startVedette } from '../support/vedette-process.ts';

const test = suite('the size of an import');
const directory = tempDirectory('import-size');
const path = (name: string) => join(directory, name);
process.env['XDG_STATE_HOME'] = path('state');

function noisyGauges(): string {
  const random = createRandom('noise');
  const startMs = Math.floor(Date.now() / MINUTE_MS) * MINUTE_MS - 3.2 * DAY_MS;
  const lines: string[] = [];
  for (let time = startMs; time < startMs + 3 * DAY_MS; time += MINUTE_MS)
    for (let gauge = 0; gauge < 60; gauge++)
      lines.push(`noise{instance="old:9100",gauge="${gauge}"} ${random.next()} ${Math.round(time / 1000)}`);
  return `${lines.join('\n')}\n# EOF\n`;
}

test('three days of 60 noisy gauges take 10 MB, so they are refused by a broker that may keep 2 MB', async () => {
  mkdirSync(path('tsdb'));
  writeFileSync(path('old.txt'), noisyGauges());
  writeFileSync(path('prometheus.yml'), 'global: {}\n');
  const backfill = ['tsdb', 'create-blocks-from', 'openmetrics', '--max-block-duration=54h'];
  execFileSync(peerProgram('promtool'), [...backfill, path('old.txt'), path('tsdb')], { stdio: 'ignore' });
  const address = `127.0.0.1:${(await freePortBase(1)) + 1}`;
  const flags = [`--config.file=${path('prometheus.yml')}`, `--storage.tsdb.path=${path('tsdb')}`];
  const server = spawn(peerProgram('prometheus'), [`--web.listen-address=${address}`, ...flags], { stdio: 'ignore' });
  process.on('exit', () => server.kill('SIGKILL'));
  process.env['VEDETTE_RETENTION_BYTES'] = '2M';
  const cluster = await startCluster(['--brokers', '1', '--shards', '1']);
  try {
    const isReady = async () => (await fetch(`http://${address}/-/ready`).catch(() => null))?.ok === true;
    await until('Prometheus is ready', isReady, 30_000);
    const run = startVedette('prometheus', 'import', address, '--brokers', cluster.brokers[0] ?? '');
    await run.closed;
    assert.is(run.child.exitCode, 2, run.output());
    assert.match(run.output(), /the import takes about (?:[5-9]|1\d)(?:\.\d+)? M.* --retention-bytes/, run.output());
  } finally {
    server.kill('SIGKILL');
    await cluster.stop();
  }
});

test.run();
