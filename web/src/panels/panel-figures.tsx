// The panels that show one figure for each series: numbers, gauges, bars and the pie.
import { createMemo, createSignal, Index, Show } from 'solid-js';
import { strokeOf } from '../charts/strokes.ts';
import { percent } from '../parts/format.ts';
import { type Figure, gaugeOf, isFinite } from './figures.ts';
import './figures.css';
import type { Cell } from './frames.ts';
import { type Shown, toneOf } from './look.ts';
import type { PanelSettings } from './panel-spec.ts';
import { reduce } from './reduce.ts';

export interface FiguresProps {
  readonly figures: readonly Figure[];
  readonly panel: PanelSettings & { readonly title: string; readonly fills?: boolean };
}

/** Trouble has a shape as well as a colour. */
export const ToneMark = (props: { shown: Shown }) => (
  <Show when={props.shown.tone === 'warn' || props.shown.tone === 'bad'}>
    <i
      class="tone-mark"
      role="img"
      aria-label={props.shown.why || (props.shown.tone === 'bad' ? 'critical' : 'warning')}
      title={props.shown.why}
    />
  </Show>
);

/** All figures of a panel have the size of font at which the longest fits. */
const fitting = ({ figures, panel }: FiguresProps) => ({
  '--length': Math.max(
    ...figures.map(({ name, text, tone }) => (panel.shows === 'name' ? name : text).length + (tone ? 1.5 : 0)),
  ),
  '--longest': figures.length > 1 ? Math.max(...figures.map(({ name }) => name.length)) : 0,
});

const Value = (props: { figure: Figure; text?: string }) => (
  <b title={[props.figure.value, props.figure.why].filter((part) => part !== null && part !== '').join(' · ')}>
    <ToneMark shown={props.figure} />
    {props.text ?? props.figure.text}
  </b>
);

const Name = (props: { figure: Figure }) => (
  <span class="muted small" title={props.figure.name}>
    {props.figure.name}
  </span>
);

/** The title says what a single figure is. */
const areNamed = ({ figures, panel: { shows, title, likeGrafana } }: FiguresProps): boolean =>
  shows === undefined
    ? figures.length > 1 || (title === '' && !likeGrafana) || figures[0]?.field.look.displayName !== undefined
    : shows === 'both';

function sparkPath(cells: readonly Cell[]): string {
  const values = cells.filter(isFinite);
  const [low, high] = [Number(reduce(values, 'min')), Number(reduce(values, 'max'))];
  const y = (value: number) => (high > low ? 95 - (90 * (value - low)) / (high - low) : 70).toFixed(1);
  const points = values.map((value, at) => `${((100 * at) / (values.length - 1)).toFixed(2)} ${y(value)}`);
  return values.length < 2 ? '' : `M-9 200V${y(values[0] ?? 0)}L${points.join('L')}H109V200z`;
}

export const PanelNumbers = (props: FiguresProps) => (
  <div class="result-numbers" style={fitting(props)}>
    <Index each={props.figures}>
      {(figure) => (
        <p data-tone={figure().tone} data-named={areNamed(props)}>
          <Show when={props.panel.sparkline && props.panel.fills}>
            <svg viewBox="0 0 100 100" preserveAspectRatio="none" aria-hidden="true">
              <path d={sparkPath(figure().field.cells)} />
            </svg>
          </Show>
          <Value figure={figure()} text={props.panel.shows === 'name' ? figure().name : figure().text} />
          <Show when={areNamed(props)}>
            <Name figure={figure()} />
          </Show>
        </p>
      )}
    </Index>
  </div>
);

/** A part of a circle around the origin. Its ends are shares of 220 degrees, whose middle is at the top. */
function arc(radius: number, from: number, to: number): string {
  const point = (share: number) => {
    const angle = ((share - 0.5) * 220 * Math.PI) / 180;
    return `${(radius * Math.sin(angle)).toFixed(2)} ${(-radius * Math.cos(angle)).toFixed(2)}`;
  };
  return `M${point(from)}A${radius} ${radius} 0 ${Number((to - from) * 220 > 180)} 1 ${point(to)}`;
}

