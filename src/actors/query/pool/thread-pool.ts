// Runs the jobs of queries in a piscina pool. machines/thread-pool.ts decides when it starts and ends.
//
// With `minThreads: 0`, piscina does not replace a thread that dies while jobs are queued, and the jobs hang. So the pool always has at
// least one thread, and is destroyed as a whole when idle or when a thread fails to start.
//
// A top k always runs in a thread. Of other jobs, such as those of rules and of PromQL, the smallest run on the main thread, because sending them to a
// worker takes longer than running them. A thread takes a third of a second to start, or longer on a busy host; until then, such jobs of up
// to `inlineAtStartMax` samples also run on the main thread.
import { availableParallelism } from 'node:os';
import type { Piscina } from 'piscina';
import type { Job, Reduce, Reduced } from '../../../core/data/compute/job.ts';
import { CHUNK_ROWS } from '../../../core/data/compute/slab.ts';
import { VedetteError } from '../../../core/base/errors.ts';
import { limits } from '../../../core/base/limits.ts';
import { type ThreadPoolEffect, type ThreadPoolEvent, threadPoolMachine } from '../../../machines/thread-pool.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import type { Inspector } from '../../../streams/charts/inspector.ts';
import { runMachine } from '../../../streams/charts/run-machine.ts';
import { nativeReduce } from '../../base/stores/native-functions.ts';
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
  readonly id: string;
  readonly clock: Clock;
  readonly inspector: Inspector;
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
  let loaded: Piscina | null = null;
  /** Why the threads have failed. Piscina tells the jobs that waited only that it was destroyed. */
  let failure: unknown;
  let destroyed: Promise<void> | undefined;
  let [running, done, failed, refused, seconds] = [0, 0, 0, 0, 0];
  const chart = runMachine<typeof threadPoolMachine, ThreadPoolEffect>(threadPoolMachine, {
    id: ports.id,
    kind: 'pool',
    input: undefined,
    clock,
    inspector: ports.inspector,
    timerFields: () => ({ running }),
    onEffect: ({ type }) => (type === 'start' ? void start() : destroy()),
  });
  const send = (type: ThreadPoolEvent['type']): void => chart.send({ type, running, at: clock.monotonic() });
  const isClosed = (): boolean => chart.snapshot.matches('closed');
  const isReady = (): boolean => chart.snapshot.hasTag('ready');

  async function load(): Promise<Piscina> {
    // Loaded on first use to keep the start of a broker fast.
    const { Piscina: Threads } = await import('piscina');
    return new Threads({
      filename: worker.href,
      execArgv,
      recordTiming: false,
      minThreads: 1,
      maxThreads: threadsMax,
      idleTimeout: idleMs,
    });
  }

  async function start(): Promise<void> {
    const own = load();
    pool = own;
    failure = undefined;
    function fail(error: unknown): void {
      // A pool that was destroyed must not speak for its successor.
      if (pool !== own) return;
      failure = error;
      send('failed');
    }
    try {
      const started = await own;
      if (pool === own) loaded = started;
      // A thread without a job has failed, probably at its start. Queued jobs would wait forever.
      started.on('error', fail);
      if (reduce !== undefined) await started.run(EMPTY_JOB);
      if (pool === own) send('ready');
    } catch (error) {
      fail(error);
    }
  }

  function destroy(): void {
    destroyed = pool?.catch(() => null).then((started) => started?.destroy());
    pool = null;
    loaded = null;
  }

  return {
    async run(job, inThread = false) {
      if (isClosed()) throw poolClosed();
      if (running >= threadsMax + waitingMax) {
        refused++;
        const message = `too many queries: ${running} are already running or waiting; try again later`;
        throw new VedetteError('RESOURCE_EXHAUSTED', message, { retryAfterMs: 1_000 });
      }
      const samples = inThread ? Number.POSITIVE_INFINITY : samplesOf(job);
      running++;
      if (reduce === undefined || samples > startSamplesMin) send('needed');
      const began = clock.monotonic();
      const isInline = reduce !== undefined && samples <= (isReady() ? inlineSamplesMax : inlineAtStartMax);
      try {
        const reduced: Reduced = isInline ? reduce(job) : await (await (pool as Promise<Piscina>)).run(job);
        done++;
        seconds += (clock.monotonic() - began) / 1_000;
        return reduced;
      } catch (error) {
        failed++;
        // If the pool could not be started, the next job tries again.
        if (loaded?.threads.length === 0) send('failed');
        throw isClosed() ? poolClosed() : reduceFailed(isInline ? error : (failure ?? error));
      } finally {
        running--;
        if (running === 0 && pool !== null) send('quiet');
      }
    },
    get figures() {
      const isNative = nativeReduce !== null;
      return { threads: loaded?.threads.length ?? 0, running, done, failed, refused, seconds, isNative };
    },
    async close() {
      send('close');
      await destroyed;
    },
  };
}
