// Draws a laid-out chart as SVG. It uses the colours of the page; a standalone picture includes its own styles.
//
// Boxes have `data-state`, arrows `data-from` and `data-to`. A page highlights them with `data-active`, `data-within` and `data-last`.
import type { Reason } from './chart.ts';
import { LINE_PX } from './chart-labels.ts';
import type { PlacedArrow, PlacedBox, PlacedChart, Point } from './lay-out-chart.ts';

const COLOURS = `.statechart{--surface:#fff;--sunken:#f4f6f9;--line:#d3d9e2;--text:#17202c;--muted:#5a6575}
@media(prefers-color-scheme:dark){.statechart{--surface:#1f2630;--sunken:#171c24;--line:#36404e;--text:#e6eaf0;--muted:#97a3b4}}
`;

const STYLE = `.statechart{font:11px system-ui,-apple-system,"Segoe UI",Roboto,sans-serif}
.statechart rect{fill:var(--surface);stroke:var(--line);stroke-width:1.3}
.statechart .deep>rect{fill:var(--sunken)}
.statechart .region>rect{stroke-dasharray:5 4}
.statechart .final>rect{stroke:var(--muted);stroke-width:3}
.statechart .any>rect{fill:none;stroke:var(--muted);stroke-dasharray:3 3}
.statechart .choice>rect{fill:var(--sunken);stroke:var(--muted)}
.statechart text{fill:var(--text);font-size:13px;font-weight:600}
.statechart :is(.any,.choice,.label) text{fill:var(--muted);font-size:11px;font-weight:400}
.statechart .label text{paint-order:stroke;stroke:var(--sunken);stroke-width:4px;stroke-linejoin:round}
.statechart .arrow path{fill:none;stroke:var(--muted);stroke-width:1.3}
.statechart :is(.start circle,.arrow .head){fill:var(--muted);stroke:none}
`;

const CORNER = 6;
const HEAD = 7;

/** @param standsAlone true for a picture outside the pages, e.g. in the documentation. */
export function drawChart({ width, height, boxes, arrows }: PlacedChart, standsAlone = false): string {
  const size = `viewBox="0 0 ${round(width)} ${round(height)}" width="${round(width)}" height="${round(height)}"`;
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" class="statechart" ${size}>`,
    `<style>${standsAlone ? COLOURS : ''}${STYLE}</style>`,
    ...boxes.map((box) => drawBox(box, boxes)),
    ...arrows.map(drawArrow),
    ...arrows.flatMap(drawLabel),
    '</svg>\n',
  ].join('\n');
}

function drawBox(placed: PlacedBox, boxes: readonly PlacedBox[]): string {
  const { box, lines, x, y, width, height, depth } = placed;
  const inner = (): string => {
    if (box.kind === 'start') return `<circle cx="${round(x + width / 2)}" cy="${round(y + height / 2)}" r="4.5"/>`;
    const isSmall = box.kind === 'any' || box.kind === 'choice';
    const rect = `<rect x="${round(x)}" y="${round(y)}" width="${round(width)}" height="${round(height)}" rx="${isSmall ? 12 : 8}"/>`;
    if (box.children.length > 0)
      return `${rect}<text x="${round(x + 14)}" y="${round(y + 21)}">${escape(box.name)}</text>`;
    const lineHeight = isSmall ? LINE_PX : 16;
    const top = y + height / 2 + (isSmall ? 4 : 4.5) - ((lines.length - 1) / 2) * lineHeight;
    return rect + middleLines(lines, x + width / 2, top, lineHeight);
  };
  const outer = boxes.find(({ box: { children } }) => children.includes(box));
  const classes = [
    box.kind,
    ...(box.children.length > 0 && depth % 2 === 0 ? ['deep'] : []),
    ...(outer?.box.kind === 'parallel' ? ['region'] : []),
  ];
  const title = [...(box.description === '' ? [] : [box.description]), ...box.handles.map(reasonText)].join('\n');
  const state = box.id.includes(':') ? '' : ` data-state="${escape(box.id)}"`;
  return `<g class="${escape(classes.join(' '))}"${state}>${title === '' ? '' : `<title>${escape(title)}</title>`}${inner()}</g>`;
}

function middleLines(lines: readonly string[], x: number, y: number, lineHeight: number): string {
  return lines
    .map(
      (line, at) =>
        `<text x="${round(x)}" y="${round(y + at * lineHeight)}" text-anchor="middle">${escape(line)}</text>`,
    )
    .join('');
}

function drawArrow({ arrow: { from, to }, points }: PlacedArrow): string {
  return `<g class="arrow" data-from="${escape(from)}" data-to="${escape(to)}"><path d="${lineThrough(points)}"/>${head(points)}</g>`;
}

/** Draws an arrowhead as a path. An SVG marker would need an id, which must differ between the charts of a page. */
function head(points: readonly Point[]): string {
  const [before, end] = [points.at(-2), points.at(-1)];
  if (before === undefined || end === undefined) return '';
  const length = Math.hypot(end.x - before.x, end.y - before.y) || 1;
  const [x, y] = [(end.x - before.x) / length, (end.y - before.y) / length];
  const corner = (side: number) =>
    `${round(end.x - x * HEAD - y * side * 3.5)} ${round(end.y - y * HEAD + x * side * 3.5)}`;
  return `<path class="head" d="M${round(end.x)} ${round(end.y)}L${corner(1)}L${corner(-1)}z"/>`;
}

function drawLabel({ arrow, lines, label }: PlacedArrow): string[] {
  if (label === null) return [];
  const { from, to, reasons } = arrow;
  const title = `<title>${escape(reasons.map(reasonText).join('\n'))}</title>`;
  const text = middleLines(lines, label.x, label.y + 11, LINE_PX);
  return [`<g class="label" data-from="${escape(from)}" data-to="${escape(to)}">${title}${text}</g>`];
}

const reasonText = ({ event, guard }: Reason): string => `${event}${guard === null ? '' : ` [${guard}]`}`;

/** Orthogonal lines with round corners. */
function lineThrough(points: readonly Point[]): string {
  return points
    .map((point, at) => {
      const [before, after] = [points[at - 1], points[at + 1]];
      if (before === undefined) return `M${round(point.x)} ${round(point.y)}`;
      if (after === undefined) return `L${round(point.x)} ${round(point.y)}`;
      const [start, end] = [towards(point, before), towards(point, after)];
      return `L${round(start.x)} ${round(start.y)}Q${round(point.x)} ${round(point.y)} ${round(end.x)} ${round(end.y)}`;
    })
    .join('');
}

/** The point at which the rounding of a corner ends, in the direction of `next`. */
function towards(corner: Point, next: Point): Point {
  const length = Math.hypot(next.x - corner.x, next.y - corner.y) || 1;
  const share = Math.min(CORNER, length / 2) / length;
  return { x: corner.x + (next.x - corner.x) * share, y: corner.y + (next.y - corner.y) * share };
}

const round = (value: number): string => String(Math.round(value * 10) / 10);
const escape = (text: string): string =>
  text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('"', '&quot;');
