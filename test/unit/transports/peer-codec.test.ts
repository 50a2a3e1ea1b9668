// Messages between brokers are the same after encoding and decoding.
import type { Arbitrary } from 'fast-check';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { decodePeerMessage, encodePeerMessage } from '../../../src/actors/transports/grpc/peer-codec.ts';
import { encodePeerFrame } from '../../../src/actors/transports/grpc/raft-frame-encoder.ts';
import type { BrokerId, ClusterId, HostId } from '../../../src/core/base/ids.ts';
import { notDone } from '../../../src/core/data/cluster/outcome.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import type { RaftMessage } from '../../../src/machines/raft/messages.ts';
import type { CarriedEntry, PeerMessage, RequestMessage, RpcMessage } from '../../../src/streams/envelope.ts';
import { fc } from '../../support/fast-check.ts';

const test = suite('peer codec');
const FROM = 'broker-1' as BrokerId;
const TO = 'broker-2' as BrokerId;

function overTheWire(message: PeerMessage): PeerMessage | undefined {
  return decodePeerMessage(vedette.v1.PeerFrame.decode(encodePeerFrame(encodePeerMessage(message))), FROM, TO);
}

const index = fc.nat(2 ** 40);
const term = fc.nat(1_000_000);
const ends = { from: FROM, to: TO };
const runId = fc.option(fc.integer({ min: 1, max: 0xffff_ffff }), { nil: undefined });
const withoutUndefined = <T extends object>(message: T): T =>
  Object.fromEntries(Object.entries(message).filter(([, value]) => value !== undefined)) as T;
const plain: Arbitrary<RaftMessage> = fc.oneof(
  fc
    .record({ type: fc.constantFrom('preVote' as const, 'vote' as const), term, lastIndex: index, lastTerm: term })
    .map((m) => ({ ...ends, ...m })),
  fc
    .record({ type: fc.constantFrom('preVoteReply' as const, 'voteReply' as const), term, granted: fc.boolean() })
    .map((m) => ({ ...ends, ...m })),
  fc
    .record({
      type: fc.constant('appendReply' as const),
      term,
      rejected: fc.boolean(),
      index,
      hintIndex: index,
      hintTerm: term,
      uncertain: runId,
    })
    .map(withoutUndefined)
    .map((m) => ({ ...ends, ...m })),
  fc
    .record({ type: fc.constant('heartbeat' as const), term, commit: index, round: index })
    .map((m) => ({ ...ends, ...m })),
  fc
    .record({ type: fc.constant('heartbeatReply' as const), term, round: index, uncertain: runId, commit: runId })
    .map(withoutUndefined)
    .map((m) => ({ ...ends, ...m })),
  fc
    .record({ type: fc.constant('vote' as const), term, lastIndex: index, lastTerm: term, transfer: fc.constant(true) })
    .map((m) => ({ ...ends, ...m })),
  fc
    .record({ type: fc.constant('installSnapshot' as const), term, index, indexTerm: term })
    .map((m) => ({ ...ends, ...m })),
  fc.record({ type: fc.constant('timeoutNow' as const), term }).map((m) => ({ ...ends, ...m })),
  fc.record({ type: fc.constant('readIndex' as const), term, read: index }).map((m) => ({ ...ends, ...m })),
  fc
    .record({ type: fc.constant('readIndexReply' as const), term, read: index, index: fc.option(index) })
    .map((m) => ({ ...ends, ...m })),
  fc
    .record({ type: fc.constant('vouch' as const), term, runId: fc.nat(0xffff_ffff), index })
    .map((m) => ({ ...ends, ...m })),
  fc
    .record({ type: fc.constant('vouchReply' as const), term, runId: fc.nat(0xffff_ffff) })
    .map((m) => ({ ...ends, ...m })),
);

test('Raft messages without entries are the same after decoding, for any group', () => {
  fc.assert(
    fc.property(fc.array(fc.tuple(plain, fc.integer({ min: -1, max: 63 })), { maxLength: 20 }), (messages) => {
      const batch: PeerMessage = {
        kind: 'raft',
        envelopes: messages.map(([message, shard]) => ({
          group: shard < 0 ? 'control' : `shard-${shard}`,
          message,
          entries: [],
        })),
      };
      assert.equal(overTheWire(batch), batch);
    }),
  );
});

