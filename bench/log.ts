// Measures the log store with 64 writers. Each writes 4 KB, waits until they are on disk, and writes again.
//
// The result is compared with the best that the disk can do: plain writev + fdatasync of the same bytes, 64 writes at a time, into a growing
// file and into a preallocated one. The faster of the two counts. The parts take turns, and each round starts with another part, so that other
// load on the machine affects all of them. Before a part starts, the files of the previous one are removed and the disk is idle.
//
// In addition to the plain writes, the store computes checksums, writes record and batch headers, and starts new segments. Meanwhile the disk is
// idle, which makes the next sync slower: on the computer where this was measured, by a third of the idle time.
//
//   vedette bench log [--seconds=2] [--data=DIR] [--json] [--peers]      --peers: the same in C
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { crc32c, isNative } from '../src/actors/base/stores/native-functions.ts';
import { packageRoot } from '../src/actors/base/stores/package-root.ts';
import { openLog } from '../src/actors/base/stores/log/create-log-store.ts';
import { createNodeDisk } from '../src/actors/base/stores/disk/node-disk.ts';
import { shardGroup } from '../src/core/base/ids.ts';
import { createRandom } from '../src/streams/random.ts';
import { createRealClock } from '../src/streams/time/real-clock.ts';
import { type BenchFlags, benchFlags, median, percentile } from './flags.ts';

const WRITERS = 64;
const BYTES = 4096;
const ROUNDS = 5;
const WARM_UP = 3;
const AIM = 0.7;

interface Measured {
  readonly perSecond: number;
  readonly p50: number;
  readonly p99: number;
}

const flags = benchFlags('log', { seconds: 2 });
const payload = new Uint8Array(BYTES).map((_, at) => (at * 31) % 251);

function measuredFrom(latencies: readonly number[], ms: number): Measured {
  const perSecond = latencies.length / (ms / 1000);
  return { perSecond, p50: percentile(latencies, 0.5), p99: percentile(latencies, 0.99) };
}

/** Measures the log store, with one group for each writer. */
async function measureStore(directory: string, seconds: number): Promise<Measured> {
  const log = openLog({
    disk: createNodeDisk(),
    directory,
    clock: createRealClock(),
    random: createRandom('bench'),
    crc32c,
    warn: (message) => process.stderr.write(`${message}\n`),
    failed: (error) => {
      throw error;
    },
  });
  const latencies: number[] = [];
  const begin = performance.now();
  const until = begin + seconds * 1000;
  const writing = Array.from({ length: WRITERS }, (_, writer) => {
    const group = shardGroup(writer);
    return new Promise<void>((done) => {
      let index = 0;
      let start = performance.now();
      const next = (): void => {
        index++;
        log.write({ group, entries: [{ index, term: 1, kind: 'data', payload }] }, synced);
      };
      const synced = (): void => {
        const now = performance.now();
        latencies.push(now - start);
        start = now;
        if (now < until) next();
        else done();
      };
      next();
    });
  });
  await Promise.all(writing);
  const ms = performance.now() - begin;
  await new Promise<void>((closed) => log.close(closed));
  return measuredFrom(latencies, ms);
}

/** @param ahead the size of the preallocated file, which is overwritten again and again. 0 for a growing file. */
async function measureBare(path: string, seconds: number, ahead: number): Promise<Measured> {
  const file = fs.openSync(path, 'w');
  if (ahead > 0) fs.writeSync(file, new Uint8Array(ahead), 0);
  fs.fsyncSync(file);
  const chunks = Array.from({ length: WRITERS }, () => payload);
  const latencies: number[] = [];
  const begin = performance.now();
  let now = begin;
  for (let at = 0; now - begin < seconds * 1000; at += WRITERS * BYTES) {
    const position = ahead > 0 ? at % ahead : at;
    await new Promise<void>((done, failed) => {
      fs.writev(file, chunks, position, (error, written) => {
        if (error !== null || written !== WRITERS * BYTES) failed(error ?? new Error(`${written} bytes were written`));
        else fs.fdatasync(file, (syncError) => (syncError === null ? done() : failed(syncError)));
      });
    });
    const after = performance.now();
    for (let writer = 0; writer < WRITERS; writer++) latencies.push(after - now);
    now = after;
  }
  fs.closeSync(file);
  return measuredFrom(latencies, now - begin);
}

