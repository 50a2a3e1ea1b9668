// The figures of each series in the legend of a chart, such as its mean and its maximum.
import type { LegendFigures } from '../charts/drawn-lines.ts';
import { type Cell, sortedRows } from './frames.ts';
import { show } from './look.ts';
import type { PanelSettings } from './panel-spec.ts';
import { reduce } from './reduce.ts';
import type { Series } from './series.ts';

/** `changeCount` becomes `change count`. */
export const reducerText = (reducer: string): string =>
  reducer.replace('NotNull', '').replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);

export function legendFigures(series: readonly Series[], panel: PanelSettings): LegendFigures | undefined {
  const { legend, gapsAsZero, sortBy } = panel;
  if (legend === undefined) return undefined;
  const rows = series.map(({ name, field, values: points }) => {
    const cells = gapsAsZero ? points.map((value) => value ?? 0) : points;
    // A gap at the end is no reason to show zero as the last value.
    const values = legend.map((reducer) => reduce(reducer.endsWith('NotNull') ? points : cells, reducer));
    const textOf = (value: Cell, at: number) =>
      value === null ? '–' : /count$/i.test(legend[at] ?? '') ? String(value) : show(field, value).text;
    return { name, values, texts: values.map(textOf) };
  });
  const by = legend.indexOf(sortBy?.column ?? '');
  const order = sortedRows(
    rows.map(({ values }) => values[by] ?? null),
    sortBy?.descending,
  );
  return {
    titles: legend.map(reducerText),
    rows: new Map(order.flatMap((at) => rows[at] ?? []).map(({ name, texts }) => [name, texts])),
  };
}
