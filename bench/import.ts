// Imports the past of a fleet of node_exporters from a real Prometheus, while each of its hosts also sends a live sample every second.
// It needs the Prometheus of scripts/peers.mjs, and Debian's prometheus-node-exporter.
//
// The series are those of `bench exporters`, scraped every 15 s. The time ends when all full files are written. At the end,
// `vedette prometheus compare` must find no difference.
import { execFile } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { compressSnappy } from '../src/actors/base/stores/snappy.ts';
import { writeVarint } from '../src/core/base/varint.ts';
import { prometheus } from '../src/core/data/proto/proto.ts';
import { HOUR_MS, sizeText } from '../src/core/base/text/units.ts';
import { createRandom } from '../src/streams/random.ts';
import { benchFlags, percentile } from './flags.ts';
import { programOf, requirePeer } from './peers/programs.ts';
import { brokerAddresses, program, startBrokers } from './support/brokers.ts';
import { cpuSeconds, sleep, start, stop } from './support/children.ts';
import { DEFAULT_MEMORY, post } from './support/exporter-client.ts';
import { scrapeTemplates } from './support/exporter-fleet.ts';
import { createReport, ms, now, perSecond } from './support/figures.ts';
import { historyFiles, whenWritten } from './support/history-files.ts';
import { endedChildSeconds, usageOf } from './support/process-usage.ts';

const flags = benchFlags('import', {
  seconds: 5,
  hosts: 30,
  hours: 24,
  shards: 16,
  brokers: 1,
  port: 19_400,
  keep: '',
});
const SCRAPE_MS = 15_000;
/** Prometheus refuses samples that are an hour older than its newest. */
const ROUND_SAMPLES = 120;
const SOURCE = `127.0.0.1:${flags.port + 20}`;
const WRITE = `http://127.0.0.1:${flags.port + 1}/prometheus`;
const kept = flags.keep || flags.directory;
const report = createReport('import', flags);
requirePeer(report, 'Prometheus');

const labelsOf = (labels: Record<string, string>) =>
  Object.entries(labels)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, value]) => ({ name, value }));

/** Sends the samples to Prometheus, and returns their number. Only values and times are encoded anew, or this would take longer than the import. */
async function fillPrometheus(): Promise<number> {
  const templates = await scrapeTemplates(flags.directory, flags.port + 30);
  const random = createRandom('import');
  const startMs = Math.floor(Date.now() / HOUR_MS - flags.hours - 1) * HOUR_MS;
  const rounds = (flags.hours * HOUR_MS) / SCRAPE_MS / ROUND_SAMPLES;
  const samples = Array.from({ length: ROUND_SAMPLES }, () => ({ value: 1, timestamp: startMs }));
  const hosts = Array.from({ length: flags.hosts }, (_, host) => {
    const parts = templates.map(({ labels }) => {
      const timeseries = [{ labels: labelsOf({ ...labels, instance: `host-${host}:9100`, job: 'node' }), samples }];
      return prometheus.WriteRequest.encode({ timeseries }).finish();
    });
    // Snappy's format, with one literal: its length as a varint, its tag, and its length - 1.
    const length = parts.reduce((sum, part) => sum + part.length, 0);
    const body = Buffer.concat([Buffer.of(0, 0, 0, 0, 63 << 2, 0, 0, 0, 0), ...parts]);
    writeVarint(body, 0, length, 4);
    body.writeUInt32LE(length - 1, 5);
    return { body, parts, values: templates.map(({ value }) => value) };
  });
  for (let round = 0; round < rounds; round++)
    for (const [host, { body, parts, values }] of hosts.entries()) {
      const times = samples.map((_, at) => {
        const timestamp = startMs + (round * ROUND_SAMPLES + at) * SCRAPE_MS + 1 + host * 137;
        return prometheus.Sample.encode({ timestamp }).finish().subarray(-6);
      });
      let end = 9;
      templates.forEach(({ labels, change }, series) => {
        const [power, middle] = [
          change >= 10 ? 1 : 100,
          /_(total|count|sum)$/.test(labels['__name__'] ?? '') ? 0 : 0.75,
        ];
        end += parts[series]?.length ?? 0;
        times.forEach((time, at) => {
          const next = (values[series] ?? 0) + (change > 0 ? change * 20 * (1.5 * random.next() - middle) : 0);
          values[series] = change > 0 ? Math.max(0, Math.round(next * power) / power) : next;
          const sampleEnd = end - 18 * (ROUND_SAMPLES - 1 - at);
          body.writeDoubleLE(values[series] ?? 0, sampleEnd - 15);
          for (let byte = 0; byte < 6; byte++) body[sampleEnd - 6 + byte] = time[byte] ?? 0;
        });
      });
      await post(`http://${SOURCE}`, { body, samples: 0 });
    }
  return rounds * ROUND_SAMPLES * templates.length * flags.hosts;
}

