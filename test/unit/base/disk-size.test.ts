// systems: linux
// A preloaded library makes every file system look like virtiofs, which counts blocks of 4 KiB and prefers transfers of 1 MiB.
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { nativeBlockBytes } from '../../../src/actors/base/stores/native-functions.ts';
import { packageRoot } from '../../../src/actors/base/stores/package-root.ts';
import { tempDirectory } from '../../support/temp.ts';

const test = suite('the size of a disk');
const SOURCE = new URL('src/actors/base/stores/disk/disk-size.ts', packageRoot).pathname;
const LIBRARY = `
#define _GNU_SOURCE
#include <sys/vfs.h>

int statfs64(const char *path, struct statfs64 *stats) {
  *stats = (struct statfs64){ .f_bsize = 1 << 20, .f_frsize = 4096, .f_blocks = 1000, .f_bfree = 300, .f_bavail = 200, .f_files = 9, .f_ffree = 7 };
  return 0;
}
`;
const PROGRAM = `import(process.argv[1]).then(async (disk) => console.log(JSON.stringify([disk.diskSizeSync('/'), await disk.diskSize('/')])))`;

// With the addon, there is also a compiler.
(nativeBlockBytes === null ? test.skip : test)('a disk on virtiofs has its true size', () => {
  const library = join(tempDirectory('virtiofs'), 'virtiofs.so');
  execFileSync('cc', ['-shared', '-fPIC', '-o', library, '-xc', '-'], { input: LIBRARY });
  const env = { ...process.env, LD_PRELOAD: library };
  const output = execFileSync(process.execPath, ['--import', 'tsx', '-e', PROGRAM, SOURCE], { env, cwd: packageRoot });
  const size = { totalBytes: 4_096_000, freeBytes: 1_228_800, availableBytes: 819_200, inodes: 9, freeInodes: 7 };
  assert.equal(JSON.parse(String(output)), [size, size]);
});

test.run();
