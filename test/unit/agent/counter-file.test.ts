// The small files of an agent that has a runtime directory.
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { counterFileAt } from '../../../src/actors/agent/watch/host/counter-file.ts';

const test = suite('counter file');
const root = mkdtempSync(`${tmpdir()}/vedette-counters-`);
test.after(() => rmSync(root, { recursive: true }));

function createHost() {
  const data = mkdtempSync(`${root}/data-`);
  const runtimeDirectory = `${data}-run`;
  mkdirSync(runtimeDirectory);
  const path = `${data}/sites`;
  const start = () => counterFileAt(path, { runtimeDirectory });
  return { path, copy: `${runtimeDirectory}/sites`, start, onDisk: () => counterFileAt(path).load('boot') };
}

test('routine saves spare the disk for half an hour, and the next agent finds them', () => {
  const host = createHost();
  const file = host.start();
  for (let minute = 1; minute <= 30; minute++) file.save('boot', `${minute}`, true);
  assert.equal([host.start().load('boot'), existsSync(host.path)], ['30', false]);
  file.save('boot', '31', true);
  file.save('boot', '32', true);
  assert.equal([host.start().load('boot'), host.onDisk()], ['32', '31']);
});

test('any other save goes to the disk, and no older copy hides it', () => {
  const host = createHost();
  host.start().save('boot', '1', true);
  host.start().save('boot', '2');
  assert.equal([host.start().load('boot'), host.onDisk()], ['2', '2']);
});

test('if the copy cannot be written or is damaged, the file on the disk counts', () => {
  const host = createHost();
  writeFileSync(host.copy, 'boot\n{"torn');
  mkdirSync(`${host.copy}.new`);
  counterFileAt(host.path).save('boot', '1');
  assert.is(host.start().load('boot'), '1');
  host.start().save('boot', '2', true);
  assert.equal([host.start().load('boot'), host.onDisk()], ['2', '2']);
});

test.run();
