// Without `--parquet`, a broker keeps a copy in Parquet only in a data directory of an earlier release.
import { writeFileSync } from 'node:fs';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createNodeDisk } from '../../../src/actors/base/stores/disk/node-disk.ts';
import type { Values } from '../../../src/cli/common/flags.ts';
import { chooseParquet } from '../../../src/cli/run/broker/parquet-flag.ts';
import { tempDirectory } from '../../support/temp.ts';

const test = suite('--parquet');

/** Returns whether the broker keeps the copy. */
function start(data: string, flag?: string): boolean {
  const values = { optional: () => flag, text: () => flag } as unknown as Values;
  const keepsParquet = chooseParquet(values, createNodeDisk(), data);
  writeFileSync(`${data}/identity.json`, '{}');
  return keepsParquet();
}

test('is off for a new data directory, also after a start with the flag', () => {
  const data = tempDirectory('parquet-new');
  assert.equal([start(data, 'on'), start(data), start(data)], [true, false, false]);
});

test('is on for a data directory of an earlier release, also after a start with the flag', () => {
  const data = tempDirectory('parquet-old');
  writeFileSync(`${data}/identity.json`, '{}');
  assert.equal([start(data), start(data, 'off'), start(data)], [true, false, true]);
  assert.throws(() => start(data, 'maybe'), /--parquet must be on or off, not "maybe"/);
});

test.run();
