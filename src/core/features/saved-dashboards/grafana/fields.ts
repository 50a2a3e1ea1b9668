// Translates a panel's `fieldConfig`: units, thresholds, mappings and overrides.
import { isSameJson } from '../../../base/collections.ts';
import { limits } from '../../../base/limits.ts';
import { unitFromGrafana } from '../units.ts';
import type { CountCopies } from './copies.ts';
import {
  checkKnown,
  clamp,
  isSet,
  type Json,
  lacks,
  type Note,
  numberIn,
  objectAt,
  objectsIn,
  refuse,
  regexOf,
  textIn,
  textsIn,
  words,
} from './json.ts';
import { escapeRegExp } from '../../../base/text/escapes.ts';

/** The settings that are translated or checked, and after the first two lines those that change no figure, name or unit. */
const KNOWN =
  words(`unit decimals min max thresholds mappings noValue displayName custom.stacking custom.transform custom.hidden custom.hideFrom
  ownAxis fieldMinMax nullValueMode custom.footer
  color links actions description unitScale filterable path writeable
  custom.align custom.axisBorderShow custom.axisCenteredZero custom.axisColorMode custom.axisGridShow custom.axisLabel custom.axisPlacement
  custom.axisSoftMax custom.axisSoftMin custom.axisWidth custom.barAlignment custom.barMaxWidth custom.barWidthFactor custom.cellOptions
  custom.displayMode custom.drawStyle custom.fillBelowTo custom.fillColor custom.fillOpacity custom.filterable custom.gradientMode
  custom.insertNulls custom.inspect custom.lineColor custom.lineInterpolation custom.lineStyle custom.lineWidth custom.minWidth custom.noValue
  custom.pointColor custom.pointSize custom.pointSymbol custom.scaleDistribution custom.showPoints custom.showValues custom.sortable
  custom.spanNulls custom.styleField custom.thresholdsStyle custom.tooltip.field custom.tooltip.placement custom.width custom.wrapHeaderText
  custom.wrapText`);

export interface Drawing {
  /** The type of the panel in Grafana. */
  readonly type: string;
  readonly options: Json;
  readonly note: Note;
  readonly countCopies: CountCopies;
}

const resultOf = (result: unknown) => {
  const { text, color } = objectAt(result);
  return { text: textIn(text) || undefined, color: textIn(color) };
};

function mappingsOf(mapping: Json): object[] {
  const { type, value, from, to } = mapping;
  const options = objectAt(mapping, 'options');
  const range = (low: unknown, high: unknown, result: unknown) =>
    (numberIn(low) ?? numberIn(high)) === undefined
      ? []
      : [{ from: numberIn(low), to: numberIn(high), ...resultOf(result) }];
  if (type === 'value') return Object.entries(options).map(([key, result]) => ({ value: key, ...resultOf(result) }));
  // A range without ends has all numbers.
  const lowest = numberIn(options['from']) ?? (numberIn(options['to']) === undefined ? -Number.MAX_VALUE : undefined);
  if (type === 'range') return range(lowest, options['to'], options['result']);
  if (type === 'regex') return [{ regex: regexOf(options['pattern']), ...resultOf(options['result']) }];
  if (type === 'special') {
    const match = textIn(options['match']);
    if (['null', 'nan', 'null+nan'].includes(match)) return [{ special: match, ...resultOf(options['result']) }];
    if (match === 'true' || match === 'false') return [{ value: match, ...resultOf(options['result']) }];
    // Grafana ignores a mapping without a match.
    return match === 'empty' ? [{ value: '', ...resultOf(options['result']) }] : [];
  }
  if (type === 2) return from === 'null' ? [{ special: 'null', ...resultOf(mapping) }] : range(from, to, mapping);
  if (type !== 1 && type !== undefined) return lacks(`a value mapping of the type "${textIn(type)}"`);
  return textIn(value) === ''
    ? []
    : [{ ...(value === 'null' ? { special: 'null' } : { value: textIn(value) }), ...resultOf(mapping) }];
}

