// How the values of a column are shown: the settings of its panel and of the overrides that choose it.
import { createSignal } from 'solid-js';
import { BoundedMap } from '../../../src/core/base/bounded-map.ts';
import { cached } from '../../../src/core/base/cached.ts';
import type { Look, Mapping, Override } from '../../../src/core/features/saved-dashboards/model.ts';
import { compilePattern, type Pattern, patternsIn } from '../../../src/core/features/saved-dashboards/patterns.ts';
import type { ValueScale } from '../charts/value-scale.ts';
import { dayAndSecond } from '../parts/format.ts';
import type { Cell, Column, Frame } from './frames.ts';
import type { PanelSettings } from './panel-spec.ts';
import { labelOf } from './results.ts';
import { scaleOf } from './units.ts';

const NOTHING: Pattern = { test: () => false, matches: () => [], replace: (text) => text };
const PATTERNS_MAX = 20_000;
/** Each cell of a table asks for the same few patterns. */
const patterns = new BoundedMap<string, Pattern>(PATTERNS_MAX);
/** The patterns that have failed, with the reasons. They are not run again. */
const [failures, setFailures] = createSignal(new Map<string, string>(), { equals: false });

/** A missing one matches nothing, and so does one that has failed. `patternProblems` then says so. */
export function patternOf(source: string | undefined): Pattern {
  if (source === undefined) return NOTHING;
  return cached(patterns, source, () => {
    let pattern: Pattern | undefined;
    const attempt = <Result>(use: (pattern: Pattern) => Result): Result => {
      try {
        return use((pattern ??= compilePattern(source)));
      } catch (error) {
        pattern = NOTHING;
        setFailures((all) => all.set(source, (error as Error).message));
        return use(NOTHING);
      }
    };
    return {
      test: (text) => attempt(({ test }) => test(text)),
      matches: (text) => attempt(({ matches }) => matches(text)),
      replace: (text, to) => attempt(({ replace }) => replace(text, to)),
    };
  });
}

export const patternProblems = (panel: PanelSettings): string[] =>
  failures().size === 0
    ? []
    : patternsIn(panel).flatMap(([place, regex]) =>
        failures().has(regex) ? `${place} is ignored: ${failures().get(regex)}.` : [],
      );

/** Each has colours in both themes (panel.css). A colour of a dashboard only chooses among them. */
export type Tone = 'ok' | 'warn' | 'bad' | 'blue' | 'purple';

const NAMED: Readonly<Record<string, Tone>> = {
  red: 'bad',
  orange: 'warn',
  yellow: 'warn',
  green: 'ok',
  blue: 'blue',
  purple: 'purple',
};
/** The hue at which each tone ends. */
const HUES = [
  [16, 'bad'],
  [68, 'warn'],
  [170, 'ok'],
  [255, 'blue'],
  [330, 'purple'],
  [360, 'bad'],
] as const;

/** Reads names such as `dark-red`, `#rgb`, `#rrggbb` and `rgba(…)`. Grey and transparent colours have no tone. */
export function toneOf(color = ''): Tone | undefined {
  const name = /red|orange|yellow|green|blue|purple/.exec(color.toLowerCase())?.[0];
  if (name !== undefined) return NAMED[name];
  const hex = color.length > 5 ? color.match(/[\da-f]{2}/gi) : color.match(/[\da-f]/gi)?.map((digit) => digit + digit);
  const parts = color.startsWith('#') ? hex?.map((two) => Number.parseInt(two, 16)) : color.match(/[\d.]+/g);
  const [red = 0, green = 0, blue = 0, alpha = 1] = parts?.map(Number) ?? [];
  if (alpha === 0 || Math.max(red, green, blue) - Math.min(red, green, blue) < 30) return undefined;
  const hue = ((Math.atan2(Math.sqrt(3) * (green - blue), 2 * red - green - blue) * 180) / Math.PI + 360) % 360;
  return HUES.find(([end]) => hue < end)?.[1];
}

export interface Field extends Column {
  readonly look: Override;
  readonly unit: string;
  readonly scale: ValueScale;
}

const NAME_PARTS = /\$\{__field\.labels\.([^}]+)\}|\$\{__(?:field|series)\.(name|displayName)\}/g;

/** Grafana compares a number with the text of a mapping, so 2 is not `2.0`, and it gives no number to a pattern. */
const isForNumbers = ({ value, regex }: Mapping): boolean =>
  regex === undefined && (value === undefined || value === String(Number(value)));

/** Thresholds from a query keep the panel's lowest colour. A panel from Grafana has thresholds only if it shows them. */
function takenOf({ settings = {} }: Column, { thresholds, likeGrafana }: PanelSettings): Look {
  const { thresholds: taken, ...rest } = settings;
  if (taken === undefined || (likeGrafana && thresholds === undefined)) return rest;
  return { ...rest, thresholds: [...(thresholds ?? []).filter(({ from }) => from === undefined), ...taken] };
}

