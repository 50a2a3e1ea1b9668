// The outages of one check, for those who may see their reasons. The times come from its samples, and the reasons from its alerts.
import type { AgreedAlert, AlertLog } from '../../../core/alerts/alert-log.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Json } from '../../base/api/table/json.ts';
import { type CheckHistory, firstDay, outagesOf, sumOf } from './check-history.ts';

type Outage = Json<'CheckHistory'>['outages'][number];

const { outagesMax } = limits.statusPages;

/** A rule may have a message of its own. Then the whole text is the reason. */
const reasonIn = ({ text }: AgreedAlert): string =>
  /^Check .*? is down: (.*?)(?: \(\w+:\/\/\S*\))?$/s.exec(text)?.[1] ?? text;

export function listOutages(
  { name, state, reason }: Json<'Check'>,
  history: CheckHistory,
  { past, active }: Pick<AlertLog, 'past' | 'active'>,
): Omit<Json<'CheckHistory'>, 'runs' | 'moreRuns'> {
  const { readMs, complete, days } = history;
  const alerts = [...past, ...active.values()].filter(({ rule, subject }) => rule === 'check-down' && subject === name);

  function reasonOf(startMs: Millis, endMs: Millis): string {
    const alert = alerts.find((one) => one.beganMs <= endMs && (one.state !== 'ended' || one.sinceMs >= startMs));
    return alert === undefined ? '' : reasonIn(alert);
  }

  const outages: Outage[] = outagesOf(history, state === 'down').map((outage) => ({
    ...outage,
    reason: outage.endMs === null ? reason : reasonOf(outage.startMs, outage.endMs),
  }));
  // A new outage has no sample yet.
  if (state === 'down' && outages.at(-1)?.endMs !== null)
    outages.push({ startMs: readMs, endMs: null, downMs: 0, reason });
  return {
    startMs: firstDay(readMs),
    knownMs: sumOf([...days.values()]).known * limits.checks.recordMs,
    outages: outages.toReversed().slice(0, outagesMax),
    moreOutages: outages.length > outagesMax,
    complete,
    ...(!complete && { incompleteReason: 'a part of the history cannot be read now' }),
  };
}
