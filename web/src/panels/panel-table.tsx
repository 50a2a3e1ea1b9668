// The table of a panel. If its queries give several tables, the viewer chooses one.
import { createMemo, createSignal, Index, onCleanup, Show } from 'solid-js';
import { type Frame, lengthOf, sortedRows } from './frames.ts';
import { type Field, fieldsOf, show } from './look.ts';
import { ToneMark } from './panel-figures.tsx';
import type { PanelSettings } from './panel-spec.ts';

/** More rows are shown on request. */
const ROWS = 1_000;
/** A long table begins with the rows that fit on a screen, so that it does not hold up the other panels. */
const FIRST_ROWS = 60;
const REST_AFTER_MS = 1_000;

function Cell(props: { field: Field; row: number }) {
  const cell = () => props.field.cells[props.row] ?? null;
  const shown = createMemo(() => show(props.field, cell()));
  return (
    <td
      classList={{ number: props.field.type === 'number' }}
      data-tone={shown().tone}
      title={props.field.type === 'time' ? undefined : String(cell() ?? '')}
    >
      {shown().tone && <ToneMark shown={shown()} />}
      {shown().text}
    </td>
  );
}

/** @param isOwn true if the table opens with its largest values, or its newest samples. */
export function PanelTable(props: { frames: readonly Frame[]; panel: PanelSettings; isOwn: boolean }) {
  const [place, setPlace] = createSignal(0);
  const [chosen, setChosen] = createSignal<PanelSettings['sortBy']>();
  const [shownMax, setShownMax] = createSignal(ROWS);
  const [isNew, setNew] = createSignal(true);
  const timer = setTimeout(() => setNew(false), REST_AFTER_MS);
  onCleanup(() => clearTimeout(timer));
  const frames = createMemo(() => props.frames.filter((frame) => lengthOf(frame) > 0));
  const fields = createMemo(() => fieldsOf(frames()[place()] ?? frames()[0] ?? [], { ...props.panel, kind: 'table' }));
  const order = createMemo(() => {
    const first = fields().find(({ type }) => type !== 'text');
    const own = props.isOwn && first ? { column: first.title, descending: true } : undefined;
    const { column, descending = false } = chosen() ?? props.panel.sortBy ?? own ?? {};
    return { field: fields().find(({ title }) => title === column), descending };
  });
  const rows = createMemo(() => {
    const { field, descending } = order();
    return field === undefined ? [...(fields()[0]?.cells.keys() ?? [])] : sortedRows(field.cells, descending);
  });
  const sortBy = (field: Field) =>
    setChosen({
      column: field.title,
      descending: order().field === field ? !order().descending : field.type !== 'text',
    });
  return (
    <>
      <div class="result-rows">
        <table>
          <thead>
            <tr>
              <Index each={fields()}>
                {(field) => (
                  <th
                    classList={{ number: field().type === 'number' }}
                    aria-sort={order().field !== field() ? 'none' : order().descending ? 'descending' : 'ascending'}
                  >
                    <button type="button" title={`Sort by ${field().title}`} onClick={() => sortBy(field())}>
                      {field().title}
                    </button>
                  </th>
                )}
              </Index>
            </tr>
          </thead>
          <tbody>
            <Index each={rows().slice(0, isNew() ? FIRST_ROWS : shownMax())}>
              {(row) => (
                <tr>
                  <Index each={fields()}>{(field) => <Cell field={field()} row={row()} />}</Index>
                </tr>
              )}
            </Index>
          </tbody>
        </table>
      </div>
      <Show when={rows().length > shownMax()}>
        <p class="muted small">
          The first {shownMax().toLocaleString('en')} of {rows().length.toLocaleString('en')} rows are shown.{' '}
          <button type="button" class="plain" onClick={() => setShownMax(shownMax() + ROWS)}>
            Show more
          </button>
        </p>
      </Show>
      <Show when={frames().length > 1}>
        <select class="small" aria-label="Table" onChange={(event) => setPlace(event.currentTarget.selectedIndex)}>
          <Index each={frames()}>
            {(frame, at) => (
              <option selected={at === place()}>
                {at + 1} of {frames().length}: {frame().findLast(({ type }) => type === 'number')?.title}
              </option>
            )}
          </Index>
        </select>
      </Show>
    </>
  );
}
