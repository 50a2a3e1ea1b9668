// Line charts, drawn by uPlot. Lines can be stacked, or the second one mirrored below zero.
import { createEffect, createMemo, createSignal, type JSX, onCleanup, onMount, untrack } from 'solid-js';
import uPlot from 'uplot';
import 'uplot/dist/uPlot.min.css';
import { theme } from '../frame/theme.ts';
import type { PanelSpec } from '../panels/panel-spec.ts';
import { breakAtGaps, type Gap, gapsIn, type Loaded, usualStep } from '../store/gaps.ts';
import { type Points, sum, withValues } from '../store/points.ts';
import { colour, mix } from './canvas.ts';
import { AXIS_WIDTH, ChartFrame } from './chart-frame.tsx';
import { Legend, nearest } from './legend.tsx';
import { type AlertMark, type Band, drawAlerts, drawBands, drawGaps, drawLeaderless } from './line-marks.ts';
import { timeMarks } from './time-axis.ts';
import type { TimeView } from './time-view.ts';
import { markText, nextTop, type ValueScale } from './value-scale.ts';

export interface Line {
  readonly name: string;
  /** A variable of colours.css. */
  readonly colour: string;
  /** Tells lines of the same colour apart. */
  readonly pattern?: keyof typeof DASHES | undefined;
  readonly points: Points;
}

const DASHES = { solid: [], dashed: [7, 4], dotted: [1.5, 3] } as const;

/** An `area` is filled, and has a dot for each row. `signed` lines may have negative values. */
export type Form = 'lines' | 'area' | 'stacked' | 'mirrored' | 'signed';

export interface LineChartProps {
  readonly title: string;
  readonly hasHead?: boolean | undefined;
  readonly form: Form;
  readonly scale: ValueScale;
  /** The top of the axis. By default it follows the values. */
  readonly top?: number | undefined;
  /** The axis reaches at least this far. */
  readonly reach?: number;
  readonly times: readonly number[];
  /** True if `times` has every step. A line then ends at each step without a value, and no gap is hatched. */
  readonly isComplete?: boolean;
  readonly loaded?: Loaded | undefined;
  readonly lines: readonly Line[];
  readonly bands?: readonly Band[];
  readonly view: TimeView;
  /** Times at which the shard had no leader, in seconds since 1970. They are marked on the chart. */
  readonly leaderless?: readonly Gap[];
  readonly alerts?: readonly AlertMark[];
  /** Opens the dialog for a rule about this chart. */
  readonly onAlert?: (() => void) | undefined;
  /** The queries that draw the same in Explore. */
  readonly explore?: PanelSpec | undefined;
  /** The hosts whose annotations it shows (chart-frame.tsx). */
  readonly hosts?: readonly string[];
  readonly notes?: JSX.Element;
}

const FONT = '11px system-ui, sans-serif';
/** The space below and above the plot, in CSS pixels. */
const FOOT = 20;
const HEAD = 6;

/** The values to draw: sums for a stack, and nothing for hidden lines. */
interface Drawn {
  readonly lines: readonly Line[];
  readonly data: uPlot.AlignedData;
  readonly gaps: readonly Gap[];
  readonly top: number;
  readonly times: readonly number[];
  readonly step: number;
  readonly bands: readonly Band[];
}

const flipped = (points: Points): Points => points.map((value) => value && -value);

export function LineChart(props: LineChartProps) {
  const [hidden, setHidden] = createSignal<ReadonlySet<string>>(new Set());
  const toggle = (name: string) =>
    setHidden(
      (before) => new Set(before.has(name) ? [...before].filter((other) => other !== name) : [...before, name]),
    );

  /** The name in the legend that the pointer is on. */
  const [focused, setFocused] = createSignal<string | null>(null);

  const filled = createMemo(() =>
    props.isComplete ? { times: props.times, lines: props.lines } : withValues(props.times, props.lines),
  );
  const drawn = createMemo((before: Drawn | null): Drawn => {
    const gapsOf = (times: readonly number[]) =>
      props.isComplete ? [] : gapsIn(times, props.view.range()[1], props.loaded);
    const shown = filled().lines.filter(({ name }) => !hidden().has(name));
    const points = shown.map(({ points: own }, at) =>
      props.form === 'stacked' ? sum(shown.slice(0, at + 1).map((line) => line.points)) : own,
    );
    let highest = props.reach ?? 0;
    const sizeOf = (value: number) => (props.form === 'signed' ? Math.abs(value) : value);
    for (const line of points)
      for (const value of line) if (value !== null && sizeOf(value) > highest) highest = sizeOf(value);
    const bands = (props.bands ?? []).filter(({ name }) => !hidden().has(name));
    for (const { high } of bands) for (const value of high) if (value !== null && value > highest) highest = value;
    const isBelow = (name: string | undefined) => props.form === 'mirrored' && name === props.lines[1]?.name;
    const signed = points.map((line, at) => (isBelow(shown[at]?.name) ? flipped(line) : line));
    const broken = breakAtGaps(filled().times, signed, gapsOf(filled().times));
    return {
      lines: shown,
      data: [broken.times, ...broken.lines] as uPlot.AlignedData,
      gaps: gapsOf(props.times),
      top: props.top ?? nextTop(props.scale, before?.top ?? 0, highest),
      times: props.times,
      step: usualStep(props.times, props.loaded?.step),
      bands: bands.map((band) =>
        isBelow(band.name) ? { ...band, low: flipped(band.high), high: flipped(band.low) } : band,
      ),
    };
  }, null);

  return (
    <ChartFrame
      title={props.title}
      hasHead={props.hasHead}
      view={props.view}
      onAlert={props.onAlert}
      explore={props.explore}
      hosts={props.hosts}
      notes={props.notes}
      legend={
        <Legend
          scale={props.scale}
          view={props.view}
          newest={props.times[nearest(props.times, props.view.range()[1])] ?? 0}
          times={filled().times}
          step={
            props.isComplete
              ? (props.times[1] ?? 0) - (props.times[0] ?? 0)
              : usualStep(filled().times, props.loaded?.step)
          }
          lines={filled().lines}
          hidden={hidden()}
          toggle={toggle}
          onFocus={setFocused}
        />
      }
    >
      <Plot
        form={props.form}
        scale={props.scale}
        view={props.view}
        drawn={drawn()}
        focused={focused()}
        leaderless={props.leaderless ?? []}
        alerts={props.alerts ?? []}
      />
    </ChartFrame>
  );
}

