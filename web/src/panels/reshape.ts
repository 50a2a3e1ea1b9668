// The transformations that turn tables, filter their rows, or take settings from them. They give what they give in Grafana.
import { cached } from '../../../src/core/base/cached.ts';
import type {
  Condition,
  Look,
  TakenSetting,
  Transformation,
} from '../../../src/core/features/saved-dashboards/model.ts';
import { unitFromGrafana } from '../../../src/core/features/saved-dashboards/units.ts';
import { type Cell, type Column, column, type Frame, isCalled, lengthOf, rowsOf, withRows } from './frames.ts';
import { patternOf } from './look.ts';
import { reduce } from './reduce.ts';
import { repeatsTime } from './series.ts';

type Step<Kind> = Extract<Transformation, { kind: Kind }>;

export function asRows(frames: readonly Frame[]): readonly Frame[] {
  const filled = frames.filter((frame) => lengthOf(frame) > 0);
  const has = (frame: Frame, kind: Column['type']) => frame.some(({ type }) => type === kind);
  if (!filled.every((frame) => has(frame, 'time') && has(frame, 'number') && !repeatsTime(frame))) return filled;
  const rows = filled.flatMap((frame) => {
    const times = frame.find(({ type }) => type === 'time')?.cells ?? [];
    const [value, second] = frame.filter(({ type }) => type !== 'time');
    if (value === undefined) return [];
    const name = second === undefined ? value.title : `Series (${value.result.id})`;
    return times.map((time, at) => ({ time, name, value, cell: value.cells[at] ?? null }));
  });
  const first = rows[0]?.value;
  if (first === undefined) return [];
  rows.sort((a, b) => Number(b.time) - Number(a.time));
  const of = (name: string, type: Column['type'], field: 'time' | 'name' | 'cell') =>
    column(
      first.result,
      name,
      type,
      rows.map((row) => row[field]),
    );
  return [[of('Time', 'time', 'time'), of('Metric', 'text', 'name'), of('Value', first.type, 'cell')]];
}

/** A table of more cells would stop the page. */
const COLUMNS_MAX = 500;

export function asMatrix(frames: readonly Frame[], step: Step<'matrix'>, notes: string[]): readonly Frame[] {
  const [rows, columns, values] = [step.row, step.column, step.value].map((name) => frames[0]?.find(isCalled(name)));
  if (frames.length !== 1 || rows === undefined || columns === undefined || values === undefined) return frames;
  const byColumn = new Map<Cell, Map<Cell, Cell>>();
  columns.cells.forEach((key, at) =>
    cached(byColumn, key, () => new Map()).set(rows.cells[at] ?? null, values.cells[at] ?? null),
  );
  if (byColumn.size > COLUMNS_MAX) notes.push(`These are the first ${COLUMNS_MAX} of ${byColumn.size} columns.`);
  const keys = [...new Set(rows.cells)];
  const empty = step.empty === undefined ? '' : step.empty === 'zero' ? 0 : null;
  const others = [...byColumn].slice(0, COLUMNS_MAX).map(([name, cells]) => {
    const title = String(columns.type === 'time' ? Number(name) * 1000 : name);
    return column(
      values.result,
      title,
      values.type,
      keys.map((key) => cells.get(key) ?? empty),
    );
  });
  return [[column(rows.result, `${step.row}\\${step.column}`, rows.type, keys), ...others]];
}

function settingsIn(frame: Frame, take: readonly TakenSetting[]): Look {
  let look: Look = {};
  for (const { title, cells } of frame) {
    const own = take.find((one) => one.column === title);
    const setting = own?.as ?? title.toLowerCase();
    const cell = reduce(cells, own?.reduce ?? 'lastNotNull');
    const value = cell === null || cell === '' ? Number.NaN : Number(cell);
    if (setting === 'unit' && cell !== null) look = { ...look, unit: unitFromGrafana(String(cell)) };
    if (!Number.isFinite(value)) continue;
    if (setting === 'min' || setting === 'max') look = { ...look, [setting]: value };
    if (setting === 'decimals' && Number.isInteger(value) && value >= 0 && value <= 15)
      look = { ...look, decimals: value };
    if (setting !== 'threshold' || own === undefined) continue;
    const thresholds = [...(look.thresholds ?? []), { from: value, color: own.color ?? 'red' }];
    look = { ...look, thresholds: thresholds.sort((a, b) => (a.from ?? 0) - (b.from ?? 0)) };
  }
  return look;
}

export function withSettings(
  frames: readonly Frame[],
  { query, take = [], name, regex }: Step<'settings'>,
): readonly Frame[] {
  const source = frames.find((frame) => frame[0]?.result.id === query);
  if (source === undefined) return frames;
  const settings = settingsIn(source, take);
  const isChosen = (one: Column): boolean =>
    name !== undefined
      ? isCalled(name)(one)
      : regex !== undefined
        ? patternOf(regex).test(one.title)
        : one.type === 'number';
  return frames
    .filter((frame) => frame !== source || frames.length === 1)
    .map((frame) => frame.map((one) => (isChosen(one) ? { ...one, settings: { ...one.settings, ...settings } } : one)));
}

function meets(cell: Cell, { is, value = '', regex }: Condition): boolean {
  if (is === undefined) return patternOf(regex).test(String(cell));
  if (is === 'null' || is === 'not null') return (cell === null) === (is === 'null');
  if (is === '=' || is === '!=') return (cell === (typeof cell === 'number' ? Number(value) : value)) === (is === '=');
  const difference = Number(cell ?? Number.NaN) - Number(value);
  return (is.endsWith('=') && difference === 0) || (is.startsWith('>') ? difference > 0 : difference < 0);
}

export function filtered(frame: Frame, { where, all, exclude = false }: Step<'filter'>): Frame {
  const tests = where.map((condition) => {
    const cells = frame.findLast(({ title }) => title === condition.column)?.cells;
    return (row: number) => cells !== undefined && meets(cells[row] ?? null, condition);
  });
  const rows = rowsOf(frame).filter((row) => tests[all ? 'every' : 'some']((test) => test(row)) !== exclude);
  return frame.map((one) => withRows(one, rows));
}

export function converted(one: Column, { name, to }: Step<'convert'>): Column {
  if (!isCalled(name)(one) || (one.type === 'time' && to === 'text')) return one;
  const cells = one.cells.map((cell) => {
    if (cell === null || to === 'text') return cell === null ? null : String(cell);
    const number = Number(typeof cell === 'string' ? cell.replaceAll(',', '') : cell);
    return Number.isFinite(number) ? number * (one.type === 'time' ? 1000 : 1) : null;
  });
  return { ...one, type: to, cells };
}
