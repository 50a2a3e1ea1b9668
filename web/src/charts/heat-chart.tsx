// A heat map for many series of one kind, such as the cores of a host. It shares the cursor and zoom of the page.
import { createEffect, createMemo, createSignal, onCleanup, onMount } from 'solid-js';
import type { PanelSpec } from '../panels/panel-spec.ts';
import { percent } from '../parts/format.ts';
import { buckets } from '../store/buckets.ts';
import { gapsIn, type Loaded, rowAt, usualStep } from '../store/gaps.ts';
import type { Points } from '../store/points.ts';
import { colour, hatch, startDrawing } from './canvas.ts';
import { AXIS_WIDTH, ChartFrame } from './chart-frame.tsx';
import { drawHeat, heatRamp } from './heat.ts';
import { HeatScale } from './heat-scale.tsx';
import { timeMarks } from './time-axis.ts';
import { type TimeView, visibleEnd } from './time-view.ts';

export interface HeatRow {
  readonly name: string;
  /** Values between 0 and 1. */
  readonly points: Points;
}

/** The space below and above the rows, in CSS pixels. */
const FOOT = 20;
const HEAD = 6;
const LABEL_MIN_HEIGHT = 13;

export function HeatChart(props: {
  title: string;
  times: readonly number[];
  loaded: Loaded | undefined;
  rows: readonly HeatRow[];
  view: TimeView;
  explore?: PanelSpec | undefined;
  onAlert?: () => void;
}) {
  let canvas!: HTMLCanvasElement;
  const [size, setSize] = createSignal(0);

  const highest = createMemo(() => {
    const time = props.view.cursor() ?? visibleEnd(props.view);
    const at = rowAt(props.times, time, usualStep(props.times, props.loaded?.step));
    let found: { name: string; value: number } | null = null;
    for (const { name, points } of props.rows) {
      const value = points[at] ?? null;
      if (value !== null && (found === null || value > found.value)) found = { name, value };
    }
    return found;
  });

  function draw(): void {
    const drawing = startDrawing(canvas);
    if (drawing === null) return;
    const { context, width, height } = drawing;
    const [from, to] = props.view.range();
    const inner = width - AXIS_WIDTH;
    const x = (time: number) => AXIS_WIDTH + ((time - from) / (to - from)) * inner;
    // A cell covers more time than there is between two rows, so that it is empty only if a row is missing.
    const column = Math.max(1.25 * usualStep(props.times, props.loaded?.step), (2 * (to - from)) / inner);
    const columns = Math.max(1, Math.floor((to - from) / column));
    const ramp = heatRamp();
    const rowHeight = (height - HEAD - FOOT) / props.rows.length;
    const space = rowHeight > 8 ? 2 : rowHeight > 4 ? 1 : 0;
    context.font = '11px system-ui, sans-serif';
    context.fillStyle = colour('--muted');
    context.textAlign = 'center';
    context.textBaseline = 'alphabetic';
    for (const { time, text } of timeMarks(from, to, inner)) context.fillText(text, x(time), height - 6);
    context.textAlign = 'right';
    context.textBaseline = 'middle';
    props.rows.forEach(({ name, points }, at) => {
      const y = HEAD + at * rowHeight;
      drawHeat(
        context,
        { x: AXIS_WIDTH, y, width: inner, height: rowHeight - space },
        buckets(props.times, points, [from, to], columns),
        ramp,
      );
      context.fillStyle = colour('--muted');
      if (rowHeight >= LABEL_MIN_HEIGHT) context.fillText(name, AXIS_WIDTH - 7, y + (rowHeight - space) / 2);
    });
    for (const [start, end] of gapsIn(props.times, to, props.loaded)) {
      const left = Math.max(AXIS_WIDTH, x(start));
      hatch(context, { x: left, y: HEAD, width: Math.min(width, x(end)) - left, height: height - HEAD - FOOT });
    }
  }

  onMount(() => {
    const resized = new ResizeObserver(() => setSize(canvas.clientWidth));
    resized.observe(canvas);
    onCleanup(() => resized.disconnect());
    createEffect(() => {
      size();
      draw();
    });
  });

  const legend = () => (
    <div class="legend">
      <span>
        busiest: {highest()?.name} <b>{percent(highest()?.value)}</b>
      </span>
      <HeatScale from="0 %" to="100 %" />
    </div>
  );
  return (
    <ChartFrame title={props.title} view={props.view} explore={props.explore} onAlert={props.onAlert} legend={legend()}>
      <canvas ref={canvas} />
    </ChartFrame>
  );
}
