// level: slow
// runs: in spare time
// watchdog: 600s
// Runs `npm run native:sanitize`.
import { spawnSync } from 'node:child_process';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { packageRoot } from '../../../src/actors/base/stores/package-root.ts';

test('AddressSanitizer and UBSan find nothing in the C++ code', () => {
  const options = { cwd: packageRoot, encoding: 'utf8' } as const;
  const { status, stdout, stderr } = spawnSync(process.execPath, ['scripts/sanitize.mjs'], options);
  assert.is(status, 0, stdout + stderr);
});

test.run();
