// The series ALERTS: 1 while an alert is pending or firing. They are computed from the control group's record of alerts, and not stored,
// because a sample with the `instance` of an offline host would look like a sign of life.
import { type AgreedAlert, type AlertLog, alertLabels, PAST_KEPT } from '../../../core/alerts/alert-log.ts';
import type { Millis } from '../../../core/base/ids.ts';
import type { SelectedSeries } from '../../../core/data/promql/evaluate.ts';
import { compileMatchers, resolved } from '../../../core/data/promql/matchers.ts';
import { checkResultSize, labelKey, type Labels, labelUnits } from '../../../core/data/promql/samples.ts';
import { type Selection, selectSteps, spanOf } from '../../../core/data/promql/select.ts';
import type { Warning } from '../../../core/data/promql/warnings.ts';
import type { Work } from '../../../core/base/work.ts';
import { listsMetrics } from './list-selections.ts';

const NAME = 'ALERTS';
/** The usual interval at which Prometheus evaluates rules, and so writes these samples. */
const EVERY_MS = 15_000;
const NO_STEPS = { values: new Float64Array(0), has: new Uint8Array(0) };

interface Period {
  readonly fromMs: Millis;
  /** Infinity while it lasts. */
  readonly untilMs: Millis;
}

export const maySelectAlerts = ({ matchers }: Selection): boolean =>
  matchers.every(({ label, op, value }) => label !== '__name__' || op !== '=' || value === NAME);

/** Answers a selection as a shard would. @throws VedetteError INVALID_ARGUMENT if it needs too many samples. */
export function* selectAlerts(
  log: Pick<AlertLog, 'active' | 'past'>,
  selection: Selection,
  now: Millis,
  warnings: Warning[],
): Work<SelectedSeries[]> {
  const { fromMs, toMs } = spanOf(selection);
  if (fromMs >= now) return [];
  const matches = yield* compileMatchers(selection.matchers);
  const found = new Map<string, { readonly labels: Labels; readonly periods: Period[] }>();
  // The past ones come first, so that the periods of a series ascend.
  for (const alert of [...log.past, ...log.active.values()])
    for (const [alertstate, period] of periodsOf(alert)) {
      yield 10;
      if (period.untilMs <= Math.max(fromMs, period.fromMs) || period.fromMs > toMs) continue;
      const labels = { ...alertLabels(alert), __name__: NAME, alertstate };
      yield labelUnits({ labels });
      if (!(yield* resolved(matches(labels)))) continue;
      if (listsMetrics(selection)) return [{ labels, ...NO_STEPS }];
      const key = labelKey(labels);
      if (found.get(key)?.periods.push(period) === undefined) found.set(key, { labels, periods: [period] });
    }
  const forgottenUntil = log.past.at(-PAST_KEPT)?.sinceMs ?? Number.NEGATIVE_INFINITY;
  if (fromMs < forgottenUntil && selection.matchers.some(({ value }) => value === NAME))
    warnings.push({
      kind: 'warning',
      message: `${NAME} may lack alerts that ended before ${new Date(forgottenUntil).toISOString()}: only the last ${PAST_KEPT} are kept`,
    });

  const series: SelectedSeries[] = [];
  let listed = 0;
  for (const { labels, periods } of found.values()) {
    if (selection.fn === 'series') {
      series.push({ labels, ...NO_STEPS });
      continue;
    }
    const times = timesOf(periods, fromMs, Math.min(toMs, now));
    const values = new Float64Array(times.length).fill(1);
    yield 5 * times.length;
    if (selection.fn === 'samples') {
      checkResultSize(NAME, 1, (listed += times.length));
      series.push({ labels, times, values, has: NO_STEPS.has });
      continue;
    }
    checkResultSize(NAME, series.length + 1, selection.steps.count);
    const ends = Float64Array.from(periods, ({ untilMs }) => untilMs).sort();
    const steps = yield* selectSteps({ times, values, ends }, selection);
    if (steps !== null) series.push({ labels, ...steps });
  }
  return series;
}

function periodsOf({ state, beganMs, firedMs, sinceMs }: AgreedAlert): (readonly [state: string, period: Period])[] {
  const endMs = state === 'ended' ? sinceMs : Number.POSITIVE_INFINITY;
  if (firedMs === 0) return [['pending', { fromMs: beganMs, untilMs: endMs }]];
  return [
    ['pending', { fromMs: beganMs, untilMs: firedMs }],
    ['firing', { fromMs: firedMs, untilMs: endMs }],
  ];
}

/** A period has a sample at its start, and then at each interval. Returns those after `afterMs`, up to `toMs`. */
function timesOf(periods: readonly Period[], afterMs: Millis, toMs: Millis): Float64Array {
  const times: Millis[] = [];
  for (const { fromMs, untilMs } of periods) {
    const skipped = Math.max(0, Math.floor((afterMs - fromMs) / EVERY_MS) + 1);
    for (let at = fromMs + skipped * EVERY_MS; at < untilMs && at <= toMs; at += EVERY_MS) times.push(at);
  }
  return Float64Array.from(times).sort();
}
