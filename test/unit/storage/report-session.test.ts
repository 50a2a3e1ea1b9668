// level: slow
// runs: in spare time
// The session of an agent at a broker: what is accepted, split, refused and acknowledged. The leaders of the shards are fake.
import { Subject } from 'rxjs';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { defaultConfig } from '../../../src/actors/cluster/control/cluster-config.ts';
import type { Directory } from '../../../src/actors/cluster/shard/directory.ts';
import { createIngest } from '../../../src/actors/storage/ingest/ingest.ts';
import { openReportSession } from '../../../src/actors/storage/ingest/report-session.ts';
import { createRouter } from '../../../src/actors/storage/ingest/router.ts';
import type { RowQueue } from '../../../src/actors/storage/ingest/row-queue.ts';
import { Turns } from '../../../src/actors/storage/ingest/turns.ts';
import type { ReportCall } from '../../../src/actors/base/api/monitor-service.ts';
import {
  decodeProposal,
  encodeProposal,
  type ProposalOutcome,
  type RowProposal,
} from '../../../src/actors/cluster/shard/row-proposal.ts';
import { createSchemaCache, type SchemaCache, schemaOf } from '../../../src/actors/cluster/shard/schemas.ts';
import { unavailable, type VedetteError } from '../../../src/core/base/errors.ts';
import type { BrokerId, ShardId } from '../../../src/core/base/ids.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { notDone } from '../../../src/core/data/cluster/outcome.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import { unpack } from '../../../src/core/data/model/series-codec.ts';
import type { Clock } from '../../../src/streams/time/clock.ts';
import { createInspector } from '../../../src/streams/charts/inspector.ts';
import { createRandom, type Random } from '../../../src/streams/random.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import { hostRows } from '../../support/rows.ts';

type Queue = Omit<RowQueue, 'stop'>;

const test = suite('report session');
const NOW = 1_700_000_000_000;
const shardFor = (host: string) => (host.length % 4) as ShardId;
/** Does work in order, like the real queue, but always in the same turn. */
const atOnce: Queue = { add: (_, work) => (work(), true), addUrgent: (work) => work(), urgent: () => 0 };
const pacingOn = (clock: Clock) => new Turns({ clock, random: createRandom(1), paceMs: () => 0, wake() {} });
const CONTEXT = { forwarded: false, remoteAddress: 'test' };

function call() {
  const requests = new Subject<vedette.v1.ReportRequest>();
  const answers: vedette.v1.IReportResponse[] = [];
  const state: { error: VedetteError | undefined; closed: boolean; held: boolean } = {
    error: undefined,
    closed: false,
    held: false,
  };
  const report: ReportCall = {
    requests,
    responses: {
      send: (answer) => answers.push(answer) > 0,
      drained: new Subject(),
      closed: new Subject(),
      close(error) {
        state.closed = true;
        state.error = error;
      },
    },
    pause: () => {
      state.held = true;
    },
    resume: () => {
      state.held = false;
    },
  };
  const say = (request: vedette.v1.IReportRequest) =>
    requests.next(vedette.v1.ReportRequest.decode(vedette.v1.ReportRequest.encode(request).finish()));
  return { report, answers, state, say };
}

/** Opens a session and sends a Hello for `hostId`. If `hostId` is null, no Hello is sent. */
function session(hostId: string | null = 'h', labels: Readonly<Record<string, string>> = {}, queue: Queue = atOnce) {
  const clock = createVirtualClock({ startMs: NOW });
  const submitted: { shard: ShardId; proposal: RowProposal; done: (error: VedetteError | null) => void }[] = [];
  const wire = call();
  const brokers = ['b1:1'];
  const opened = openReportSession({
    machineId: 'b/session/1',
    call: wire.report,
    context: CONTEXT,
    router: {
      submit(shard, proposal, done) {
        submitted.push({ shard, proposal, done });
        return () => {};
      },
    },
    shardOf: (host) => shardFor(host),
    schemas: createSchemaCache(),
    queue,
    pacing: pacingOn(clock),
    clock,
    inspector: createInspector({ clock }),
    config: () => defaultConfig,
    brokers: () => [...brokers],
    beat() {},
    addWaitingBytes() {},
    recentWaitMs: () => 0,
    isOverloaded: () => false,
    acked() {},
    ended() {},
  });
  if (hostId !== null) wire.say({ hello: { agentId: 'a', hostId, labels } });
  return { ...wire, clock, submitted, opened, brokers };
}

