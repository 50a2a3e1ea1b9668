// A small inline chart of the last few minutes. It is drawn only while it is visible.
import { createEffect, createSignal, onCleanup, onMount } from 'solid-js';
import { gapsIn } from '../store/gaps.ts';
import { colour, hatch, startDrawing } from './canvas.ts';
import { watchVisible } from './on-screen.ts';

export interface SparkData {
  readonly times: readonly number[];
  readonly values: readonly (number | null)[];
  /** The time at the right edge, in seconds since 1970. */
  readonly end: number;
  /** A dashed line between two points of time and value. `reaches` is true if it ends at the threshold. */
  readonly forecast?: { readonly from: Point; readonly to: Point; readonly reaches: boolean } | undefined;
}

type Point = readonly [time: number, value: number];

export function Sparkline(props: {
  /** Reactive: the chart is drawn again when the data changes. */
  data: () => SparkData;
  seconds: number;
  /** The value at the upper edge. By default, a little above the highest value. */
  top?: number;
  colour?: string;
  /** Drawn as a dashed line. */
  threshold?: number;
  /** True if the values are outdated, because the brokers cannot respond. */
  isOld?: boolean;
  label: string;
}) {
  let canvas!: HTMLCanvasElement;
  const [isVisible, setVisible] = createSignal(false);
  const [width, setWidth] = createSignal(0);

  function draw(): void {
    const { times, values, end, forecast } = props.data();
    const drawing = startDrawing(canvas);
    if (drawing === null) return;
    const { context, width: canvasWidth, height } = drawing;
    const from = end - props.seconds;
    const top =
      props.top ?? Math.max(1e-9, ...values.map((value) => (value === null || Number.isNaN(value) ? 0 : value))) * 1.1;
    const x = (time: number) => ((time - from) / props.seconds) * canvasWidth;
    const y = (value: number) => height - 1 - Math.min(1, value / top) * (height - 3);
    const gaps = gapsIn(times, forecast?.from[0] ?? end);
    for (const [start, stop] of gaps) {
      const left = Math.max(0, x(start));
      hatch(context, { x: left, y: 0, width: x(stop) - left, height });
    }
    context.fillStyle = colour('--grid');
    context.fillRect(0, height - 1, canvasWidth, 1);
    const stroke = colour(props.isOld === true ? '--muted' : (props.colour ?? '--series-1'));
    const breaks = new Set(gaps.map(([start]) => start));
    let run: [number, number][] = [];
    const finish = () => {
      drawRun(context, run, stroke, height - 1);
      run = [];
    };
    times.forEach((time, at) => {
      const value = values[at] ?? null;
      if (value === null || Number.isNaN(value)) return finish();
      run.push([x(time), y(value)]);
      if (breaks.has(time)) finish();
    });
    finish();
    if (forecast !== undefined) {
      const [from, to] = [forecast.from, forecast.to].map(([time, value]) => `${x(time)} ${y(value)}`);
      context.setLineDash([2, 3]);
      context.stroke(new Path2D(`M${from}L${to}`));
      context.setLineDash([]);
    }
    if (props.threshold === undefined) return;
    context.strokeStyle = colour('--bad-dot');
    context.lineWidth = 1;
    context.setLineDash([4, 3]);
    const level = y(props.threshold);
    context.stroke(new Path2D(`M0 ${level}H${canvasWidth}`));
    context.setLineDash([]);
  }

  onMount(() => {
    watchVisible(canvas, setVisible);
    const resized = new ResizeObserver(() => setWidth(canvas.clientWidth));
    resized.observe(canvas);
    onCleanup(() => resized.disconnect());
    createEffect(() => {
      if (isVisible() && width() > 0) draw();
    });
  });
  return <canvas class="sparkline" ref={canvas} role="img" aria-label={props.label} />;
}

function drawRun(
  context: CanvasRenderingContext2D,
  run: readonly [number, number][],
  stroke: string,
  ground: number,
): void {
  const [first] = run;
  const last = run.at(-1);
  if (first === undefined || last === undefined) return;
  const line = new Path2D();
  for (const [x, y] of run) line.lineTo(x, y);
  // A single value is a dot.
  if (run.length === 1) line.lineTo(first[0] + 1.5, first[1]);
  const area = new Path2D(line);
  area.lineTo(last[0], ground);
  area.lineTo(first[0], ground);
  context.fillStyle = `${stroke}21`;
  context.fill(area);
  context.strokeStyle = stroke;
  context.lineWidth = 1.4;
  context.lineJoin = 'round';
  context.stroke(line);
}
