// Starts a real Prometheus, and creates the samples that are sent to both it and vedette.
import { type ChildProcess, spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as assert from 'uvu/assert';
import { freePortBase } from '../../scenarios/engine/live/ports.ts';
import { compressSnappy } from '../../src/actors/base/stores/snappy.ts';
import { prometheus } from '../../src/core/data/proto/proto.ts';
import { peerProgram, QUICK_DISCOVERY } from '../support/peer-programs.ts';
import { tempDirectory } from '../support/temp.ts';
import { until } from '../support/until.ts';

const EVERY_MS = 15_000;
export const ROUNDS = 160;
const HOSTS = [1, 2, 3];
/** The time of the newest sample. Steps of subqueries fall on samples, too. */
export const LAST_MS = Math.floor((Date.now() - 60_000) / EVERY_MS) * EVERY_MS;

export const timeOf = (round: number): number => LAST_MS - (ROUNDS - 1 - round) * EVERY_MS;

/** Remote write wants labels sorted by name. */
export const labelsOf = (labels: Readonly<Record<string, string>>) =>
  Object.entries(labels)
    .map(([name, value]) => ({ name, value }))
    .sort((a, b) => (a.name < b.name ? -1 : 1));

interface Series {
  readonly labels: Readonly<Record<string, string>>;
  readonly valueAt: (round: number) => number | null;
}

/** Counters that are reset from time to time, gauges, a classic histogram, and a series that ends. */
function seriesOf(host: number): Series[] {
  const instance = `host-${host}`;
  const named = (name: string, labels: Readonly<Record<string, string>>, valueAt: Series['valueAt']): Series => ({
    labels: { __name__: name, instance, job: 'test', ...labels },
    valueAt,
  });
  const speeds = { '200': 40 + host, '404': 3, '500': host / 3 };
  const buckets = { '0.1': 5, '0.5': 12, '1': 14, '+Inf': 15 };
  return [
    ...Object.entries(speeds).map(([code, speed]) =>
      named('requests_total', { code }, (round) => ((round + host * 17) % 70) * speed + host),
    ),
    ...['attic', 'cellar'].map((room, at) =>
      named('temperature', { room }, (round) => 15 + at * 6 * Math.sin(round / 9 + host) + Math.cos(round * host) * 2),
    ),
    named('queue', {}, (round) => (round * 7 * host) % 43),
    // This series ends well before the queried range, because only vedette notices by itself that a series has ended.
    named('ended', {}, (round) => (round < ROUNDS - 110 ? round : null)),
    ...Object.entries(buckets).map(([le, speed]) =>
      named('took_seconds_bucket', { le }, (round) => round * speed * host),
    ),
    named('took_seconds_count', {}, (round) => round * 15 * host),
    named('took_seconds_sum', {}, (round) => round * 4.2 * host),
  ];
}

function writeRequest(): Uint8Array<ArrayBuffer> {
  const timeseries = HOSTS.flatMap(seriesOf).map(({ labels, valueAt }) => ({
    labels: labelsOf(labels),
    samples: Array.from({ length: ROUNDS }, (_, round) => ({
      value: valueAt(round),
      timestamp: timeOf(round),
    })).flatMap(({ value, timestamp }) => (value === null ? [] : [{ value, timestamp }])),
  }));
  return new Uint8Array(compressSnappy(prometheus.WriteRequest.encode({ timeseries }).finish()));
}

/** A rule file that both Prometheus and vedette load. */
export const RULES = `groups:
  - name: example
    interval: 5s
    rules:
      - { alert: Hot, expr: vector(30) > 25, annotations: { summary: It is hot } }
      - { record: "limit:hot", expr: vector(25), labels: { team: ops } }
`;

/** @param rules with a recording rule, Prometheus refuses samples that are more than an hour old. @param own another prometheus.yml. */
export async function startPrometheus(
  rules = RULES,
  own?: string,
): Promise<{ readonly url: string; readonly process: ChildProcess }> {
  const directory = tempDirectory('prometheus');
  const port = (await freePortBase(1)) + 1;
  const config = join(directory, 'prometheus.yml');
  writeFileSync(config, 'global: { evaluation_interval: 1m }\nrule_files: [rules.yml]\n');
  writeFileSync(join(directory, 'rules.yml'), rules);
  const child = spawn(
    peerProgram('prometheus'),
    [
      `--config.file=${own ?? config}`,
      `--storage.tsdb.path=${join(directory, 'data')}`,
      `--web.listen-address=127.0.0.1:${port}`,
      '--web.enable-remote-write-receiver',
      '--enable-feature=native-histograms',
      QUICK_DISCOVERY,
    ],
    { stdio: 'ignore' },
  );
  process.on('exit', () => child.kill('SIGKILL'));
  const url = `http://127.0.0.1:${port}`;
  await until(
    'Prometheus is ready',
    async () => (await fetch(`${url}/-/ready`).catch(() => null))?.ok === true,
    30_000,
  );
  return { url, process: child };
}

/** @param body a compressed remote write. */
export async function store(url: string, body = writeRequest(), version: 1 | 2 = 1): Promise<void> {
  const type = `application/x-protobuf${version === 2 ? ';proto=io.prometheus.write.v2.Request' : ''}`;
  const headers = { 'Content-Type': type, 'Content-Encoding': 'snappy' };
  const response = await fetch(url, { method: 'POST', headers, body });
  assert.ok(response.ok, `${url}: ${response.status} ${await response.text()}`);
}