/** Each panel of Grafana has thresholds, but shows them only if these settings say so. */
function showsThresholds(settings: Json, { type, options }: Drawing): boolean {
  if (type === 'timeseries') return (objectAt(settings, 'custom.thresholdsStyle')['mode'] ?? 'off') !== 'off';
  if ((objectAt(settings, 'color')['mode'] ?? 'thresholds') !== 'thresholds') return false;
  const cell = textIn(objectAt(settings, 'custom.cellOptions')['type'] ?? settings['custom.displayMode']);
  if (type === 'table') return /color|gauge|basic/.test(cell);
  return type === 'stat' ? options['colorMode'] !== 'none' : /gauge$|^state-timeline$|^status-history$/.test(type);
}

function thresholdsOf(settings: Json, drawing: Drawing): object[] {
  const { mode, steps } = objectAt(settings, 'thresholds');
  const whole = settings['unit'] === 'percent' ? 100 : settings['unit'] === 'percentunit' ? 1 : undefined;
  const [min, max] = [numberIn(settings['min']) ?? 0, numberIn(settings['max']) ?? whole];
  if (!showsThresholds(settings, drawing)) return [];
  if (mode === 'percentage' && max === undefined) {
    drawing.note('Its thresholds are left out: they are percentages, and it has no maximum.');
    return [];
  }
  const scaled = (value: number) => (mode === 'percentage' ? min + (((max ?? 0) - min) * value) / 100 : value);
  const all = objectsIn(steps).map(({ value, color }) => ({ from: numberIn(value), color: textIn(color) || 'green' }));
  const levels = all.slice(1).flatMap(({ from, color }) => (from === undefined ? [] : { from: scaled(from), color }));
  // Grafana takes the first step for all lower values, whatever its own value is.
  return [...all.slice(0, 1).map(({ color }) => ({ color })), ...levels.sort((a, b) => a.from - b.from)];
}

