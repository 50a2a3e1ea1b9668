// Line charts, drawn by uPlot. Lines can be stacked, or the second one mirrored below zero.
import { createEffect, createMemo, createSignal, on, onCleanup, onMount, untrack } from 'solid-js';
import uPlot from 'uplot';
import 'uplot/dist/uPlot.min.css';
import { theme } from '../frame/theme.ts';
import type { Leaderless } from '../parts/elections.ts';
import { breakAtGaps, type Gap, gapsIn, type Loaded, nearest, usualStep } from '../store/gaps.ts';
import { withValues } from '../store/points.ts';
import { colour, mix } from './canvas.ts';
import { AXIS_WIDTH, ChartFrame, type FrameProps } from './chart-frame.tsx';
import {
  axisFromZero,
  type FittedAxis,
  fittedAxes,
  flipped,
  type LegendFigures,
  type Line,
  placeLines,
} from './drawn-lines.ts';
import type { Axis } from './fit-axis.ts';
import { Legend } from './legend.tsx';
import { type AlertMark, type Band, drawAlerts, drawBands, drawGaps, drawLeaderless } from './line-marks.ts';
import { timeMarks } from './time-axis.ts';
import { type TimeView, visibleEnd } from './time-view.ts';
import type { ValueScale } from './value-scale.ts';

export type { Line };

const DASHES = { solid: [], dashed: [7, 4], dotted: [1.5, 3] } as const;

/** An `area` is filled, and has a dot for each row. `signed` lines may have negative values. */
export type Form = 'lines' | 'area' | 'stacked' | 'mirrored' | 'signed';

export interface LineChartProps extends FrameProps {
  readonly form: Form;
  readonly scale: ValueScale;
  /** The top of the axis. By default it follows the values. */
  readonly top?: number | undefined;
  /** Axes that fit the data, instead of one from zero to `top`. The first is on the left, the second on the right; others have no labels. */
  readonly axes?: readonly FittedAxis[];
  /** True if stacks show the share of each line in their sum. */
  readonly asShares?: boolean | undefined;
  readonly times: readonly number[];
  /** True if `times` has every step. A line then ends at each step without a value, and no gap is hatched. */
  readonly isComplete?: boolean;
  readonly loaded?: Loaded | undefined;
  readonly lines: readonly Line[];
  readonly figures?: LegendFigures | undefined;
  readonly bands?: readonly Band[];
  /** Times at which the shard had no leader, in seconds since 1970. They are marked on the chart. */
  readonly leaderless?: readonly Leaderless[];
  readonly alerts?: readonly AlertMark[];
}

const FONT = '11px system-ui, sans-serif';
/** The space below and above the plot, in CSS pixels. */
const FOOT = 20;
const HEAD = 6;
/** The width of a character of a label, and the space beside it. */
const CHARACTER = 6.4;
const GAP = 6;

