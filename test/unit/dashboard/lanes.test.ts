// What the dashboard remembers of the control group's members.
import { setImmediate } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createMachine } from 'xstate';
import { keepLanes } from '../../../src/actors/dashboard/lanes.ts';
import type { MachinePorts } from '../../../src/actors/dashboard/machines.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { isSilent, type Past } from '../../../src/core/data/cluster/machine-past.ts';
import { createInspector } from '../../../src/streams/charts/inspector.ts';
import { runMachine } from '../../../src/streams/charts/run-machine.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';

const leader = { id: 'b1/raft/control', kind: 'raft', machine: 'raft', state: 'leader.serving', since: 131 };

/** Each answer serves as the list of machines and as their detail, for one round. */
async function laneAfter(...answers: object[]): Promise<Past> {
  const clock = createVirtualClock();
  const pool = { brokers: [{ id: 'b1', httpAddress: 'b1' }] };
  let body = {};
  const fetchJson = async () => ({ status: 200, body });
  const lanes = keepLanes({ pool, clock, fetchJson } as unknown as MachinePorts, async () => null);
  for (body of answers) {
    clock.advance(limits.inspector.singleLaneMs);
    await setImmediate();
  }
  lanes.stop();
  return lanes.list()[0] as Past;
}

test('a broker that has forgotten its first transitions has not led since its start', async () => {
  const states = ['leader.serving', 'follower', 'candidate', 'leader.settling'];
  const transitions = Array.from({ length: 32 }, (_, n) => ({
    at: 100 + n,
    from: states[n % 4],
    to: states[(n + 1) % 4],
  }));
  const lane = await laneAfter({ machines: [leader], startedAt: 1, transitions });
  assert.equal(lane.transitions, transitions);
});

test('a leader is unknown once its address answers without it', async () => {
  assert.ok(isSilent(await laneAfter({ machines: [leader], transitions: [] }, { machines: [] })));
});

test('a new dashboard learns the last ten long pauses from the broker', async () => {
  const clock = createVirtualClock();
  const inspector = createInspector({ clock });
  runMachine(createMachine({}), { id: leader.id, kind: 'raft', input: undefined, clock, inspector, onEffect() {} });
  for (let round = 0; round < 12; round++) {
    clock.advance(10_000);
    inspector.notePause(5_000);
    inspector.notePause(200);
  }
  const { last } = await laneAfter({ machines: inspector.machines(), transitions: [] });
  assert.is(last.pauses?.length, 10);
  assert.equal(last.pauses?.at(-1), { from: clock.now() - 5_000, to: clock.now() });
});

test.run();
