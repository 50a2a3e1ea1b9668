// The two days of history in `npm run test:upgrade`. The release stores them before the upgrade, with a clock that is set back.
//
// Hosts have a row each second, and so get rollups. Exporters have a sample every 15 s or every minute, with stale markers and NaN.
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { connect } from 'node:http2';
import { join } from 'node:path';
import { stop, THIS_VERSION, until } from './upgrade-processes.mjs';
import { varint } from './upgrade-samples.mjs';

const HOUR_MS = 3_600_000;
/** Each run of the brokers makes a file of this much time. */
const RUN_MS = 16 * HOUR_MS;
const RUNS = 3;
const ROWS_AT_ONCE = 900;
const AGENTS = ['past-1', 'past-2', 'past-3'];
const EXPORTERS = new Map([
  ['past-often:9100', 15_000],
  ['past-seldom:9100', 60_000],
]);
const PODS = 5;
const [STALE] = new Float64Array(BigUint64Array.of(0x7ff0000000000002n).buffer);

export const PAST_HOSTS = [...AGENTS, ...EXPORTERS.keys()];

/** This module exists only after the set-up, so it cannot be imported above. */
const messages = () => import(join(THIS_VERSION, 'dist/gen/proto.js'));

const timesOf = (fromMs, lengthMs, everyMs) =>
  Array.from({ length: lengthMs / everyMs }, (_, at) => fromMs + at * everyMs);
const gaugeAt = (time, n) => Math.round(500 + 400 * Math.sin(time / 3e6 + n) + ((time / 1000) % 97)) / 10;
/** It is reset every seven hours. */
const counterAt = (time, n) => Math.floor(((time % (7 * HOUR_MS)) / 1000) * (n + 1.5));

function frameOf(n, timestampsMs, { MetricKind }) {
  const column = (metric, kind, valueAt) => ({ metric, kind, values: timestampsMs.map((time) => valueAt(time, n)) });
  const columns = [
    column('past.load', MetricKind.GAUGE, gaugeAt),
    column('past.thirds', MetricKind.GAUGE, (time) => gaugeAt(time, n) / 3),
    column('past.requests', MetricKind.COUNTER, counterAt),
  ];
  return { timestampsMs, columns };
}

/** A busy broker may end a session. The next one goes on with the rows that were not acknowledged. */
async function sendRows(address, hostId, fromMs) {
  const waiting = timesOf(fromMs, RUN_MS, ROWS_AT_ONCE * 1000);
  for (let attempt = 1; waiting.length > 0; attempt++)
    await report(address, hostId, waiting).catch((error) => (attempt < 10 ? null : Promise.reject(error)));
}

/** Reports as a simple agent does, a batch at a time. @param waiting the start of each batch. It loses those that are acknowledged. */
async function report(address, hostId, waiting) {
  const { v1 } = (await messages()).vedette;
  const session = connect(`http://${address}`);
  const stream = session.request({
    ':method': 'POST',
    ':path': '/vedette.v1.MonitorService/ReportMetrics',
    'content-type': 'application/grpc',
  });
  const chunks = stream[Symbol.asyncIterator]();
  let received = Buffer.alloc(0);
  function send(request) {
    const message = v1.ReportRequest.encode(request).finish();
    const head = Buffer.alloc(5);
    head.writeUInt32BE(message.length, 1);
    stream.write(Buffer.concat([head, message]));
  }
  async function receive() {
    while (received.length < 5 || received.length < 5 + received.readUInt32BE(1)) {
      const { value, done } = await chunks.next();
      if (done) throw new Error(`the session of ${hostId} has ended`);
      received = Buffer.concat([received, value]);
    }
    const end = 5 + received.readUInt32BE(1);
    const response = v1.ReportResponse.decode(received.subarray(5, end));
    received = received.subarray(end);
    if (response.rejections.length > 0) throw new Error(JSON.stringify(response.rejections));
    return response;
  }
  try {
    await once(session, 'connect');
    send({ hello: { agentId: hostId, hostId } });
    let response = await receive();
    for (let sequence = 1; waiting.length > 0; sequence++) {
      while (response.sendWindow === 0) response = await receive();
      const frame = frameOf(AGENTS.indexOf(hostId), timesOf(waiting[0], ROWS_AT_ONCE * 1000, 1000), v1);
      send({ batch: { sequence, frames: [frame] } });
      while (Number(response.ackedSequence) < sequence) response = await receive();
      waiting.shift();
    }
  } finally {
    session.destroy();
  }
}