test('an agent is told the brokers at its Hello, and again only after they have changed', () => {
  const { say, answers, brokers } = session();
  say({ heartbeat: { sentAtMs: NOW } });
  brokers.push('b2:1');
  say({ heartbeat: { sentAtMs: NOW } });
  assert.equal(
    answers.map((answer) => answer.brokers),
    [['b1:1'], [], ['b1:1', 'b2:1']],
  );
});

test('agents are asked for their statecharts, but those that never respond are not asked again', async () => {
  const { say, answers, clock, opened } = session('web-1');
  const machines = {
    machines: [{ id: 'agent/web-1', kind: 'agent', machine: 'agent', state: 'streaming', since: NOW }],
    complete: true,
  };
  const reply = opened.machines?.ask({ about: 'machines', filter: {} });
  const { number, question } = answers.at(-1)?.machines ?? {};
  assert.is(question, '{"about":"machines","filter":{}}');
  const forged = { id: 'b1/raft/control', kind: 'raft', machine: 'raft', state: 'leader', since: NOW };
  const answer = { ...machines, machines: [...machines.machines, forged] };
  say({ machines: { number: number ?? 0, answer: JSON.stringify({ answer }) } });
  assert.equal(await reply, machines, 'only statecharts of agents are passed on');
  for (let round = 0; round < 3; round++) {
    const unanswered = opened.machines?.ask({ about: 'machine', id: 'agent/web-1' });
    clock.advance(limits.inspector.sharedMs + 1);
    assert.match(String(await unanswered?.catch(String)), 'the agent does not answer');
  }
  assert.is(opened.machines, null);
});

test('an agent id that would fill the log is refused', () => {
  const { say, state } = session(null);
  say({ hello: { agentId: 'a'.repeat(100_000), hostId: 'h' } });
  assert.is(state.error?.message, 'agent_id is longer than 256 characters');
});

const series = (count: number, width = 1): vedette.v1.ISeries[] =>
  Array.from({ length: count }, (_, at) => ({
    metric: `m${at}`,
    labels: width > 1 ? { wide: 'x'.repeat(width) } : {},
  }));
const packed = (count: number, rows: number) =>
  new Uint8Array(new Float64Array(count * rows).map((_, at) => at).buffer);
const times = (rows: number) => Array.from({ length: rows }, (_, at) => NOW - (rows - at) * 1_000);

test('a frame that is too large for one entry is split, and acknowledged when all parts are applied', () => {
  const { say, submitted, answers } = session();
  const [count, rows] = [200, 3_000];
  say({
    batch: {
      sequence: 1,
      schemas: [{ schemaId: 1, series: series(count) }],
      frames: [{ schemaId: 1, timestampsMs: times(rows), packed: packed(count, rows) }],
    },
  });
  assert.ok(submitted.length > 1);
  const taken: number[] = [];
  for (const { proposal } of submitted) {
    assert.ok(encodeProposal(proposal, () => false).length < limits.raft.entryBytesMax / 2);
    for (const { timestamps, packed: bytes } of proposal.rows) {
      const values = unpack(bytes);
      taken.push(...timestamps);
      // In the frame, the value of series s in row r was s × rows + r.
      timestamps.forEach((time, r) => {
        const row = times(rows).indexOf(time);
        for (const s of [0, count - 1]) assert.is(values[s * timestamps.length + r], s * rows + row);
      });
    }
  }
  assert.equal(taken, times(rows), 'every row, once, in order');
  for (const { done } of submitted.slice(1)) done(null);
  assert.is(answers.at(-1)?.ackedSequence, 0);
  submitted[0]?.done(null);
  assert.is(answers.at(-1)?.ackedSequence, 1);
});

test('a batch of many hosts with many series is split into proposals of valid size', () => {
  const { say, submitted, state } = session('');
  const hosts = Array.from({ length: 200 }, (_, at) => `host-${at}`);
  say({
    batch: {
      sequence: 1,
      schemas: hosts.map((hostId, at) => ({ schemaId: at + 1, hostId, series: series(100, 60) })),
      frames: hosts.map((hostId, at) => ({ hostId, schemaId: at + 1, timestampsMs: times(1), packed: packed(100, 1) })),
    },
  });
  assert.is(state.closed, false);
  const sizes = submitted.map(({ proposal }) => encodeProposal(proposal, () => false).length);
  assert.ok(Math.max(...sizes) <= limits.ingest.proposalBytes * 1.5, `${sizes}`);
  assert.equal(
    submitted.flatMap(({ proposal }) => proposal.rows.map(({ host }) => host as string)).sort(),
    hosts.toSorted(),
  );
  for (const { shard, proposal } of submitted) for (const { host } of proposal.rows) assert.is(shardFor(host), shard);
});

