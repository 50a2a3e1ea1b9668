// Requests between brokers: sent directly or forwarded, and their outcomes when connections break.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import { createRequestHandler } from '../../../../src/actors/broker/request-handler.ts';
import { createLeaderWork } from '../../../../src/actors/cluster/control/leader-work.ts';
import { createRpc, type Rpc } from '../../../../src/actors/cluster/peers/rpc.ts';
import { createSchemaCache } from '../../../../src/actors/cluster/shard/schemas.ts';
import { createRowQueue } from '../../../../src/actors/storage/ingest/row-queue.ts';
import { encodeProposal, type RowProposal } from '../../../../src/actors/cluster/shard/row-proposal.ts';
import type { Shard } from '../../../../src/actors/cluster/shard/shard.ts';
import { doneResult } from '../../../../src/core/features/control/control-sessions.ts';
import type { BrokerId, HostId, ShardId } from '../../../../src/core/base/ids.ts';
import { limits } from '../../../../src/core/base/limits.ts';
import { notDone } from '../../../../src/core/data/cluster/outcome.ts';
import type { RpcOutcome, RpcRequest } from '../../../../src/streams/envelope.ts';
import { createVirtualClock } from '../../../../src/streams/time/virtual-clock.ts';
import { createFakeRaft } from '../../../support/fake-raft.ts';

const READ: RpcRequest = { what: 'read' };
const ROWS: RpcRequest = { what: 'rows', shard: 0, proposal: Uint8Array.of(1, 2, 3) };
const DONE: RpcOutcome = { outcome: 'done', value: doneResult(7) };
const id = (name: string) => name as BrokerId;

/** Creates brokers a, b and c. A link such as 'ab' connects two of them, with a latency of 1 ms. */
function create(...links: readonly string[]) {
  const clock = createVirtualClock();
  const linked = new Set(links.flatMap((pair) => [pair, pair.split('').reverse().join('')]));
  const nodes = new Map<string, Rpc>();
  const handled: string[] = [];
  const travelled: string[] = [];
  /** The leader of all groups. */
  let leader: string | null = 'c';
  let handle = (done: (outcome: RpcOutcome) => void) => done(DONE);
  for (const self of ['a', 'b', 'c']) {
    const rpc = createRpc({
      self: id(self),
      clock,
      leaderOf: () => (leader === null ? null : id(leader)),
      peers: {
        get views() {
          return ['a', 'b', 'c']
            .filter((other) => other !== self)
            .map((other) => ({
              id: id(other),
              state: linked.has(`${self}${other}`) ? 'up' : 'connecting',
              grpcAddress: '',
              httpAddress: '',
              incarnation: '',
              zone: '',
              refuses: false,
              cluster: null,
            }));
        },
        sendRpc(to, message) {
          clock.after(1, () => {
            if (!linked.has(`${self}${to}`)) return;
            travelled.push(`${self}${to} ${message.kind}`);
            nodes.get(to)?.receive(id(self), message);
          });
        },
      },
      handle(_request, _timeout, done) {
        handled.push(self);
        handle(done);
      },
    });
    nodes.set(self, rpc);
  }
  const node = (name: string) => {
    const found = nodes.get(name);
    assert.ok(found !== undefined);
    return found;
  };
  return {
    clock,
    handled,
    travelled,
    node,
    leads(name: string | null) {
      leader = name;
    },
    handleWith(how: typeof handle) {
      handle = how;
    },
    cut(pair: string) {
      const [x = '', y = ''] = pair;
      linked.delete(pair);
      linked.delete(`${y}${x}`);
      node(x).peerLost(id(y));
      node(y).peerLost(id(x));
    },
    mend(pair: string) {
      const [x = '', y = ''] = pair;
      linked.add(pair).add(`${y}${x}`);
    },
    ask(from: string, to: string | null, timeoutMs = 100, request = READ) {
      const outcomes: RpcOutcome[] = [];
      node(from).ask(to === null ? null : id(to), request, timeoutMs, (outcome) => outcomes.push(outcome));
      assert.deepEqual<unknown>(outcomes, [], 'never at once');
      return outcomes;
    },
  };
}

test('a request is forwarded only once; if that broker cannot reach the leader either, it responds itself', () => {
  const { clock, handled, travelled, ask } = create('ab');
  ask('a', 'c');
  clock.advance(10);
  assert.deepEqual(handled, ['b']);
  assert.deepEqual(travelled, ['ab request', 'ba response']);
});

