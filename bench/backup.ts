// Backups in S3, with SeaweedFS on this host: `weed` on the PATH, or VEDETTE_SEAWEEDFS.
//
//   vedette bench backup [--port=19400] [--data=DIR] [--json]
//
//   bytes    three running brokers have a month of eight hosts, with 20 synthetic gauges every 15 s
//   memory   files of random bytes are added to one broker's history, because a backup does not look into blocks
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { until } from '../scenarios/engine/live/until.ts';
import type { Json } from '../src/actors/base/api/table/json.ts';
import { crc32c } from '../src/actors/base/stores/native-functions.ts';
import { historyFile } from '../src/core/data/history/files.ts';
import { fromPromqlLabels } from '../src/core/data/prometheus/series.ts';
import { HOUR_MS, sizeText } from '../src/core/base/text/units.ts';
import { createRandom } from '../src/streams/random.ts';
import { benchFlags } from './flags.ts';
import { createCluster } from './month/cluster.ts';
import { fillHistory } from './month/fill-history.ts';
import { patternOf } from './month/replay.ts';
import { type SampleSet, SCRAPE_MS } from './month/sets.ts';
import { program } from './support/brokers.ts';
import { createReport } from './support/figures.ts';
import { ask } from './support/query-client.ts';
import { credentialsText, startSeaweed } from './support/seaweed.ts';
import { diskUsage } from './support/store.ts';

const FILE_BYTES = 8 * 1024 ** 2;

const flags = benchFlags('backup', { seconds: 0, port: 19_400 });
const { directory, port } = flags;
const report = createReport('backup', flags);
const store = await startSeaweed(`${directory}/store`, port + 6);
writeFileSync(`${directory}/credentials`, credentialsText(store.variables));
writeFileSync(`${directory}/passphrase`, 'for the benchmark');
writeFileSync(
  `${directory}/peak.cjs`,
  `const fs = require('fs'); process.on('exit', () => fs.writeFileSync(__dirname + '/peak', fs.readFileSync('/proc/self/status')));`,
);
const secrets = ['--credentials-file', `${directory}/credentials`, '--passphrase-file', `${directory}/passphrase`];
const dataOf = (broker: string) => `${directory}/brokers/${broker}`;

async function run(...args: string[]) {
  const words = ['--require', `${directory}/peak.cjs`, program, ...args];
  const { stdout } = await promisify(execFile)(process.execPath, words, { maxBuffer: 2 ** 28 });
  return { stdout, peakBytes: 1024 * Number(/VmHWM:\s*(\d+)/.exec(readFileSync(`${directory}/peak`, 'utf8'))?.[1]) };
}

const backUp = (broker: string, prefix: string) =>
  run('backup', '--to', `s3://backups/${prefix}`, '--data', dataOf(broker), '--json', ...secrets);

let firstBytes = 0;

async function measureUpload(what: string, broker: string): Promise<void> {
  const { uploadedBytes } = JSON.parse((await backUp(broker, 'month')).stdout) as { uploadedBytes: number };
  firstBytes ||= uploadedBytes;
  report.row(what, `${sizeText(uploadedBytes)}, ${((100 * uploadedBytes) / firstBytes).toFixed(2)} %`, uploadedBytes);
}

async function changeLeaders(): Promise<void> {
  const api = `http://127.0.0.1:${port + 1}/api/v1/cluster`;
  for (const { id, leader } of ((await ask(`${api}/status`)) as Json<'ClusterStatus'>).shards) {
    const body = JSON.stringify({ group: `shard-${id}`, to: leader === 'b1' ? 'b2' : 'b1' });
    const request = { method: 'POST', headers: { 'Content-Type': 'application/json' }, body };
    await until('the leader has changed', async () => (await fetch(`${api}/transfer`, request)).ok, 60_000);
  }
}

const random = createRandom('backup');
const patterns = Array.from({ length: 20 }, (_, at) =>
  patternOf({
    series: fromPromqlLabels({ __name__: `gauge_${at}` }).series,
    values: Array.from({ length: 240 }, () => random.integer(0, 2 ** (at % 10))),
  }),
);
const endMs = (Math.floor(Date.now() / HOUR_MS) - 1) * HOUR_MS;
const set: SampleSet = { name: 'month', hours: 720, hosts: 8, shards: 2, endMs, patterns, everyMs: SCRAPE_MS };
const filled = `${directory}/filled`;
const { entries } = await fillHistory(set, filled, report);
const start = await createCluster({
  set,
  filled,
  entries,
  live: [],
  directory: `${directory}/brokers`,
  port,
  count: 3,
});
const brokers = await start({});

await run('backup', `${directory}/copy`, '--data', dataOf('b1'));
const copyBytes = diskUsage(`${directory}/copy`);
report.row('each backup in a directory', sizeText(copyBytes), copyBytes);
await measureUpload('first upload', 'b1');
await measureUpload('second upload', 'b1');
await changeLeaders();
await measureUpload('after every leader has changed', 'b1');

const folder = `${dataOf('b1')}/history/blocks/bench/shard-0`;
mkdirSync(folder, { recursive: true });
let written = 0;
for (const count of [32, 256]) {
  while (written < count) {
    const contents = randomBytes(FILE_BYTES);
    const part = { first: ++written, last: written, fromMs: 0, toMs: 0 };
    writeFileSync(`${folder}/${historyFile({ ...part, checksum: crc32c(contents), format: 'block' }).name}`, contents);
  }
  const size = sizeText(count * FILE_BYTES);
  report.progress(`saving and restoring ${size}`);
  const saved = await backUp('b1', `${count}`);
  report.row(`peak memory of a backup of ${size}`, sizeText(saved.peakBytes), saved.peakBytes);
  const restored = await run(
    'restore',
    `s3://backups/${count}`,
    '--data',
    dataOf('new'),
    '--grpc',
    '127.0.0.1:1',
    ...secrets,
  );
  report.row(`peak memory of a restore of ${size}`, sizeText(restored.peakBytes), restored.peakBytes);
  rmSync(dataOf('new'), { recursive: true });
}
await Promise.all([brokers.stop(), store.stop()]);
report.end();
