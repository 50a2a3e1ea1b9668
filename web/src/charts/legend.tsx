// The legend of a line chart.
import { createMemo, For, Index, Show } from 'solid-js';
import { rowAt } from '../store/gaps.ts';
import type { LegendFigures, Line } from './drawn-lines.ts';
import type { TimeView } from './time-view.ts';
import type { ValueScale } from './value-scale.ts';

/** Points to where a line is drawn, or to its axis. */
const sideOf = (line: Line | undefined) => (line?.isMirrored ? '↓' : line?.axis === 1 ? '→' : undefined);

/** Names and values: at the cursor, or otherwise at the end of the range. A dash stands for a gap. */
export function Legend(props: {
  scale: ValueScale;
  view: TimeView;
  /** The time of the values without a cursor. */
  end: number;
  times: readonly number[];
  step: number;
  lines: readonly Line[];
  figures?: LegendFigures | undefined;
  hidden: ReadonlySet<string>;
  toggle: (name: string) => void;
  onFocus: (name: string | null) => void;
}) {
  const at = createMemo(() => rowAt(props.times, props.view.cursor() ?? props.end, props.step));
  const isWide = createMemo(() => props.scale.format(0).endsWith('/s'));
  const valueText = (line: Line | undefined) => (line?.format ?? props.scale.format)(line?.points[at()]);
  const byName = createMemo(() => new Map(props.lines.map((line) => [line.name, line])));
  const titles = () => props.figures?.titles ?? [];
  const repeatsLast = () => titles().includes('last') && props.view.cursor() === null;
  return (
    <div class="legend" classList={{ figures: titles().length > 0 }} style={{ '--figures': titles().length }}>
      <Show when={titles().length > 0}>
        <div aria-hidden="true">
          <Index each={titles()}>{(title) => <span>{title()}</span>}</Index>
        </div>
      </Show>
      <For each={[...(props.figures?.rows ?? byName()).keys()]}>
        {(name) => {
          const line = () => byName().get(name);
          return (
            <button
              type="button"
              aria-pressed={!props.hidden.has(name)}
              title={`Show or hide ${name}`}
              onClick={() => props.toggle(name)}
              onPointerEnter={() => props.onFocus(name)}
              onPointerLeave={() => props.onFocus(null)}
            >
              <i data-pattern={line()?.pattern} style={{ background: `var(${line()?.colour})` }} />
              <span data-side={sideOf(line())}>{name}</span>
              <b data-wide={isWide()}>{repeatsLast() ? '' : valueText(line())}</b>
              <Index each={props.figures?.rows.get(name)}>
                {(text, column) => (
                  <b>
                    <small class="unseen">{titles()[column]} </small>
                    {text()}
                  </b>
                )}
              </Index>
            </button>
          );
        }}
      </For>
    </div>
  );
}
