// level: full
// systems: linux darwin
// One broker of several is restored from the backup of a release.
import { execFileSync } from 'node:child_process';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { readIdentity } from '../../../src/actors/base/stores/identity.ts';
import { createNodeDisk } from '../../../src/actors/base/stores/disk/node-disk.ts';
import { type Backup, checkedBackup, type SavedFile } from '../../../src/cli/manage/backup/manifest.ts';
import { newestFirst, positionsWithin, rebuild, type Rebuilt } from '../../../src/cli/manage/backup/rebuild.ts';
import { forThisHost } from '../../../src/cli/manage/backup/settings.ts';
import { copyFiles } from '../../../src/cli/manage/backup/sources.ts';
import { parseBrokerId, shardGroup } from '../../../src/core/base/ids.ts';
import { createControlState, encodeControlEntry } from '../../../src/core/features/control/control-state.ts';
import { OPEN_END } from '../../../src/core/features/upkeep/recovery.ts';
import { failureOf } from '../../support/memory-bucket.ts';
import { tempDirectory } from '../../support/temp.ts';

async function restore(release: string, id: string, added: readonly SavedFile[] = []): Promise<Rebuilt> {
  const directory = tempDirectory('backup');
  execFileSync('tar', ['-xzf', `test/compatibility/${release}/backup.tar.gz`, '-C', directory]);
  const backup = await checkedBackup(directory);
  const identity = readIdentity(createNodeDisk(), directory);
  assert.ok(identity);
  return rebuild({
    backups: [{ ...backup, files: [...backup.files, ...added] }],
    identity,
    self: parseBrokerId(id),
    members: { b1: '127.0.0.1:1', b2: '127.0.0.1:2' },
    target: tempDirectory('restored'),
    acceptsLoss: false,
    copyFiles,
  });
}

for (const release of ['0.1.0', '0.4.0'])
  test(`two brokers make the same cluster from a backup of ${release}`, async () => {
    const first = await restore(release, 'b1');
    const second = await restore(release, 'b2');
    assert.is(first.cluster, second.cluster);
    assert.equal(first.losses, second.losses);
    const fromMs = Date.parse(first.sources.get('control')?.savedAt ?? '');
    assert.equal(Object.values(first.losses), [{ shards: [0, 1], fromMs, toMs: OPEN_END }]);
  });

test('a history that is ahead of its log is refused, because it would skip new samples', async () => {
  const name = '900-999.20261201T130000Z-20261201T140000Z.00000000.block';
  const later = [0, 1].map((shard) => ({ path: `history/blocks/minute/shard-${shard}/${name}`, bytes: 0, sha256: '' }));
  assert.match(await failureOf(restore('0.4.0', 'b1', later)), /the log of shard-\d .* is not whole/);
});

test('remote write goes back to the end of a shard whose backup is older than its position', () => {
  const state = createControlState();
  const nameOf = (shard: number) => `http://mimir/push shard-${shard}`;
  for (const shard of [0, 1]) {
    const documentChanged = { kind: 'position', name: nameOf(shard), body: '[50,7]' };
    state.apply(1 + shard, encodeControlEntry({ documentChanged }));
  }
  const lastIndexes = new Map([40, 60].map((index, shard) => [shardGroup(shard), index]));
  for (const change of positionsWithin(lastIndexes, state)) state.apply(3, encodeControlEntry(change));
  assert.equal(
    [0, 1].map((shard) => state.documents.get('position', nameOf(shard))?.body),
    ['[40,7]', '[50,7]'],
  );
});

test('the newest backup comes first, whatever the order of the command', () => {
  const times = { old: '2027-01-01T03:00:00Z', b1: '2027-01-08T03:00:00Z', b2: '2027-01-08T03:01:00Z' };
  const backups = Object.entries(times).map(([place, savedAt]) => ({ place, savedAt }) as Backup);
  assert.equal(
    newestFirst(backups).map(({ place }) => place),
    ['b1', 'b2', 'old'],
  );
});

test("the agent of a trial does not take the name of the real server's agent", () => {
  assert.equal(forThisHost({ 'host-id': 'shop', watch: 'basic' }), { watch: 'basic' });
});

test.run();
