// Measures the processor time of a query: the first time after a restart, with no file in the page cache, and when it is repeated.
import { execFileSync } from 'node:child_process';
import { forEachConcurrently } from '../../src/streams/concurrency.ts';
import { median } from '../flags.ts';
import { whenQuiet } from '../support/exporter-client.ts';
import { startCpuWatch } from '../support/process-usage.ts';
import type { Store } from '../support/store.ts';
import { type MonthQuery, type Points, pointsOf } from './queries.ts';

export interface Server {
  readonly name: string;
  readonly url: string;
  /** It has all files of the server. */
  readonly directory: string;
  start(): Promise<Store>;
}

export interface Asked {
  readonly firstMs: number;
  /** The median of the repeats. */
  readonly againMs: number;
  readonly points: Points;
  readonly problem: string;
}

const REPEATS = 7;
/** A slow query is repeated less often. */
const REPEATS_MS = 20_000;
/** The connections that a browser opens to one server. */
const PANELS_AT_ONCE = 6;

/** This needs no privileges. The kernel drops only pages that are on the disk already. */
function dropFromPageCache(directory: string): void {
  const files = [directory, '-type', 'f', '-exec'];
  execFileSync('find', [...files, 'sync', '{}', '+']);
  execFileSync('find', [...files, 'dd', 'if={}', 'iflag=nocache', 'count=0', 'status=none', ';']);
}

export async function ask(server: Server, { paths }: Pick<MonthQuery, 'paths'>): Promise<Asked> {
  const store = await server.start();
  await whenQuiet(store, 1);
  // A server may read files while it starts.
  dropFromPageCache(server.directory);
  const texts: string[] = [];
  async function once(): Promise<number> {
    const cpuMs = startCpuWatch(store.processes);
    await forEachConcurrently(paths, PANELS_AT_ONCE, async (path, at) => {
      texts[at] = await (await fetch(`${server.url}/api/v1/${path}`)).text();
    });
    return cpuMs();
  }
  const firstMs = await once();
  const first = pointsOf(texts);
  const repeats: number[] = [];
  while (repeats.length < REPEATS && repeats.reduce((sum, one) => sum + one, 0) < REPEATS_MS)
    repeats.push(await once());
  await store.stop();
  return { firstMs, againMs: median(repeats), points: first.points, problem: first.problem || pointsOf(texts).problem };
}
