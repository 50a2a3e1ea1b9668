// Draws the marks of a line chart: the ranges of its lines, times without rows or without a leader, and alerts.
import uPlot from 'uplot';
import type { Leaderless } from '../parts/elections.ts';
import type { Gap } from '../store/gaps.ts';
import type { Points } from '../store/points.ts';
import { colour, hatch } from './canvas.ts';

/** The range of a line's values within each step. */
export interface Band {
  /** The name of its line. Both are hidden together. */
  readonly name: string;
  readonly colour: string;
  readonly low: Points;
  readonly high: Points;
}

/** An alert: a dashed line at its threshold, and the time in which it fired, in seconds since 1970. */
export interface AlertMark {
  readonly threshold: number;
  readonly text: string;
  readonly fired: Gap;
  /** The variables of colours.css for the line and the text. By default, red. */
  readonly colours?: readonly [line: string, text: string];
}

/** The texts of further alerts would cover the chart. */
const LABELS_MAX = 2;
/** A gap gets a label if it is at least this many pixels wide. */
const LABEL_MIN_WIDTH = 50;

interface Box {
  readonly x: number;
  readonly y: number;
  readonly width: number;
  readonly height: number;
}

const overlap = (a: Box, b: Box): boolean =>
  a.x < b.x + b.width && b.x < a.x + a.width && a.y < b.y + b.height && b.y < a.y + a.height;

/** True if a label in this box would cover a part of a line. The box is in the pixels of the canvas. */
function coversLine(plot: uPlot, box: Box): boolean {
  const [times = [], ...lines] = plot.data;
  const first = Math.max(0, plot.posToIdx(box.x, true) - 1);
  const last = Math.min(times.length - 1, plot.posToIdx(box.x + box.width, true) + 1);
  return lines.some((values, line) => {
    const scale = plot.series[line + 1]?.scale ?? 'y';
    for (let at = first; at < last; at++) {
      const ends = [values[at], values[at + 1]].filter((value) => typeof value === 'number');
      if (ends.length === 0) continue;
      const ys = ends.map((value) => plot.valToPos(value, scale, true));
      const x = plot.valToPos(times[at] ?? 0, 'x', true);
      const width = plot.valToPos(times[at + 1] ?? 0, 'x', true) - x;
      if (overlap(box, { x, y: Math.min(...ys), width, height: Math.max(...ys) - Math.min(...ys) })) return true;
    }
    return false;
  });
}

/** Draws the band around each line. @param step the time between two rows. */
export function drawBands(plot: uPlot, times: readonly number[], step: number, bands: readonly Band[]): void {
  const { left, top, width: inner, height } = plot.bbox;
  const { ctx } = plot;
  ctx.save();
  ctx.beginPath();
  ctx.rect(left, top, inner, height);
  ctx.clip();
  ctx.globalAlpha = 0.25;
  // Each step is a bar up to the next one, so that a single peak is as wide as its step.
  const barWidth = plot.valToPos((times[0] ?? 0) + step, 'x', true) - plot.valToPos(times[0] ?? 0, 'x', true);
  for (const band of bands) {
    ctx.fillStyle = colour(band.colour);
    ctx.beginPath();
    times.forEach((time, at) => {
      const [low, high] = [band.low[at], band.high[at]];
      if (typeof low !== 'number' || typeof high !== 'number') return;
      const [from, to] = [plot.valToPos(high, 'y', true), plot.valToPos(low, 'y', true)];
      ctx.rect(plot.valToPos(time, 'x', true), from, barWidth, to - from);
    });
    ctx.fill();
  }
  ctx.restore();
}

const LEADERLESS = { election: 'shard without leader', handover: 'shard handed over', unknown: 'leader unknown' };

/** Marks the times without a leader. Even the shortest is drawn at least as a line. */
export function drawLeaderless(plot: uPlot, leaderless: readonly Leaderless[], hasLabels: boolean): void {
  const { left, top, width: inner, height } = plot.bbox;
  const right = left + inner;
  const { ctx } = plot;
  const bands = leaderless.flatMap(([from, to, kind]) => {
    const [x, end] = [plot.valToPos(from, 'x', true), plot.valToPos(to, 'x', true)];
    const start = Math.max(left, x);
    if (end < left || x > right) return [];
    // The label has no duration, because that depends on which members still remember the election.
    const text = LEADERLESS[kind ?? 'election'];
    return [{ start, end: Math.max(start + 1.5 * uPlot.pxRatio, Math.min(right, end)), text }];
  });
  for (const { start, end } of bands) {
    ctx.fillStyle = colour('--lead');
    ctx.globalAlpha = 0.3;
    ctx.fillRect(start, top, end - start, height);
    ctx.globalAlpha = 1;
    ctx.fillRect(start, top, end - start, 3 * uPlot.pxRatio);
  }
  if (!hasLabels) return;
  ctx.font = `${11 * uPlot.pxRatio}px system-ui, sans-serif`;
  ctx.textBaseline = 'top';
  ctx.textAlign = 'left';
  ctx.fillStyle = colour('--lead-text');
  // Below the words "no rows".
  const labelY = top + 22 * uPlot.pxRatio;
  // Draw a label inside its band if it fits, and otherwise in free space beside it. Newer labels are placed first.
  const taken = bands.map(({ start, end }) => [start, end] as const);
  for (const { start, end, text } of bands.toReversed()) {
    const labelWidth = ctx.measureText(text).width + 10 * uPlot.pxRatio;
    const isFree = (labelX: number) =>
      labelX >= left &&
      labelX + labelWidth <= right &&
      taken.every(([from, to]) => to <= labelX || from >= labelX + labelWidth) &&
      !coversLine(plot, { x: labelX, y: labelY, width: labelWidth, height: 12 * uPlot.pxRatio });
    const place = end - start >= labelWidth ? start : [end, start - labelWidth].find(isFree);
    if (place === undefined) continue;
    taken.push([place, place + labelWidth]);
    ctx.fillText(text, place + 5 * uPlot.pxRatio, labelY);
  }
}

