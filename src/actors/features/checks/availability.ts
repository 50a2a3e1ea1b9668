// The availability of checks. The leader of the control group stores each verdict as a sample, 1 or 0, at a fixed interval. A check that is
// unknown gets none. So the mean is the share of the known time, and the number of samples says how much time is known.
import type { Verdict } from '../../../core/features/checks/vote.ts';
import { hostMetrics } from '../../../core/data/model/host-metrics.ts';
import { describeError } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { NO_HOST } from '../../../core/base/instances.ts';
import { limits } from '../../../core/base/limits.ts';
import { vedette } from '../../../core/data/proto/proto.ts';
import { STALE } from '../../../core/data/series/sample-record.ts';
import { DAY_MS, HOUR_MS } from '../../../core/base/text/units.ts';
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

/** The last step is the one that has begun. */
export async function readAvailability(
  pool: QueryPool,
  names: readonly string[],
  { steps, stepMs }: (typeof RANGES)[keyof typeof RANGES],
  now: Millis,
  signal?: AbortSignal,
): Promise<Json<'Availability'>> {
  const startMs = (Math.floor(now / stepMs) - steps + 1) * stepMs;
  const request = {
    ...{ metric: METRIC, function: 'avg', hostIds: [NO_HOST], groupBy: ['check'], stepMs },
    ...{ startTime: toTimestamp(startMs), consistency: vedette.v1.Consistency.EVENTUAL },
  };
  const { series, complete, incompleteReason } = await pool.call((client, deadlineMs) =>
    client.aggregate(request, { deadlineMs, signal }),
  );
  const byName = new Map(series.map((one) => [one.group?.['check'], one]));
  const expected = Math.floor((now - startMs) / recordMs);
  const checks = names.map((name) => {
    const { timestampsMs, values, counts } = byName.get(name) ?? {};
    const shares = Array.from({ length: steps }, (): number | null => null);
    let [up, known] = [0, 0];
    timestampsMs?.forEach((time, at) => {
      const [step, share, count] = [(time - startMs) / stepMs, values?.[at] ?? 0, counts?.[at] ?? 0];
      if (count === 0 || step >= steps) return;
      shares[step] = share;
      up += share * count;
      known += count;
    });
    return { name, up: known === 0 ? null : up / known, known: Math.min(1, known / expected), steps: shares };
  });
  return { startMs, stepMs, checks, complete, ...(!complete && { incompleteReason }) };
}
