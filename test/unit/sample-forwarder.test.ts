// How a dashboard passes remote writes on. Its brokers are fake: they only record what they receive.
import { strict as assert } from 'node:assert';
import { Subject } from 'rxjs';
import SnappyJS from 'snappyjs';
import { test } from 'uvu';
import { settlePromises } from '../../scenarios/engine/world/promises.ts';
import { createSampleForwarder } from '../../src/actors/dashboard/sample-forwarder.ts';
import { unavailable, VedetteError } from '../../src/core/errors.ts';
import type { AgentId } from '../../src/core/ids.ts';
import { prometheus, vedette } from '../../src/core/proto.ts';
import { createInspector } from '../../src/streams/inspector.ts';
import { createRandom } from '../../src/streams/random.ts';
import { createVirtualClock } from '../../src/streams/virtual-clock.ts';

type Behaviour = 'stores' | 'hangs' | 'is old';

interface Session {
  readonly inbox: Subject<vedette.v1.ReportResponse>;
  /** The number of rows in each batch, and of hosts in each heartbeat. */
  readonly rows: number[];
  readonly hosts: number[];
  isClosed: boolean;
}

function forward(behaviour: Behaviour) {
  const clock = createVirtualClock();
  const brokers: Record<string, Behaviour> = { b1: behaviour, b2: behaviour };
  const stored: { readonly address: string; readonly request: vedette.v1.IWriteRequest }[] = [];
  const sessions: Session[] = [];
  const forwarder = createSampleForwarder({
    agentId: 'test' as AgentId,
    version: '',
    brokers: ['b1', 'b2'],
    members: () => [],
    clients: (address) => ({
      async write(request) {
        if (brokers[address] === 'is old') throw new VedetteError('UNIMPLEMENTED', 'no such method');
        if (brokers[address] === 'hangs') return new Promise(() => {});
        stored.push({ address, request });
        return vedette.v1.WriteResponse.create({ stored: 1 });
      },
      listBrokers: () => new Promise(() => {}),
      reportMetrics() {
        const session: Session = { inbox: new Subject(), rows: [], hosts: [], isClosed: false };
        sessions.push(session);
        const next = ({ batch, heartbeat }: vedette.v1.IReportRequest) => {
          const frames = batch?.frames ?? [];
          if (batch) session.rows.push(frames.reduce((sum, each) => sum + (each.timestampsMs?.length ?? 0), 0));
          if (heartbeat) session.hosts.push(heartbeat.hostIds?.length ?? 0);
        };
        const complete = () => {
          session.isClosed = true;
        };
        return { inbox: session.inbox, outbox: { next, error() {}, complete } };
      },
    }),
    clock,
    random: createRandom('forwarder'),
    inspector: createInspector({ clock }),
    say() {},
    warn() {},
  });
  return {
    clock,
    brokers,
    stored,
    sessions,
    write(instances: readonly string[], times: readonly number[], hosts: readonly string[] = []) {
      const timeseries = instances.map((value) => ({
        labels: [
          { name: '__name__', value: 'load' },
          { name: 'instance', value },
        ],
        samples: times.map((timestamp) => ({ timestamp, value: 1 })),
      }));
      return forwarder.write(
        { body: SnappyJS.compress(prometheus.WriteRequest.encode({ timeseries }).finish()) },
        { hosts },
      );
    },
    answer: (session: number, response: vedette.v1.IReportResponse) =>
      sessions[session]?.inbox.next(vedette.v1.ReportResponse.create({ sendWindow: 8, ...response })),
    stop: () => forwarder.stop(),
  };
}

test('requests go to one broker, with the hosts of the token, until that broker hangs', async () => {
  const { write, stored, brokers, clock } = forward('stores');
  await write(['web-1'], [1], ['web-*']);
  await write(['web-1'], [2]);
  const first = stored[0]?.address ?? '';
  assert.deepEqual(stored[0]?.request.hosts, ['web-*']);
  brokers[first] = 'hangs';
  const slow = write(['web-1'], [3]);
  clock.advance(4_000);
  await slow;
  brokers[first] = 'stores';
  await write(['web-1'], [4]);
  assert.deepEqual(
    stored.map(({ address }) => address === first),
    [true, true, false, false],
  );
});

test('brokers of release 0.1.0 get a large request in several batches; if one dies, the next gets the rest', async () => {
  const { write, answer, sessions, clock, stop } = forward('is old');
  const written = write(
    ['web-1'],
    Array.from({ length: 50_000 }, (_, at) => at),
  );
  await settlePromises();
  answer(0, {});
  assert.deepEqual(sessions[0]?.rows, [18_000, 18_000, 14_000]);
  answer(0, { ackedSequence: 1, rejections: [{ sequence: 1, samples: 7, reason: 'too old' }] });
  sessions[0]?.inbox.error(unavailable('gone'));
  clock.advance(1_000);
  answer(1, {});
  assert.deepEqual(sessions[1]?.rows, [18_000, 14_000]);
  answer(1, { ackedSequence: 2 });
  assert.deepEqual(await written, { stored: 49_993, rejected: 7, reason: 'too old' });
  stop();
});

test('the token counts with such brokers, too, and the session ends once one is upgraded', async () => {
  const { write, answer, sessions, brokers, clock } = forward('is old');
  await assert.rejects(write(['db-1'], [1], ['web-*']), /this token reports for web-\*, not for db-1/);
  answer(0, {});
  brokers['b2'] = 'stores';
  clock.advance(10_000);
  assert.equal((await write(['web-1'], [1])).stored, 1);
  assert.ok(sessions.every(({ isClosed }) => isClosed));
});

test('a heartbeat names no more hosts than brokers accept', async () => {
  const { write, answer, sessions, stop } = forward('is old');
  const written = write(
    Array.from({ length: 10_001 }, (_, at) => `web-${at}`),
    [1],
  );
  await settlePromises();
  answer(0, {});
  assert.deepEqual(sessions[0]?.hosts, [10_000, 1]);
  stop();
  await assert.rejects(written, /stopping/);
});

test.run();
