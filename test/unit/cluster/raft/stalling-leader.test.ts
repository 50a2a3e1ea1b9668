import { Subject } from 'rxjs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Peers } from '../../../../src/actors/cluster/peers/peers.ts';
import { handOverWhenStalling } from '../../../../src/actors/broker/stalling-leader.ts';
import type { RaftGroup } from '../../../../src/actors/cluster/raft/raft-group.ts';
import type { BrokerId } from '../../../../src/core/base/ids.ts';
import { createVirtualClock } from '../../../../src/streams/time/virtual-clock.ts';

test('if no broker takes over, a stalling leader tries each, and then rests so that it can send its alerts', () => {
  const clock = createVirtualClock({ startMs: 0 });
  const asked: string[] = [];
  const group = {
    id: 'control',
    status: { serving: true, configuration: { configuration: { voters: ['b1', 'b2', 'b3'] } } },
    keepsUp: (voter: string) => voter !== 'b1',
    transfer(to: string, done: (error: Error) => void) {
      asked.push(to);
      done(new Error('it did not take over in time'));
    },
  } as unknown as RaftGroup;
  const fitness = { isStalling: () => true, isSlow: () => true, isFit: () => true, patienceMs: () => 0 };
  handOverWhenStalling({
    self: 'b1' as BrokerId,
    raft: { groups: new Map([['control', group]]), fitness },
    control: { work: { add() {}, finish: (done) => done() } },
    peers: { views: [{ id: 'b2' }, { id: 'b3' }] as unknown as Peers['views'], changes: new Subject<void>() },
    clock,
    warn() {},
  });
  clock.advance(5_000);
  assert.equal(asked.splice(0).slice(0, 3), ['b2', 'b3', 'b2']);
  clock.advance(25_000);
  assert.equal(asked, []);
  clock.advance(5_000);
  assert.ok(asked.length > 0);
});

test.run();
