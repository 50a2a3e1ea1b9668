// A heat map: a row for each bucket, and a column for each step. Its legend has the cell under the pointer, or else the fullest one at the cursor.
import { createEffect, createMemo, createSignal, onCleanup, onMount } from 'solid-js';
import { colour, startDrawing } from '../../charts/canvas.ts';
import { AXIS_WIDTH, ChartFrame } from '../../charts/chart-frame.tsx';
import { drawHeat, heatRamp } from '../../charts/heat.ts';
import { HeatScale } from '../../charts/heat-scale.tsx';
import { nearest } from '../../store/gaps.ts';
import { timeMarks } from '../../charts/time-axis.ts';
import { heatRows } from './heat-rows.ts';
import type { OverTime } from '../panel-chart.tsx';
import { reduce } from '../reduce.ts';
import { timesOf } from '../series.ts';

/** The space below and above the rows, and the height of a label, in CSS pixels. */
const FOOT = 20;
const HEAD = 6;
const LABEL = 16;

export function PanelHeat(props: OverTime) {
  let canvas!: HTMLCanvasElement;
  const [size, setSize] = createSignal('');
  const [pointed, setPointed] = createSignal<number | null>(null);
  const heat = createMemo(() => heatRows(props.series, props.panel.seriesAsRows));
  const values = createMemo(() => [0, ...heat().rows.flatMap(({ points }) => points)]);
  const lowest = createMemo(() => Number(reduce(values(), 'min')));
  const highest = createMemo(() => Number(reduce(values(), 'max')));
  const times = createMemo(() => timesOf(props.grid));
  const cell = createMemo(() => {
    const at = nearest(times(), props.view.cursor() ?? props.view.range()[1]);
    const cells = heat().rows.map(({ name, points }) => ({ name, value: points[at] ?? null }));
    return cells[pointed() ?? -1] ?? cells.sort((a, b) => (b.value ?? lowest()) - (a.value ?? lowest()))[0];
  });
  const rowHeight = () => (canvas.clientHeight - HEAD - FOOT) / heat().rows.length;

  function draw(): void {
    const drawing = startDrawing(canvas);
    if (drawing === null) return;
    const { context, width, height } = drawing;
    const [{ rows, hasBounds }, { start, end, step }, [from, to]] = [heat(), props.grid, props.view.range()];
    const x = (time: number) => AXIS_WIDTH + ((time - from) / (to - from)) * (width - AXIS_WIDTH);
    const [each, ramp] = [rowHeight(), heatRamp()];
    const top = (row: number) => Math.round(height - FOOT - (row + 1) * each);
    // Even the smallest count differs from none.
    const shareOf = (value: number | null) => value && 0.12 + (0.88 * (value - lowest())) / (highest() - lowest());
    rows.forEach(({ points }, at) => {
      const strip = { x: x(start - step), y: top(at), width: x(end) - x(start - step) };
      drawHeat(context, { ...strip, height: top(at - 1) - top(at) - Number(each > 6) }, points.map(shareOf), ramp);
    });
    context.clearRect(0, 0, AXIS_WIDTH, height);
    context.font = '11px system-ui, sans-serif';
    context.fillStyle = colour('--muted');
    context.textAlign = 'center';
    context.textBaseline = 'middle';
    for (const { time, text } of timeMarks(from, to, width - AXIS_WIDTH)) context.fillText(text, x(time), height - 8);
    context.textAlign = 'right';
    rows.forEach(({ name }, at) => {
      if (at % Math.ceil(LABEL / each) > 0) return;
      const text = name.length > 11 ? `${name.slice(0, 10)}…` : name;
      context.fillText(text, AXIS_WIDTH - 6, top(at) + (hasBounds ? 0 : each / 2), AXIS_WIDTH - 6);
    });
  }

  onMount(() => {
    const resized = new ResizeObserver(() => setSize(`${canvas.clientWidth} ${canvas.clientHeight}`));
    resized.observe(canvas);
    onCleanup(() => resized.disconnect());
    createEffect(() => size() && draw());
  });

  const legend = (
    <div class="legend heat-legend">
      <span>
        {heat().hasBounds && 'up to '}
        {cell()?.name} <b>{heat().scale.format(cell()?.value)}</b>
      </span>
      <HeatScale from={heat().scale.format(lowest())} to={heat().scale.format(highest())} />
    </div>
  );
  return (
    <ChartFrame
      title={props.title}
      view={props.view}
      explore={props.explore}
      legend={legend}
      about={props.about}
      notes={props.notes}
    >
      <canvas
        ref={canvas}
        onPointerMove={({ offsetY }) => setPointed(Math.floor((canvas.clientHeight - FOOT - offsetY) / rowHeight()))}
        onPointerLeave={() => setPointed(null)}
      />
    </ChartFrame>
  );
}
