// The child process that converts Parquet files (history.ts). DuckDB takes 100 MB and cannot be unloaded, and a crash in it must cost only
// one file. It ends with its parent, and writes only drafts.
import { describeError } from '../../../core/base/errors.ts';
import { removeBusyDirectory } from '../../base/stores/disk/remove-busy-directory.ts';
import type { Convert } from './history.ts';
import { convertParquet } from './parquet-to-block.ts';

const [, , temporary = ''] = process.argv;

process.on('message', async (call) => {
  const answer = await convertParquet(temporary, ...(call as Parameters<Convert>)).catch(describeError);
  // V8 does not count the memory that DuckDB uses outside its heap.
  globalThis.gc?.();
  process.send?.(answer);
});
process.on('disconnect', () => {
  removeBusyDirectory(temporary);
  // `process.exit` would wait for DuckDB.
  process.kill(process.pid, 'SIGKILL');
});