/** Selects the points that have no neighbour, and so no line. */
function isolatedPoints({ data }: uPlot, series: number): number[] {
  const points = data[series] ?? [];
  return [...points.keys()].filter((at) => isPoint(points[at]) && !isPoint(points[at - 1]) && !isPoint(points[at + 1]));
}

const isPoint = (value: number | null | undefined) => value !== null && value !== undefined;

function Plot(props: {
  form: Form;
  scale: ValueScale;
  view: TimeView;
  drawn: Drawn;
  focused: string | null;
  leaderless: readonly Gap[];
  alerts: readonly AlertMark[];
}) {
  let frame!: HTMLDivElement;
  const [width, setWidth] = createSignal(0);

  const isStacked = () => props.form === 'stacked';
  const hasBelow = () => props.form === 'mirrored' || props.form === 'signed';
  /** uPlot cannot change the lines of a plot. So a new plot is created when the lines or colours change. */
  const shape = createMemo(() =>
    [
      theme(),
      width() > 0,
      props.form,
      ...props.drawn.lines.map((line) => `${line.name}:${line.colour}:${line.pattern}`),
    ].join('|'),
  );

  function series(): uPlot.Series[] {
    return props.drawn.lines.map((line) => {
      const stroke = colour(line.colour);
      // In a stack, each area hides those behind it, so that colours do not mix.
      const fill = isStacked() ? mix(colour('--surface'), stroke, 0.55) : `${stroke}47`;
      const hasArea = props.form !== 'lines' && props.form !== 'signed';
      const dots = props.form === 'area' ? { show: true } : { show: false, filter: isolatedPoints };
      const points = { ...dots, size: 4, fill: stroke, width: 0 };
      const dash = DASHES[line.pattern ?? 'solid'].map((length) => length * uPlot.pxRatio);
      return { stroke, dash, width: isStacked() ? 1 : 1.5, points, ...(hasArea ? { fill } : {}) };
    });
  }

  function make(): uPlot {
    const top = () => props.drawn.top;
    const levels = () => (hasBelow() ? [-top(), 0, top()] : [0, top() / 2, top()]);
    const marks = () => timeMarks(...props.view.range(), width() - AXIS_WIDTH);
    const axis: uPlot.Axis = {
      stroke: colour('--muted'),
      font: FONT,
      grid: { stroke: colour('--grid'), width: 1 },
      ticks: { show: false },
      gap: 6,
    };
    const lines = series();
    return new uPlot(
      {
        width: width(),
        height: frame.clientHeight,
        padding: [HEAD, 0, 0, 0],
        cursor: { show: false },
        legend: { show: false },
        scales: {
          x: { time: false, range: () => [...props.view.range()] as [number, number] },
          y: { range: () => [hasBelow() ? -top() : 0, top()] },
        },
        axes: [
          {
            ...axis,
            size: FOOT,
            grid: { show: false },
            splits: () => marks().map(({ time }) => time),
            values: () => marks().map(({ text }) => text),
          },
          {
            ...axis,
            size: AXIS_WIDTH,
            splits: levels,
            values: (_plot, values) =>
              values.map((value) => markText(props.scale, props.form === 'signed' ? value : Math.abs(value))),
          },
        ],
        // In a stack, the highest area is drawn first.
        series: [{}, ...(isStacked() ? lines.reverse() : lines)],
        hooks: {
          drawAxes: [(plot) => drawGaps(plot, props.drawn.gaps)],
          draw: [
            (plot) => drawBands(plot, props.drawn.times, props.drawn.step, props.drawn.bands),
            (plot) => drawLeaderless(plot, props.leaderless, props.form === 'area'),
            (plot) => drawAlerts(plot, props.alerts),
          ],
        },
      },
      data(),
      frame,
    );
  }

  function data(): uPlot.AlignedData {
    const [times, ...lines] = props.drawn.data;
    return [times, ...(isStacked() ? lines.reverse() : lines)];
  }

  onMount(() => {
    const resized = new ResizeObserver(() => setWidth(frame.clientWidth));
    resized.observe(frame);
    onCleanup(() => resized.disconnect());
    createEffect(() => {
      shape();
      if (width() === 0) return;
      const plot = untrack(make);
      createEffect(() => {
        props.view.range();
        void props.leaderless;
        void props.alerts;
        const focused = isStacked() ? -1 : props.drawn.lines.findIndex(({ name }) => name === props.focused);
        plot.series.slice(1).forEach((line, at) => (line.alpha = focused < 0 || focused === at ? 1 : 0.15));
        plot.setData(data());
      });
      createEffect(() => plot.setSize({ width: width(), height: frame.clientHeight }));
      onCleanup(() => plot.destroy());
    });
  });
  return <div class="lines" ref={frame} />;
}
