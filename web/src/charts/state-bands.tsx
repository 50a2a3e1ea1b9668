// A band for each series, which shows its states over time. Each band is a slider: ← and → go from change to change, ↑ and ↓ to other bands.
import { type ComponentProps, createEffect, createMemo, createSignal, Index, onCleanup, onMount, Show } from 'solid-js';
import { dayAndSecond, longDuration } from '../parts/format.ts';
import { type Band, keyOf } from './bands.ts';
import { ChartFrame } from './chart-frame.tsx';
import './state-bands.css';
import { timeMarks } from './time-axis.ts';
import type { Range, TimeView } from './time-view.ts';

/** The width of a character of a label, in CSS pixels. */
const CHARACTER = 6.6;

/** The period at the cursor, or else the last one. */
function placeIn({ periods }: Band, view: TimeView): number {
  const time = view.cursor() ?? view.range()[1];
  return Math.max(
    0,
    periods.findLastIndex(({ from }) => from <= time),
  );
}

function textAt(band: Band, view: TimeView): string {
  const { state, from = 0, to = 0 } = band.periods[placeIn(band, view)] ?? {};
  return `${state?.text ?? 'no value'} for ${longDuration((to - from) * 1000)}, from ${dayAndSecond(from * 1000)}`;
}

/** Explains the fills, or tells the period of the band that has the pointer or the focus. It keeps its height, so that no band moves. */
const Key = (props: { states: ReturnType<typeof keyOf>; band: Band | undefined; view: TimeView }) => (
  <div class="states-key small muted">
    <Index each={props.states}>
      {(state) => (
        <span>
          <i data-fill={state().fill} />
          {state().text}
        </span>
      )}
    </Index>
    <Show when={props.band}>
      {(band) => (
        <p>
          <b>{textAt(band(), props.view)}</b>
          {band().name && ` · ${band().name}`}
        </p>
      )}
    </Show>
  </div>
);

/** One element draws all periods of a fill, so a series that changes at each step costs no more elements than a calm one. */
function Periods(props: { band: Band; range: Range; width: number }) {
  const placed = createMemo(() => {
    const [start, end] = props.range;
    const x = (time: number) => Math.round(props.width * Math.min(1, Math.max(0, (time - start) / (end - start))));
    return props.band.periods.flatMap(({ state, from, to }) =>
      state === null || to <= start || from > end ? [] : { state, left: x(from), width: x(to) - x(from) },
    );
  });
  const layers = createMemo(() =>
    [...new Set(placed().map(({ state }) => state.fill))].map((fill) => {
      const all = placed().filter(({ state }) => state.fill === fill);
      // A short period stays visible, and a long one ends with a gap.
      const boxes = all.map(
        ({ left, width }) => `M${left} 0h${width > 8 ? width - 1 : Math.max(2, width)}v999H${left}z`,
      );
      return { fill, path: `path("${boxes.join('')}")` };
    }),
  );
  return (
    <div aria-hidden="true">
      <Index each={layers()}>{(layer) => <i data-fill={layer().fill} style={{ 'clip-path': layer().path }} />}</Index>
      <Index each={placed().filter(({ state, width }) => width > CHARACTER * state.text.length + 12)}>
        {(period) => (
          <b data-fill={period().state.fill} style={{ left: `${period().left + 3}px` }}>
            {period().state.text}
          </b>
        )}
      </Index>
    </div>
  );
}

type Frame = Pick<ComponentProps<typeof ChartFrame>, 'title' | 'view' | 'explore' | 'about' | 'notes' | 'onAlert'>;

export function StateBands(props: Frame & { bands: readonly Band[] }) {
  let axis!: HTMLDivElement;
  const { view } = props;
  const [width, setWidth] = createSignal(0);
  /** The band that has the pointer or the focus, and the one that the key Tab stops at. */
  const [pointed, setPointed] = createSignal(-1);
  const [chosen, setChosen] = createSignal(0);
  const bands = createMemo(() => props.bands);
  const key = createMemo(() => keyOf(bands()));

  function press(event: KeyboardEvent & { currentTarget: HTMLElement }, band: Band): void {
    const { previousElementSibling, nextElementSibling } = event.currentTarget;
    const at = placeIn(band, view);
    const place = { ArrowLeft: at - 1, ArrowRight: at + 1, Home: 0, End: band.periods.length - 1 }[event.key];
    const other = { ArrowUp: previousElementSibling, ArrowDown: nextElementSibling }[event.key];
    if ((place === undefined && other === undefined) || event.altKey || event.metaKey || event.ctrlKey) return;
    // The page would move its range.
    event.stopPropagation();
    event.preventDefault();
    (other as HTMLElement | null | undefined)?.focus();
    const period = band.periods[place ?? -1];
    if (period !== undefined) view.setCursor(period.from);
  }

  onMount(() => {
    const resized = new ResizeObserver(() => setWidth(axis.clientWidth));
    resized.observe(axis);
    onCleanup(() => resized.disconnect());
    const longest = () => Math.max(...bands().map(({ name }) => name.length));
    createEffect(() => axis.parentElement?.style.setProperty('--names', `${CHARACTER * longest() + 8}px`));
    createEffect(() => axis.parentElement?.style.setProperty('--bands', String(bands().length)));
  });

  return (
    <ChartFrame
      title={props.title}
      view={view}
      explore={props.explore}
      onAlert={props.onAlert}
      legend={<Key states={key()} band={bands()[pointed()]} view={view} />}
      about={props.about}
      notes={props.notes}
    >
      <div class="states" onPointerLeave={({ pointerType }) => pointerType !== 'touch' && setPointed(-1)}>
        <Index each={bands()}>
          {(band, at) => (
            <div
              role="slider"
              tabIndex={at === Math.min(chosen(), bands().length - 1) ? 0 : -1}
              aria-label={band().name || props.title}
              aria-valuemin={0}
              aria-valuemax={band().periods.length - 1}
              aria-valuenow={placeIn(band(), view)}
              aria-valuetext={textAt(band(), view)}
              onPointerEnter={() => setPointed(at)}
              onFocus={() => setPointed(setChosen(at))}
              onBlur={() => {
                setPointed(-1);
                view.setCursor(null);
              }}
              on:keydown={(event) => press(event, band())}
            >
              <span title={band().name}>{band().name}</span>
              <Periods band={band()} range={view.range()} width={width()} />
            </div>
          )}
        </Index>
      </div>
      <div class="states-axis" aria-hidden="true" ref={axis}>
        <Index each={timeMarks(...view.range(), width())}>
          {(mark) => (
            <span style={{ left: `${(100 * (mark().time - view.range()[0])) / (view.range()[1] - view.range()[0])}%` }}>
              {mark().text}
            </span>
          )}
        </Index>
      </div>
    </ChartFrame>
  );
}
