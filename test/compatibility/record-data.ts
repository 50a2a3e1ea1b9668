// Lets a release write its fixtures: `node --import tsx test/compatibility/record-data.ts CHECKOUT`, with a built checkout of it. Needs GNU tar.
//
// One broker runs at five times, so that its directory has rows and series in every place: in a file whose loss is accepted, only in rollups, in
// files of samples, in a snapshot, and only in the log. Half of its documents are in a snapshot, and half in the log. It is then killed,
// as by a loss of power.
import { strict as assert } from 'node:assert';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { freePortBase } from '../../scenarios/engine/live/ports.ts';
import { tempDirectory } from '../support/temp.ts';
import { json, releaseIn, request, run, start } from './program.ts';
import { type Frame, report } from './report.ts';
import { fire, putDocuments, toldIn } from './stored/documents.ts';
import { CHANGING, changingFrom, framesFrom, HOSTS } from './stored/rows.ts';
import * as series from './stored/series.ts';
import * as stage from './stored/stage.ts';
import { failUnit, putTeamDocuments, teamDocumentsOf } from './stored/team.ts';
import { fieldsOf } from './survey/names.ts';

const { ADVERTISED, at, DAY, HOUR, MINUTE, NOW } = stage;
const { checkout, folder } = releaseIn(process.argv[2]);
const work = tempDirectory('fixtures');
const data = join(work, 'broker');
const written: Frame[] = [];
const writtenSeries: series.Sent[] = [];
const starts: number[] = [];
mkdirSync(folder, { recursive: true });

function pack(name: string): string {
  const archive = join(folder, `${name}.tar.gz`);
  // A lock names a process of this machine.
  const anonymous = [
    '--exclude=lock',
    '--owner=0',
    '--group=0',
    '--numeric-owner',
    '--sort=name',
    `--mtime=@${NOW / 1000}`,
  ];
  execFileSync('tar', ['--sparse', ...anonymous, '-czf', archive, '-C', join(work, name), '.']);
  return archive;
}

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

const hasFiles = (kind: string, timeMs: number) =>
  [0, 1].every((shard) =>
    readdirSync(join(data, `history/${kind}/shard-${shard}`)).some((name) => {
      const hour = new Date(timeMs).toISOString().replaceAll('-', '').slice(0, 11);
      return name.includes(hour) && name.endsWith('.parquet');
    }),
  );

/** Removes the rollups of the first run, whose samples have expired. */
function loseOldestFiles(): void {
  for (const shard of [0, 1]) {
    const rollups = join(data, `history/minute/shard-${shard}`);
    for (const name of readdirSync(rollups).filter((each) => each.startsWith('1-'))) rmSync(join(rollups, name));
  }
}

async function setSetting({ api }: stage.Broker, key: string, value: number): Promise<void> {
  const { version, config } = await json<{ version: number; config: object }>(`${api}/cluster/config`);
  await json(`${api}/cluster/config`, 'PUT', { version, config: { ...config, [key]: value } });
}

async function writeBroker(): Promise<string> {
  const times = [NOW - 20 * DAY, NOW - 10 * DAY, NOW - 3 * HOUR, NOW - HOUR, NOW - 5 * MINUTE];
  let token = '';
  for (const [index, timeMs] of times.entries()) {
    const program = at(checkout, timeMs);
    // The broker must believe that it has run since the last time. Otherwise it doubts the clock, and lets nothing expire.
    const counted = JSON.stringify({ countedMs: timeMs, leadMs: 0, waitedMs: 0 });
    if (index > 0) writeFileSync(join(data, 'clock.json'), counted);
    const founding = index === 0 ? ['--peers', `b1=${ADVERTISED}`, '--shards', '2', '--replicas', '1'] : [];
    if (index === 2) loseOldestFiles();
    const broker = await stage.startBroker(program, data, ...founding);
    const { api } = broker;
    if (index === 2) await json(`${api}/cluster/accept-loss`, 'POST', { broker: 'b1' });
    // With the live samples that follow, these make a file with two ranges of time.
    if (index === 2) await importSeries(broker, NOW - 20 * HOUR, 'app-1:9100');
    await write(broker, timeMs - 10 * MINUTE);
    const before = times[index - 1];
    if (before !== undefined) await broker.until('the hour before is in files', () => hasFiles('minute', before));
    if (index === 1 || index === 2) await broker.until('old samples have expired', () => !hasFiles('raw', before ?? 0));
    if (index === 3) {
      // The first value is in a file by now, so this one becomes a mark in the next file.
      await writeSeries(broker, series.replacementAt(starts[2] ?? 0));
      token = await putDocuments(broker, 'ops');
      await json(`${api}/alerts/rules/cpu-high`, 'PUT', { threshold: '97 %' });
      await setSetting(broker, 'frames.futureMaxMs', 123_000);
    }
    if (index === 4) {
      await acknowledge(broker, await fire(broker, 'own-acknowledged'), 'the day shift');
      await putTeamDocuments(broker, 'ops');
      await failUnit(broker, 'ops');
    }
    await snapshot(broker);
    if (index === 4) {
      await write(broker, timeMs - 2 * MINUTE);
      await putDocuments(broker, 'dev');
      await putTeamDocuments(broker, 'dev');
      await failUnit(broker, 'dev');
      await setSetting(broker, 'agents.heartbeatMs', 7_000);
      await report(
        broker.grpc,
        framesFrom(timeMs - MINUTE, 1)
          .slice(0, 1)
          .map((frame) => ({ ...frame, hostId: 'gone' })),
      );
      await json(`${api}/hosts/gone`, 'DELETE');
      await acknowledge(broker, await fire(broker, 'own-firing'), 'the night shift');
      await fire(broker, 'own-ended');
      await json(`${api}/alerts/rules/own-ended`, 'DELETE');
      await broker.until('one has ended', async () => (await toldIn(broker, 'past', 'own-ended')) !== undefined);
      await importSeries(broker, NOW - 10 * HOUR, stage.IMPORTED_HOST);
      // A backup compares the times of files with the clock, so it runs with the real one.
      await run({ checkout }, 'backup', join(work, 'backup'), '--data', data);
    }
    await broker.stop(index === 4 ? 'SIGKILL' : 'SIGTERM');
  }
  return token;
}

