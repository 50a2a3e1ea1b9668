// A heat map of one metric: hosts × time. A click opens the host at that time, or live if the time is recent.
import { createEffect, createMemo, createSignal, on, onCleanup, onMount, Show } from 'solid-js';
import { isSameJson } from '../../../../src/core/base/collections.ts';
import { AnswerNote } from '../../answers/answered.tsx';
import { colour, hatch, startDrawing } from '../../charts/canvas.ts';
import { drawHeat, heatRamp } from '../../charts/heat.ts';
import { HeatScale } from '../../charts/heat-scale.tsx';
import { timeMarks } from '../../charts/time-axis.ts';
import { markText } from '../../charts/value-scale.ts';
import { go, hostPath, query, setQuery } from '../../frame/address.ts';
import { ExploreLink } from '../../panels/explore-link.tsx';
import { metricLines } from '../../panels/fleet-queries.ts';
import { dayAndSecond, duration } from '../../parts/format.ts';
import { MetricChooser } from '../../parts/metric-chooser.tsx';
import { Notice } from '../../parts/problem.tsx';
import { Segmented } from '../../parts/segmented.tsx';
import { type Host, hostName } from '../../store/host.ts';
import { metricOf } from '../../store/metrics.ts';
import { moment, stepSince } from '../../store/moment.ts';
import { serverNow } from '../../stream/connection.ts';
import { createHeatCells, HEAT_WINDOWS, type HeatCells, type HeatTerms, type HeatWindow } from './heat-cells.ts';
import { type HeatPlace, placeHosts } from './heat-groups.ts';

const NAMES_WIDTH = 84;
const FOOT = 20;
/** A click opens the host's charts with at least this many seconds on each side of the clicked time. */
const AROUND = 150;

interface Pointed {
  readonly host: Host;
  readonly column: number;
  /** The time at the middle of the column. */
  readonly time: number;
  readonly x: number;
  readonly y: number;
}

export const heatWindow = (): HeatWindow =>
  HEAT_WINDOWS.find(({ seconds }) => String(seconds) === query('window')) ?? HEAT_WINDOWS[1];

function draw(canvas: HTMLCanvasElement, cells: HeatCells, places: readonly HeatPlace[]): void {
  const drawing = startDrawing(canvas);
  if (drawing === null) return;
  const { context, width: canvasWidth, height } = drawing;
  const inner = canvasWidth - NAMES_WIDTH;
  const ramp = heatRamp();
  const { lines, range, answer, top } = cells;
  context.font = '12px system-ui, sans-serif';
  context.textAlign = 'left';
  context.textBaseline = 'middle';
  for (const { host, y, height: rowHeight, label } of places) {
    const line = lines.get(host.hostId) ?? [];
    const strip = { x: NAMES_WIDTH, y, width: inner, height: rowHeight };
    const shares = line.map((value) => (value === null ? null : value / top));
    drawHeat(context, strip, shares, ramp);
    // Before its first row, the host may not have existed. After it, empty cells are gaps.
    for (const [start, end] of answer.state === 'fresh' ? runsWithout(line) : []) {
      const x = NAMES_WIDTH + (start / line.length) * inner;
      hatch(context, { x, y, width: ((end - start) / line.length) * inner, height: rowHeight });
    }
    context.fillStyle = colour('--muted');
    if (label !== null) context.fillText(label, 0, y + Math.max(rowHeight / 2, 6), NAMES_WIDTH - 8);
  }
  const [from, to] = range;
  context.font = '11px system-ui, sans-serif';
  context.textAlign = 'center';
  for (const { time, text } of timeMarks(from, to, inner))
    context.fillText(text, NAMES_WIDTH + ((time - from) / (to - from)) * inner, height - 7);
}