/** Finds the free place that is nearest to the dashed line at `y`. If the lines leave none, they matter more than the label. */
function placeLabel(plot: uPlot, y: number, size: Omit<Box, 'x' | 'y'>, taken: readonly Box[]): Box | undefined {
  const { left, top, width: inner, height } = plot.bbox;
  const space = 2 * uPlot.pxRatio;
  const columns = [0, 0.5, 1].map((share) => left + space + share * (inner - size.width - 2 * space));
  return [0, 1, 2, 3]
    .flatMap((away) => [y - space - (away + 1) * size.height, y + space + away * size.height])
    .filter((rowY) => rowY >= top && rowY + size.height <= top + height)
    .flatMap((rowY) => columns.map((x) => ({ x, y: rowY, ...size })))
    .find((box) => !taken.some((other) => overlap(box, other)) && !coversLine(plot, box));
}

export function drawAlerts(plot: uPlot, alerts: readonly AlertMark[]): void {
  const { left, top, width: inner, height } = plot.bbox;
  const { ctx: context } = plot;
  const red = colour('--bad-dot');
  const labels: Box[] = [];
  for (const { threshold, text: whole, fired, colours = ['--bad-dot', '--bad'] } of alerts) {
    // The text of an alert that ended before the range would pass for news. A mere threshold has no times.
    if (fired[1] > 0 && plot.valToPos(fired[1], 'x', true) < left) continue;
    const [from, to] = fired.map((time) => Math.min(left + inner, Math.max(left, plot.valToPos(time, 'x', true))));
    context.fillStyle = `${red}1f`;
    context.fillRect(from ?? 0, top, (to ?? 0) - (from ?? 0), height);
    const y = plot.valToPos(threshold, 'y', true);
    if (y < top || y > top + height) continue;
    context.strokeStyle = colour(colours[0]);
    context.lineWidth = uPlot.pxRatio;
    context.setLineDash([5 * uPlot.pxRatio, 4 * uPlot.pxRatio]);
    context.stroke(new Path2D(`M${left} ${y}H${left + inner}`));
    context.setLineDash([]);
    if (labels.length >= LABELS_MAX) continue;
    context.font = `${11 * uPlot.pxRatio}px system-ui, sans-serif`;
    context.textAlign = 'left';
    context.textBaseline = 'middle';
    const [pad, labelHeight] = [5 * uPlot.pxRatio, 16 * uPlot.pxRatio];
    const fitting = Math.floor((whole.length * (inner - 4 * pad)) / context.measureText(whole).width);
    const text = fitting >= whole.length ? whole : `${whole.slice(0, fitting - 2)}…`;
    const box = placeLabel(plot, y, { width: context.measureText(text).width + 2 * pad, height: labelHeight }, labels);
    if (box === undefined) continue;
    labels.push(box);
    // Give the label a background, because the areas of the chart may be behind it.
    context.fillStyle = colour('--surface');
    context.globalAlpha = 0.85;
    context.fillRect(box.x, box.y, box.width, box.height);
    context.globalAlpha = 1;
    context.fillStyle = colour(colours[1]);
    context.fillText(text, box.x + pad, box.y + labelHeight / 2);
  }
}

export function drawGaps(plot: uPlot, gaps: readonly Gap[]): void {
  const ratio = uPlot.pxRatio;
  const { left, top, width: inner, height } = plot.bbox;
  for (const [from, to] of gaps) {
    const x = Math.max(left, plot.valToPos(from, 'x', true));
    const end = Math.min(left + inner, plot.valToPos(to, 'x', true));
    hatch(plot.ctx, { x, y: top, width: end - x, height }, ratio);
    if (end - x < LABEL_MIN_WIDTH * ratio) continue;
    plot.ctx.fillStyle = colour('--muted');
    plot.ctx.font = `${11 * ratio}px system-ui, sans-serif`;
    plot.ctx.textAlign = 'center';
    plot.ctx.textBaseline = 'top';
    plot.ctx.fillText('no rows', (x + end) / 2, top + 6 * ratio);
  }
}