/** The values to draw: sums for a stack, and nothing for hidden lines. */
interface Drawn {
  /** In the order of drawing. In a stack, the highest area is drawn first, and the others cover it. */
  readonly lines: readonly Line[];
  readonly data: uPlot.AlignedData;
  readonly gaps: readonly Gap[];
  readonly axes: readonly Axis[];
  readonly times: readonly number[];
  readonly step: number;
  readonly bands: readonly Band[];
}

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
    const { form } = props;
    const isBelow = (name: string | undefined) => form === 'mirrored' && name === props.lines[1]?.name;
    const shown = filled()
      .lines.filter(({ name }) => !hidden().has(name))
      .map((line) => ({ isStacked: form === 'stacked', isMirrored: isBelow(line.name), ...line }));
    const placed = placeLines(shown, props.asShares);
    const lines = [...placed.filter((line) => line.isStacked).reverse(), ...placed.filter((line) => !line.isStacked)];
    const points = lines.map((line) => line.points);
    const bands = (props.bands ?? []).filter(({ name }) => !hidden().has(name));
    const below = form === 'mirrored' || form === 'signed' ? form : undefined;
    const broken = breakAtGaps(filled().times, points, gapsOf(filled().times));
    return {
      lines,
      data: [broken.times, ...broken.lines] as uPlot.AlignedData,
      gaps: gapsOf(props.times),
      axes: props.axes
        ? fittedAxes(props.axes, lines, before?.axes)
        : [axisFromZero(props.scale, [...points, ...bands.map(({ high }) => high)], below, props.top, before?.axes[0])],
      times: props.times,
      step: usualStep(props.times, props.loaded?.step),
      bands: bands.map((band) =>
        isBelow(band.name) ? { ...band, low: flipped(band.high), high: flipped(band.low) } : band,
      ),
    };
  }, null);

  return (
    <ChartFrame
      {...props}
      legend={
        <Legend
          scale={props.scale}
          view={props.view}
          end={
            props.isComplete ? (props.times[nearest(props.times, props.view.range()[1])] ?? 0) : visibleEnd(props.view)
          }
          times={filled().times}
          step={
            props.isComplete
              ? (props.times[1] ?? 0) - (props.times[0] ?? 0)
              : usualStep(filled().times, props.loaded?.step)
          }
          lines={filled().lines}
          figures={props.figures}
          hidden={hidden()}
          toggle={toggle}
          onFocus={setFocused}
        />
      }
    >
      <Plot
        form={props.form}
        view={props.view}
        drawn={drawn()}
        focused={focused()}
        leaderless={props.leaderless ?? []}
        alerts={props.alerts ?? []}
      />
    </ChartFrame>
  );
}

/** Selects the points in the range that have no neighbour, and so no line. uPlot would draw one before the range over the axis. */
function isolatedPoints({ data, scales }: uPlot, series: number): number[] {
  const points = data[series] ?? [];
  const { min, max } = scales['x'] ?? {};
  const isInRange = (time = 0) => time >= (min ?? time) && time <= (max ?? time);
  return [...points.keys()].filter(
    (at) => isInRange(data[0][at]) && isPoint(points[at]) && !isPoint(points[at - 1]) && !isPoint(points[at + 1]),
  );
}

const isPoint = (value: number | null | undefined) => value !== null && value !== undefined;

function seriesOf(line: Line, form: Form): uPlot.Series {
  const stroke = colour(line.colour);
  // In a stack, each area hides those behind it, so that colours do not mix. Lines that share a colour have different shades of it.
  const shade = { solid: 0.55, dashed: 0.3, dotted: 0.8 }[line.pattern ?? 'solid'];
  const fill = line.isStacked ? mix(colour('--surface'), stroke, shade) : `${stroke}47`;
  const hasArea = line.isStacked || form === 'area' || form === 'mirrored';
  const dots = form === 'area' ? { show: true } : { show: false, filter: isolatedPoints };
  return {
    stroke,
    scale: scaleName(line.axis ?? 0),
    dash: DASHES[line.pattern ?? 'solid'].map((length) => length * uPlot.pxRatio),
    width: line.isStacked ? 1 : 1.5,
    points: { ...dots, size: 4, fill: stroke, width: 0 },
    ...(hasArea ? { fill } : {}),
  };
}

/** line-marks.ts draws on the scale `y`. */
const scaleName = (axis: number): string => (axis === 0 ? 'y' : `y${axis}`);

const widthOf = (axis: Axis | undefined): number =>
  axis?.step === undefined ? 0 : Math.ceil(GAP + CHARACTER * Math.max(0, ...axis.marks.map(({ text }) => text.length)));

interface PlotProps {
  readonly form: Form;
  readonly view: TimeView;
  readonly drawn: Drawn;
  readonly focused: string | null;
  readonly leaderless: readonly Leaderless[];
  readonly alerts: readonly AlertMark[];
}

