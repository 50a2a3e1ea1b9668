// The legend of a line chart.
import { createMemo, For } from 'solid-js';
import type { Line } from './drawn-lines.ts';
import type { TimeView } from './time-view.ts';
import type { ValueScale } from './value-scale.ts';

/** The index of the element of `times` that is nearest to `time`. */
export function nearest(times: readonly number[], time: number): number {
  const after = times.findIndex((candidate) => candidate >= time);
  const next = after < 0 ? times.length - 1 : after;
  return next > 0 && time - (times[next - 1] ?? 0) < (times[next] ?? 0) - time ? next - 1 : next;
}

/** Points to where a line is drawn, or to its axis. */
const sideOf = (line: Line | undefined) => (line?.isMirrored ? '↓' : line?.axis === 1 ? '→' : undefined);

/** Names and values: at the cursor, or otherwise the newest visible ones. */
export function Legend(props: {
  scale: ValueScale;
  view: TimeView;
  /** The time of the newest visible row. The lines may have no value in it. */
  newest: number;
  times: readonly number[];
  step: number;
  lines: readonly Line[];
  hidden: ReadonlySet<string>;
  toggle: (name: string) => void;
  onFocus: (name: string | null) => void;
}) {
  const at = createMemo(() => {
    const { times, step, view } = props;
    const time = view.cursor() ?? props.newest;
    const found = nearest(times, time);
    return Math.abs((times[found] ?? 0) - time) <= 2.5 * step ? found : -1;
  });
  const isWide = createMemo(() => props.scale.format(0).endsWith('/s'));
  const valueText = (line: Line | undefined) => (line?.format ?? props.scale.format)(line?.points[at()]);
  return (
    <div class="legend">
      <For each={props.lines.map(({ name }) => name)}>
        {(name, index) => (
          <button
            type="button"
            aria-pressed={!props.hidden.has(name)}
            title={`Show or hide ${name}`}
            onClick={() => props.toggle(name)}
            onPointerEnter={() => props.onFocus(name)}
            onPointerLeave={() => props.onFocus(null)}
          >
            <i
              data-pattern={props.lines[index()]?.pattern}
              style={{ background: `var(${props.lines[index()]?.colour})` }}
            />
            <span data-side={sideOf(props.lines[index()])}>{name}</span>
            <b data-wide={isWide()}>{valueText(props.lines[index()])}</b>
          </button>
        )}
      </For>
    </div>
  );
}