test('without any connection the outcome is certain: not done', () => {
  const { clock, ask } = create('bc');
  const outcomes = [ask('a', 'b'), ask('a', null)];
  clock.advance(1);
  assert.deepEqual(outcomes, [
    [notDone('UNAVAILABLE', 'a is not connected to b')],
    [notDone('UNAVAILABLE', 'a is not connected to any other broker')],
  ]);
});

test('after a timeout or a lost connection the outcome is unknown', () => {
  const { clock, ask, cut, handleWith } = create('ab', 'ac');
  handleWith(() => {});
  const late = ask('a', 'b', 50);
  clock.advance(50);
  assert.deepEqual(late, [{ outcome: 'unknown', message: 'b did not respond within 50 ms' }]);
  const broken = ask('a', 'c', 50);
  clock.advance(5);
  cut('ac');
  assert.deepEqual(broken, [{ outcome: 'unknown', message: 'the link to c broke' }]);
  clock.advance(100);
  assert.deepEqual([late.length, broken.length], [1, 1], 'told once');
});

test('a response is sent only on the stream of its request', () => {
  const { clock, ask, cut, mend, handleWith, travelled } = create('ab');
  const open: ((outcome: RpcOutcome) => void)[] = [];
  handleWith((done) => void open.push(done));
  ask('a', 'b');
  clock.advance(1);
  cut('ab');
  mend('ab');
  open[0]?.(DONE);
  clock.advance(5);
  assert.deepEqual(travelled, ['ab request']);
});

test('responses of other brokers are ignored', () => {
  const { clock, ask, node, handleWith } = create('ab', 'ac');
  handleWith(() => {});
  const outcomes = ask('a', 'b', 20);
  node('a').receive(id('c'), { kind: 'response', id: 1, outcome: DONE });
  assert.deepEqual<unknown>(outcomes, []);
  node('a').stop();
  assert.equal(outcomes[0]?.outcome, 'unknown');
  const after = ask('a', 'b');
  clock.advance(1);
  assert.equal(after[0]?.outcome, 'notDone');
  assert.equal(clock.pending, 0);
});

test('beyond the limit rows are refused, but other requests are still accepted', () => {
  const { clock, ask, handleWith } = create('ab');
  handleWith(() => {});
  for (let n = 0; n < limits.peers.rowRequestsMax; n++) ask('a', 'b', 50, ROWS);
  const [rows, read] = [ask('a', 'b', 50, ROWS), ask('a', 'b', 50)];
  clock.advance(1);
  assert.deepEqual([rows.length, read.length], [1, 0]);
  assert.ok(rows[0]?.outcome === 'notDone' && rows[0].code === 'RESOURCE_EXHAUSTED');
});

test('received rows are proposed to the local replica; unreadable ones are refused', () => {
  const rows: RowProposal = { rows: [], samples: [], hosts: [{ host: 'h' as HostId, labels: { zone: 'z' } }] };
  const raft = createFakeRaft('shard-0', [id('a')], { apply() {} });
  const proposed: RowProposal[] = [];
  const propose: Shard['propose'] = (proposal, done) => {
    proposed.push(proposal);
    done({ outcome: 'done', value: null });
  };
  const clock = createVirtualClock();
  const handle = createRequestHandler({
    self: id('a'),
    control: { propose() {}, confirm() {}, work: createLeaderWork(clock) },
    groups: new Map(),
    shards: new Map([[0 as ShardId, { raft, propose } as unknown as Shard]]),
    schemas: createSchemaCache(),
    queue: createRowQueue(clock),
    acceptLoss: async () => 0,
  });
  const ask = (shard: number, proposal: Uint8Array) => {
    const outcomes: RpcOutcome[] = [];
    handle({ what: 'rows', shard: shard as ShardId, proposal }, 100, (outcome) => outcomes.push(outcome));
    clock.advance(0);
    return outcomes.map((outcome) => (outcome.outcome === 'notDone' ? outcome.code : outcome.outcome));
  };
  assert.deepEqual(
    ask(
      0,
      encodeProposal(rows, () => false),
    ),
    ['done'],
  );
  assert.deepEqual(proposed, [rows]);
  assert.deepEqual(
    ask(
      1,
      encodeProposal(rows, () => false),
    ),
    ['FAILED_PRECONDITION'],
  );
  assert.deepEqual(ask(0, Uint8Array.of(0xff)), ['INVALID_ARGUMENT']);
  assert.equal(proposed.length, 1);
});

test.run();
