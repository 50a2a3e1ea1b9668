// A broker must read the identity of its data directory after it has the lock. Until then, another process may change the identity.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { openBrokerDirectory } from '../../../src/actors/base/stores/broker-directory.ts';
import type { Disk } from '../../../src/actors/base/stores/disk/disk.ts';
import { openIdentity } from '../../../src/actors/base/stores/identity.ts';
import { crc32c } from '../../../src/core/base/crc32c.ts';
import { type ClusterId, parseBrokerId } from '../../../src/core/base/ids.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import { settle } from '../../support/logs.ts';
import { createMemoryDisk, type MemoryDisk } from '../../../scenarios/engine/world/memory-disk.ts';

const test = suite('broker directory');
const founding = { members: { 'b-1': 'h:1', 'b-2': 'h:2', 'b-3': 'h:3' }, shards: 4, replicas: 3 };
const b1 = parseBrokerId('b-1');
const alone = { index: 9, members: { 'b-1': 'h:1' } };

function setUp() {
  const clock = createVirtualClock();
  const disk = createMemoryDisk(clock);
  const held = new Set<string>();
  /** @param meanwhile runs before this process gets the lock, as if in another process. */
  const open = (meanwhile: () => void = () => {}, self = b1) => {
    const locking: Disk = {
      ...disk,
      lock(path) {
        meanwhile();
        held.add(path);
        return { release: () => held.delete(path) };
      },
    };
    const common = { disk: locking, directory: '/data', clock, random: createRandom('log'), warn() {} };
    const ports = {
      ...common,
      crc32c,
      failed: (error: Error) => assert.unreachable(`${error}`),
    };
    return openBrokerDirectory(ports, self, { mode: 'found', founding }, () => 'incarnation-1');
  };
  const first = open();
  first.identity.setCluster('old' as ClusterId);
  first.log.close(() => {});
  settle(clock);
  assert.is(held.size, 0);
  return { clock, disk, held, open };
}

const recovering = (disk: MemoryDisk) => openIdentity(disk, '/data', b1, { mode: 'recover' }, () => '');

test('if a recovery finishes just before the lock is taken, the broker belongs to the new cluster', () => {
  const { disk, open } = setUp();
  const { identity } = open(() => {
    recovering(disk).beginRecovery('new' as ClusterId);
    recovering(disk).finishRecovery(alone);
  }).identity;
  assert.equal([identity.cluster, identity.formerly, identity.memberList], ['new', ['old'], alone]);
});

test('a recovery that begins just before the lock is taken stops the start, and the lock is released', () => {
  const { clock, disk, held, open } = setUp();
  assert.throws(() => open(() => recovering(disk).beginRecovery('new' as ClusterId)), /recovery of .* is not finished/);
  settle(clock);
  assert.is(held.size, 0, 'the lock is free, so the recovery can be finished');
});

test('the directory of another broker is not changed', () => {
  const { disk, held, open } = setUp();
  const contents = () =>
    ['/data', '/data/log'].flatMap((directory) =>
      disk.list(directory).map((name) => [name, disk.size(`${directory}/${name}`)]),
    );
  const before = contents();
  assert.throws(() => open(() => {}, parseBrokerId('b-2')), /data directory of broker b-1, not b-2/);
  assert.equal(contents(), before);
  assert.ok(before.length > 1);
  assert.is(held.size, 0);
});

test('on a read-only disk, a change of the identity waits, and is saved before the next write of the log', () => {
  const clock = createVirtualClock();
  const memory = createMemoryDisk(clock);
  let isReadOnly = false;
  const open: Disk['open'] = (path, mode) => {
    if (isReadOnly && mode === 'create') throw Object.assign(new Error('read-only'), { code: 'EROFS' });
    return memory.open(path, mode);
  };
  const failed = (error: Error) => assert.unreachable(`${error}`);
  const ports = { disk: { ...memory, open }, directory: '/data', clock, random: createRandom('log'), crc32c, failed };
  const start = { mode: 'found', founding } as const;
  const { identity, log, disk } = openBrokerDirectory({ ...ports, warn() {} }, b1, start, () => 'incarnation-1');
  isReadOnly = true;
  identity.setCluster('new' as ClusterId);
  identity.setMemberList(alone);
  const savedAtSync: unknown[] = [];
  log.write({ group: 'control', hard: { term: 1, votedFor: b1 } }, () => savedAtSync.push(recovering(memory).identity));
  clock.advance(5_000);
  assert.equal([savedAtSync, log.full, identity.identity.memberList], [[], true, alone]);
  assert.throws(() => disk.open('/data/snapshots/new', 'create'), /identity.json cannot be saved/);
  isReadOnly = false;
  clock.advance(5_000);
  assert.equal([savedAtSync, log.full], [[identity.identity], false]);
});

test.run();
