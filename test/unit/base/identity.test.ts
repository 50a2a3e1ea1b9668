// A data directory belongs to one broker. A directory that does not match is refused, because mixing directories would lose data.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { type StartMode, openIdentity } from '../../../src/actors/base/stores/identity.ts';
import { parseBrokerId } from '../../../src/core/base/ids.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import { createMemoryDisk, type MemoryDisk } from '../../../scenarios/engine/world/memory-disk.ts';

const test = suite('identity');
const founding = { members: { 'b-1': 'h:1', 'b-2': 'h:2' }, shards: 4, replicas: 2 };
const b1 = parseBrokerId('b-1');

const open = (disk: MemoryDisk, changes: Partial<typeof founding> = {}, broker = b1) =>
  openIdentity(disk, '/data', broker, { mode: 'found', founding: { ...founding, ...changes } }, () => 'incarnation-1');

test('a new directory gets an incarnation, which never changes', () => {
  const disk = createMemoryDisk(createVirtualClock());
  const { broker, incarnation, cluster, memberList } = open(disk).identity;
  assert.equal([broker, incarnation, cluster], ['b-1', 'incarnation-1', '']);
  assert.equal(memberList, { index: 0, members: founding.members });
  const again = openIdentity(disk, '/data', b1, { mode: 'found', founding }, () => 'another');
  assert.is(again.identity.incarnation, 'incarnation-1');
});

test('a directory of another broker, or with other founding settings, is refused; the error names the difference', () => {
  const disk = createMemoryDisk(createVirtualClock());
  open(disk);
  assert.throws(() => open(disk, {}, parseBrokerId('b-2')), /data directory of broker b-1, not b-2/);
  assert.throws(() => open(disk, { shards: 8 }), /--shards 4, not 8/);
  assert.throws(() => open(disk, { replicas: 3 }), /--replicas 2, not 3/);
  assert.throws(
    () => open(disk, { members: { ...founding.members, 'b-2': 'x:1', 'b-3': 'h:3' } as never }),
    /cluster founded by b-1, b-2/,
  );
});

test('changed addresses in the founding flags are taken over; other members keep theirs', () => {
  const disk = createMemoryDisk(createVirtualClock());
  open(disk).setMemberList({ index: 4, members: { ...founding.members, 'b-3': 'h:3' } });
  const moved = open(disk, { members: { 'b-1': 'h:11', 'b-2': 'h:12' } }).identity.memberList;
  assert.equal(moved, { index: 4, members: { 'b-1': 'h:11', 'b-2': 'h:12', 'b-3': 'h:3' } });
});

test('unchanged founding flags do not replace an address that the cluster has agreed on since', () => {
  const disk = createMemoryDisk(createVirtualClock());
  open(disk).setMemberList({ index: 4, members: { ...founding.members, 'b-2': 'h:22' } });
  const addressOfB2 = (flags?: string) =>
    open(disk, flags === undefined ? {} : { members: { 'b-1': 'h:1', 'b-2': flags } }).identity.memberList.members[
      'b-2'
    ];
  assert.is(addressOfB2(), 'h:22', 'it was added again at this address');
  assert.is(addressOfB2('h:22'), 'h:22');
  assert.is(addressOfB2('h:222'), 'h:222', 'the flag has changed since');
});

test('a directory with a log but no identity is refused: a new identity would forget its votes', () => {
  const disk = createMemoryDisk(createVirtualClock());
  disk.open('/data/log/00000001.log', 'create').writeSync(new Uint8Array(36), 0);
  assert.throws(() => open(disk), /has a log but no identity.json/);
});

test('a restart uses the cluster id and the newest member list from the directory', () => {
  const disk = createMemoryDisk(createVirtualClock());
  const again = () => openIdentity(disk, '/data', b1, { mode: 'restart' }, () => 'another');
  assert.throws(again, /is not a broker's data directory. To start a new broker, use --peers or --join/);
  const memberList = { index: 7, members: { 'b-1': 'h:1', 'b-9': 'h:9' } };
  const joins = {
    mode: 'join',
    founding: { ...founding, members: { 'b-9': 'h:9' } },
    cluster: 'c' as never,
    memberList,
  };
  openIdentity(disk, '/data', b1, joins as StartMode, () => 'incarnation-1');
  assert.equal(again().identity.memberList, memberList);
  assert.is(again().identity.cluster, 'c');
  again().setMemberList({ index: 6, members: {} });
  assert.equal(again().identity.memberList, memberList, 'an older list is ignored');
  again().setMemberList({ index: 8, members: { 'b-1': 'h:1' } });
  assert.is(again().identity.memberList.index, 8);
  again().setRemoved();
  assert.throws(again, /belongs to b-1, which was removed from cluster c\. .* empty directory and --join/);
});

test('a broker does not start until an unfinished recovery is finished; then the cluster has a new id', () => {
  const disk = createMemoryDisk(createVirtualClock());
  const openAs = (mode: 'restart' | 'recover') => openIdentity(disk, '/data', b1, { mode }, () => 'another');
  assert.throws(() => openAs('recover'), /is not a broker's data directory/);
  open(disk).setCluster('c' as never);
  const own = openAs('recover');
  own.beginRecovery('d' as never);
  for (const start of [() => openAs('restart'), () => open(disk)])
    assert.throws(start, /is not finished: run vedette cluster recover --data \/data --id b-1 --yes again/);
  assert.is(openAs('recover').identity.recovering, 'd');
  assert.is(openAs('recover').identity.cluster, 'c');
  const memberList = { index: 9, members: { 'b-1': 'h:1' } };
  openAs('recover').finishRecovery(memberList);
  const { cluster, formerly, recovering, memberList: kept } = openAs('restart').identity;
  assert.equal([cluster, formerly, recovering, kept], ['d', ['c'], '', memberList]);
  open(disk);
});

test('an identity that cannot be read is never replaced', () => {
  const disk = createMemoryDisk(createVirtualClock());
  open(disk);
  disk.damage('/data/identity.json', 0, () => 0x58);
  assert.throws(() => open(disk), /is damaged: it is not JSON/);
});

test('missing and invalid fields are named; unknown fields are ignored', () => {
  const disk = createMemoryDisk(createVirtualClock());
  const given = { ...founding, formerly: undefined, founders: founding.members, membersAt: 0 };
  const valid = { format: 2, broker: 'b-1', incarnation: 'incarnation-1', cluster: '', removed: false, ...given };
  const put = (what: unknown): void => {
    const bytes = new TextEncoder().encode(JSON.stringify(what));
    if (disk.exists('/data/identity.json')) disk.remove('/data/identity.json');
    disk.open('/data/identity.json', 'create').writeSync(bytes, 0);
  };
  put({ ...valid, more: 1 });
  assert.equal(open(disk).identity.formerly, []);
  for (const [field, wrong] of Object.entries({
    incarnation: 'short',
    formerly: [1],
    founders: { 'b-1': 1 },
    members: ['h:1'],
    membersAt: '0',
    removed: 0,
    shards: undefined,
  })) {
    put({ ...valid, [field]: wrong });
    assert.throws(() => open(disk), new RegExp(`is damaged: missing or invalid ${field}`));
  }
  for (const [format, version] of Object.entries({ 5: 'a newer', 1: 'an earlier' })) {
    put({ ...valid, format: Number(format) });
    assert.throws(() => open(disk), new RegExp(`by ${version} version`));
  }
  put([]);
  assert.throws(() => open(disk), /is damaged: missing or invalid format, broker, /);
});

test.run();
