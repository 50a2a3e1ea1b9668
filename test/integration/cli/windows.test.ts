// level: slow
// watchdog: 600s
// needs: wine windows-node
// retry: never
// A newcomer on Windows. On Linux, Wine runs the Node.js for Windows.
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { platform } from '../../../src/actors/base/stores/platform.ts';
import { type Laptop, endStory, tellStory, useLaptop } from '../../support/laptop.ts';
import { tempDirectory } from '../../support/temp.ts';

const ROOT = process.cwd();
/** Under Wine, Node.js cannot write to a pipe of Linux. So it writes to a file, which `tail` passes on. */
const THROUGH_FILE = 'file=$(mktemp -p "$WINEPREFIX"); tail -c +1 -f -s 0.1 --pid=$$ "$file" & exec "$@" >"$file" 2>&1';

/** Wine shows the files of Linux on drive Z:. The programs run on drive C:, where they find no /proc. */
function startWine(): Laptop {
  const wine = process.env['VEDETTE_WINE'] ?? 'wine';
  const prefix = tempDirectory('wine');
  Object.assign(process.env, {
    WINEPREFIX: prefix,
    WINEDEBUG: '-all',
    // A checkout on Windows has no addon, but this one has that of Linux.
    VEDETTE_NATIVE: '0',
    WINEDLLOVERRIDES: 'mscoree=;mshtml=;winemenubuilder.exe=',
  });
  spawnSync(wine, ['winecfg', '-v', 'win10'], { stdio: 'ignore' });
  // This ends only the programs of this prefix, before it is removed.
  process.prependListener('exit', () => spawnSync('sh', ['-c', 'wineserver -k; wineserver -w']));
  process.chdir(join(prefix, 'drive_c'));
  const node = ['sh', '-c', THROUGH_FILE, 'sh', wine, process.env['VEDETTE_WINDOWS_NODE'] ?? ''];
  return { name: 'Windows', node, pathOf: (path) => `Z:${path}` };
}

function useWindows(): Laptop {
  process.chdir(tempDirectory('windows'));
  // Windows cannot remove the current directory.
  process.prependListener('exit', () => process.chdir('..'));
  return { name: 'Windows', node: [process.execPath], pathOf: (path) => path };
}

const windows = platform.isWindows ? useWindows() : startWine();
const laptop = useLaptop(windows);

tellStory(test, laptop);

test('a freeze is refused in one sentence', async () => {
  const answer = await laptop.inject('broker-1', 'freeze');
  assert.match(await answer.text(), 'Windows cannot freeze a process');
  assert.match(JSON.stringify(await laptop.cluster().json('/api/v1/faults')), '"canFreeze":false');

  const { code, output } = await laptop.runLive('pause');
  assert.match(output, /^.*Windows cannot freeze a process, so this works only in simulated time\n$/);
  assert.is(code, 2);
});

test('a lock is refused while its holder lives, and taken over when another process has its id', () => {
  const module = JSON.stringify(windows.pathOf(join(ROOT, 'dist/src/actors/base/stores/disk/node-lock.js')));
  const script = `const fs = require('fs');
    const other = () => require('child_process').spawnSync(process.execPath, [__filename, 'other']).status;
    import(require('url').pathToFileURL(${module})).then(({ takeLock }) => {
      takeLock('lock');
      if (process.argv[2]) return;
      const whileHeld = other();
      fs.writeFileSync('lock', process.pid + ' vedette-lock-gone');
      fs.writeFileSync('statuses', [whileHeld, other()].join());
    });`;
  writeFileSync('lock.cjs', script);
  const [program = '', ...args] = windows.node;
  spawnSync(program, [...args, 'lock.cjs'], { stdio: 'ignore' });
  assert.is(readFileSync('statuses', 'utf8'), '1,0');
});

endStory(test, laptop);

test.run();
