// Runs on the leader of a shard: learns from the proposals of OTLP whether the silence of a job would be an outage. OTLP has no way to say
// that a sender ends, so its silence is one only if the sender has run for long, and also sends while it is idle.
//
//   deltas only           it is silent whenever nothing happens. But one that has not been idle for a day is missed
//   a short run           by the start times of its counts, or without any, by the time for which it has reported without a gap
//   a last early export   an SDK makes one when it is shut down. A batch ends so; a service that has run for many hours is still missed
//
// The job's record keeps the result (watch-jobs.ts), so that a new leader knows it.
import { BoundedMap } from '../../../../core/base/bounded-map.ts';
import type { HostId, Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import type { SampleRecord, SeriesDefinition } from '../../../../core/data/model/frame.ts';
import type { HostJob } from '../../../../core/data/model/host-jobs.ts';
import { timeAt } from '../../../../core/data/series/sample-record.ts';
import type { RowProposal } from '../row-proposal.ts';

export type SenderFacts = Pick<HostJob, 'mayEnd' | 'hasDeltas'>;

/** The reports of one job of a host, other than deltas, since its last gap. */
interface Run {
  readonly firstMs: Millis;
  lastMs: Millis;
  /** The times between its last four exports, the latest first. */
  gaps: readonly Millis[];
  /** The longest time from a start to a sample, and whether any counter has had a start. */
  countedMs: Millis;
  hasStarts: boolean;
}

const { quietMs, longRunMs, batchMaxMs, busyMs, sendersMax } = limits.jobs;
/** The samples of one export are at most this far apart. */
const EXPORT_MS = 250;
/** The intervals of a steady sender differ by less than this share. */
const JITTER = 0.05;

const keyOf = (host: HostId, job: string | undefined): string => `${host} ${job ?? ''}`;
const lengthOf = (run: Run): Millis => Math.max(run.countedMs, run.lastMs - run.firstMs);
const isLong = (run: Run): boolean => (run.hasStarts ? run.countedMs : lengthOf(run)) >= longRunMs;

function hasShutDown(run: Run): boolean {
  const [last = 0, usual = 0, earlier = 0] = run.gaps;
  const wasSteady = Math.abs(usual - earlier) < JITTER * usual;
  return wasSteady && last < (1 - 2 * JITTER) * usual && lengthOf(run) < batchMaxMs;
}

/** Each gap gives a job a new `sinceMs`, unless it reports rarely. A job becomes `silent` only if it was expected to go on. */
function isNeverIdle(job: HostJob | undefined, deltaMs: Millis): boolean {
  if (job?.state !== 'reporting') return job?.state === 'silent';
  return job.intervalMs === undefined && deltaMs - job.sinceMs >= busyMs;
}

export class SenderRuns {
  readonly #runs = new BoundedMap<string, Run>(sendersMax);
  /** The time of each job's last delta. */
  readonly #deltas = new BoundedMap<string, Millis>(sendersMax);

  /** Only the records and deltas of OTLP name their sender, and only with the format `release-0.8`. */
  note({ samples = [], deltas = [] }: Pick<RowProposal, 'samples' | 'deltas'>): void {
    for (const record of samples) if (record.sent !== undefined) this.#noteRecord(record, record.sent.starts);
    for (const { host, series, sender, timeMs } of deltas)
      if (sender !== undefined) this.#deltas.set(keyOf(host, series[0]?.labels['job']), timeMs);
  }

  /** @param before the job's record so far. */
  factsOf(host: HostId, job: string, before: HostJob | undefined): SenderFacts {
    const run = this.#runs.get(keyOf(host, job));
    const deltaMs = this.#deltas.get(keyOf(host, job));
    const hasDeltas = deltaMs !== undefined || before?.hasDeltas === true;
    // A service that restarts is still one that has run for long.
    const wasLong = before !== undefined && before.mayEnd !== true && before.state !== 'ended';
    let mayEnd = before?.mayEnd === true;
    if (run !== undefined) mayEnd = hasShutDown(run) || !(wasLong || isLong(run));
    // Its other metrics may have stopped, or have become deltas.
    const otherMs = run?.lastMs ?? Number.NEGATIVE_INFINITY;
    if (deltaMs !== undefined && deltaMs - otherMs > quietMs + (before?.intervalMs ?? 0))
      mayEnd = !isNeverIdle(before, deltaMs);
    return { ...(mayEnd && { mayEnd }), ...(hasDeltas && { hasDeltas }) };
  }

  clear(): void {
    this.#runs.clear();
    this.#deltas.clear();
  }

  #noteRecord(record: SampleRecord, starts: readonly number[]): void {
    let job: string | undefined;
    let run: Run | undefined;
    record.columns.forEach((column, at) => {
      const { metric, labels, kind } = record.schema.series[column] as SeriesDefinition;
      // Deltas bring this series, too.
      if (metric === 'target_info') return;
      const timeMs = timeAt(record, at);
      if (run === undefined || labels['job'] !== job || timeMs > run.lastMs + EXPORT_MS) {
        job = labels['job'];
        run = this.#runAt(keyOf(record.host, job), timeMs);
      }
      const startMs = starts[at] ?? 0;
      if (startMs === 0) return;
      run.countedMs = Math.max(run.countedMs, timeMs - startMs);
      run.hasStarts ||= kind === 'counter';
    });
  }

  #runAt(key: string, timeMs: Millis): Run {
    const run = this.#runs.use(key);
    if (run === undefined || timeMs - run.lastMs > quietMs) {
      const begun = { firstMs: timeMs, lastMs: timeMs, gaps: [], countedMs: 0, hasStarts: false };
      this.#runs.set(key, begun);
      return begun;
    }
    if (timeMs > run.lastMs + EXPORT_MS) {
      run.gaps = [timeMs - run.lastMs, ...run.gaps.slice(0, 2)];
      run.lastMs = timeMs;
    }
    return run;
  }
}
