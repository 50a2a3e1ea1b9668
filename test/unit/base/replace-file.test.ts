// systems: linux darwin
// Replacing a file of the host: who may read it, also after an earlier attempt was cut short.
import { strict as assert } from 'node:assert';
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import { replaceNodeFile } from '../../../src/actors/base/stores/disk/replace-node-file.ts';
import { tempDirectory } from '../../support/temp.ts';

test('a secret does not take on the permissions of a draft that a crash has left', () => {
  const directory = tempDirectory('replace');
  const path = join(directory, 'account.key');
  writeFileSync(path, 'old', { mode: 0o600 });
  writeFileSync(`${path}.new`, 'half of a longer one', { mode: 0o644 });
  replaceNodeFile(path, 'new', { permissions: 0o600 });
  assert.deepEqual([readFileSync(path, 'utf8'), statSync(path).mode & 0o777], ['new', 0o600]);
  assert.deepEqual(readdirSync(directory), ['account.key']);
});

test.run();
