// The agent with a fake broker: what it sends, when it drops rows, and what a host with many series reports.
import { Subject } from 'rxjs';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { seriesBytes } from '../../../src/core/data/model/series-codec.ts';
import { createSampleBuilder } from '../../../src/actors/agent/sample-builder.ts';
import { openSchemaTable } from '../../../src/actors/agent/schema-table.ts';
import { createBatcher } from '../../../src/actors/agent/link/batcher.ts';
import { addToQueue } from '../../../src/actors/agent/recorder.ts';
import { createAgent } from '../../../src/actors/agent/agent.ts';
import type { MonitorClient } from '../../../src/actors/base/api/monitor-client.ts';
import { openQueue } from '../../../src/actors/base/stores/queue/queue.ts';
import { crc32c } from '../../../src/core/base/crc32c.ts';
import { NOTHING_LISTENS, VedetteError } from '../../../src/core/base/errors.ts';
import type { AgentId, HostId } from '../../../src/core/base/ids.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import { createInspector } from '../../../src/streams/charts/inspector.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { createVirtualClock, type VirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import { createMemoryDisk, type MemoryDisk } from '../../../scenarios/engine/world/memory-disk.ts';
import { everyCall } from '../../support/calls.ts';

const test = suite('agent');

interface Session {
  readonly requests: vedette.v1.IReportRequest[];
  answer(response: vedette.v1.IReportResponse): void;
  /** The broker's host takes the connection. */
  reach(): void;
  lose(error?: Error): void;
}

const unexpectedCall = () => Promise.reject(new Error('not asked for'));
const BROKERS = ['a:1', 'b:1', 'c:1'];

/** @param refused returns true if this address refuses the session. */
function start({
  brokers = ['b:1'],
  refused = () => false,
  reason = NOTHING_LISTENS,
  seed = 1,
}: {
  brokers?: readonly string[];
  refused?: (address: string) => boolean;
  reason?: string;
  seed?: number;
} = {}) {
  const clock = createVirtualClock();
  const disk = createMemoryDisk(clock);
  const sessions: Session[] = [];
  const warnings: string[] = [];
  let refusals = 0;
  const client = (address: string): MonitorClient => ({
    ...everyCall(unexpectedCall),
    address,
    reportMetrics(reach = () => {}) {
      const inbox = new Subject<vedette.v1.ReportResponse>();
      const requests: vedette.v1.IReportRequest[] = [];
      if (refused(address)) {
        refusals++;
        clock.after(1, () => inbox.error(new Error(reason)));
      } else
        sessions.push({
          lose: (error = new Error('it is gone')) => inbox.error(error),
          requests,
          reach,
          answer: (response) => inbox.next(vedette.v1.ReportResponse.create(response)),
        });
      return { inbox, outbox: { next: (request) => requests.push(request), error() {}, complete() {} } };
    },
    subscribe() {
      throw new Error('not asked for');
    },
    close() {},
  });
  const agent = createAgent({
    hostId: 'h' as HostId,
    agentId: 'a' as AgentId,
    labels: {},
    version: 'test',
    intervalMs: 1_000,
    brokers,
    clients: client,
    clock,
    random: createRandom(seed),
    inspector: createInspector({ clock }),
    collector: {
      collect: (timestamp) => ({
        timestamp,
        series: [{ metric: 'm', labels: {}, unit: '1', kind: 'gauge' }],
        values: Float64Array.of(1),
      }),
    },
    queue: openQueue({ disk, directory: '/q', clock, crc32c, warn: () => {}, limits: limits.agent }),
    schemas: openSchemaTable(disk, '/q', () => {}),
    say: () => {},
    warn: (message) => warnings.push(message),
  });
  const batches = (session: Session | undefined) =>
    (session?.requests ?? []).flatMap(({ batch }) => (batch === null || batch === undefined ? [] : [batch]));
  return { clock, sessions, warnings, agent, batches, refusals: () => refusals };
}

const HELLO_ANSWER = { sendWindow: 4, heartbeatIntervalMs: 5_000 };

test('if all brokers refuse a schema, the agent drops its rows and warns', () => {
  const { clock, sessions, warnings, agent, batches } = start();
  sessions[0]?.answer(HELLO_ANSWER);
  clock.advance(1_500);
  for (let answered = 0; answered < 50; answered++) {
    const session = sessions.at(-1);
    const [batch] = batches(session).slice(-1);
    if (session === undefined) break;
    if (session.requests.length > 0 && batches(session).length === 0) session.answer(HELLO_ANSWER);
    else if (batch !== undefined)
      session.answer({
        ...HELLO_ANSWER,
        ackedSequence: batch.sequence ?? 0,
        unknownSchemas: [1],
        rejections: [{ sequence: batch.sequence ?? 0, code: 'over_limit', reason: 'too many series' }],
      });
    clock.advance(200);
  }
  assert.is(sessions.length, 2, 'one new session is enough to send the schema again');
  assert.is(agent.status.queuedRows, 0);
  assert.ok(agent.status.rejectedFrames > 0);
  assert.ok(
    warnings.some((warning) => /over_limit.*too many series/.test(warning)),
    warnings.join('\n'),
  );
  agent.stop();
});

test('if a broker has forgotten a schema, the next one receives it, and no row is lost', () => {
  const { clock, sessions, agent, batches } = start();
  sessions[0]?.answer({ ...HELLO_ANSWER, sendWindow: 0 });
  clock.advance(2_500);
  sessions[0]?.answer(HELLO_ANSWER);
  const sent = batches(sessions[0])[0];
  const times = sent?.frames?.flatMap(({ timestampsMs }) => timestampsMs ?? []);
  assert.is(times?.length, 2);
  sessions[0]?.answer({ ...HELLO_ANSWER, ackedSequence: 1, unknownSchemas: [1] });
  clock.advance(100);
  sessions[1]?.answer(HELLO_ANSWER);
  const again = batches(sessions[1])[0];
  assert.equal(
    again?.frames?.flatMap(({ timestampsMs }) => timestampsMs ?? []),
    times,
  );
  assert.is(again?.schemas?.length, 1, 'the schema is sent again');
  agent.stop();
});

test('after all brokers were down, the agent finds the first one that returns within the maximum backoff, and sends all rows', () => {
  for (let seed = 1; seed <= 30; seed++)
    for (const outageMs of [2_000, 6_000, 60_000]) {
      let reachable: string | null = 'a:1';
      const isReachable = (address: string) => reachable === address || reachable === 'all';
      const world = start({ brokers: BROKERS, refused: (address) => !isReachable(address), seed });
      const { clock, sessions, agent, batches, refusals } = world;
      while (sessions.length === 0) assert.ok(clock.monotonic() < 1_000 && clock.step());
      sessions[0]?.answer(HELLO_ANSWER);
      clock.advance(1_500);
      sessions[0]?.answer({ ...HELLO_ANSWER, ackedSequence: batches(sessions[0]).length });
      reachable = null;
      const before = refusals();
      sessions[0]?.lose();
      clock.advance(outageMs);
      // At most 30,000 attempts a second for 10,000 agents.
      const attemptsMax = 30 + (3 * outageMs) / 600;
      assert.ok(refusals() - before < attemptsMax, `seed ${seed}: ${refusals() - before} attempts in ${outageMs} ms`);
      reachable = BROKERS[seed % 3] ?? '';
      const since = clock.monotonic();
      while (sessions.length === 1)
        assert.ok(clock.monotonic() - since <= limits.agent.backoffMaxMs + 70 && clock.step(), `seed ${seed}`);
      sessions[1]?.answer(HELLO_ANSWER);
      const rows = batches(sessions[1]).flatMap(({ frames }) =>
        (frames ?? []).flatMap(({ timestampsMs }) => timestampsMs ?? []),
      );
      assert.ok(rows.length >= outageMs / 1_000 && rows.length === agent.status.queuedRows, `${rows.length} rows`);
      agent.stop();
    }
});

/** All brokers refuse the agent for a while. Returns when one no longer does. */
function afterRestart(reason = NOTHING_LISTENS) {
  let isDown = true;
  const started = start({ brokers: BROKERS, refused: () => isDown, reason });
  started.clock.advance(5_000);
  isDown = false;
  while (started.sessions.length === 0) started.clock.advance(10);
  return started;
}

test('after a restart of all brokers, the agent waits for its handshake, and begins no others', () => {
  const { clock, sessions, agent } = afterRestart();
  sessions[0]?.reach();
  clock.advance(11_000);
  sessions[0]?.answer(HELLO_ANSWER);
  assert.is(sessions.length, 1);
  assert.is(agent.status.state, 'streaming');
  agent.stop();
});

test('the agent leaves a broker that hangs after its start before its host is offline, and waits so long only once', () => {
  const { clock, sessions, agent } = afterRestart();
  sessions[0]?.reach();
  clock.advance(3 * limits.agent.heartbeatMs);
  assert.is(sessions.length, 2);
  sessions[1]?.reach();
  clock.advance(8_000);
  assert.is(sessions.length, 3);
  agent.stop();
});

test("a fault of the agent's own network is no reason to wait longer", () => {
  const { clock, sessions, agent } = afterRestart('there is no route to this address');
  sessions[0]?.reach();
  clock.advance(10_000);
  assert.is(sessions.length, 2);
  agent.stop();
});

test('the agent does not wait long for a broker that was stopped, and then lost its power', () => {
  const { clock, sessions, agent } = afterRestart();
  clock.advance(10_000);
  assert.is(sessions.length, 2);
  agent.stop();
});

test('the agent does not wait long for a frozen broker, although that takes connections', () => {
  const { clock, sessions, agent } = afterRestart();
  sessions[0]?.answer(HELLO_ANSWER);
  sessions[0]?.lose();
  clock.advance(100);
  sessions[1]?.reach();
  clock.advance(limits.agent.connectTimeoutMs);
  assert.is(sessions.length, 3);
  agent.stop();
});

test('agents that a busy broker turns away come back spread over the time that it names', () => {
  const seconds = Array.from({ length: 20 }, (_, seed) => {
    const { clock, sessions, agent } = start({ brokers: BROKERS, seed });
    sessions[0]?.lose(new VedetteError('RESOURCE_EXHAUSTED', 'too many', { retryAfterMs: 3_000 }));
    while (sessions.length === 1) assert.ok(clock.step());
    agent.stop();
    return Math.floor(clock.monotonic() / 1_020);
  });
  assert.equal([...new Set(seconds)].sort(), [0, 1, 2]);
});

test('an agent that cannot reach the broker it was sent to returns, and is not sent there again', () => {
  const { clock, sessions, agent, refusals } = start({ refused: (address) => address === 'inside:1' });
  sessions[0]?.answer(HELLO_ANSWER);
  sessions[0]?.answer({ ...HELLO_ANSWER, moveTo: 'inside:1' });
  clock.advance(1_000);
  assert.is(refusals(), 1);
  assert.is(sessions.length, 2);
  sessions[1]?.answer(HELLO_ANSWER);
  for (let times = 0; times < 10; times++) sessions[1]?.answer({ ...HELLO_ANSWER, moveTo: 'inside:1' });
  assert.is(refusals(), 1);
  assert.is(agent.status.broker, 'b:1');
  agent.stop();
});

test('an agent moves on to a broker that its responses name', () => {
  let isDown = false;
  const { clock, sessions, agent } = start({ refused: (address) => address === 'b:1' && isDown });
  sessions[0]?.answer({ ...HELLO_ANSWER, brokers: ['b:1', 'named:1'] });
  isDown = true;
  sessions[0]?.lose();
  clock.advance(1_000);
  sessions[1]?.answer(HELLO_ANSWER);
  assert.is(agent.status.broker, 'named:1');
  agent.stop();
});

const gauge = (metric: string) => ({ metric, labels: {}, unit: '1', kind: 'gauge' }) as const;
const STEADY = Array.from({ length: 30 }, (_, at) => gauge(`steady.${at}`));

/** The queue and the schemas of an agent. Its nth row has the series `program.n`, and the value n. */
function openStore(disk: MemoryDisk, clock: VirtualClock) {
  const warnings: string[] = [];
  const warn = (message: string) => void warnings.push(message);
  const queue = openQueue({ disk, directory: '/q', clock, crc32c, warn, limits: limits.agent });
  const schemas = openSchemaTable(disk, '/q', warn);
  schemas.follow(queue);
  function record(n: number): void {
    const series = [...STEADY, gauge(`program.${n}`)];
    addToQueue({ queue, schemas }, { timestamp: n, series, values: new Float64Array(series.length).fill(n) });
  }
  /** Acts as a broker. Returns the values of the rows that have their own series, and the sequences of the lost ones. */
  function send() {
    const [right, lost]: [number[], number[]] = [[], []];
    const known = new Map<unknown, string>();
    const batcher = createBatcher(queue, schemas, limits.agent, (sequence) => lost.push(sequence));
    for (let next = batcher.next(); next !== null; next = batcher.next()) {
      const { batch, throughSequence } = next;
      assert.ok(vedette.v1.Batch.encode(batch).finish().length < 3 * limits.agent.batchBytesMax);
      for (const { schemaId, series } of batch.schemas ?? [])
        known.set(schemaId, series?.map(({ metric }) => metric).join() ?? '');
      for (const { schemaId, timestampsMs } of batch.frames ?? [])
        for (const n of timestampsMs ?? []) {
          assert.is(known.get(schemaId), [...STEADY.map(({ metric }) => metric), `program.${n}`].join());
          right.push(n);
        }
      for (const id of batch.retiredSchemaIds ?? []) known.delete(id);
      assert.ok(known.size <= 1, 'the broker can forget the schemas');
      queue.ackThrough(throughSequence);
    }
    return { right, lost };
  }
  return { record, send, warnings, close: () => queue.close() };
}

const upTo = (count: number) => Array.from({ length: count }, (_, at) => at + 1);

test('thousands of lists of series without a broker cost no row, even across a restart, and then leave the disk', () => {
  const clock = createVirtualClock();
  const disk = createMemoryDisk(clock);
  const first = openStore(disk, clock);
  for (const n of upTo(5_000)) first.record(n);
  assert.ok(disk.size('/q/schemas') < 100 * 5_000, `the file has ${disk.size('/q/schemas')} bytes`);
  first.close();
  const second = openStore(disk, clock);
  for (let n = 5_001; n <= 7_200; n++) second.record(n);
  assert.equal(second.send(), { right: upTo(7_200), lost: [] });
  for (const n of [7_201, 7_202]) second.record(n);
  assert.ok(disk.size('/q/schemas') < 2_000, `the file has ${disk.size('/q/schemas')} bytes`);
  assert.equal(second.send().right, [7_201, 7_202]);
});

test('if the end of the file of schemas is damaged, its rows are counted as lost, and never get other series', () => {
  const clock = createVirtualClock();
  const disk = createMemoryDisk(clock);
  const first = openStore(disk, clock);
  for (const n of upTo(3)) first.record(n);
  first.close();
  disk.damage('/q/schemas', disk.size('/q/schemas') - 20, (byte) => byte ^ 1);
  const second = openStore(disk, clock);
  second.record(4);
  assert.equal(second.send(), { right: [1, 2, 4], lost: [3] });
  assert.match(second.warnings.join(), /schemas: ignored \d+ bytes/);
});

for (const [name, problem] of [
  ['0000000000000001.q', 'EACCES'],
  ['acked', 'EMFILE'],
  ['schemas', 'EMFILE'],
  ['schemas', 'a newer format'],
]) {
  test(`after ${problem} in ${name}, an agent reports and changes no file; the next start sends the old rows`, () => {
    const clock = createVirtualClock();
    const disk = createMemoryDisk(clock);
    const first = openStore(disk, clock);
    for (const n of upTo(3)) first.record(n);
    first.close();
    disk.open('/q/acked', 'create').writeSync(new Uint8Array(8), 0);
    const toggleFormat = () => problem === 'a newer format' && disk.damage('/q/schemas', 1, (byte) => byte ^ 2);
    toggleFormat();
    const contents = () => disk.list('/q').map((file) => [file, disk.open(`/q/${file}`, 'read').readSync(0, 1e6)]);
    const before = contents();
    const open: MemoryDisk['open'] = (path, mode) => {
      if (path === `/q/${name}` && problem !== 'a newer format') throw new Error(problem);
      return disk.open(path, mode);
    };
    const second = openStore({ ...disk, open }, clock);
    second.record(4);
    assert.equal(second.send(), { right: name === 'acked' ? [1, 2, 3, 4] : [4], lost: [] });
    second.close();
    assert.match(second.warnings.join(), `/q/${name} cannot be used`);
    assert.equal(contents(), before);
    toggleFormat();
    assert.equal(openStore(disk, clock).send(), { right: [1, 2, 3], lost: [] });
  });
}

test('a host with too many series reports only the first ones, with one warning', () => {
  const problems: string[] = [];
  const builder = createSampleBuilder(2, (problem) => problems.push(problem));
  for (let sample = 0; sample < 3; sample++) {
    for (const value of [1, 2, 3, 4]) builder.add('system.cpu.time', { 'cpu.mode': `m${value}` }, value);
    assert.equal(Array.from(builder.finish(sample).values), [1, 2]);
  }
  assert.is(problems.length, 1);
  assert.match(problems[0] ?? '', '2 series left out, such as "system.cpu.time{cpu.mode=m3}": a row holds 2 series');
});

test('a series that brokers would refuse is left out, logged and counted', () => {
  const problems: string[] = [];
  const builder = createSampleBuilder(limits.frames.seriesPerHostMax, (problem) => problems.push(problem));
  const sampleOf = (names: readonly string[]) => {
    names.forEach((name, at) => builder.add('container.cpu.usage', { 'container.name': name }, 10 + at));
    builder.addOmitted();
    return Array.from(builder.finish(0).values);
  };
  assert.equal(sampleOf(['web', 'web', 'x'.repeat(5_000), 'half \ud83d', 'db']), [10, 14, 3]);
  assert.equal(sampleOf(['web', 'db']), [10, 11, 0]);
  assert.equal(problems, [
    '3 series left out, such as "container.cpu.usage{container.name=web}": an earlier one has the same labels. Give it another name',
    '',
  ]);
});

test('hundreds of file systems with long names cost only the last of their own series', () => {
  const builder = createSampleBuilder(limits.frames.seriesPerHostMax, () => {});
  for (let n = 0; n < 1_500; n++)
    builder.add('system.filesystem.usage', { 'system.device': `tank/${'dataset/'.repeat(40)}${n}` }, n);
  builder.add('system.uptime', {}, 7);
  const { series, values } = builder.finish(0);
  assert.ok(series.length > 900 && seriesBytes(series) <= limits.frames.seriesBytesMax, `${series.length} series`);
  assert.equal([series.at(-1)?.metric, values.at(-1), values.at(-2)], ['system.uptime', 7, series.length - 2]);
});

test.run();