test('hosts with too many series are rejected, like other invalid frames; the rest is stored', () => {
  const { say, submitted, answers } = session();
  say({
    batch: {
      sequence: 1,
      schemas: [
        { schemaId: 1, series: series(1_000, 900) },
        { schemaId: 2, series: series(2) },
      ],
      frames: [
        { schemaId: 1, timestampsMs: times(1), packed: packed(1_000, 1) },
        { schemaId: 2, timestampsMs: times(2), packed: packed(2, 1) },
        { schemaId: 2, timestampsMs: [NOW + 3_600_000], packed: packed(2, 1) },
        { schemaId: 2, timestampsMs: times(1), packed: packed(2, 1) },
      ],
    },
  });
  assert.is(submitted.length, 1);
  submitted[0]?.done(null);
  const answer = answers.at(-1);
  assert.equal(
    answer?.rejections?.map(({ code }) => code),
    ['over_limit', 'unknown_schema', 'length_mismatch', 'too_far_in_future'],
  );
  assert.equal(answer?.unknownSchemas, [1]);
  assert.is(answer?.ackedSequence, 1);
});

test('a session starts with a Hello; a batch before it ends the session', () => {
  const { say, state, submitted } = session(null);
  say({ batch: { sequence: 1, schemas: [], frames: [] } });
  assert.is(state.error?.message, 'the first request must be a Hello');
  assert.is(submitted.length, 0);
});

test('rejected batches count towards the limit of unacknowledged ones', () => {
  const { say, state, submitted } = session();
  say({ batch: { sequence: 1, frames: [{ timestampsMs: [NOW], columns: [{ metric: 'm', values: [1] }] }] } });
  for (let sequence = 2; sequence <= limits.ingest.windowBatches; sequence++)
    say({ batch: { sequence, frames: [{ timestampsMs: [] }] } });
  assert.ok(state.held);
  submitted[0]?.done(null);
  assert.not.ok(state.held);
});

test('a heartbeat is answered while the batch before it waits, and a batch never passes its Hello', () => {
  const [usual, urgent]: [(() => void)[], (() => void)[]] = [[], []];
  const queue: Queue = { ...atOnce, add: (_, job) => usual.push(job) > 0, addUrgent: (job) => urgent.push(job) };
  const { say, state, answers } = session('h', {}, queue);
  say({ batch: { sequence: 1 } });
  usual.shift()?.();
  assert.is(answers.at(-1)?.ackedSequence, 1);
  say({ batch: { sequence: 2 } });
  say({ heartbeat: { sentAtMs: NOW } });
  for (const job of urgent) job();
  assert.equal([answers.at(-1)?.ackedSequence, answers.at(-1)?.echoSentAtMs, state.closed], [1, NOW, false]);
});

test('an agent is turned away while too many Hellos wait, and is told when to come back', () => {
  const { state } = session('h', {}, { ...atOnce, urgent: () => limits.pacing.urgentMax });
  assert.equal([state.error?.code, state.error?.retryAfterMs], ['RESOURCE_EXHAUSTED', limits.pacing.comeBackMs]);
});

test('a busy broker stops reading from an agent that ignores the send window, and continues later', () => {
  const work: (() => void)[] = [];
  const { say, state, answers } = session(
    'h',
    {},
    { ...atOnce, add: (_, job) => work.push(job) > 0, addUrgent: (job) => work.push(job) },
  );
  for (const job of work.splice(0)) job();
  for (let sent = 0; sent < limits.ingest.arrivedMax; sent++) say({ heartbeat: { sentAtMs: NOW } });
  assert.ok(state.held);
  for (const job of work.splice(0)) job();
  assert.not.ok(state.held);
  assert.is(answers.length, 1 + limits.ingest.arrivedMax);
});

test('a schema may be sent again, but not changed', () => {
  const { say, state } = session();
  const announce = (sequence: number, count: number) =>
    say({ batch: { sequence, schemas: [{ schemaId: 1, series: series(count) }], frames: [] } });
  announce(1, 2);
  announce(2, 2);
  assert.is(state.closed, false);
  announce(3, 3);
  assert.is(state.error?.code, 'INVALID_ARGUMENT');
  assert.is(state.error?.field, 'batch.schemas.schema_id');
});

