// Which messages and options a broker accepts for its Raft groups.
import { strict as assert } from 'node:assert';
import { NEVER } from 'rxjs';
import { test } from 'uvu';
import { checkRaftOptions } from '../../../../src/actors/cluster/raft/options.ts';
import { createRaftGroups } from '../../../../src/actors/cluster/peers/raft-groups.ts';
import type { FromPeer } from '../../../../src/actors/cluster/peers/peer-messages.ts';
import { VedetteError } from '../../../../src/core/base/errors.ts';
import type { BrokerId, GroupId } from '../../../../src/core/base/ids.ts';
import { Channel } from '../../../../src/streams/channel.ts';
import type { RaftEnvelope } from '../../../../src/streams/envelope.ts';
import { createInspector } from '../../../../src/streams/charts/inspector.ts';
import { createRandom } from '../../../../src/streams/random.ts';
import { createVirtualClock } from '../../../../src/streams/time/virtual-clock.ts';
import { createMemoryDisk } from '../../../../scenarios/engine/world/memory-disk.ts';
import { openLogOn } from '../../../support/logs.ts';

const [A, B, C] = ['a', 'b', 'c'] as [BrokerId, BrokerId, BrokerId];
const OPTIONS = { heartbeatMs: 50, electionMinMs: 250, electionMaxMs: 500, closedConnectionHint: true };

function host() {
  const clock = createVirtualClock();
  const sent: { readonly at: number; readonly to: BrokerId; readonly envelope: RaftEnvelope }[] = [];
  const batches = new Channel<FromPeer<'raft'>>();
  const receive = (from: BrokerId, envelopes: RaftEnvelope[]) =>
    batches.next({ from, message: { kind: 'raft', envelopes } });
  const raft = createRaftGroups({
    self: A,
    clock,
    random: createRandom(1),
    log: openLogOn(createMemoryDisk(clock), clock).log,
    inspector: createInspector({ clock }),
    batches,
    heartbeats: NEVER,
    send: (to, envelope) => sent.push({ at: clock.monotonic(), to, envelope }),
    sendHeartbeat() {},
    options: OPTIONS,
    failed: (error) => {
      throw error;
    },
  });
  const reply = (group: GroupId, from: BrokerId, type: 'preVoteReply' | 'voteReply', term: number): RaftEnvelope => ({
    group,
    message: { type, from, to: A, term, granted: true },
    entries: [],
  });
  return { clock, sent, raft, reply, receive };
}

test('a broker cannot send in the name of another, and messages for unknown groups are dropped', () => {
  const { clock, raft, reply, receive } = host();
  const group = raft.create('control', [A, B, C], { apply() {} });
  assert.equal(group.status.role, 'storageUncertain', 'a new directory may be a lost disk');
  group.trust();
  clock.advance(600);
  assert.equal(group.status.role, 'preCandidate');
  receive(C, [reply('control', B, 'preVoteReply', 1), reply('shard-7', C, 'preVoteReply', 1)]);
  assert.equal(group.status.role, 'preCandidate');
  receive(B, [reply('control', B, 'preVoteReply', 1)]);
  assert.equal(group.status.role, 'candidate');
});

test('unsafe options are rejected at startup, with the rule that they break', () => {
  const cases: [Partial<typeof OPTIONS>, string, RegExp][] = [
    [{ heartbeatMs: 0 }, 'heartbeat', /above 0/],
    [{ heartbeatMs: Number.NaN }, 'heartbeat', /above 0/],
    [{ electionMinMs: 149 }, 'election-min', /at least 3 heartbeat intervals of 50 ms/],
    [{ electionMaxMs: 299 }, 'election-max', /at least 1.2 times the minimum of 250 ms/],
  ];
  for (const [change, field, reason] of cases) {
    assert.throws(
      () => checkRaftOptions({ ...OPTIONS, ...change }),
      (error) =>
        error instanceof VedetteError &&
        error.code === 'INVALID_ARGUMENT' &&
        error.field === field &&
        reason.test(error.message),
    );
  }
  checkRaftOptions({ ...OPTIONS, electionMinMs: 150, electionMaxMs: 180 });
});

test.run();