/** @param margins the room that the labels of the axes need beyond `AXIS_WIDTH` on the left, and on the right. */
function optionsOf(props: PlotProps, width: () => number, margins: () => readonly number[]): Partial<uPlot.Options> {
  const [left, right] = [() => AXIS_WIDTH + (margins()[0] ?? 0), () => margins()[1] ?? 0];
  const marks = () => timeMarks(...props.view.range(), width() - left() - right());
  const look: uPlot.Axis = { stroke: colour('--muted'), font: FONT, ticks: { show: false }, gap: GAP };
  const grid = { stroke: colour('--grid'), width: 1 };
  const axisAt = (at: number) => props.drawn.axes[at] ?? { low: 0, high: 1, marks: [] };
  const scales = props.drawn.axes.map((_, at) => [scaleName(at), { range: () => [axisAt(at).low, axisAt(at).high] }]);
  return {
    padding: [HEAD, 0, 0, 0],
    cursor: { show: false },
    legend: { show: false },
    scales: { x: { time: false, range: () => [...props.view.range()] }, ...Object.fromEntries(scales) },
    axes: [
      {
        ...look,
        size: FOOT,
        grid: { show: false },
        splits: () => marks().map(({ time }) => time),
        values: () => marks().map(({ text }) => text),
      },
      ...props.drawn.axes.slice(0, 2).map((_, at) => ({
        ...look,
        ...(at === 0 ? { size: left, grid } : { size: right, grid: { show: false }, side: 1 }),
        scale: scaleName(at),
        splits: () => axisAt(at).marks.map(({ value }) => value),
        values: () => axisAt(at).marks.map(({ text }) => text),
      })),
    ],
    hooks: {
      drawAxes: [(plot) => drawGaps(plot, props.drawn.gaps)],
      draw: [
        (plot) => drawBands(plot, props.drawn.times, props.drawn.step, props.drawn.bands),
        (plot) => drawLeaderless(plot, props.leaderless, props.form === 'area'),
        (plot) => drawAlerts(plot, props.alerts),
      ],
    },
  };
}

function Plot(props: PlotProps) {
  let frame!: HTMLDivElement;
  const isSame = (a: readonly number[], b: readonly number[]) => String(a) === String(b);
  const [size, setSize] = createSignal<readonly [number, number]>([0, 0], { equals: isSame });
  const margins = createMemo(
    () => [Math.max(0, widthOf(props.drawn.axes[0]) - AXIS_WIDTH), widthOf(props.drawn.axes[1])],
    [],
    { equals: isSame },
  );
  /** uPlot cannot change the lines of a plot. So a new plot is created when the lines or colours change. */
  const shape = createMemo(() =>
    [
      theme(),
      size()[0] > 0,
      props.form,
      props.drawn.axes.length,
      ...props.drawn.lines.map((line) => [line.name, line.colour, line.pattern, line.axis, line.isStacked].join(':')),
    ].join('|'),
  );

  onMount(() => {
    const resized = new ResizeObserver(() => setSize([frame.clientWidth, frame.clientHeight]));
    resized.observe(frame);
    onCleanup(() => resized.disconnect());
    // The frame reaches into the margins of the plot, so that the cursor and the annotations keep their places (charts.css).
    createEffect(() =>
      ['--left', '--right'].forEach((side, at) => frame.parentElement?.style.setProperty(side, `${margins()[at]}px`)),
    );
    createEffect(() => {
      shape();
      const [width, height] = untrack(size);
      if (width === 0) return;
      const plot = untrack(() => {
        const series = [{}, ...props.drawn.lines.map((line) => seriesOf(line, props.form))];
        const options = { ...optionsOf(props, () => size()[0], margins), width, height, series };
        return new uPlot(options, props.drawn.data, frame);
      });
      createEffect(() => {
        props.view.range();
        void props.leaderless;
        void props.alerts;
        const focused = props.drawn.lines.findIndex(({ name, isStacked }) => name === props.focused && !isStacked);
        plot.series.slice(1).forEach((line, at) => (line.alpha = focused < 0 || focused === at ? 1 : 0.15));
        plot.setData(props.drawn.data);
      });
      createEffect(on([size, margins], () => plot.setSize({ width: size()[0], height: size()[1] })));
      onCleanup(() => plot.destroy());
    });
  });
  return <div class="lines" ref={frame} />;
}
