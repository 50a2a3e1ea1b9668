// Runs the jobs of queries in a piscina pool. The pool starts with the first large job, and is destroyed some time after the last one.
//
// With `minThreads: 0`, piscina does not replace a thread that dies while jobs are queued, and the jobs hang. So the pool always has at
// least one thread, and is destroyed as a whole when idle or when a thread fails to start.
//
// The smallest jobs run on the main thread, because sending them to a worker takes longer than running them. A thread takes a third of a
// second to start, or longer on a busy host; until then, jobs of up to `inlineAtStartMax` samples also run on the main thread.
import { availableParallelism } from 'node:os';
import type { Piscina } from 'piscina';
import type { Job, Reduce, Reduced } from '../../core/compute/job.ts';
import { CHUNK_ROWS } from '../../core/compute/slab.ts';
import { VedetteError } from '../../core/errors.ts';
import { limits } from '../../core/limits.ts';
import type { Clock, Timer } from '../../streams/clock.ts';
import { reduceFailed, type ReducePool, poolClosed } from './reduce-pool.ts';

const { waitingMax, idleMs, inlineSamplesMax, inlineAtStartMax, startSamplesMin } = limits.compute;

/** The program runs from source in development, and from dist otherwise. */
const isSource = import.meta.url.endsWith('.ts');
const ownWorker = new URL(isSource ? './worker.ts' : './worker.js', import.meta.url);
/** Threads do not inherit the options of the process: what it preloads is not meant for them. */
const execArgv = isSource ? ['--import', 'tsx'] : [];

/** An empty job, used to find out when a thread is ready. */
const EMPTY_JOB: Job = {
  fn: { name: 'count', kind: 'count', quantile: 0 },
  startMs: 0,
  endMs: 0,
  stepMs: 0,
  steps: 1,
  slabs: [],
  top: null,
  headers: new Int32Array(0),
  hosts: new Int32Array(0),
  hostGroups: 0,
  seriesGroups: 0,
  schemas: new Int32Array(0),
  columns: new Int32Array(0),
  groupOfSeries: new Int32Array(0),
};

/** An upper bound for the number of samples in a job. It assumes that every chunk has as many columns as the widest schema. */
function samplesOf({ headers, schemas }: Job): number {
  let [chunks, columns] = [0, 0];
  for (let at = 0; at < headers.length; at += 2) chunks += (headers[at + 1] ?? 0) - (headers[at] ?? 0);
  for (let at = 0; at < schemas.length; at += 3)
    columns = Math.max(columns, (schemas[at + 2] ?? 0) - (schemas[at + 1] ?? 0));
  return chunks * CHUNK_ROWS * columns;
}

export interface ThreadPoolPorts {
  readonly clock: Clock;
  /** Runs small jobs on the calling thread. Without it threads run all of them. */
  readonly reduce?: Reduce;
  /** By default the number of cores minus one, which is left for the main thread. */
  readonly threadsMax?: number;
  /** A module whose default export runs a job. */
  readonly worker?: URL;
}

export function createThreadPool(ports: ThreadPoolPorts): ReducePool {
  const { clock, reduce, threadsMax = Math.max(1, availableParallelism() - 1), worker = ownWorker } = ports;
  let pool: Promise<Piscina> | null = null;
  let threads = () => 0;
  let idle: Timer | null = null;
  let isReady = false;
  let isClosed = false;
  let [running, done, failed, refused, seconds] = [0, 0, 0, 0, 0];

  async function start(): Promise<Piscina> {
    // Loaded on first use to keep the start of a broker fast.
    const { Piscina: Threads } = await import('piscina');
    const started = new Threads({
      filename: worker.href,
      execArgv,
      recordTiming: false,
      minThreads: 1,
      maxThreads: threadsMax,
      idleTimeout: idleMs,
    });
    // A thread without a job has failed, probably at its start. Queued jobs would wait forever.
    started.on('error', () => void end());
    threads = () => started.threads.length;
    // If the pool fails to start, the next job that needs a thread reports the error.
    if (reduce !== undefined)
      started.run(EMPTY_JOB).then(
        () => (isReady = true),
        () => {},
      );
    return started;
  }

  async function end(): Promise<void> {
    const ending = pool;
    pool = null;
    isReady = false;
    threads = () => 0;
    const started = await ending?.catch(() => null);
    await started?.destroy();
  }

  /** A small job may be on a thread. Its end starts the timer again. */
  function endIfIdle(): void {
    idle = null;
    if (running === 0) void end();
  }

  return {
    async run(job) {
      if (isClosed) throw poolClosed();
      if (running >= threadsMax + waitingMax) {
        refused++;
        const message = `too many queries: ${running} are already running or waiting; try again later`;
        throw new VedetteError('RESOURCE_EXHAUSTED', message, { retryAfterMs: 1_000 });
      }
      const samples = samplesOf(job);
      const needsThreads = reduce === undefined || samples > startSamplesMin;
      if (needsThreads) {
        idle?.cancel();
        idle = null;
      }
      running++;
      const began = clock.monotonic();
      try {
        if (needsThreads) pool ??= start();
        const isInline = reduce !== undefined && samples <= (isReady ? inlineSamplesMax : inlineAtStartMax);
        const reduced: Reduced = isInline ? reduce(job) : await (await (pool ??= start())).run(job);
        done++;
        seconds += (clock.monotonic() - began) / 1_000;
        return reduced;
      } catch (error) {
        failed++;
        // If the pool could not be started, the next job tries again.
        if (threads() === 0) void end();
        throw isClosed ? poolClosed() : reduceFailed(error);
      } finally {
        running--;
        if (running === 0 && pool !== null && !isClosed) idle ??= clock.after(idleMs, endIfIdle);
      }
    },
    get figures() {
      return { threads: threads(), running, done, failed, refused, seconds };
    },
    async close() {
      isClosed = true;
      idle?.cancel();
      await end();
    },
  };
}
