// `vedette up` does not start founders that have left the cluster.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { openIdentity } from '../../../src/actors/base/stores/identity.ts';
import { departedFounders } from '../../../src/cli/run/up/up-members.ts';
import { parseBrokerId } from '../../../src/core/base/ids.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import { createMemoryDisk } from '../../../scenarios/engine/world/memory-disk.ts';

const test = suite('up members');
const members = { 'b-1': 'h:1', 'b-2': 'h:2', 'b-3': 'h:3' };
const founding = { members, shards: 4, replicas: 2 };
const { 'b-3': _, ...others } = members;

function setUp(founders: readonly string[] = Object.keys(members)) {
  const disk = createMemoryDisk(createVirtualClock());
  const [b1, b2, b3] = founders.map((id) =>
    openIdentity(disk, `/data/${id}`, parseBrokerId(id), { mode: 'found', founding }, () => `incarnation-${id}`),
  );
  return { disk, b1, b2, b3, gone: () => [...departedFounders(disk, '/data', Object.keys(members))] };
}

test('no broker counts as removed if the cluster is new or has all its founders', () => {
  assert.equal(setUp([]).gone(), []);
  const { b1, gone } = setUp();
  assert.equal(gone(), []);
  b1?.setMemberList({ index: 5, members: { ...members, 'b-4': 'h:4' } });
  assert.equal(gone(), []);
});

test('a broker counts as removed if its data directory says so', () => {
  const { b3, gone } = setUp();
  b3?.setRemoved();
  assert.equal(gone(), ['b-3']);
});

test('if the directory of a broker was deleted, the newest list of members of the others decides', () => {
  const { b1, b2, gone } = setUp(['b-1', 'b-2']);
  assert.equal(gone(), [], 'it may have lost its disk');
  b1?.setMemberList({ index: 9, members: others });
  b2?.setMemberList({ index: 7, members });
  assert.equal(gone(), ['b-3']);
  b2?.setMemberList({ index: 12, members });
  assert.equal(gone(), [], 'it was added again');
});

test('a directory that cannot be read is ignored; the broker will report the error', () => {
  const { disk, gone } = setUp();
  disk.damage('/data/b-3/identity.json', 0, () => 0x58);
  assert.equal(gone(), []);
});

test.run();
