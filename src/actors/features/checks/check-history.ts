// The days and outages of one check, from the samples of availability.ts. All steps are whole minutes, so the rollups answer
// after the samples have expired. Only today and days with a failure are read minute by minute.
import type { Millis } from '../../../core/base/ids.ts';
import { NO_HOST } from '../../../core/base/instances.ts';
import { limits } from '../../../core/base/limits.ts';
import { vedette } from '../../../core/data/proto/proto.ts';
import { DAY_MS, MINUTE_MS } from '../../../core/base/text/units.ts';
import type { QueryPool } from '../../base/api/query-client.ts';
import { toTimestamp } from '../../query/queries/timestamps.ts';

/** Numbers of samples. */
export interface Tally {
  readonly known: number;
  readonly down: number;
}

interface Outage {
  readonly startMs: Millis;
  readonly endMs: Millis;
  readonly downMs: Millis;
}

export interface CheckHistory {
  /** By their starts. `outages` is missing until the minutes of a day are read. */
  readonly days: ReadonlyMap<Millis, Tally & { readonly outages?: readonly Outage[] }>;
  /** Oldest first. It has more than a page shows if some are left out. */
  readonly outages: readonly Outage[];
  /** That of the check. */
  readonly createdMs: Millis;
  readonly readMs: Millis;
  readonly pastReadMs: Millis;
  readonly complete: boolean;
}

const { outageGapMs, outagesMax, busy } = limits.statusPages;

const dayOf = (ms: Millis): Millis => ms - (ms % DAY_MS);
export const firstDay = (now: Millis): Millis => dayOf(now) - (limits.statusPages.days - 1) * DAY_MS;

export const sumOf = (tallies: readonly Tally[]): Tally =>
  tallies.reduce((a, b) => ({ known: a.known + b.known, down: a.down + b.down }), { known: 0, down: 0 });

function joined(outages: readonly Outage[]): Outage[] {
  const all: Outage[] = [];
  for (const next of outages) {
    const last = all.at(-1);
    if (last === undefined || next.startMs - last.endMs >= outageGapMs) all.push(next);
    else all[all.length - 1] = { ...last, endMs: next.endMs, downMs: last.downMs + next.downMs };
  }
  return all;
}

/** Oldest first. @param isDown the state of the check now. The outage that still lasts has no end. */
export const outagesOf = ({ outages, readMs }: CheckHistory, isDown: boolean) =>
  outages.map((outage) => {
    const lasts = isDown && outage === outages.at(-1) && readMs - outage.endMs < outageGapMs;
    // The history has whole minutes, and its last one is not over.
    const endMs = Math.min(outage.endMs, readMs);
    return {
      startMs: outage.startMs,
      endMs: lasts ? null : endMs,
      downMs: Math.min(outage.downMs, endMs - outage.startMs),
    };
  });

/**
 * Leaves out the samples from before `createdMs`, which are those of a deleted check with the same name.
 * @param earlier saves queries, and fills the gaps of an incomplete answer. @throws VedetteError
 */
export async function readHistory(
  pool: QueryPool,
  { name: check, createdMs = 0 }: { readonly name: string; readonly createdMs?: Millis | undefined },
  now: Millis,
  earlier?: CheckHistory,
): Promise<CheckHistory> {
  const before = earlier?.createdMs === createdMs ? earlier : undefined;
  let complete = true;

  async function read(fromMs: Millis, toMs: Millis, stepMs: Millis): Promise<(Tally & { startMs: Millis })[]> {
    if (toMs <= createdMs) return [];
    // A range may not be shorter than its step.
    const isOneStep = toMs - Math.max(fromMs, createdMs) < stepMs;
    const request = {
      ...{
        metric: 'check.available',
        function: 'avg',
        hostIds: [NO_HOST],
        labelFilters: { check },
        stepMs: isOneStep ? 0 : stepMs,
      },
      ...{
        startTime: toTimestamp(Math.max(fromMs, createdMs)),
        endTime: toTimestamp(toMs),
        consistency: vedette.v1.Consistency.EVENTUAL,
      },
    };
    const answer = await pool.call(
      (client, deadlineMs) => client.aggregate(request, { deadlineMs }),
      limits.history.timeoutFactor,
      { hedges: false },
    );
    complete &&= answer.complete;
    const { timestampsMs, values, counts } = answer.series[0] ?? {};
    return (timestampsMs ?? []).flatMap((time, at) => {
      const startMs = isOneStep ? toMs - stepMs : time;
      const known = counts?.[at] ?? 0;
      return known > 0 && startMs < toMs ? { startMs, known, down: Math.round(known * (1 - (values?.[at] ?? 0))) } : [];
    });
  }

  const [first, today] = [firstDay(now), dayOf(now)];
  const days = new Map([...(before?.days ?? [])].filter(([day]) => day >= first));
  const isPastFresh = before?.complete === true && before.pastReadMs >= Math.max(today, now - busy.pastMs);
  if (!isPastFresh)
    for (const { startMs, ...tally } of await read(first, today, DAY_MS))
      if (tally.known > (days.get(startMs)?.known ?? 0)) days.set(startMs, tally);

  let outages: Outage[] = [];
  for (let day = today; day >= first && outages.length <= outagesMax; day -= DAY_MS) {
    const old = days.get(day);
    if (day === today || (old !== undefined && old.down > 0 && old.outages === undefined)) {
      const minutes = await read(day, day + DAY_MS, MINUTE_MS);
      const failed = minutes.flatMap(({ startMs, known, down }) =>
        down === 0 ? [] : { startMs, endMs: startMs + MINUTE_MS, downMs: Math.round((MINUTE_MS * down) / known) },
      );
      const tally = sumOf(minutes);
      if (tally.known >= (old?.known ?? 0)) days.set(day, { ...tally, outages: joined(failed) });
    }
    outages = joined([...(days.get(day)?.outages ?? []), ...outages]);
  }
  return { days, outages, complete, createdMs, readMs: now, pastReadMs: isPastFresh ? before.pastReadMs : now };
}
