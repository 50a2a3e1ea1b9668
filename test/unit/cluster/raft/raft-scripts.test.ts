// Runs the scripts in test/raft-scripts, and compares their traces. UPDATE=1 writes the traces, so that changes can be reviewed as a diff.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { packageRoot } from '../../../../src/actors/base/stores/package-root.ts';
import { runScript, titleOf } from '../../../support/raft-script.ts';

const directory = new URL('test/raft-scripts/', packageRoot);
const files = readdirSync(directory)
  .filter((name) => name.endsWith('.txt'))
  .sort();

for (const file of files) {
  const path = fileURLToPath(new URL(file, directory));
  const text = readFileSync(path, 'utf8');
  test(`${file}: ${titleOf(text)}`, () => {
    const trace = runScript(text);
    if (process.env['UPDATE'] === '1') writeFileSync(path, trace);
    else assert.fixture(trace, text, `${file}: the trace has changed; UPDATE=1 writes the new one`);
    assert.ok(titleOf(text) !== '', 'the first note says what the script is about');
  });
}

test.run();