function displayNameOf(written: string): string {
  const name = written.replace(/\$\{__field\.labels\[["'](\w+)["']\]\}/g, `\${__field.labels.$1}`);
  const rest = name.replace(/\$\{__(?:field\.labels\.\w+|(?:field|series)\.(?:name|displayName))\}/g, '');
  return /\$\{?__/.test(rest) ? lacks(`the display name "${written}"`) : name;
}

/** Returns only what `own` sets. @param all adds the settings of the panel to those of an override. */
function lookOf(own: Json, all: Json, drawing: Drawing): Record<string, unknown> {
  checkKnown(own, KNOWN, 'the field setting');
  if (objectAt(own, 'custom.cellOptions')['type'] === 'sparkline') lacks('charts in its cells');
  if (/log/.test(textIn(objectAt(own, 'custom.scaleDistribution')['type'])))
    drawing.note('Its axis is linear, not logarithmic.');
  if (own['fieldMinMax'] === true && drawing.type.endsWith('gauge') && numberIn(all['max']) === undefined)
    drawing.note('Its gauges share one scale.');
  if (isSet(objectAt(own, 'custom.footer')['reducers'])) drawing.note('The footer of the table is left out.');
  const has = (...ids: string[]) => ids.some((id) => own[id] !== undefined && own[id] !== null);
  const [decimals, noValue] = [numberIn(own['decimals']), textIn(all['noValue'])];
  const ofColor = ['thresholds', 'color', 'custom.thresholdsStyle', 'custom.cellOptions', 'custom.displayMode'];
  return {
    ...(has('unit') && { unit: unitFromGrafana(textIn(own['unit'])) }),
    ...{
      decimals: decimals === undefined ? decimals : clamp(decimals, 0, 20),
      min: numberIn(own['min']),
      max: numberIn(own['max']),
    },
    ...(has(...ofColor) && { thresholds: thresholdsOf(all, drawing) }),
    ...(has('mappings', 'noValue') && {
      mappings: [
        ...objectsIn(all['mappings']).flatMap(mappingsOf),
        ...(noValue === '' ? [] : [{ special: 'null', text: noValue }]),
      ],
    }),
    displayName: displayNameOf(textIn(own['displayName'])) || undefined,
  };
}

/** Returns null if it matches nothing. */
function matcherOf({ id, options }: Json, { type }: Drawing): object | null {
  const { mode, names } = objectAt(options);
  if (!isSet(options)) return null;
  if (id === 'byName') return { name: textIn(options) };
  if (id === 'byRegexp') return { regex: regexOf(options) };
  if (id === 'byFrameRefID') return { query: textIn(options) };
  if (id === 'byType' && options === 'number' && type !== 'table') return { regex: '' };
  if (id === 'byType' && options === 'time') return type === 'table' ? { regex: '^Time(?: \\d+)?$' } : null;
  if (id === 'byType' && (options === 'number' || options === 'string'))
    return { type: options === 'number' ? options : 'text' };
  if (id !== 'byNames') return lacks(`an override of the kind "${textIn(id)}"`);
  const any = `(?:${textsIn(names).map(escapeRegExp).join('|')})$`;
  return { regex: mode === 'exclude' ? `^(?!${any})` : `^${any}` };
}

function isMirrored(transform: unknown): boolean {
  return isSet(transform) && transform !== 'negative-Y'
    ? lacks(`the transform "${textIn(transform)}"`)
    : isSet(transform);
}

/** Returns the fields of the panel that follow from its `fieldConfig`. */
export function translateFields(config: Json, drawing: Drawing): Record<string, unknown> {
  const { custom, ...standard } = objectAt(config, 'defaults');
  const isChart = drawing.type === 'timeseries';
  const defaults: Json = {
    unit: '',
    ...standard,
    ...Object.fromEntries(Object.entries(objectAt(custom)).map(([id, value]) => [`custom.${id}`, value])),
  };
  // Each override may get a copy of the panel's settings.
  const { length } = objectsIn(config['overrides']);
  if (length * JSON.stringify(defaults).length > 4 * limits.dashboards.bytesMax)
    refuse(`has too many overrides: ${length}`);
  drawing.countCopies(defaults, length);
  const look = lookOf(defaults, defaults, drawing);
  const stackOf = (settings: Json) => {
    const { mode, group = 'A' } = objectAt(settings, 'custom.stacking');
    return isChart && (mode === 'normal' || mode === 'percent') ? { mode, group } : undefined;
  };
  const stack = stackOf(defaults);
  let main = stack;

  /** There is one stack above the axis and one below. A series of a further stack is drawn by itself. */
  function drawnOf(own: Json): Record<string, unknown> {
    const [other, { viz }] = [stackOf(own), objectAt(own, 'custom.hideFrom')];
    const color = objectAt(own, 'color');
    main ??= other;
    if (other !== undefined && other.mode !== (stack?.mode ?? 'normal')) lacks('stacks of shares beside other series');
    const mirrored = isChart && isMirrored(own['custom.transform']);
    const stacked = other !== undefined && (other.group === main?.group || mirrored);
    if (other !== undefined && !stacked && other.group !== false) drawing.note('Only its first stack is stacked.');
    return {
      hidden: own['custom.hidden'] ?? viz,
      color: (isChart && color['mode'] === 'fixed' && textIn(color['fixedColor']).slice(0, 50)) || undefined,
      mirrored: isChart && 'custom.transform' in own ? mirrored : undefined,
      ownAxis: (isChart && own['ownAxis']) || undefined,
      stacked: isChart && 'custom.stacking' in own ? stacked : undefined,
    };
  }

  const { hidden, mirrored } = drawnOf(defaults);
  const overrides = objectsIn(config['overrides']).flatMap(({ matcher, properties }) => {
    const own = Object.fromEntries(objectsIn(properties).map(({ id, value }) => [textIn(id), value]));
    const changes = { ...lookOf(own, { ...defaults, ...own }, drawing), ...drawnOf(own) };
    if (isSameJson(changes['thresholds'], look['thresholds'] ?? [])) delete changes['thresholds'];
    if (changes['hidden'] === false && hidden !== true) delete changes['hidden'];
    const matches = Object.values(changes).some((value) => value !== undefined)
      ? matcherOf(objectAt(matcher), drawing)
      : null;
    return matches === null ? [] : { ...matches, ...changes };
  });
  const ofAll = hidden === true || mirrored === true ? [{ regex: '', hidden: hidden || undefined, mirrored }] : [];
  return {
    ...look,
    ...(stack && { kind: 'stack', shares: stack.mode === 'percent' }),
    overrides: [...ofAll, ...overrides],
  };
}
