// Where the panels of a dashboard stand, and how Edit moves them. Each row has a grid of its own, so `y` only orders the panels of a row.
import type { Panel } from '../../../../src/core/features/saved-dashboards/model.ts';

export type Place = NonNullable<Panel['place']>;
export type Size = Pick<Place, 'width' | 'height'>;

export const COLUMNS = 24;
/** As in Grafana. */
const SIDE_BY_SIDE = 4;

export interface Section {
  /** The panels before the first row have none. */
  readonly row: Panel | undefined;
  /** In reading order. Those without a place come last. */
  readonly panels: readonly Panel[];
}

const inReadingOrder = ({ place: a }: { place?: Place }, { place: b }: { place?: Place }): number =>
  a === undefined || b === undefined ? Number(a === undefined) - Number(b === undefined) : a.y - b.y || a.x - b.x;

/** The first section has no row, and may be empty. */
export function sectionsOf(all: readonly Panel[]): Section[] {
  const sections: { row: Panel | undefined; panels: Panel[] }[] = [{ row: undefined, panels: [] }];
  for (const panel of all)
    if (panel.kind === 'row') sections.push({ row: panel, panels: [] });
    else sections.at(-1)?.panels.push(panel);
  for (const { panels } of sections) panels.sort(inReadingOrder);
  return sections;
}

/** The first free line of each column. */
function createFloor() {
  const lines = new Array<number>(COLUMNS).fill(0);
  return {
    below: (x: number, width: number): number => Math.max(...lines.slice(x, x + width)),
    take(place: Place): Place {
      lines.fill(place.y + place.height, place.x, place.x + place.width);
      return place;
    },
  };
}

/** Moves each item up until it meets another one. Items that overlap end up below each other. */
export function closeGaps<Item extends { readonly place: Place }>(items: readonly Item[]): Item[] {
  const floor = createFloor();
  return items
    .map((item) => {
      const { width, height } = item.place;
      const x = Math.min(item.place.x, COLUMNS - width);
      return { ...item, place: floor.take({ x, y: floor.below(x, width), width, height }) };
    })
    .sort(inReadingOrder);
}

/** The place of a copy of a repeated panel, before `closeGaps`. */
export function placeOfCopy(place: Place, at: number, count: number, sideBySide = SIDE_BY_SIDE): Place {
  if (sideBySide === 1) return place;
  const across = Math.min(count, sideBySide, COLUMNS);
  const edge = (column: number) => Math.round((column * COLUMNS) / across);
  return { ...place, x: edge(at % across), width: edge((at % across) + 1) - edge(at % across) };
}

/** A panel without a place is about this large. */
export const sizeOf = ({ place, kind }: Panel): Size =>
  place ?? (kind === 'number' ? { width: 6, height: 3 } : { width: 12, height: 8 });

/** Gives each panel the first free place after the one before it. Panels that all flow go on flowing. */
function pack(panels: readonly Panel[]): readonly Panel[] {
  if (panels.every(({ place }) => place === undefined)) return panels;
  const floor = createFloor();
  let last = { x: -1, y: 0 };
  return panels.map((panel) => {
    const { width, height } = sizeOf(panel);
    const free = Array.from({ length: COLUMNS - width + 1 }, (_, x) => ({ x, y: floor.below(x, width) }));
    const later = free.filter(({ x, y }) => y > last.y || (y === last.y && x > last.x));
    last = later.reduce((best, one) => (one.y < best.y ? one : best));
    return { ...panel, place: floor.take({ ...last, width, height }) };
  });
}

const listOf = (sections: readonly Section[]): Panel[] =>
  sections.flatMap(({ row, panels }) => (row === undefined ? panels : [row, ...panels]));

/** Packs only the sections whose panels have changed, so that the others keep the places of their file. */
function rearranged(before: readonly Section[], list: readonly Panel[]): Panel[] {
  const starts = [-1, ...list.flatMap(({ kind }, at) => (kind === 'row' ? at : []))];
  const sections = starts.map((start, at): Section => {
    const panels = list.slice(start + 1, starts[at + 1]);
    const isSame = (old: Section) =>
      old.panels.length === panels.length && old.panels.every((panel, n) => panel === panels[n]);
    return { row: list[start], panels: before.some(isSame) ? panels : pack(panels) };
  });
  return listOf(sections);
}

/** Moves a panel one step in reading order, also into the next row. A row takes its panels along. Null if it is at the end. */
export function moved(all: readonly Panel[], panel: Panel, by: 1 | -1): Panel[] | null {
  const sections = sectionsOf(all);
  function swapped<Item>(items: readonly Item[], at: number, first: number): Item[] | null {
    const [item, other] = [items[at], items[at + by]];
    return item === undefined || other === undefined || at + by < first
      ? null
      : items.with(at, other).with(at + by, item);
  }
  if (panel.kind === 'row') {
    const changed = swapped(
      sections,
      sections.findIndex(({ row }) => row === panel),
      1,
    );
    return changed && listOf(changed);
  }
  const list = listOf(sections);
  const changed = swapped(list, list.indexOf(panel), 0);
  return changed && rearranged(sections, changed);
}

/** Without `next`, removes the panel. The panels of a removed row join the row before it. */
export function replaced(all: readonly Panel[], panel: Panel, next?: Panel): Panel[] {
  const keepsPlaces = next === undefined ? panel.kind !== 'row' : next.place === panel.place;
  const sections = sectionsOf(all);
  const list = (keepsPlaces ? all : listOf(sections)).flatMap((one) => (one === panel ? (next ?? []) : one));
  return keepsPlaces ? list : rearranged(sections, list);
}

/** Adds a panel at the end, or before the first folded row, which would hide it. */
export function added(all: readonly Panel[], panel: Panel): Panel[] {
  const isHidden = all.findLast(({ kind }) => kind === 'row')?.folded === true;
  return all.toSpliced(isHidden ? all.findIndex(({ folded }) => folded) : all.length, 0, panel);
}