/** An agent samples its host, an exporter and a service, and reaches no broker. */
async function writeQueue(): Promise<void> {
  const base = await freePortBase(3);
  const address = (offset: number) => `127.0.0.1:${base + offset}`;
  const page = 'odd_labels{path="a,b=\\"c\\"\\\\"} 1.5\n# TYPE jobs_total counter\njobs_total 7\n';
  const status = 'Active connections: 1\nserver accepts handled requests\n 2 2 3\nReading: 0 Writing: 1 Waiting: 0\n';
  const service = createServer(({ url }, response) => response.end(url === '/status' ? status : page)).listen(
    base + 1,
    '127.0.0.1',
  );
  await once(service, 'listening');
  const agent = start(
    at(checkout, NOW - 20 * MINUTE, { FIXTURE_PROC: '1' }),
    ...['agent', '--host-id', 'queued', '--data', join(work, 'agent'), '--brokers', address(2), '--http', address(3)],
    ...['--scrape', `app=http://${address(1)}/metrics`, '--scrape-interval', '1s'],
    ...['--services', 'auto', '--service', `nginx.address=http://${address(1)}/status`],
    // The names of this machine's programs must get into no fixture.
    ...['--programs', 'off'],
  );
  await agent.until('it has queued rows', async () =>
    /^vedette_agent_queued_rows [5-9]/m.test(await (await request(`http://${address(3)}/metrics`)).text()),
  );
  await agent.stop();
  service.close();
  const counters = join(work, 'agent/counters');
  writeFileSync(counters, readFileSync(counters, 'utf8').replace(/^.*/, stage.BOOT));
}

const SCENARIO = `name: the leader crashes
cluster: { brokers: 3, shards: 1 }
for: 4s
steps:
  - { at: 1s, fault: crash, target: leader, for: 1s }
expect:
  - { nothing-lost: true }
`;

const token = await writeBroker();
await writeQueue();
const [scenario, recordingFile] = [join(folder, 'scenario.yaml'), join(folder, 'scenario.recording')];
writeFileSync(scenario, SCENARIO);
const verdict: unknown = JSON.parse(
  await run({ checkout }, 'scenario', 'run', scenario, '--record', recordingFile, '--json'),
);

const program = at(checkout, NOW);
const copy = stage.unpack(pack('broker'));
const sql = await stage.sqlRows(program, copy);
const broker = await stage.startBroker(program, copy);
const documents = await stage.documentsOf(broker, token);
const team = await teamDocumentsOf(broker);
await stage.awaitImport(broker);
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
// The oldest of these series are only in rollups.
samples['app-1:9100'] = { [hourly('count')]: await stage.samplesOf(broker, 'app-1:9100', hourly('count')) };
// A range shows all samples but stale markers. Those show as the end of a series in steps.
const ALL = `query?query=${series.SELECTOR}[1d]&time=${NOW / 1000}`;
const stepsFrom = (ms: number) =>
  `query_range?query=${series.SELECTOR}&start=${ms / 1000}&end=${ms / 1000 + 100}&step=${series.STEP_MS / 1000}`;
const points: Record<string, series.Points> = {};
for (const path of [ALL, ...[...starts.slice(2), NOW - 20 * HOUR, NOW - 10 * HOUR].map(stepsFrom)])
  points[path] = await series.pointsOf(broker.origin, path, NOW);
assert.deepEqual(points[ALL], series.expectedPoints(writtenSeries, NOW - DAY, NOW));
const checked = await stage.requestsOfChecks(program, broker, 4);
await broker.stop();

const restored = await stage.restoreBroker(program, stage.unpack(pack('backup')));
const query = `start=${NOW - HOUR}&end=${NOW - 1}`;
const queued = { query, samples: await stage.sendQueue(program, restored, stage.unpack(pack('agent')), query) };
const scraped = await stage.sendScrapes(program, restored, stage.unpack(join(folder, 'agent.tar.gz')));
assert.match(Object.keys(scraped).join(), /jobs_total/);
const unpacked = stage.unpack(join(folder, 'agent.tar.gz'));
const agent = {
  counters: stage.countersIn(unpacked),
  services: await stage.rememberedServices(program, restored, unpacked),
};
assert.notEqual(agent.counters, '[]');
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
  recording,
  verdict: verdictFields,
};
writeFileSync(join(folder, 'contents.json'), `${JSON.stringify(contents, null, 1)}\n`);
