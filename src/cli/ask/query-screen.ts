// The table of `vedette query`, with a trend for each series.
import type { Json } from '../../actors/base/api/table/json.ts';
import type { Millis } from '../../core/base/ids.ts';
import type { Unencoded } from '../common/ask-cluster.ts';
import { isShare, shorten, sparkline, valueText } from '../common/print/figures-text.ts';
import type { Paint } from '../common/print/paint.ts';
import { printable } from '../common/print/printable.ts';

export type HostSeries = Unencoded<Omit<Json<'HostMetrics'>, 'hostId'>>;

/** Adds the steps without samples, which answers leave out. Then the trend is a time axis, and an outage is blank. */
export function withEmptySteps(
  answer: HostSeries,
  { startMs, endMs, stepMs }: Readonly<Record<'startMs' | 'endMs' | 'stepMs', Millis>>,
): HostSeries {
  const rows = new Map(answer.timestamps.map((time, row) => [Math.floor(time / stepMs), row]));
  const first = Math.min(Math.floor(startMs / stepMs), ...rows.keys());
  const last = Math.max(Math.floor((endMs - 1) / stepMs), ...rows.keys());
  const steps = Array.from({ length: last - first + 1 }, (_, at) => first + at);
  const columns = answer.columns.map((column) => ({
    ...column,
    values: steps.map((step) => column.values[rows.get(step) ?? -1] ?? Number.NaN),
  }));
  return { ...answer, timestamps: steps.map((step) => step * stepMs), columns };
}

/** A series may have too many values for the arguments of one call. */
const extreme = (values: readonly number[], pick: typeof Math.min): number =>
  values.reduce((best, value) => pick(best, value), values[0] ?? Number.NaN);

const FIGURE_WIDTH = 10;
const [TREND_MIN, TREND_MAX] = [10, 60];

/** The lines of the table, one for each series. */
export function querySeries(
  title: string,
  answer: Omit<HostSeries, 'timestamps'>,
  width: number,
  paint: Paint,
  fn = 'avg',
): string[] {
  const { columns, complete, incompleteReason = '' } = answer;
  const notes = [...(complete ? [] : [`Incomplete: ${incompleteReason}`]), ...(answer.warnings ?? [])];
  if (answer.estimateReason !== undefined) notes.push(`Estimate: ${answer.estimateReason}`);
  const note = notes.map((text) => paint('yellow', text));
  if (columns.length === 0) return [`${title}: no samples`, ...note];
  const named = columns.map((column) => ({ ...column, name: nameOf(column) }));
  const figures = 3 * (FIGURE_WIDTH + 1);
  const longest = Math.max(6, ...named.map(({ name }) => name.length));
  const nameWidth = Math.min(longest, width - figures - TREND_MIN - 2);
  const trendWidth = Math.min(TREND_MAX, width - figures - nameWidth - 2);
  const head = ['lowest', 'highest', 'last'].map((text) => ` ${text.padStart(FIGURE_WIDTH)}`).join('');
  return [
    paint('bold', title),
    '',
    paint('dim', `${'series'.padEnd(nameWidth)}  ${'trend'.padEnd(trendWidth)}${head}`),
    ...named.map(({ name, metric, unit, values }) => {
      const present = values.filter((value) => !Number.isNaN(value));
      const cells = [extreme(present, Math.min), extreme(present, Math.max), present.at(-1) ?? Number.NaN].map(
        (value) => ` ${valueText(value, unit, metric).padStart(FIGURE_WIDTH)}`,
      );
      const trend = paint(
        'cyan',
        sparkline(values, trendWidth, isShare(unit, metric) ? [0, 1] : undefined, fn).padEnd(trendWidth),
      );
      return `${shorten(name, nameWidth).padEnd(nameWidth)}  ${trend}${cells.join('')}`;
    }),
    ...note,
  ];
}

/** The metric with its label values. The names of the labels would be the same in every line. */
export function nameOf({ metric, labels }: { metric: string; labels: Readonly<Record<string, string>> }): string {
  const names = Object.keys(labels).sort();
  return printable([metric, ...names.map((name) => labels[name])].join(' '));
}