test('append messages keep the terms, kinds and payloads of their entries', () => {
  const entry = fc.record({
    rise: fc.nat(2),
    kind: fc.constantFrom('noop' as const, 'data' as const, 'configuration' as const),
    payload: fc.oneof(
      fc.uint8Array({ maxLength: 50 }),
      fc.constantFrom(127, 128, 16_384).map((length) => new Uint8Array(length).fill(9)),
    ),
  });
  fc.assert(
    fc.property(fc.array(entry, { maxLength: 20 }), index, term, (drawn, prevIndex, prevTerm) => {
      let entryTerm = prevTerm + 1;
      const runs: { first: number; term: number }[] = [];
      const entries: CarriedEntry[] = drawn.map(({ rise, kind, payload }, offset) => {
        entryTerm += rise;
        if (runs.at(-1)?.term !== entryTerm) runs.push({ first: prevIndex + 1 + offset, term: entryTerm });
        return { kind, payload };
      });
      const bytes = entries.reduce((total, { payload }) => total + payload.length, 0);
      const message: RaftMessage = {
        type: 'append',
        ...ends,
        term: entryTerm,
        prevIndex,
        prevTerm,
        lastIndex: prevIndex + entries.length,
        runs,
        commit: prevIndex,
        bytes,
      };
      const back = overTheWire({ kind: 'raft', envelopes: [{ group: 'shard-3', message, entries }] });
      assert.ok(back?.kind === 'raft');
      if (back?.kind !== 'raft') return;
      assert.equal(back.envelopes[0]?.message, message);
      assert.equal(
        back.envelopes[0]?.entries.map(({ kind, payload }) => [kind, [...payload]]),
        entries.map(({ kind, payload }) => [kind, [...payload]]),
      );
    }),
  );
});

const requestFields = { kind: 'request', relay: true, timeoutMs: 250 } as const;
const requests: RpcMessage[] = [
  { ...requestFields, id: 1, request: { what: 'read' } },
  { ...requestFields, id: 8, request: { what: 'ping' } },
  { ...requestFields, id: 2, request: { what: 'transfer', group: 'shard-3', to: TO } },
  { ...requestFields, id: 3, relay: false, request: { what: 'snapshot', group: 'control' } },
];
const refused = (code: string, field: string, value: number) => ({ code, message: '', field, value });
const responses: RpcMessage[] = [
  { kind: 'response', id: 4, outcome: { outcome: 'done', value: refused('ABORTED', 'version', 3) } },
  { kind: 'response', id: 5, outcome: { outcome: 'done', value: refused('', '', 2 ** 40) } },
  { kind: 'response', id: 6, outcome: notDone('UNAVAILABLE', 'no', TO) },
  { kind: 'response', id: 7, outcome: notDone('FAILED_PRECONDITION', 'no', null, 'a field') },
  { kind: 'response', id: 8, outcome: { outcome: 'unknown', message: 'late' } },
];

test('proposals keep their bytes; requests of a later version are ignored', () => {
  const bytes = Uint8Array.of(1, 0, 255);
  const back = overTheWire({
    kind: 'rpc',
    messages: [
      { ...requestFields, id: 1, request: { what: 'propose', entry: bytes } },
      { ...requestFields, id: 2, request: { what: 'rows', shard: 3, proposal: bytes } },
    ],
  });
  const decoded = (back?.kind === 'rpc' ? back.messages : []).map((message) => {
    assert.ok(message.kind === 'request');
    const { request } = message as RequestMessage;
    return request.what === 'propose'
      ? [...request.entry]
      : request.what === 'rows' && [request.shard, ...request.proposal];
  });
  assert.equal(decoded, [[...bytes], [3, ...bytes]]);
  const later = vedette.v1.PeerFrame.create({ requests: [{ id: 1 }] });
  assert.equal(decodePeerMessage(later, FROM, TO), { kind: 'rpc', messages: [] });
});

