// Lets a release write its fixtures: `node --import tsx test/compatibility/record-data.ts CHECKOUT`, with a built checkout of it. Needs GNU tar.
//
// One broker runs at several times, so that its directory has rows and series in every place: in a block whose loss is accepted, only in
// rollups, in merged and in single blocks, in a snapshot, and only in the log. Half of its documents are in a snapshot, and half in the log.
// It is then killed, as by a loss of power.
import { strict as assert } from 'node:assert';
import { once } from 'node:events';
import { existsSync, mkdirSync, renameSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { basename, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { freePortBase } from '../../scenarios/engine/live/ports.ts';
import { parseHistoryFile } from '../../src/core/data/history/files.ts';
import { prometheus } from '../../src/core/data/proto/proto.ts';
import { PROTOBUF_TYPE } from '../../src/core/data/protocols/scrape/protobuf-page.ts';
import { histogramOf } from '../support/native-histograms.ts';
import { exposed, protobufPage } from '../support/protobuf-pages.ts';
import { tempDirectory } from '../support/temp.ts';
import { HERE, json, type Program, releaseIn, RELEASES, request, run, start } from './program.ts';
import { type Frame, report } from './report.ts';
import { acceptedDocumentsOf, putAcceptedDocuments } from './stored/accepted.ts';
import { assertRollups, assertSamples, DENSE, denseFrames, EXPIRED, MERGED, SINGLE } from './stored/blocks.ts';
import { BUCKET, serveBucket } from './stored/bucket.ts';
import { causeDocumentsOf, putCauseDocuments } from './stored/causes.ts';
import { containerProblems, startEngine } from './stored/containers.ts';
import { writeDeleted } from './stored/deleted.ts';
import { fire, putDocuments, toldIn } from './stored/documents.ts';
import { onCallDocumentsOf, putOnCallDocuments } from './stored/on-call.ts';
import { CHANGING, changingFrom, framesFrom, HOSTS } from './stored/rows.ts';
import { sendersOf, writeSenders } from './stored/senders.ts';
import * as series from './stored/series.ts';
import * as stage from './stored/stage.ts';
import { failUnit, putTeamDocuments, teamDocumentsOf } from './stored/team.ts';
import { fieldsOf } from './survey/names.ts';

const { ADVERTISED, at, DAY, HOUR, MINUTE, NOW } = stage;
const { checkout, version: release, folder } = releaseIn(process.argv[2]);
const work = tempDirectory('fixtures');
const data = join(work, 'broker');
const written: Frame[] = [];
const writtenSeries: series.Sent[] = [];
const starts: number[] = [];
mkdirSync(folder, { recursive: true });

const pack = (name: string): string => stage.pack(join(work, name), join(folder, `${name}.tar.gz`));

async function write(broker: stage.Broker, startMs: number): Promise<void> {
  const frames = framesFrom(startMs, 6);
  await report(broker.grpc, frames, { labels: { region: 'eu', note: 'a,b="c"\\' } });
  written.push(...frames);
  for (const frame of changingFrom(startMs)) {
    await report(broker.grpc, [frame]);
    written.push(frame);
  }
  starts.push(startMs);
  await writeSeries(broker, series.seriesFrom(startMs));
  await writeSenders(broker, startMs);
  await writeDeleted(broker, startMs);
}

async function writeSeries({ origin }: stage.Broker, sent: readonly series.Sent[]): Promise<void> {
  await series.remoteWrite(origin, sent);
  writtenSeries.push(...sent);
}

async function importSeries({ grpc }: stage.Broker, startMs: number, instance: string): Promise<void> {
  const sent = series.importedFrom(startMs, instance);
  await series.importSeries(grpc, sent);
  writtenSeries.push(...sent);
}

const acknowledge = ({ api }: stage.Broker, id: string, by: string) =>
  json(`${api}/alerts/acknowledge`, 'POST', { id, by });

async function snapshot({ api }: stage.Broker): Promise<void> {
  for (const group of ['control', 'shard-0', 'shard-1']) await json(`${api}/cluster/snapshot`, 'POST', { group });
}

const filesIn = (directory: string) => readdirSync(join(directory, 'history'), { recursive: true, encoding: 'utf8' });
const hourOf = (timeMs: number) => new Date(timeMs).toISOString().replaceAll('-', '').slice(0, 11);

/** Returns the blocks that begin or end in the hour of each of these times. */
const blocksOf = (level: string, ...times: number[]) =>
  filesIn(data).filter(
    (path) =>
      path.startsWith(`blocks/${level}/`) && path.endsWith('.block') && times.every((ms) => path.includes(hourOf(ms))),
  );

function hurried(timeMs: number): Program {
  const { env } = at(checkout, timeMs);
  const options = `${env?.['NODE_OPTIONS']} --import=${pathToFileURL(join(HERE, 'stored/hurry.mjs')).href}`;
  return { checkout, env: { ...env, NODE_OPTIONS: options, FIXTURE_CHECKOUT: checkout } };
}

const FOUNDING = ['--peers', `b1=${ADVERTISED}`, '--shards', '2', '--replicas', '1'];

function startAt(timeMs: number, program: Program): Promise<stage.Broker> {
  if (!existsSync(data)) return stage.startBroker(program, data, ...FOUNDING);
  // The broker must believe that it has run since the last time. Otherwise it doubts the clock, and lets nothing expire.
  writeFileSync(join(data, 'clock.json'), JSON.stringify({ countedMs: timeMs, leadMs: 0, waitedMs: 0 }));
  return stage.startBroker(program, data);
}

/** Runs the broker at a time in the past, and stops it after a snapshot. */
async function runAt(timeMs: number, act: (broker: stage.Broker) => Promise<void>): Promise<void> {
  const broker = await startAt(timeMs, hurried(timeMs));
  await act(broker);
  for (const frame of denseFrames(timeMs)) await report(broker.grpc, [frame]);
  await snapshot(broker);
  await broker.stop();
}

/** The samples of a run are from before its time. A further block may have only the broker's rows about itself, which are later. */
function awaitBlocks(broker: stage.Broker, timeMs: number): Promise<void> {
  const hasSamples = (path: string) => (parseHistoryFile(basename(path))?.fromMs ?? timeMs) < timeMs;
  return broker.until('the run before is in blocks', () => blocksOf('minute', timeMs).filter(hasSamples).length === 2);
}

const awaitExpiry = (broker: stage.Broker, timeMs: number) =>
  broker.until('old samples have expired', () => blocksOf('raw', timeMs).length === 0);

async function setSetting({ api }: stage.Broker, key: string, value: number): Promise<void> {
  const { version, config } = await json<{ version: number; config: object }>(`${api}/cluster/config`);
  await json(`${api}/cluster/config`, 'PUT', { version, config: { ...config, [key]: value } });
}

async function writePast(): Promise<void> {
  const lostMs = NOW - 20 * DAY;
  await runAt(lostMs, (broker) => write(broker, lostMs - 10 * MINUTE));
  await runAt(EXPIRED, async (broker) => {
    await write(broker, EXPIRED - 10 * MINUTE);
    await awaitBlocks(broker, lostMs);
    await awaitExpiry(broker, lostMs);
  });
  for (const timeMs of MERGED)
    await runAt(timeMs, async (broker) => {
      await writeSeries(broker, series.seriesFrom(timeMs - 10 * MINUTE));
      await writeDeleted(broker, timeMs - 10 * MINUTE);
    });
  for (const path of blocksOf('minute', lostMs)) rmSync(join(data, 'history', path));
  await runAt(SINGLE, async (broker) => {
    await json(`${broker.api}/cluster/accept-loss`, 'POST', { broker: 'b1' });
    // With the live samples that follow, these make a file with two ranges of time.
    await importSeries(broker, NOW - 20 * HOUR, 'app-1:9100');
    await write(broker, SINGLE - 10 * MINUTE);
    await awaitExpiry(broker, EXPIRED);
    const isMerged = (level: string) => blocksOf(level, Math.min(...MERGED), Math.max(...MERGED)).length > 0;
    await broker.until('eight hours are merged', () => isMerged('raw') && isMerged('minute'));
  });
}

/** @returns the token of an admin. */
async function writeLastHour(): Promise<string> {
  let token = '';
  await runAt(NOW - HOUR, async (broker) => {
    await write(broker, NOW - HOUR - 10 * MINUTE);
    await awaitBlocks(broker, SINGLE);
    // Rows leave the log with the second snapshot after their block.
    await snapshot(broker);
    // The first value is in a file by now, so this one becomes a mark in the next file.
    await writeSeries(broker, series.replacementAt(SINGLE - 10 * MINUTE));
    token = await putDocuments(broker, 'ops');
    await json(`${broker.api}/alerts/rules/cpu-high`, 'PUT', { threshold: '97 %' });
    await setSetting(broker, 'frames.futureMaxMs', 123_000);
  });
  return token;
}

async function writeLastMinutes(): Promise<void> {
  const timeMs = NOW - 5 * MINUTE;
  const beganMs = Date.now();
  const program = at(checkout, timeMs);
  const broker = await startAt(timeMs, program);
  const { api } = broker;
  await write(broker, timeMs - 10 * MINUTE);
  await awaitBlocks(broker, NOW - HOUR);
  await acknowledge(broker, await fire(broker, 'own-acknowledged'), 'the day shift');
  await putTeamDocuments(broker, 'ops');
  await failUnit(broker, 'ops');
  await putOnCallDocuments(program, broker, 'ops');
  await putCauseDocuments(broker, 'ops');
  await putAcceptedDocuments(broker, 'ops');
  await snapshot(broker);

  await write(broker, timeMs - 2 * MINUTE);
  await putDocuments(broker, 'dev');
  await putTeamDocuments(broker, 'dev');
  await failUnit(broker, 'dev');
  await putOnCallDocuments(program, broker, 'dev');
  await putCauseDocuments(broker, 'dev');
  await putAcceptedDocuments(broker, 'dev');
  await setSetting(broker, 'agents.heartbeatMs', 7_000);
  const [frame] = framesFrom(timeMs - MINUTE, 1) as [Frame];
  await report(broker.grpc, [{ ...frame, hostId: 'gone' }]);
  await json(`${api}/hosts/gone`, 'DELETE');
  await acknowledge(broker, await fire(broker, 'own-firing'), 'the night shift');
  await fire(broker, 'own-ended');
  await json(`${api}/alerts/rules/own-ended`, 'DELETE');
  await broker.until('one has ended', async () => (await toldIn(broker, 'past', 'own-ended')) !== undefined);
  await importSeries(broker, NOW - 10 * HOUR, stage.IMPORTED_HOST);
  // A backup compares the times of files with the clock, so it runs with the real one.
  await run({ checkout }, 'backup', join(work, 'backup'), '--data', data);
  await run({ checkout }, 'backup', '--to', BUCKET, ...(await serveBucket(join(work, 'bucket'))), '--data', data);
  await broker.stop('SIGKILL');
  assert.ok(
    Date.now() - beganMs < NOW - timeMs,
    'the clock has passed the time of the tests; record on a quieter machine',
  );
}

/** The release opens the directory of the one before it, and migrates it. */
async function writeUpgraded(): Promise<void> {
  const before = RELEASES.filter((each) => each !== release).at(-1) ?? '';
  const upgraded = join(work, 'upgraded');
  renameSync(stage.unpack(join(HERE, before, 'broker.tar.gz')), upgraded);
  const broker = await stage.startBroker(hurried(NOW - 2 * MINUTE), upgraded);
  await stage.awaitImport(broker);
  await broker.until(
    'all files are converted',
    () => !filesIn(upgraded).some((path) => /\.parquet(\.block)?$/.test(path)),
  );
  await broker.stop();
  pack('upgraded');
}

/** Otherwise a version that cannot read the blocks could pass the tests with a copy of their rows. */
async function assertOnlyInBlocks(archive: string): Promise<void> {
  const bare = stage.unpack(archive);
  assert.ok(!filesIn(bare).some((path) => path.includes('.parquet')));
  for (const name of ['history', 'history-lists']) rmSync(join(bare, name), { recursive: true, force: true });
  const broker = await stage.startBroker(at(checkout, NOW), bare);
  await stage.awaitImport(broker);
  const url = `${broker.api}/hosts/${DENSE}/metrics?start=${EXPIRED - DAY}&end=${NOW}`;
  assert.deepEqual((await json<stage.Rows>(url).finally(() => broker.stop())).timestamps, []);
}

const hasQueuedRows = async (address: string) =>
  /^vedette_agent_queued_rows [5-9]/m.test(await (await request(`http://${address}/metrics`)).text());

/** Answers as an exporter with a native histogram, and as nginx. */
function answerScrape({ url, headers }: IncomingMessage, response: ServerResponse): void {
  const text = `odd_labels{path="a,b=\\"c\\"\\\\"} 1.5\n# TYPE jobs_total counter\njobs_total 7
# TYPE took histogram\ntook_bucket{le="+Inf"} 2\ntook_sum 4.25\ntook_count 2\n`;
  const status = 'Active connections: 1\nserver accepts handled requests\n 2 2 3\nReading: 0 Writing: 1 Waiting: 0\n';
  const metrics = [{ histogram: exposed(histogramOf([0.25, 4])) }];
  const native = protobufPage({ name: 'took', type: prometheus.exposition.Type.HISTOGRAM, metrics });
  if (headers.accept?.startsWith(PROTOBUF_TYPE)) response.setHeader('content-type', PROTOBUF_TYPE).end(native);
  else response.setHeader('content-type', 'text/plain').end(url === '/status' ? status : text);
}

/** An agent samples its host, two exporters, a service and a container, and reaches no broker. */
async function writeQueue(): Promise<void> {
  const base = await freePortBase(3);
  const address = (offset: number) => `127.0.0.1:${base + offset}`;
  const service = createServer(answerScrape).listen(base + 1, '127.0.0.1');
  await once(service, 'listening');
  const config = join(work, 'prometheus.yml');
  const job = { job_name: 'local', scrape_interval: '1s', static_configs: [{ targets: [address(1)] }] };
  writeFileSync(config, JSON.stringify({ scrape_configs: [job] }));
  const agent = start(
    at(checkout, NOW - 20 * MINUTE, await startEngine()),
    ...['agent', '--host-id', 'queued', '--data', join(work, 'agent'), '--brokers', address(2), '--http', address(3)],
    ...['--scrape', `app=http://${address(1)}/metrics`, '--scrape-interval', '1s', '--scrape-config', config],
    ...['--services', 'auto', '--service', `nginx.address=http://${address(1)}/status`],
    // The names of this machine's programs must get into no fixture.
    ...['--programs', 'off'],
  );
  await agent.until('it has queued rows', () => hasQueuedRows(address(3)));
  await agent.until('it knows the container', () => existsSync(join(work, 'agent/containers-docker')));
  await agent.stop();
  service.close();
}

/** An agent runs a check, and goes on when its broker has died. */
async function writeResults(): Promise<void> {
  const program = at(checkout, NOW - 20 * MINUTE, { FIXTURE_PROC: '1' });
  const broker = await stage.startBroker(program, join(work, 'lost'), ...FOUNDING);
  await json(`${broker.api}/checks/queued`, 'PUT', { url: stage.CHECK, every: '1s' });
  const http = `127.0.0.1:${(await freePortBase(1)) + 1}`;
  const flags = ['--data', join(work, 'checker'), '--brokers', broker.grpc, '--http', http];
  const agent = start(program, 'agent', ...stage.CHECKER, ...flags);
  await agent.until(
    'it runs the check',
    async () => (await json<stage.Item>(`${broker.api}/checks/queued`))['state'] === 'up',
  );
  await broker.stop('SIGKILL');
  await agent.until('it has queued rows', () => hasQueuedRows(http));
  await agent.stop();
}

const SCENARIO = `name: the leader crashes
cluster: { brokers: 3, shards: 1 }
for: 4s
steps:
  - { at: 1s, fault: crash, target: leader, for: 1s }
expect:
  - { nothing-lost: true }
`;

await writePast();
const token = await writeLastHour();
await writeLastMinutes();
pack('bucket');
await writeUpgraded();
await writeQueue();
await writeResults();
const [scenario, recordingFile] = [join(folder, 'scenario.yaml'), join(folder, 'scenario.recording')];
writeFileSync(scenario, SCENARIO);
const verdict: unknown = JSON.parse(
  await run({ checkout }, 'scenario', 'run', scenario, '--record', recordingFile, '--json'),
);

const program = at(checkout, NOW);
const copy = stage.unpack(pack('broker'));
await assertOnlyInBlocks(join(folder, 'broker.tar.gz'));
await assertRollups(program, copy);
const sql = await stage.sqlRows(program, copy);
const broker = await stage.startBroker(program, copy);
const documents = await stage.documentsOf(broker, token);
const team = await teamDocumentsOf(broker);
const onCall = await onCallDocumentsOf(broker);
const causes = await causeDocumentsOf(broker);
const accepted = await acceptedDocumentsOf(broker);
await stage.awaitImport(broker);
await assertSamples(broker);
const senders = await sendersOf(broker);
const RAW = `start=${NOW - DAY}&end=${NOW - 1}`;
const hourly = (fn: string) => `start=${NOW - 11 * DAY - 30 * MINUTE}&end=${NOW + 30 * MINUTE - 1}&step=1h&fn=${fn}`;
const samples: stage.Contents['samples'] = {};
for (const host of [...HOSTS, CHANGING]) {
  const queries = [RAW, ...(host === 'db-1' ? ['count', 'sum', 'min', 'max', 'last'] : ['sum']).map(hourly)];
  samples[host] = {};
  for (const query of queries) samples[host][query] = await stage.samplesOf(broker, host, query);

  // The answers of the release are the measure for later versions, so they must be what was sent.
  const sent: Record<string, string[]> = {};
  for (const { timestampsMs, columns } of written.filter(({ hostId }) => hostId === host))
    for (const column of columns)
      timestampsMs.forEach((ms, row) => {
        if (ms > NOW - DAY && !Number.isNaN(column.values[row]))
          (sent[stage.nameOf(column)] ??= []).push(`${ms - NOW} ${column.values[row]}`);
      });
  assert.deepEqual(
    samples[host][RAW],
    Object.fromEntries(Object.entries(sent).map(([name, all]) => [name, all.join()])),
  );
}
// Only rollups can answer these.
samples[DENSE] = {};
for (const fn of ['count', 'sum', 'min', 'max', 'last', 'increase']) {
  const query = `start=${EXPIRED - 20 * MINUTE}&end=${EXPIRED - 1}&step=1m&fn=${fn}`;
  samples[DENSE][query] = await stage.samplesOf(broker, DENSE, query);
}
samples['app-1:9100'] = { [hourly('count')]: await stage.samplesOf(broker, 'app-1:9100', hourly('count')) };
// A range shows all samples but stale markers. Those show as the end of a series in steps.
const ALL = `query?query=${series.SELECTOR}[11d]&time=${NOW / 1000}`;
const stepsFrom = (ms: number) =>
  `query_range?query=${series.SELECTOR}&start=${ms / 1000}&end=${ms / 1000 + 100}&step=${series.STEP_MS / 1000}`;
const points: Record<string, series.Points> = {};
for (const path of [
  ALL,
  ...[...starts.slice(1), Math.min(...MERGED) - 10 * MINUTE, NOW - 20 * HOUR, NOW - 10 * HOUR].map(stepsFrom),
])
  points[path] = await series.pointsOf(broker.origin, path, NOW);
assert.deepEqual(points[ALL], series.expectedPoints(writtenSeries, NOW - 11 * DAY, NOW));
const firstChecker = stage.startChecker(program, broker);
const checked = await stage.requestsOfChecks(firstChecker, 4);
await firstChecker.stop();
await broker.stop();

const restored = await stage.restoreBroker(program, stage.unpack(pack('backup')));
const query = `start=${NOW - HOUR}&end=${NOW - 1}`;
const unpacked = stage.unpack(pack('agent'));
const counters = stage.countersIn(unpacked);
assert.notEqual(counters, '[]');
const resumedAgent = stage.startQueued(program, restored, unpacked, await startEngine());
const queued = { query, samples: await stage.sentRows(resumedAgent, restored, query) };
const scraped = await stage.sentScrapes(resumedAgent, restored);
assert.match(Object.keys(scraped).join(), /jobs_total/);
assert.match(Object.values(scraped).join(), /buckets/);
const agent = { counters, services: await stage.rememberedServices(resumedAgent, restored) };
const containers = await containerProblems(resumedAgent, restored);
const loopback = await stage.loopbackScrapes(restored);
assert.match(Object.keys(loopback).join(), /127\.0\.0\.1/);
await resumedAgent.stop();
const resumedChecker = stage.startChecker(program, restored, stage.unpack(pack('checker')));
const results = await stage.sentResults(resumedChecker, restored);
assert.match(Object.keys(results).join(), /queued/);
await resumedChecker.stop();
await restored.stop();

const recording = stage.digestOf(await stage.openRecording(program, recordingFile));
// The keys of `machines` are ids.
const verdictFields = [...new Set(fieldsOf(verdict))].filter((name) => !name.startsWith('machines.'));
const contents: stage.Contents = {
  token,
  documents,
  samples,
  sql,
  queued,
  series: points,
  scraped,
  checked,
  team,
  agent,
  onCall,
  containers,
  causes,
  accepted,
  senders,
  loopback,
  results,
  recording,
  verdict: verdictFields,
};
writeFileSync(join(folder, 'contents.json'), `${JSON.stringify(contents, null, 1)}\n`);
