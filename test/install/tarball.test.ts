// level: slow
// watchdog: 600s
// needs: registry
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import { tempDirectory } from '../support/temp.ts';
import { freshRepository, installAndRun, run } from './install.ts';

test('installed from the tarball of npm pack in a fresh clone, vedette up shows live data', async () => {
  const destination = tempDirectory('tarball');
  run(freshRepository(), 'npm', 'pack', '--pack-destination', destination);
  await installAndRun(join(destination, readdirSync(destination)[0] ?? ''));
});

test.run();
