import { mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { openLog } from '../../../src/actors/base/stores/log/create-log-store.ts';
import { createNodeDisk } from '../../../src/actors/base/stores/disk/node-disk.ts';
import { copyDataFile, openDataFiles } from '../../../src/cli/manage/backup/data-files.ts';
import { crc32c } from '../../../src/core/base/crc32c.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { createRealClock } from '../../../src/streams/time/real-clock.ts';
import { failureOf } from '../../support/memory-bucket.ts';
import { tempDirectory } from '../../support/temp.ts';

test('a backup has the log as it was at its start, although the broker goes on writing', async () => {
  const directory = tempDirectory('data-files');
  const [log, copy] = [join(directory, 'log/00000001.log'), join(directory, 'copy')];
  mkdirSync(join(directory, 'log'));
  const before = 'first'.padEnd(200_000, '\0');
  writeFileSync(log, before);
  const files = openDataFiles(directory);
  writeFileSync(log, 'first second', { flag: 'r+' });
  for (const file of files) await copyDataFile(file, copy);
  assert.ok(readFileSync(copy, 'utf8') === before);
});

test('the copy of a log that takes writes has not lost its end', async () => {
  const [source, target] = [tempDirectory('data-files'), tempDirectory('data-files')];
  const problems: unknown[] = [];
  const warn = (problem: unknown) => problems.push(problem);
  const ports = { disk: createNodeDisk(), clock: createRealClock(), random: createRandom('log'), crc32c };
  const open = (data: string) => openLog({ ...ports, directory: `${data}/log`, warn, failed: warn });
  const log = open(source);
  const write = (index: number) =>
    new Promise<void>((done) =>
      log.write({ group: 'control', entries: [{ index, term: 1, kind: 'data', payload: Uint8Array.of(1) }] }, done),
    );
  await write(1);
  const files = openDataFiles(source);
  for (const index of [2, 3]) await write(index);
  for (const file of files) await copyDataFile(file, join(target, file.path));
  const copy = open(target);
  for (const each of [log, copy]) await new Promise<void>((done) => each.close(done));
  const { intact, lastIndex } = copy.recovered('control');
  assert.equal([problems, intact, lastIndex], [[], true, 1]);
});

test('a block that cannot be read is copied with zeros, but a log is not', async () => {
  const directory = tempDirectory('data-files');
  const copy = join(directory, 'copy');
  // Every read of a directory fails.
  const copyAs = (path: string) =>
    copyDataFile({ path, descriptor: openSync(directory, 'r'), bytes: 5, usedBytes: 5, modifiedMs: 0 }, copy);
  await copyAs('1-3.20261111T122000Z-20261111T122140Z.50972942.block.damaged');
  assert.equal(readFileSync(copy), Buffer.alloc(5));
  assert.match(await failureOf(copyAs('log/00000001.log')), 'EISDIR');
});

test.run();