/** Reads its metric, function, window and moment from the address. */
export function HeatMap(props: { hosts: readonly Host[] }) {
  let canvas!: HTMLCanvasElement;
  let isTouch = false;
  const [width, setWidth] = createSignal(0);
  const [isChoosing, setChoosing] = createSignal(false);
  const [pointed, setPointed] = createSignal<Pointed | null>(null);
  const terms = createMemo(
    (): HeatTerms => {
      const metric = metricOf(query('metric') ?? 'cpu');
      const [window, at] = [heatWindow(), moment()];
      const step = at === null ? window.step : stepSince(at - window.seconds, window.step);
      return { metric, fn: query('fn'), window: { ...window, step }, at };
    },
    undefined,
    { equals: isSameJson },
  );
  const layout = createMemo(() => placeHosts(props.hosts));

  const cells = createHeatCells(() => props.hosts, terms);
  const lineForEachHost = () => {
    const { fn, named, series } = cells();
    return metricLines(terms().metric, named, { fn, seconds: terms().window.step, measure: series });
  };

  function point(event: PointerEvent | MouseEvent): Pointed | null {
    const box = canvas.getBoundingClientRect();
    const along = (event.clientX - box.left - NAMES_WIDTH) / (box.width - NAMES_WIDTH);
    const place = layout().places.findLast(({ y }: HeatPlace) => y <= event.clientY - box.top);
    if (place === undefined || along < 0 || along >= 1) return null;
    const { range } = cells();
    const { step } = terms().window;
    const column = Math.floor((along * (range[1] - range[0])) / step);
    const time = range[0] + (column + 0.5) * step;
    return { host: place.host, column, time, x: event.clientX, y: event.clientY };
  }

  function open(event: MouseEvent): void {
    const cell = point(event);
    // A finger cannot hover. So its first tap on a host shows the value.
    const isFirstTap = isTouch && pointed()?.host !== cell?.host;
    if (isFirstTap) setPointed(cell);
    if (cell === null || isFirstTap) return;
    const around = Math.max(AROUND, terms().window.step);
    const [from, to] = [cell.time - around, cell.time + around].map((seconds) => Math.round(seconds * 1000));
    const isPast = terms().at !== null || (to ?? 0) < serverNow();
    go(`${hostPath(cell.host.hostId)}${isPast ? `?from=${from}&to=${to}` : ''}`);
  }

  onMount(() => {
    const resized = new ResizeObserver(() => setWidth(canvas.clientWidth));
    resized.observe(canvas);
    onCleanup(() => resized.disconnect());
    createEffect(on([width, cells, layout, () => colour('--text')], () => draw(canvas, cells(), layout().places)));
  });

  return (
    <section class="card heat-map" data-answer={cells().answer.state}>
      <div class="head">
        <MetricChooser
          chosen={terms().metric.id}
          isOpen={isChoosing()}
          onOpen={setChoosing}
          onChoose={(id, fn) => setQuery({ metric: id === 'cpu' ? null : id, fn: fn === metricOf(id).fn ? null : fn })}
        />
        <Segmented
          label="Window"
          choices={HEAT_WINDOWS.map(({ seconds, label }) => [seconds, label] as const)}
          chosen={terms().window.seconds}
          onChoose={(seconds) => setQuery({ window: String(seconds) })}
        />
        <span class="muted small">
          {cells().answer.state === 'loading' ? 'loading …' : `${duration(terms().window.step * 1000)} per column`}
        </span>
        <ExploreLink
          spec={lineForEachHost()}
          when={terms().at === null ? terms().window.seconds : cells().range}
          about={terms().metric.label}
        />
        <HeatScale from="0" to={markText(cells().scale, cells().top)} />
      </div>
      <AnswerNote answer={cells().answer} what="the heat map" />
      <Notice text={cells().estimate && `Estimate: ${cells().estimate}.`} />
      {/* biome-ignore lint/a11y/useKeyWithClickEvents: keyboard users can open the same hosts in the table. */}
      <canvas
        ref={canvas}
        style={{ height: `${layout().height + FOOT}px` }}
        role="img"
        aria-label={`${terms().metric.label} of ${props.hosts.length} hosts over ${terms().window.label}`}
        onPointerDown={({ pointerType }) => (isTouch = pointerType === 'touch')}
        onPointerMove={(event) => event.pointerType !== 'touch' && setPointed(point(event))}
        onPointerLeave={({ pointerType }) => pointerType !== 'touch' && setPointed(null)}
        onPointerCancel={() => setPointed(null)}
        onClick={open}
      />
      <Show when={pointed()}>
        {(cell) => {
          const value = () => cells().lines.get(cell().host.hostId)?.[cell().column] ?? null;
          return (
            <div
              class="tip"
              style={{ transform: `translate(min(${cell().x + 14}px, 100vw - 100% - 8px), ${cell().y + 16}px)` }}
            >
              {hostName(cell().host.hostId)} · {dayAndSecond(cell().time * 1000)} ·{' '}
              {value() === null && cells().answer.state === 'fresh' ? 'no rows' : cells().scale.format(value())}
            </div>
          );
        }}
      </Show>
    </section>
  );
}

/** The gaps after the first value: the first empty column of each, and the column after it. */
function runsWithout(line: readonly (number | null)[]): [number, number][] {
  const runs: [number, number][] = [];
  let start = -1;
  for (let at = line.findIndex((value) => value !== null); at >= 0 && at <= line.length; at++) {
    const isEmpty = at < line.length && line[at] === null;
    if (isEmpty && start < 0) start = at;
    if (isEmpty || start < 0) continue;
    runs.push([start, at]);
    start = -1;
  }
  return runs;
}
