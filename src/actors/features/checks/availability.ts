// The availability of checks. The leader of the control group stores each verdict as a sample, 1 or 0, at a fixed interval. A check that is
// unknown gets none. So the mean is the share of the known time, and the number of samples says how much time is known.
import { cached } from '../../../core/base/cached.ts';
import { groupBy } from '../../../core/base/collections.ts';
import type { StoredCheck } from '../../../core/features/checks/stored-check.ts';
import type { Verdict } from '../../../core/features/checks/vote.ts';
import { hostMetrics } from '../../../core/data/model/host-metrics.ts';
import { describeError } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { NO_HOST } from '../../../core/base/instances.ts';
import { limits } from '../../../core/base/limits.ts';
import { vedette } from '../../../core/data/proto/proto.ts';
import { STALE } from '../../../core/data/series/sample-record.ts';
import { DAY_MS, HOUR_MS } from '../../../core/base/text/units.ts';
import { forEachConcurrently } from '../../../streams/concurrency.ts';
import type { Clock, Timer } from '../../../streams/time/clock.ts';
import { repeat } from '../../../streams/time/repeat.ts';
import { createProblemLog, LASTING_MS } from '../../../streams/problem-log.ts';
import type { QueryPool } from '../../base/api/query-client.ts';
import type { Json } from '../../base/api/table/json.ts';
import type { SampleIntake } from '../../storage/protocols/sample-intake.ts';
import { toTimestamp } from '../../query/queries/timestamps.ts';

const METRIC = 'check.available';
const { recordMs } = limits.checks;

export const RANGES = { day: { steps: 24, stepMs: HOUR_MS }, month: { steps: 30, stepMs: DAY_MS } } as const;

export interface RecordingPorts {
  /** All are unknown unless this broker leads. */
  readonly verdicts: () => ReadonlyMap<string, Verdict>;
  readonly isLeading: () => boolean;
  readonly samples: Pick<SampleIntake, 'storeComputed'>;
  readonly clock: Clock;
  readonly warn: (message: string) => void;
}

/** Samples have the time at which they were due, so a new leader adds no second one for an interval. */
export function recordVerdicts({ verdicts, isLeading, samples, clock, warn }: RecordingPorts): Timer {
  const report = createProblemLog('recording the availability of checks', { clock, warn }, LASTING_MS);
  const { unit, kind } = hostMetrics[METRIC];
  let lastMs = 0;
  let lastNames: readonly string[] = [];
  return repeat(clock, recordMs / 4, () => {
    const atMs = Math.floor(clock.now() / recordMs) * recordMs;
    if (atMs === lastMs) return;
    const values = new Map(isLeading() ? lastNames.map((name) => [name, STALE]) : []);
    const known = [...verdicts()].filter(([, { state }]) => state !== 'unknown');
    for (const [name, { state }] of known) values.set(name, Number(state === 'up'));
    [lastMs, lastNames] = [atMs, known.map(([name]) => name)];
    const series = Array.from(values, ([check, value]) => ({
      ...{ host: NO_HOST, times: [atMs], values: [value] },
      definition: { metric: METRIC, labels: { check }, unit, kind },
    }));
    // If this fails, the interval counts as unknown.
    if (series.length > 0)
      void samples
        .storeComputed(series)
        .then(({ reason }) => reason, describeError)
        .then(report);
  });
}

type Range = (typeof RANGES)[keyof typeof RANGES];
type Named = readonly [name: string, stored: StoredCheck];
/** Numbers of samples. */
type Tally = { readonly up: number; readonly known: number };
/** For each check, by the starts of the steps. */
type Tallies = ReadonlyMap<string, ReadonlyMap<Millis, Tally>>;

const NONE: Tally = { up: 0, known: 0 };
const QUERIES_AT_ONCE = 4;

const shareOf = ({ up, known }: Tally): number | null => (known === 0 ? null : up / known);

