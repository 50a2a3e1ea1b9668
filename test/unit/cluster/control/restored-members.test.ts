import { NEVER } from 'rxjs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createControlGroup } from '../../../../src/actors/cluster/control/control-group.ts';
import type { FeatureSwitch } from '../../../../src/actors/cluster/control/feature-switch.ts';
import type { RaftGroup, StateMachine } from '../../../../src/actors/cluster/raft/raft-group.ts';
import { type ControlChange, encodeControlEntry } from '../../../../src/core/features/control/control-state.ts';
import { type ClusterId, parseBrokerId } from '../../../../src/core/base/ids.ts';
import { createVirtualClock } from '../../../../src/streams/time/virtual-clock.ts';

/** b2 says hello before the leader replays a log in which b2 is removed, and added again. */
function incarnationAfter(...removal: readonly ControlChange[]): string | undefined {
  let machine: StateMachine | undefined;
  let index = 0;
  const apply = (payload: Uint8Array) => machine?.apply([{ index: ++index, term: 1, kind: 'data', payload }]);
  const status = { serving: false };
  const control = createControlGroup({
    raft(given) {
      machine = given;
      return { status, statusChanges: NEVER, propose: apply } as unknown as RaftGroup;
    },
    founding: { members: {}, shards: 1, replicas: 1 },
    features: { adopt() {}, allowedBy: () => [] } as unknown as FeatureSwitch,
    clock: createVirtualClock(),
    newClusterId: () => '' as ClusterId,
  });
  const id = parseBrokerId('b2');
  control.noteHello({ id, incarnation: 'disk', grpcAddress: 'b2:1', httpAddress: '', zone: '' });
  const founded = { clusterId: 'old', brokerIds: ['b1', id], grpcAddresses: ['b1:1', 'b2:1'] };
  for (const change of [{ founded }, ...removal]) apply(encodeControlEntry(change));
  status.serving = true;
  apply(encodeControlEntry({ brokerAdded: { brokerId: id, grpcAddress: 'b2:1' } }));
  return control.state.brokers.get(id)?.incarnation;
}

test('a restored broker is announced, so the cluster would notice its death', () => {
  assert.is(incarnationAfter({ recovered: { clusterId: 'new', brokerId: 'b1' } }), 'disk');
});

test('a broker that has left must say hello again', () => {
  assert.is(incarnationAfter({ brokerLeaving: { brokerId: 'b2' } }, { brokerRemoved: { brokerId: 'b2' } }), '');
});

test.run();
