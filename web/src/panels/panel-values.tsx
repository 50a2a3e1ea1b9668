// The values of a panel at one time: as a table, or as large numbers.
import { createMemo, createSignal, For, Index, Show } from 'solid-js';
import { dayAndSecond } from '../parts/format.ts';
import { asWritten } from './panel-spec.ts';
import { inOrder, labelNames, labelOf, type Labels, namedSeries, numberOf, type Result } from './results.ts';
import { scaleOf } from './units.ts';

/** Only raw samples can have more. */
const ROWS_MAX = 1_000;

const valueText = ({ type, unit }: Result, text: string | undefined): string =>
  text === undefined ? '–' : type === 'string' ? text : scaleOf(unit).format(numberOf(text));

interface Row {
  readonly labels: Labels;
  /** Only for raw samples. */
  readonly time: number | null;
  /** One for each query. */
  readonly values: (string | undefined)[];
}

/** Series of different queries share a row if they differ only in the name of the metric. */
function rowsOf(results: readonly Result[]): Row[] {
  const rows = new Map<string, Row>();
  results.forEach(({ series, type }, column) => {
    const hasNames = results.length === 1 || new Set(series.map(({ labels }) => labels['__name__'])).size > 1;
    for (const { labels: all, samples } of series) {
      const { __name__: _, ...others } = all;
      const labels = hasNames ? all : others;
      const key = JSON.stringify(labels);
      for (const [at, value] of samples) {
        const time = type === 'samples' ? at : null;
        const row = rows.get(`${time} ${key}`) ?? { labels, time, values: [] };
        row.values[column] = value;
        rows.set(`${time} ${key}`, row);
      }
    }
  });
  return [...rows.values()];
}

/** A label, the time, or the number of a query. */
type Column = `label ${string}` | 'time' | number;

export function PanelTable(props: { results: readonly Result[] }) {
  const [chosen, setChosen] = createSignal<{ readonly column: Column; readonly sign: 1 | -1 } | null>(null);
  const rows = createMemo(() => rowsOf(props.results));
  const names = createMemo(() => labelNames(rows()));
  const hasTimes = createMemo(() => rows().some(({ time }) => time !== null));
  const order = () => chosen() ?? ({ column: hasTimes() ? 'time' : 0, sign: -1 } as const);
  const sorted = createMemo(() => {
    const { column, sign } = order();
    if (typeof column === 'string' && column !== 'time') {
      const text = ({ labels }: Row) => labelOf(labels, column.slice('label '.length));
      return rows().toSorted((a, b) => sign * inOrder(text(a), text(b)));
    }
    const number = ({ time, values }: Row) => (column === 'time' ? (time ?? 0) : numberOf(values[column] ?? 'NaN'));
    // Rows without a number come last in both directions.
    return rows().toSorted(
      (a, b) =>
        Number(Number.isNaN(number(a))) - Number(Number.isNaN(number(b))) || sign * (number(a) - number(b)) || 0,
    );
  });
  const Head = (head: { column: Column; text: string }) => {
    const isChosen = () => order().column === head.column;
    const first = () => (String(head.column).startsWith('label') ? 1 : -1);
    return (
      <th
        classList={{ number: typeof head.column === 'number' }}
        aria-sort={isChosen() ? (order().sign > 0 ? 'ascending' : 'descending') : 'none'}
      >
        <button
          type="button"
          title={`Sort by ${head.text}`}
          onClick={() => setChosen({ column: head.column, sign: isChosen() ? (order().sign > 0 ? -1 : 1) : first() })}
        >
          {head.text}
        </button>
      </th>
    );
  };
  return (
    <>
      <div class="result-rows">
        <table>
          <thead>
            <tr>
              <For each={names()}>
                {(name) => <Head column={`label ${name}`} text={name === '__name__' ? 'metric' : name} />}
              </For>
              <Show when={hasTimes()}>
                <Head column="time" text="Time" />
              </Show>
              <Index each={props.results}>
                {(result, at) => (
                  <Head
                    column={at}
                    text={
                      result()
                        .name?.replace(/\{\{.*?\}\}/g, '')
                        .trim() || (props.results.length > 1 ? asWritten(result()) : 'Value')
                    }
                  />
                )}
              </Index>
            </tr>
          </thead>
          <tbody>
            <Index each={sorted().slice(0, ROWS_MAX)}>
              {(row) => (
                <tr>
                  <For each={names()}>
                    {(name) => <td title={labelOf(row().labels, name)}>{labelOf(row().labels, name)}</td>}
                  </For>
                  <Show when={hasTimes()}>
                    <td>{momentText(row().time)}</td>
                  </Show>
                  <Index each={props.results}>
                    {(result, at) => (
                      <td class="number" title={row().values[at]}>
                        {valueText(result(), row().values[at])}
                      </td>
                    )}
                  </Index>
                </tr>
              )}
            </Index>
          </tbody>
        </table>
      </div>
      <Show when={rows().length > ROWS_MAX}>
        <p class="muted small">
          The first {ROWS_MAX.toLocaleString('en')} of {rows().length.toLocaleString('en')} rows are shown.
        </p>
      </Show>
    </>
  );
}

export const momentText = (time: number | null): string => (time === null ? '' : dayAndSecond(time * 1000));

export function PanelNumbers(props: { results: readonly Result[]; title: string }) {
  const series = createMemo(() => namedSeries(props.results));
  /** The title says what a single number is. */
  const isNamed = () => series().length > 1 || props.title === '';
  return (
    <div class="result-numbers">
      <Index each={series()}>
        {(one) => (
          <p>
            <b title={one().samples.at(-1)?.[1]}>{valueText(one().result, one().samples.at(-1)?.[1])}</b>
            <Show when={isNamed()}>
              <span class="muted small" title={one().name}>
                {one().name}
              </span>
            </Show>
          </p>
        )}
      </Index>
    </div>
  );
}