async function readTallies(pool: QueryPool, stepMs: Millis, startMs: Millis, endMs?: Millis, signal?: AbortSignal) {
  const request = {
    ...{ metric: METRIC, function: 'avg', hostIds: [NO_HOST], groupBy: ['check'], stepMs },
    ...{ startTime: toTimestamp(startMs), consistency: vedette.v1.Consistency.EVENTUAL },
    ...(endMs !== undefined && { endTime: toTimestamp(endMs) }),
  };
  const { series, complete, incompleteReason } = await pool.call((client, deadlineMs) =>
    client.aggregate(request, { deadlineMs, signal }),
  );
  const tallies: Tallies = new Map(
    series.map(({ group, timestampsMs, values, counts }) => {
      const tallyAt = (at: number, known = counts?.[at] ?? 0) => ({
        known,
        up: Math.round(known * (values?.[at] ?? 0)),
      });
      return [group?.['check'] ?? '', new Map(timestampsMs?.map((time, at) => [time, tallyAt(at)]))];
    }),
  );
  return { tallies, complete, incompleteReason };
}

/** Returns a function that reads the availability of checks. Its last step is the one that has begun. */
export function createAvailability(pool: QueryPool, clock: Clock) {
  /** For a new check: the samples that a deleted one of its name has left in its first step. They never change. */
  const leftovers = new WeakMap<StoredCheck, Map<Millis, Tally>>();

  /** Checks that were created within one interval share a query. Returns the reason why some are not known, or ''. */
  async function readLeftovers(checks: readonly Named[], stepMs: Millis, signal?: AbortSignal): Promise<string> {
    const unread = checks.filter(([, check]) => !leftovers.get(check)?.has(stepMs));
    const groups = groupBy(unread, ([, { createdMs }]) => Math.ceil(createdMs / recordMs) * recordMs - 1);
    let problem = '';
    await forEachConcurrently([...groups], QUERIES_AT_ONCE, async ([endMs, group]) => {
      const { tallies, complete, incompleteReason } = await readTallies(
        pool,
        0,
        endMs - (endMs % stepMs),
        endMs,
        signal,
      );
      if (!complete) problem = incompleteReason;
      for (const [name, check] of complete ? group : [])
        cached(leftovers, check, () => new Map()).set(stepMs, tallies.get(name)?.values().next().value ?? NONE);
    });
    return problem;
  }

  return async (
    checks: readonly Named[],
    { steps, stepMs }: Range,
    signal?: AbortSignal,
  ): Promise<Json<'Availability'>> => {
    const now = clock.now();
    const startMs = (Math.floor(now / stepMs) - steps + 1) * stepMs;
    const firstStepOf = ({ createdMs }: StoredCheck): Millis => Math.floor((createdMs - 1) / stepMs) * stepMs;
    const { tallies, ...all } = await readTallies(pool, stepMs, startMs, undefined, signal);
    const young = checks.filter(([name, check]) => tallies.get(name)?.has(firstStepOf(check)));
    const problem = await readLeftovers(young, stepMs, signal);
    const expected = Math.floor((now - startMs) / recordMs);
    const rows = checks.map(([name, check]) => {
      const own = Array.from({ length: steps }, (_, step) => {
        const time = startMs + step * stepMs;
        const tally = (time >= firstStepOf(check) && tallies.get(name)?.get(time)) || NONE;
        const left = time === firstStepOf(check) ? (leftovers.get(check)?.get(stepMs) ?? tally) : NONE;
        return tally.known > left.known ? { up: tally.up - left.up, known: tally.known - left.known } : NONE;
      });
      const total = own.reduce((a, b) => ({ up: a.up + b.up, known: a.known + b.known }));
      return { name, up: shareOf(total), known: Math.min(1, total.known / expected), steps: own.map(shareOf) };
    });
    const complete = all.complete && problem === '';
    return {
      startMs,
      stepMs,
      checks: rows,
      complete,
      ...(!complete && { incompleteReason: all.incompleteReason || problem }),
    };
  };
}