/** Sends a request for one host after the other, until `isOver`. Returns the times of their acknowledgements. */
async function sendLive(isOver: () => boolean): Promise<string> {
  const times: number[] = [];
  for (let turn = 0; !isOver(); turn++) {
    const labels = labelsOf({ __name__: 'live', instance: `host-${turn % flags.hosts}:9100`, job: 'live' });
    const timeseries = [{ labels, samples: [{ value: turn, timestamp: Date.now() }] }];
    const body = new Uint8Array(compressSnappy(prometheus.WriteRequest.encode({ timeseries }).finish()));
    const began = now();
    await post(WRITE, { body, samples: 1 });
    times.push(now() - began);
    await sleep(1000 / flags.hosts);
  }
  return [0.5, 0.99]
    .map((share) =>
      ms(
        percentile(
          times.sort((a, b) => a - b),
          share,
        ),
      ),
    )
    .join(', ');
}

const source = start(
  programOf('Prometheus'),
  [
    '--config.file=/dev/null',
    `--storage.tsdb.path=${kept}/tsdb`,
    `--web.listen-address=${SOURCE}`,
    '--web.enable-remote-write-receiver',
  ],
  `${flags.directory}/prometheus.log`,
);
while (!(await fetch(`http://${SOURCE}/-/ready`).catch(() => null))?.ok) {
  if (source.exitCode !== null) throw new Error(readFileSync(`${flags.directory}/prometheus.log`, 'utf8'));
  await sleep(200);
}
if (!existsSync(`${kept}/samples`)) writeFileSync(`${kept}/samples`, `${await fillPrometheus()}`);
const sent = Number(readFileSync(`${kept}/samples`, 'utf8'));
report.row('samples in Prometheus', sent.toLocaleString('en'), sent);

const data = `${flags.directory}/vedette`;
const brokers = await startBrokers(data, flags.port, flags.shards, { count: flags.brokers, memory: DEFAULT_MEMORY });
const quietUntil = now() + 1000 * flags.seconds;
const quiet = await sendLive(() => now() > quietUntil);
const before = {
  at: now(),
  source: cpuSeconds(source),
  brokers: usageOf(brokers.processes).cpuSeconds,
  command: endedChildSeconds(),
};
let isOver = false;
const live = sendLive(() => isOver);
const run = (...words: string[]) =>
  promisify(execFile)(
    program,
    ['prometheus', ...words, SOURCE, '--json', '--brokers', brokerAddresses(flags.port)[0] ?? ''],
    {
      env: { ...process.env, XDG_STATE_HOME: flags.directory },
      maxBuffer: 2 ** 26,
    },
  );
const { samples } = JSON.parse((await run('import')).stdout) as { samples: number };
isOver = true;
const busy = await live;
await whenWritten(`127.0.0.1:${flags.port + 1}`);
const seconds = (now() - before.at) / 1000;
if (samples !== sent) throw new Error(`${samples} of ${sent} samples were imported`);
const each = (cpu: number) => `${((1e6 * cpu) / sent).toFixed(2)} µs`;
const cpu = [
  cpuSeconds(source) - before.source,
  endedChildSeconds() - before.command,
  usageOf(brokers.processes).cpuSeconds - before.brokers,
];
const files = historyFiles(`${data}/b1`);
const bytes = files.reduce((sum, file) => sum + file.bytes, 0);
const longestMs = Math.max(...files.map(({ fromMs, toMs, gap }) => (gap?.afterMs ?? toMs) - fromMs));
report.row(
  'import, until its full files are written',
  `${seconds.toFixed(0)} s, ${perSecond(sent / seconds)}`,
  sent / seconds,
);
report.row('CPU a sample: Prometheus, command, brokers', cpu.map(each).join(', '), cpu);
report.row('live acknowledgements before: p50, p99', quiet, quiet);
report.row('live acknowledgements meanwhile: p50, p99', busy, busy);
report.row('files', `${files.length}, ${sizeText(bytes)}, up to ${(longestMs / HOUR_MS).toFixed(1)} h each`, bytes);
// It exits with 1 if a sample differs.
const { compared } = JSON.parse((await run('compare')).stdout) as { compared: { samples: number } };
report.row('samples that compare finds the same', compared.samples.toLocaleString('en'), compared.samples);
report.end();
await Promise.all([source, ...brokers.processes].map((child) => stop(child)));
process.exit(0);