export function PanelGauges(props: FiguresProps) {
  const place = createMemo(() => gaugeOf(props.figures));
  const ranges = (figure: Figure) =>
    (figure.field.look.thresholds ?? []).map(({ from, color }, at, all) => ({
      tone: toneOf(color),
      path: arc(48, place()(figure, from), at + 1 < all.length ? place()(figure, all[at + 1]?.from) : 1),
    }));
  return (
    <div class="result-gauges" style={fitting(props)} data-named={areNamed(props)}>
      <Index each={props.figures}>
        {(figure) => (
          <div data-tone={figure().tone}>
            <div class="dial">
              <svg viewBox="-50 -50 100 68" aria-hidden="true">
                <path class="track" d={arc(40, 0, 1)} />
                <path
                  class="level"
                  d={arc(40, 0, 1)}
                  pathLength="1"
                  stroke-dasharray={`${place()(figure(), figure().value)} 2`}
                />
                <Index each={ranges(figure())}>{(range) => <path data-tone={range().tone} d={range().path} />}</Index>
              </svg>
              <Value figure={figure()} />
            </div>
            <Show when={areNamed(props)}>
              <Name figure={figure()} />
            </Show>
          </div>
        )}
      </Index>
    </div>
  );
}

export function PanelBars(props: FiguresProps) {
  const place = createMemo(() => gaugeOf(props.figures));
  return (
    <div class="result-bars" data-named={areNamed(props)}>
      <Index each={props.figures}>
        {(figure) => (
          <div data-tone={figure().tone}>
            <Show when={areNamed(props)}>
              <Name figure={figure()} />
            </Show>
            <div class="track">
              <div class="level" style={{ width: `${100 * place()(figure(), figure().value)}%` }} />
            </div>
            <Value figure={figure()} />
          </div>
        )}
      </Index>
    </div>
  );
}

/** Slices that share a colour have different shades of it. */
function sliceColour(at: number): string {
  const { colour, pattern = 'solid' } = strokeOf(at);
  return `color-mix(in srgb, var(${colour}) ${{ solid: 100, dashed: 62, dotted: 36 }[pattern]}%, var(--surface))`;
}

export function PanelPie(props: FiguresProps) {
  const [focused, setFocused] = createSignal<number | null>(null);
  /** The largest first. A figure that is negative or no number has no slice. */
  const slices = createMemo(() => {
    const sizes = props.figures.map(({ value }) => (isFinite(value) && value >= 0 ? value : null));
    const whole = Number(reduce(sizes, 'sum'));
    let end = 0;
    return props.figures
      .map((figure, at) => ({ figure, colour: sliceColour(at), share: sizes[at] ? sizes[at] / whole : sizes[at] }))
      .sort((a, b) => (b.share ?? -1) - (a.share ?? -1))
      .map((slice) => ({ ...slice, start: (end += slice.share ?? 0) - (slice.share ?? 0) }));
  });
  const focus = (at: number) => ({ onPointerEnter: () => setFocused(at), onPointerLeave: () => setFocused(null) });
  return (
    <div class="result-pie">
      <svg viewBox="-50 -50 100 100" aria-hidden="true">
        <circle class="track" r="38" />
        <Index each={slices().filter(({ share }) => share)}>
          {(slice, at) => (
            <circle
              r="38"
              pathLength="1"
              stroke-dasharray={`${slice().share} 2`}
              stroke-dashoffset={-slice().start}
              style={{ stroke: slice().colour, opacity: (focused() ?? at) === at ? 1 : 0.3 }}
              {...focus(at)}
            >
              <title>{`${slice().figure.name}: ${slice().figure.text}`}</title>
            </circle>
          )}
        </Index>
      </svg>
      <ul class="small">
        <Index each={slices()}>
          {(slice, at) => (
            <li classList={{ focused: focused() === at }} {...focus(at)}>
              <i style={{ background: slice().colour }} />
              <Name figure={slice().figure} />
              <b title={String(slice().figure.value)}>{slice().figure.text}</b>
              <span class="muted">{typeof slice().share === 'number' ? percent(slice().share) : 'not drawn'}</span>
            </li>
          )}
        </Index>
      </ul>
    </div>
  );
}
