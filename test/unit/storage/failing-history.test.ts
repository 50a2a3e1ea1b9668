// History files on a disk that fails. The other tests of this store are in test/contract/history-stores.test.ts.
import { writeFileSync } from 'node:fs';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createFileExchange } from '../../../src/actors/storage/history/files/file-exchange.ts';
import type { HistoryEngine } from '../../../src/actors/storage/history/engine/history-engine.ts';
import type { HistoryStore } from '../../../src/actors/storage/history/history-store.ts';
import type { Disk } from '../../../src/actors/base/stores/disk/disk.ts';
import { createNodeDisk } from '../../../src/actors/base/stores/disk/node-disk.ts';
import { crc32c } from '../../../src/core/base/crc32c.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import { openStore, shared } from '../../support/open-store.ts';
import { tempDirectory } from '../../support/temp.ts';

const test = suite('failing history');

test('a part whose second file could not be renamed is stored by the next attempt', async () => {
  const disk = createNodeDisk();
  const discarded: string[] = [];
  let failures = 1;
  const failing: Disk = {
    ...disk,
    publish(from, to, done) {
      if (to.includes('/minute/') && failures-- > 0) setImmediate(() => done(new Error('EIO')));
      else disk.publish(from, to, done);
    },
    discard: (path) => discarded.push(path),
  };
  const rows = Buffer.from('rows');
  const written = { checksum: crc32c(rows), bytes: rows.length };
  const storedBefore: unknown[] = [];
  const engine = {
    async write(_part, paths, stored) {
      storedBefore.push(stored);
      for (const path of [paths.raw, paths.minute]) writeFileSync(path, rows);
      return { raw: written, minute: written, fromMs: 0, toMs: 1_000 };
    },
  } as Partial<HistoryEngine> as HistoryEngine;
  const store = openStore({ disk: failing, directory: tempDirectory('history'), engine: shared(engine) });
  const attempt = () => store.store(0, { first: 1, last: 5 }, async () => null);

  assert.match(String(await attempt().catch((error: unknown) => error)), 'EIO');
  assert.equal(store.files(0, 'raw'), [], 'samples without their summary are not used');
  await attempt();
  assert.is(store.storedThrough(0), 5);
  assert.is(store.files(0, 'raw').length, 1);
  assert.equal(storedBefore, [[], []], 'its own rows are no duplicates');
  assert.equal(discarded, [], 'the file in the list stays on the disk');
});

test('a full disk that prevents copies of files is reported', async () => {
  const names = ['1-5.20260101T000000Z-20260101T000001Z.00000000.block'];
  const client = { readHistory: async () => vedette.v1.HistoryResponse.encode({ names, next: 6 }).finish() };
  const [b1, b2] = ['b1', 'b2'] as BrokerId[] as [BrokerId, BrokerId];
  const store = { lacks: () => true, adopt: () => Promise.reject(new Error('ENOSPC')) } as Partial<HistoryStore>;
  const warnings: string[] = [];
  const exchange = createFileExchange(
    {
      ...{ self: b1, brokers: () => [{ id: b1 }, { id: b2 }], client: () => client },
      ...{ replicasOf: () => [b1, b2], nextOf: () => 0 },
    },
    store as HistoryStore,
    (message) => warnings.push(message),
  );
  assert.is(await exchange.copyMissing(0, 5), false);
  assert.equal(warnings, ['copying history from b2: ENOSPC']);
});

test.run();