/** The first pod is replaced in each run. */
function exporterSeries(instance, fromMs) {
  const times = timesOf(fromMs, RUN_MS, EXPORTERS.get(instance));
  const series = (name, pod, valueAt) => ({
    labels: Object.entries({ __name__: name, instance, pod }).map(([key, value]) => ({ name: key, value })),
    samples: times.map((timestamp, at) => ({ timestamp, value: valueAt(timestamp, at) })),
  });
  return [
    series('past_queue', `from-${fromMs}`, (time, at) => (at === times.length - 1 ? STALE : gaugeAt(time, 9))),
    series('past_ratio', '0', (time, at) => (at % 100 === 0 ? Number.NaN : gaugeAt(time, 0) / 7)),
    ...Array.from({ length: PODS }, (_, n) => [
      series('past_queue', `${n}`, (time) => gaugeAt(time, n)),
      series('past_jobs_total', `${n}`, (time) => counterAt(time, n)),
    ]).flat(),
  ];
}

async function sendSamples(address, instance, fromMs) {
  const { WriteRequest } = (await messages()).prometheus;
  const message = WriteRequest.encode({ timeseries: exporterSeries(instance, fromMs) }).finish();
  const literal = Buffer.of(63 * 4, 0, 0, 0, 0);
  literal.writeUInt32LE(message.length - 1, 1);
  const body = Buffer.concat([Buffer.from(varint(message.length)), literal, message]);
  const headers = { 'content-type': 'application/x-protobuf', 'content-encoding': 'snappy' };
  let response;
  await until(`the samples of ${instance} are not stored`, async () => {
    response = await fetch(`http://${address}/prometheus/api/v1/write`, { method: 'POST', headers, body });
    return response.status < 500 && response.status !== 429;
  });
  if (!response.ok) throw new Error(await response.text());
}

/** Runs the brokers of the release at several times in the past, and leaves them stopped. @returns the range of the samples, and their number. */
export async function storePast(cluster, brokers, old) {
  const endMs = (Math.floor(Date.now() / HOUR_MS) - 2) * HOUR_MS;
  const startMs = endMs - RUNS * RUN_MS;
  for (const fromMs of timesOf(startMs, RUNS * RUN_MS, RUN_MS)) {
    const nowMs = fromMs + RUN_MS;
    for (const id of brokers) cluster.startBroker(id, { directory: old, behindMs: Date.now() - nowMs });
    await Promise.all(brokers.map(cluster.ready));
    await Promise.all([
      ...AGENTS.map((host, at) => sendRows(cluster.grpcOf(brokers[at]), host, fromMs)),
      ...[...EXPORTERS.keys()].map((instance) => sendSamples(cluster.httpOf(brokers[0]), instance, fromMs)),
    ]);
    await Promise.all(brokers.map((id) => stop(id)));
    // A broker must believe that it has run since then. Otherwise it doubts the clock.
    const counted = { countedMs: nowMs === endMs ? Date.now() : nowMs + RUN_MS, leadMs: 0, waitedMs: 0 };
    for (const id of brokers) writeFileSync(join(cluster.work, id, 'clock.json'), JSON.stringify(counted));
  }
  const numbers = [...EXPORTERS.keys()]
    .flatMap((instance) => exporterSeries(instance, startMs))
    .flatMap(({ samples }) => samples.filter(({ value }) => !Number.isNaN(value)));
  return { startMs, endMs, samples: RUNS * (numbers.length + (AGENTS.length * 3 * RUN_MS) / 1000) };
}