/** Measures the plain writes in C, without an event loop. */
function measureC(directory: string, seconds: number): Measured {
  const program = join(directory, 'disk');
  if (!fs.existsSync(program))
    execFileSync('cc', ['-O2', '-o', program, fileURLToPath(new URL('bench/peers/disk.c', packageRoot))]);
  const args = [join(directory, 'c'), String(WRITERS * BYTES), String(seconds), 'ahead'];
  const { ops, p50, p99 } = JSON.parse(execFileSync(program, args, { encoding: 'utf8' })) as Record<string, number>;
  return { perSecond: (ops ?? Number.NaN) * WRITERS, p50: p50 ?? Number.NaN, p99: p99 ?? Number.NaN };
}

/**
 * Removes the files of the last part. The file system frees their blocks with its next journal commit, which would delay the first sync of the
 * next part. So this function forces the commit. It syncs twice, because the blocks are freed only after the first sync has returned.
 */
function settle(directory: string): void {
  for (const name of fs.readdirSync(directory))
    if (name !== 'disk') fs.rmSync(join(directory, name), { recursive: true });
  for (let commit = 0; commit < 2; commit++) {
    const file = fs.openSync(join(directory, `settle-${commit}`), 'w');
    fs.fsyncSync(file);
    fs.closeSync(file);
  }
}

async function measureAll({ directory, seconds, peers }: BenchFlags): Promise<ReadonlyMap<string, Measured>> {
  const rounds = new Map<string, Measured[]>();
  const parts: [string, () => Measured | Promise<Measured>][] = [
    ['store', () => measureStore(join(directory, 'log'), seconds)],
    ['bare, growing', () => measureBare(join(directory, 'growing'), seconds, 0)],
    ['bare, ahead', () => measureBare(join(directory, 'ahead'), seconds, 64 << 20)],
  ];
  if (peers) parts.push(['bare in C, ahead', () => measureC(directory, seconds)]);
  for (const [what] of parts) rounds.set(what, []);
  // Warm up: a broker that has run for a while has compiled this code.
  await measureStore(join(directory, 'warm'), WARM_UP * seconds);
  for (let round = 0; round < ROUNDS; round++) {
    const first = round % parts.length;
    for (const [what, measure] of [...parts.slice(first), ...parts.slice(0, first)]) {
      settle(directory);
      rounds.get(what)?.push(await measure());
    }
  }
  return new Map(
    [...rounds].map(([what, all]) => {
      const of = (key: keyof Measured) => median(all.map((measured) => measured[key]));
      return [what, { perSecond: of('perSecond'), p50: of('p50'), p99: of('p99') }];
    }),
  );
}

const results = await measureAll(flags);
const rateOf = (what: string) => results.get(what)?.perSecond ?? 0;
const bound = Math.max(rateOf('bare, growing'), rateOf('bare, ahead'));
const share = rateOf('store') / bound;

if (flags.json) {
  process.stdout.write(`${JSON.stringify({ bench: 'log', share, aim: AIM, parts: Object.fromEntries(results) })}\n`);
} else {
  process.stdout.write(`${WRITERS} writers of ${BYTES} bytes; native addon: ${isNative}\n`);
  for (const [what, { perSecond, p50, p99 }] of results) {
    const mb = ((perSecond * BYTES) / 1e6).toFixed(0);
    process.stdout.write(
      `  ${what.padEnd(18)} ${perSecond.toFixed(0).padStart(8)} writes/s  ${mb.padStart(5)} MB/s   p50 ${p50.toFixed(2)} ms  p99 ${p99.toFixed(2)} ms\n`,
    );
  }
  process.stdout.write(`  the store reaches ${(share * 100).toFixed(0)} % of its bound (aim: ${AIM * 100} %)\n`);
}