function fieldOf(column: Column, panel: PanelSettings): Field {
  const { decimals, min, max, thresholds, mappings, displayName } = panel;
  // The settings of a panel are for its values, which may be a label. Grafana also applies the mappings to all labels.
  const isValue = column.type === 'number' || (column.type === 'text' && panel.columns !== undefined);
  const own = isValue ? { decimals, min, max, thresholds, mappings, displayName } : panel.likeGrafana && { mappings };
  let look = { ...own, ...takenOf(column, panel) } as Override;
  for (const override of panel.overrides ?? []) {
    const { name, regex, query, type } = override;
    const names = [column.title, look.displayName ?? column.title];
    const isChosen =
      (name !== undefined && (name === column.name || names.includes(name))) ||
      names.some(patternOf(regex).test) ||
      type === column.type ||
      (query !== undefined && query === column.result.id && isValue);
    if (!isChosen) continue;
    const { min: _min, max: _max, ...withoutEnds } = look;
    look = { ...(override.ownAxis ? withoutEnds : look), ...override };
  }
  if (panel.likeGrafana && column.type === 'number' && look.mappings)
    look = { ...look, mappings: look.mappings.filter(isForNumbers) };
  const title = look.displayName?.replace(NAME_PARTS, (_, label?: string) =>
    label === undefined ? column.title : labelOf(column.labels ?? {}, label),
  );
  const given = look.unit ?? (isValue ? column.result.unit : '');
  // A table has room for all digits.
  const unit = panel.kind === 'table' && (given === '' || given === 'none') ? 'plain' : given;
  const scale = scaleOf(unit, {
    decimals: look.decimals,
    marks: look.thresholds?.flatMap(({ from }) => from ?? []) ?? [],
  });
  return { ...column, title: title || column.title, look, unit, scale };
}

/** The columns that are shown, with their settings. */
export const fieldsOf = (frame: Frame, panel: PanelSettings): Field[] =>
  frame
    .map((column) => fieldOf(column, panel))
    .filter(({ look, type }) => !look.hidden || (type === 'time' && panel.kind !== 'table'));

/** The text of a label counts as a number if it is one. */
const asNumber = (cell: Cell): number => (cell === null || String(cell).trim() === '' ? Number.NaN : Number(cell));

function maps({ value, from, to, regex, special }: Mapping, cell: Cell): boolean {
  if (special !== undefined) return cell === null ? special !== 'nan' : Number.isNaN(cell) && special !== 'null';
  if (cell === null) return false;
  if (value !== undefined) return value === String(cell) || asNumber(value) === cell;
  if (regex !== undefined) return patternOf(regex).test(String(cell));
  return asNumber(cell) >= (from ?? Number.NEGATIVE_INFINITY) && asNumber(cell) <= (to ?? Number.POSITIVE_INFINITY);
}

export interface Shown {
  readonly text: string;
  readonly tone: Tone | undefined;
  /** The range of the thresholds that gives it its tone, such as `from 80 %`; '' if that is not the reason. */
  readonly why: string;
}

function rangeOf(thresholds: Look['thresholds'] = [], value: number, scale: ValueScale): Omit<Shown, 'text'> {
  const at = thresholds.findLastIndex(({ from = Number.NEGATIVE_INFINITY }) => value >= from);
  const [from, to] = [thresholds[at]?.from, thresholds[at + 1]?.from];
  const ends = [from !== undefined && `from ${scale.format(from)}`, to !== undefined && `below ${scale.format(to)}`];
  return { tone: toneOf(thresholds[at]?.color), why: at < 0 ? '' : ends.filter(Boolean).join(', ') };
}

export function show({ look, scale, type, unit }: Pick<Field, 'look' | 'scale' | 'type' | 'unit'>, cell: Cell): Shown {
  if (type === 'time')
    return { text: cell === null ? '' : dayAndSecond(Number(cell) * 1000), tone: undefined, why: '' };
  const mapping = look.mappings?.find((one) => maps(one, cell));
  const number = asNumber(cell);
  // A label stays as it is written unless it has a unit: the version 1.10 is not 1.1.
  const isText =
    typeof cell === 'string' && (Number.isNaN(number) || /^(?:plain|none|short|string|locale)?$/.test(unit));
  const plain = isText ? cell : cell === null && type === 'text' ? '' : scale.format(cell === null ? null : number);
  const { regex, text: mapped, color } = mapping ?? {};
  const text = regex !== undefined && mapped ? patternOf(regex).replace(String(cell), mapped) : mapped || plain;
  return { text, ...(color ? { tone: toneOf(color), why: '' } : rangeOf(look.thresholds, number, scale)) };
}
