// Follows the series behind an alert that stands for a whole host. When a further one fails, the receivers are told again (alert-log.ts).
//
// A series joins like an alert of its own: when it has been beyond the threshold for the rule's `for`. It leaves when it has been normal or
// missing for that time, and at least as long as rows may be late. So a series that flaps is announced once.
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import { markOf, type SeriesValue } from './findings.ts';
import { levelOf } from './level.ts';
import type { Rule } from '../rules/rule.ts';

export interface FailingSeries {
  /** The value for `Alert.series`. */
  marks(): string[];
  /**
   * @param mode `quiet` before the alert has fired; `held` while nobody would be told, so that further series join later.
   * @returns the breached series in the order for the message: those that joined last come first.
   */
  update(rule: Rule, series: readonly SeriesValue[], at: Millis, mode: 'quiet' | 'held' | 'told'): SeriesValue[];
}

const { rowsLateMs, seriesPerAlertMax } = limits.alerts;

/** @param recorded `Alert.series`. If it is empty, they are unknown, and all series that fail now count as announced. */
export function createFailingSeries(recorded: readonly string[]): FailingSeries {
  let isKnown = recorded.length > 0;
  /** The time at which each member last failed; null until the first update. */
  const members = new Map<string, Millis | null>(recorded.filter((mark) => mark !== '').map((mark) => [mark, null]));
  let breachedSince = new Map<string, Millis>();
  let newest = new Set<string>();

  return {
    // The first item tells an empty list from an unknown one.
    marks: () => (isKnown ? ['', ...members.keys()] : []),
    update(rule, series, at, mode) {
      const failing = series
        .map((one) => ({ one, mark: markOf(one), level: levelOf(rule, one.value) }))
        .filter(({ level }) => level !== 'normal');
      const breached = failing.filter(({ level }) => level === 'breached');
      breachedSince = new Map(breached.map(({ mark }) => [mark, breachedSince.get(mark) ?? at]));
      if (mode === 'quiet') {
        members.clear();
        newest.clear();
      }
      for (const { mark } of failing) if (members.has(mark)) members.set(mark, at);
      for (const [mark, failedAt] of members)
        if (failedAt === null) members.set(mark, at);
        else if (at - failedAt > Math.max(rule.forMs, rowsLateMs)) members.delete(mark);

      const isFurther = mode !== 'quiet' && isKnown;
      const isDue = (mark: string) => mode === 'told' && at - (breachedSince.get(mark) ?? at) >= rule.forMs;
      const joining = (isFurther || mode === 'quiet' ? breached : failing)
        .map(({ mark }) => mark)
        .filter((mark) => mark !== '' && !members.has(mark) && (!isFurther || isDue(mark)))
        .slice(0, Math.max(0, seriesPerAlertMax - members.size));
      for (const mark of joining) members.set(mark, at);
      if (isFurther && joining.length > 0) newest = new Set(joining);
      isKnown ||= series.length > 0;
      return breached.toSorted((a, b) => Number(newest.has(b.mark)) - Number(newest.has(a.mark))).map(({ one }) => one);
    },
  };
}
