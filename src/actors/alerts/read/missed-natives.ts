// Fails an alert rule that names the series of a classic histogram while only the native one has samples. Its alerts then stay as they
// are, and `rule-failing` says what to write. query/promql/missed-natives.ts looks for the selectors of queries, and this file for a `metric`.
import { levelOf } from '../../../core/alerts/judge/level.ts';
import { classicSelectorsOfMetric } from '../../../core/alerts/rules/blindness/classic-selectors.ts';
import type { Rule } from '../../../core/alerts/rules/rule.ts';
import { remembered } from '../../../core/base/cached.ts';
import { filterValues } from '../../../core/base/collections.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { SKEW_MS } from '../../../core/data/histograms/classic-names.ts';
import { COUNT_PART, PART_LABEL } from '../../../core/data/histograms/parts.ts';
import { LOOKBACK_MS } from '../../../core/data/promql/evaluate.ts';
import { classicSelectorsOfRule, createMissCheck, createQueryMissCheck } from '../../query/promql/missed-natives.ts';
import type { AlertContext } from '../context.ts';
import type { Reading } from './reading.ts';
import { lastRange, ruleSamples } from './rule-samples.ts';

const STEP_MS: Millis = 5_000;

const selectorsOfMetric = remembered((rule: Rule) => (rule.promql === '' ? classicSelectorsOfMetric(rule.metric) : []));

/** Returns a function that passes on the reading of a rule, or rejects with VedetteError INVALID_ARGUMENT. */
export function failIfNativeIsMissed({ promql, pool, clock }: Pick<AlertContext, 'promql' | 'pool' | 'clock'>) {
  const checkQuery = createQueryMissCheck(promql, clock);
  const checkMetric = createMissCheck(clock);

  /** The starts of the recent steps in which the hosts of a rule have samples of a metric; null if some may be missing. */
  async function stepsOf(rule: Rule, metric: string): Promise<readonly Millis[] | null> {
    const labels = filterValues(rule.labels, (_, name) => name !== 'le');
    const counting: Rule = { ...rule, metric, labels, fn: 'count', together: true };
    const { series, complete } = await ruleSamples(pool, counting, lastRange(clock, LOOKBACK_MS, STEP_MS));
    return complete ? (series[0]?.timestampsMs ?? []) : null;
  }

  /** Aggregates see no stale markers. So the classic form counts if it keeps up with the native one, as in `onlyNativeQuery`. */
  async function isMissed(rule: Rule, classic: string, native: string): Promise<boolean | null> {
    const ofNative = await stepsOf(rule, native);
    if (ofNative === null || ofNative.length === 0) return ofNative && false;
    const ofClassic = await stepsOf(rule, classic);
    const settledMs = ofNative.findLast((time) => time < clock.now() - SKEW_MS) ?? 0;
    return ofClassic && (ofClassic.at(-1) ?? 0) < settledMs - SKEW_MS / 2;
  }

  async function checked(rule: Rule, alerted: ReadonlySet<string>, reading: Reading): Promise<Reading> {
    // No alert may begin or end because of an old answer.
    const isUrgent = alerted.size > 0 || [...reading.values.values()].some((one) => levelOf(rule, one) !== 'normal');
    await checkQuery(rule, clock.now() - (rule.prometheus?.queryOffsetMs ?? 0), isUrgent);
    for (const selector of selectorsOfMetric(rule)) {
      const classic = `${selector.name}{${selector.labels.join()}}`;
      const native = `${selector.base}{${[...selector.labels, `${PART_LABEL}=${COUNT_PART}`].join()}}`;
      const key = JSON.stringify([classic, rule.hosts, rule.labels]);
      await checkMetric(selector, key, isUrgent, () => isMissed(rule, classic, native));
    }
    return reading;
  }

  return (rule: Rule, alerted: ReadonlySet<string>, reading: Promise<Reading>): Promise<Reading> =>
    classicSelectorsOfRule(rule).length + selectorsOfMetric(rule).length === 0
      ? reading
      : reading.then((read) => checked(rule, alerted, read));
}
