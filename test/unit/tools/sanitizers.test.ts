// level: slow
// runs: in spare time
// watchdog: 600s
// sources: native scripts/sanitize.mjs scripts/setup/native.mjs src/actors/base/stores/native-functions.ts
// sources: src/actors/base/stores/disk src/actors/storage/history/blocks/node-tools.ts src/core/data/blocks src/core/data/compute
// sources: test/unit/storage/blocks.test.ts test/unit/storage/columns.test.ts test/unit/query/reduce.test.ts
// sources: test/unit/base/crc32c.test.ts test/unit/base/node-disk.test.ts test/fuzz/block-parsers.ts
// Runs `npm run native:sanitize`.
import { spawnSync } from 'node:child_process';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { packageRoot } from '../../../src/actors/base/stores/package-root.ts';

test('AddressSanitizer and UBSan find nothing in the C++ code', () => {
  const options = { cwd: packageRoot, encoding: 'utf8' } as const;
  const { status, stdout, stderr } = spawnSync(process.execPath, ['scripts/sanitize.mjs'], options);
  assert.is(status, 0, stdout + stderr);
  // Without a compiler, the script checks nothing. If that counted as a pass, later runs would leave this file out.
  assert.match(stdout, '✔ fuzzed blocks', stdout);
});

test.run();
