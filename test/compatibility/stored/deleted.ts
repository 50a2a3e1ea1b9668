// The deleted hosts in the fixtures since release 0.7.0. The tests compare what they read with this table, so never change it.
import { strict as assert } from 'node:assert';
import { json, type Program, run } from '../program.ts';
import { report } from '../report.ts';
import { EXPIRED, MERGED, SINGLE } from './blocks.ts';
import { expectedPoints, pointsOf, remoteWrite, type Sent, STEP_MS } from './series.ts';
import { type Broker, DAY, HOUR, MINUTE, NOW, samplesOf } from './stage.ts';

const SAMPLES = 2;
const startOf = (runMs: number) => runMs - 10 * MINUTE;
const IN_SNAPSHOT = NOW - 15 * MINUTE;
const IN_LOG = NOW - 7 * MINUTE;
/** The times at which the hosts report. */
const REPORTS = [...[EXPIRED, ...MERGED, SINGLE, NOW - HOUR].map(startOf), IN_SNAPSHOT, IN_LOG];

/** Each is deleted right after its report at `afterMs`. A name with a port is a target of remote write, and the others have rows. */
const HOSTS = [
  { host: 'deleted-gone', afterMs: startOf(NOW - HOUR), returns: false },
  { host: 'deleted-back', afterMs: startOf(SINGLE), returns: true },
  // One merged file has samples from before and after the deletion.
  { host: 'deleted-merged', afterMs: startOf(MERGED[3] ?? 0), returns: true },
  { host: 'deleted-lately', afterMs: IN_SNAPSHOT, returns: true },
  { host: 'deleted-last', afterMs: IN_LOG, returns: false },
  { host: 'deleted-target:9100', afterMs: startOf(NOW - HOUR), returns: false },
  { host: 'deleted-again:9100', afterMs: startOf(SINGLE), returns: true },
];

const isTarget = (host: string) => host.includes(':');

const sentAt = (instance: string, startMs: number): Sent => ({
  labels: { __name__: 'past_level', instance },
  samples: Array.from({ length: SAMPLES }, (_, at) => ({
    timestamp: startMs + at * STEP_MS,
    value: 1 + REPORTS.indexOf(startMs) + at / 4,
  })),
});

function send(broker: Broker, hostId: string, startMs: number): Promise<void> {
  const sent = sentAt(hostId, startMs);
  if (isTarget(hostId)) return remoteWrite(broker.origin, [sent]);
  const timestampsMs = sent.samples.map(({ timestamp }) => timestamp);
  const columns = [{ metric: 'past.level', values: sent.samples.map(({ value }) => value) }];
  return report(broker.grpc, [{ hostId, timestampsMs, columns }]);
}

/** Does nothing at a time that is not in `REPORTS`. */
export async function writeDeleted(broker: Broker, startMs: number): Promise<void> {
  if (!REPORTS.includes(startMs)) return;
  for (const { host, afterMs, returns } of HOSTS) {
    if (returns || startMs <= afterMs) await send(broker, host, startMs);
    if (startMs === afterMs) await json(`${broker.api}/hosts/${host}`, 'DELETE');
  }
}

/** Queries show what a host has reported since its deletion, and nothing from before. */
export async function assertDeleted(broker: Broker): Promise<void> {
  const returned = HOSTS.filter(({ returns }) => returns).map(({ host, afterMs }) => ({
    host,
    // Release 0.7.0 hid the samples of a target that are older than its return, and these stay hidden. Each report is ten minutes late.
    reports: REPORTS.filter((startMs) => startMs > afterMs).slice(isTarget(host) ? 1 : 0),
  }));
  const kept = returned.flatMap(({ host, reports }) => reports.map((startMs) => sentAt(host, startMs)));
  assert.deepEqual(
    await pointsOf(broker.origin, `query?query=past_level[11d]&time=${NOW / 1000}`, NOW),
    expectedPoints(kept, 0, NOW),
  );
  const range = `start=${NOW - 11 * DAY}&end=${NOW - 1}&fn=count`;
  for (const { host, reports } of returned) {
    const counts = Object.values(await samplesOf(broker, host, range)).map((text) => Number(text.split(' ')[1]));
    assert.deepEqual({ host, counts }, { host, counts: [SAMPLES * reports.length] });
  }
}

/** Both tables of SQL have nothing from before a deletion. Call it after a broker of this version has run on the directory. */
export async function assertDeletedInSql(program: Program, data: string): Promise<void> {
  const filed = `host like 'deleted-%' and epoch_ms(time) < ${IN_SNAPSHOT - MINUTE}`;
  const query = `select host, min(value) as first from samples where ${filed} group by all
    union select host, min(min) from minutes where ${filed} group by all order by all`;
  const lines = (await run(program, 'sql', query, '--data', data, '--json')).trim().split('\n');
  // In files, release 0.7.0 hid the first report after the deletion also for rows. Queries still find these in memory.
  const expected = HOSTS.flatMap(({ host, afterMs, returns }) => {
    const startMs = REPORTS.filter((timeMs) => timeMs > afterMs)[1] ?? NOW;
    return returns && startMs < IN_SNAPSHOT ? { host, first: sentAt(host, startMs).samples[0]?.value } : [];
  });
  assert.deepEqual(
    lines.map((line) => JSON.parse(line) as unknown),
    expected.sort((a, b) => a.host.localeCompare(b.host)),
  );
}
