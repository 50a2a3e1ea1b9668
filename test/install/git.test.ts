// level: slow
// watchdog: 900s
// needs: registry
import { pathToFileURL } from 'node:url';
import { test } from 'uvu';
import { freshRepository, installAndRun } from './install.ts';

// checkout.test.ts has the same build with a compiler.
test('installed from a git URL on a host without a compiler, vedette up shows live data', async () => {
  await installAndRun(`git+${pathToFileURL(freshRepository()).href}`, 'CXX=false');
});

test.run();