test('hellos, refusals, requests, responses and host heartbeats are the same after decoding', () => {
  const messages: PeerMessage[] = [
    {
      kind: 'hello',
      protocol: 1,
      broker: FROM,
      incarnation: 'abc',
      cluster: 'c' as ClusterId,
      founding: 'f',
      grpcAddress: 'h:1',
      httpAddress: 'h:2',
      zone: 'z',
      membersIndex: 3,
      runId: 'b',
      marks: [{ run: 2, id: 0xffff_ffff, batches: 0, groups: ['control', 'shard-3'] }],
    },
    {
      kind: 'hello',
      protocol: 1,
      broker: FROM,
      incarnation: 'abc',
      cluster: '',
      founding: 'f',
      grpcAddress: 'h:1',
      httpAddress: 'h:2',
      zone: 'z',
      membersIndex: 3,
      runId: 'b',
    },
    { kind: 'refusal', code: 'FAILED_PRECONDITION', reason: 'another cluster' },
    {
      kind: 'hostHeartbeats',
      hosts: [
        {
          host: 'h' as HostId,
          agent: 'a',
          address: '10.0.0.1:5',
          ageMs: 12,
          intervalMs: 5000,
          clockSkewMs: -30,
          rowsEveryMs: 1000,
        },
      ],
      relay: true,
    },
    { kind: 'sessions', count: 12 },
    {
      kind: 'hostHeartbeats',
      hosts: [],
      relay: false,
      load: {
        state: 'lagging',
        delaysHeartbeats: true,
        losesAgents: false,
        lostForwarder: true,
        isAnnouncing: false,
        doubtsClock: true,
        countedMs: 1_700_000_000_000.5,
        historyGaps: { missingFiles: 1, acceptedFiles: 2, copyingShards: 3, fromMs: 1.7e12, toMs: 1.8e12 },
        storageProblem: 'Redis is catching up',
      },
    },
    { kind: 'duplicates', hosts: [{ host: 'h' as HostId, agents: [{ agent: 'a', address: '10.0.0.1:5' }] }] },
    { kind: 'rpc', messages: [...responses, ...requests] },
  ];
  for (const message of messages) assert.equal(overTheWire(message), message);
});

test('the list of led shards is the same after decoding', () => {
  const [a, b, c] = ['broker-a', 'broker-b', 'broker-c'] as [BrokerId, BrokerId, BrokerId];
  const none: BrokerId[] = [];
  const leads: PeerMessage = {
    kind: 'leads',
    layout: { version: 2 ** 40, hash: 2 ** 32 - 1 },
    shards: [
      {
        shard: 0,
        term: 4,
        configuration: {
          index: 2 ** 40,
          configuration: { voters: [a, b], outgoing: [b, c], learners: [c], joining: [c] },
        },
        settled: true,
        commit: 2 ** 41,
        load: 100_000,
      },
      {
        shard: 31,
        term: 5,
        configuration: { index: 0, configuration: { voters: [c], outgoing: none, learners: none, joining: none } },
        settled: false,
        commit: 0,
        load: 0,
      },
    ],
  };
  assert.equal(overTheWire(leads), leads);
});

test('the list of uncertain groups is the same after decoding', () => {
  const groups: PeerMessage = { kind: 'uncertainGroups', uncertain: ['control', 'shard-0', 'shard-31'] };
  assert.equal(overTheWire(groups), groups);
});

test('frames of a later version are ignored', () => {
  assert.is(decodePeerMessage(vedette.v1.PeerFrame.decode(Uint8Array.of(0x92, 0x03, 0x00)), FROM, TO), undefined);
});

test('broker heartbeats are the same after decoding', () => {
  const numbers = fc.nat(2 ** 31 - 1);
  const groups = fc.array(fc.constantFrom('control' as const, 'shard-0' as const, 'shard-31' as const), {
    maxLength: 4,
  });
  fc.assert(
    fc.property(
      fc
        .record({
          kind: fc.constant('brokerHeartbeat' as const),
          runId: numbers,
          seq: index,
          version: numbers,
          ledGroups: fc.option(groups.chain((ids) => fc.constant(ids.map((group, at) => ({ group, term: at + 1 }))))),
          commits: fc.array(index, { maxLength: 4 }),
          ack: fc.option(
            fc
              .record({
                runId: numbers,
                seq: index,
                version: numbers,
                refused: groups,
                heldMs: fc.constantFrom(480, undefined),
              })
              .map(withoutUndefined),
          ),
          restMs: fc.constantFrom(400, undefined),
          mark: fc.constantFrom({ run: 2, id: 7, batches: 9, groups: ['shard-0' as const] }, undefined),
          isFull: fc.constantFrom(true, undefined),
        })
        .map(withoutUndefined),
      (heartbeat) => {
        const sent = { ...heartbeat, ack: heartbeat.ack === null ? null : { ...heartbeat.ack } };
        assert.equal(overTheWire(sent), sent);
      },
    ),
  );
});

test('an encoded frame does not change when the next one is encoded', () => {
  const frameOf = (byte: number) => ({
    raft: {
      messages: [{ group: 1, term: 2, appendEntries: { entries: [{ payload: new Uint8Array(9).fill(byte) }] } }],
    },
  });
  const first = encodePeerFrame(frameOf(1));
  const before = Uint8Array.from(first);
  encodePeerFrame(frameOf(2));
  encodePeerFrame({ refusal: { code: 'X', reason: 'y' } });
  assert.equal(Uint8Array.from(first), before);
});

test.run();
