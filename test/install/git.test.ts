// level: slow
// watchdog: 600s
// needs: registry
import { pathToFileURL } from 'node:url';
import { test } from 'uvu';
import { freshRepository, installAndRun } from './install.ts';

test('installed from a git URL, vedette up shows live data', async () => {
  await installAndRun(`git+${pathToFileURL(freshRepository()).href}`);
});

test.run();