test('schemas, hosts per heartbeat and labels of a session are limited', () => {
  const schemas = session();
  for (let sequence = 1; sequence < 1_000 && !schemas.state.closed; sequence++)
    schemas.say({ batch: { sequence, schemas: [{ schemaId: sequence, series: series(250, 900) }], frames: [] } });
  assert.is(schemas.state.error?.code, 'RESOURCE_EXHAUSTED');

  const beats = session('');
  const hostIds = Array.from({ length: limits.ingest.hostsPerHeartbeatMax + 1 }, (_, at) => `h${at}`);
  beats.say({ heartbeat: { sentAtMs: NOW, hostIds } });
  assert.is(beats.state.error?.field, 'heartbeat.host_ids');

  const labels = session('h', { x: 'y'.repeat(100_000) });
  assert.is(labels.state.error?.field, 'hello.labels');
});

/** A directory with one other broker, which records what is forwarded to it. */
function elsewhere() {
  const changes = new Subject<void>();
  const forwarded: ((outcome: ProposalOutcome) => void)[] = [];
  const asked: (BrokerId | null)[] = [];
  const sent: Uint8Array[] = [];
  const leader: { now: BrokerId | null } = { now: 'other' as BrokerId };
  const directory: Directory = {
    whyFull: () => null,
    slackMs: () => 0,
    self: 'me' as BrokerId,
    clusterId: null,
    ringVersion: 1,
    shardCount: 1,
    brokers: [],
    shardOf: () => 0 as ShardId,
    replicasOf: () => ['other' as BrokerId],
    shards: new Map(),
    leaderOf: () => leader.now,
    isCurrent: () => false,
    changes,
    client: () => null,
    forward(to, _shard, proposal, _timeout, done) {
      asked.push(to);
      sent.push(proposal);
      forwarded.push(done);
    },
  };
  return { directory, changes, forwarded, leader, asked, sent };
}

test('there is only one attempt at a time, even if leaders change often', () => {
  const clock = createVirtualClock();
  const { directory, changes, forwarded } = elsewhere();
  // Always the minimum backoff, so that the time of the next attempt is known.
  const atOnce: Random = { next: () => 0, integer: (low) => low, fork: () => atOnce };
  const router = createRouter(directory, clock, atOnce);
  const outcomes: (VedetteError | null)[] = [];
  router.submit(0 as ShardId, { rows: [], hosts: [] }, (error) => outcomes.push(error));
  for (let round = 0; round < 50; round++) {
    assert.is(forwarded.length, 1, `round ${round}`);
    // The new leader is reported at exactly the time at which the timer fires.
    clock.after(limits.ingest.retryBaseMs, () => changes.next());
    forwarded.shift()?.({ outcome: 'unknown', message: 'no answer' });
    clock.advance(limits.ingest.retryBaseMs);
  }
  forwarded.shift()?.({ outcome: 'done', value: null });
  clock.advance(60_000);
  assert.equal([outcomes, forwarded.length], [[null], 0]);
});

test('a leader gets each schema once, and again if it has forgotten it', () => {
  const clock = createVirtualClock();
  const { directory, forwarded, sent } = elsewhere();
  const router = createRouter(directory, clock, createRandom(1));
  const schema = schemaOf([{ metric: 'a', labels: {}, unit: '1', kind: 'gauge' }]);
  const submit = (time: number) =>
    router.submit(0 as ShardId, { rows: [hostRows('h', schema, [time], [7])], hosts: [] }, () => {});
  /** Decodes proposals like a leader that remembers earlier schemas. */
  const read = (leader: SchemaCache) => {
    const proposal = decodeProposal(sent.shift() ?? new Uint8Array(0), leader);
    forwarded.shift()?.({ outcome: 'done', value: null });
    return proposal.rows.map(({ schema: { keys }, timestamps }) => [...keys, ...timestamps]);
  };
  const leader = createSchemaCache();
  submit(1);
  assert.equal(read(leader), [['a', 1]]);
  submit(2);
  assert.ok((sent[0]?.length ?? 0) < 60, 'the proposal does not include the schema');
  assert.equal(read(leader), [['a', 2]]);

  const restarted = createSchemaCache();
  submit(3);
  assert.throws(() => read(restarted), /unknown schema [0-9a-f]{16}/);
  forwarded.shift()?.(notDone('INVALID_ARGUMENT', 'the series are not known here'));
  clock.advance(limits.ingest.retryMaxMs * 2);
  assert.equal(read(restarted), [['a', 3]]);
});

