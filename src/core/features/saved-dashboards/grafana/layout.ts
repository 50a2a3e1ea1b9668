// Lists the rows and panels of a Grafana dashboard in their order, each with its `gridPos`.
import type { Panel } from '../model.ts';
import { clamp, isSet, type Json, numberIn, objectAt, objectsIn, textIn } from './json.ts';

/** A line of the grid, with the gap below it. */
export const LINE_PIXELS = 38;

export function placeOf({ gridPos }: Json): Panel['place'] {
  const [x = 0, y = 0, w, h] = ['x', 'y', 'w', 'h'].map((field) => numberIn(objectAt(gridPos)[field]));
  if (w === undefined || h === undefined) return undefined;
  const width = clamp(w, 1, 24);
  return { x: clamp(x, 0, 24 - width), y: clamp(y, 0, 1_000_000), width, height: clamp(h, 1, 1_000) };
}

/** Grafana has saved the copies of repeated rows and panels, and makes them anew when it opens the file. */
const originalsIn = (list: unknown): Json[] =>
  objectsIn(list).filter(({ repeatPanelId, repeatRowId }) => !isSet(repeatPanelId) && !isSet(repeatRowId));

function inOrder(list: unknown): Json[] {
  const placed = originalsIn(list).map((panel) => ({ panel, place: placeOf(panel) }));
  if (placed.every(({ place }) => place !== undefined))
    placed.sort(({ place: a }, { place: b }) => (a && b ? a.y - b.y || a.x - b.x : 0));
  return placed.map(({ panel }) => panel);
}

/** Until version 5, a dashboard had rows with a height in pixels, and panels with a width in twelfths. */
function ofOldRows(rows: readonly Json[]): Json[] {
  const showsRows = rows.some(({ collapse, showTitle, repeat }) => collapse || showTitle || repeat);
  const linesOf = (height: unknown) => Math.max(3, Math.ceil(Number.parseInt(textIn(height), 10) / LINE_PIXELS));
  let [x, y, bottom] = [0, 0, 0];
  return rows.flatMap(({ title, collapse, repeat, height, panels }): Json[] => {
    [x, y] = [0, bottom];
    const placed = originalsIn(panels).map((panel) => {
      const w = clamp(2 * (numberIn(panel['span']) || 4), 1, 24);
      const h = linesOf(panel['height']) || linesOf(height) || 7;
      if (x + w > 24) [x, y] = [0, bottom];
      [x, bottom] = [x + w, Math.max(bottom, y + h)];
      return { ...panel, gridPos: { x: x - w, y, w, h } };
    });
    return showsRows ? [{ type: 'row', title, collapsed: collapse, repeat }, ...placed] : placed;
  });
}

export const panelsOf = (dashboard: Json): Json[] => [
  ...inOrder(dashboard['panels']).flatMap((panel): Json[] =>
    panel['type'] === 'row' ? [panel, ...inOrder(panel['panels'])] : [panel],
  ),
  ...ofOldRows(originalsIn(dashboard['rows'])),
];