test('rows are encoded once for all retries', () => {
  const clock = createVirtualClock();
  const { directory, forwarded, sent } = elsewhere();
  const router = createRouter(directory, clock, createRandom(1));
  router.submit(0 as ShardId, { rows: [], hosts: [] }, () => {});
  for (let retry = 0; retry < 3; retry++) {
    forwarded.at(-1)?.({ outcome: 'unknown', message: 'no answer' });
    clock.advance(limits.ingest.retryMaxMs * 2);
  }
  assert.is(sent.length, 4);
  assert.is(new Set(sent.slice(1)).size, 1);
});

test('if a leader loses its leadership before it responds, the next one is asked at once', () => {
  const clock = createVirtualClock();
  const { directory, changes, forwarded, leader, asked } = elsewhere();
  const router = createRouter(directory, clock, createRandom(1));
  const outcomes: (VedetteError | null)[] = [];
  router.submit(0 as ShardId, { rows: [], hosts: [] }, (error) => outcomes.push(error));
  const announceLeader = (now: string | null) => {
    leader.now = now as BrokerId | null;
    changes.next();
    clock.advance(100);
  };
  announceLeader('other');
  announceLeader(null);
  assert.equal(asked, ['other'], 'nobody else leads yet');
  announceLeader('another');
  assert.equal(asked, ['other', 'another']);
  const [late, next] = forwarded;
  late?.({ outcome: 'unknown', message: 'paused until now' });
  clock.advance(1_000);
  assert.equal(
    [asked.length, outcomes.length],
    [2, 0],
    'a late response of the old leader counts only if the rows were applied',
  );
  announceLeader('a third');
  next?.({ outcome: 'done', value: null });
  forwarded[2]?.({ outcome: 'done', value: null });
  assert.equal([asked.at(-1), outcomes], ['a third', [null]]);
});

test('the send window grows with quick acknowledgements, and shrinks with slow ones if much data waits', () => {
  const { say, submitted, answers, clock } = session();
  let sequence = 0;
  const exchange = (rows: number, ackAfterMs: number) => {
    const schemas = sequence === 0 ? [{ schemaId: 1, series: series(100) }] : [];
    const frame = { schemaId: 1, timestampsMs: times(rows), packed: packed(100, rows) };
    say({ batch: { sequence: ++sequence, schemas, frames: [frame] } });
    clock.advance(ackAfterMs);
    for (const { done } of submitted.splice(0)) done(null);
    return answers.at(-1)?.sendWindow ?? 0;
  };
  const first = exchange(1, 10);
  for (let n = 0; n < 1_000; n++) exchange(1, 10);
  const widest = exchange(1, 10);
  assert.ok(first < widest && widest === limits.ingest.windowBatches);
  for (let n = 0; n < 100; n++) exchange(1, 2_000);
  assert.is(exchange(1, 2_000), widest, 'the window does not shrink if little data waits');
  for (let n = 0; n < 100; n++) exchange(2_000, 2_000);
  assert.is(exchange(2_000, 2_000), limits.ingest.windowMin);
});

test('sessions beyond the limit are refused, and all sessions end when the broker stops', () => {
  const clock = createVirtualClock();
  const { directory } = elsewhere();
  const ingest = createIngest({
    directory,
    schemas: createSchemaCache(),
    queue: atOnce,
    pacing: pacingOn(clock),
    clock,
    random: createRandom(1),
    inspector: createInspector({ clock }),
    config: () => defaultConfig,
    recentWaitMs: () => 0,
    sessionsMax: 3,
  });
  const wires = Array.from({ length: 4 }, call);
  for (const { report } of wires) ingest.open(report, CONTEXT);
  assert.is(ingest.sessions, 3);
  assert.is(wires.at(-1)?.state.error?.code, 'RESOURCE_EXHAUSTED');
  // The token that has filled the room does not lock out another one.
  for (const { report } of [call(), call()]) ingest.open(report, { ...CONTEXT, hosts: ['db-*'] });
  assert.is(ingest.sessions, 4);
  ingest.stop();
  assert.is(ingest.sessions, 0);
  assert.is(wires[0]?.state.error?.code, unavailable('').code);
});

test.run();
