// Reads what a plugin of Nagios prints.
//
//   first line | figures
//   more text
//   more text | figures
//   figures                     a figure is 'label'=value[unit];[warning];[critical];[min];[max]
import { limits } from '../../base/limits.ts';
import { plainText } from '../log-lines/lines.ts';

/** The ends of a threshold. A plugin complains `below` or `above` them, or `from` one `to` the other. */
export type Bounds = Readonly<Partial<Record<'below' | 'above' | 'from' | 'to', number>>>;

/** Its numbers are in base units. One that is missing is not finite. */
export interface Figure {
  readonly label: string;
  readonly value: number;
  readonly unit: string;
  readonly warning: Bounds;
  readonly critical: Bounds;
  readonly min: number;
  readonly max: number;
}

export interface PluginOutput {
  /** The text before the figures. */
  readonly lines: readonly string[];
  readonly figures: readonly Figure[];
  /** The pieces of the performance data that are no figures. */
  readonly unread: readonly string[];
}

const { labelLengthMax } = limits.scripts;

/** Plugins mean 1,024 by K, with or without the i. */
const SIZES = ['K', 'M', 'G', 'T', 'P'].flatMap((prefix, at) =>
  [`${prefix}B`, `${prefix}iB`].map((name) => [name, ['bytes', 1024 ** (at + 1)]] as const),
);
const UNITS = new Map<string, readonly [unit: string, factor: number]>([
  ['s', ['seconds', 1]],
  ['ms', ['seconds', 1e-3]],
  ['us', ['seconds', 1e-6]],
  ['µs', ['seconds', 1e-6]],
  ['ns', ['seconds', 1e-9]],
  ['%', ['ratio', 0.01]],
  ['c', ['counter', 1]],
  ['B', ['bytes', 1]],
  ['kB', ['bytes', 1024]],
  ...SIZES,
]);

/** Many scripts forget the quotes around a label with spaces, and some put no space between their figures. */
const FIGURE = new RegExp(
  String.raw`(?:'((?:[^']|''){1,${labelLengthMax}})'|"([^"]{1,${labelLengthMax}})"|([^=]{1,${labelLengthMax}}))=(\S*?)(?:[;,|](?=[^\s;,|=]{1,${labelLengthMax}}=)|\s+|$)|\S+\s*`,
  'g',
);
/** A plugin prints a decimal comma if its locale has one. */
const QUANTITY = /^([-+]?(?:\d+(?:[.,]\d*)?|[.,]\d+)(?:e[-+]?\d+)?)((?:[^\d.,:-][^:]{0,19})?)$/i;
const FIELD_LENGTH_MAX = 100;

/** A threshold may repeat the unit, or have its own. Returns NaN for anything else than a number. */
function numberIn(text: string, usual: number): number {
  const [, digits = 'NaN', unit = ''] = QUANTITY.exec(text) ?? [];
  const factor = UNITS.get(unit)?.[1] ?? usual;
  const number = Number(digits.replace(',', '.'));
  // 0.07 times 0.001 is not 0.00007.
  return factor < 1 ? Number((number * factor).toPrecision(15)) : number * factor;
}

/** `10` allows 0 to 10, `10:` and `~:10` have one end, and `@10:20` forbids its inside. */
function boundsOf(text: string, factor: number): Bounds {
  if (text === '') return {};
  const [first = '', second] = text.replace(/^@/, '').split(':');
  const low = second === undefined || first === '' ? 0 : numberIn(first, factor);
  const high = numberIn(second ?? first, factor);
  if (second === undefined && Number.isNaN(high)) return {};
  if (text.startsWith('@')) return { from: low, to: high };
  // The implied 0 would only clutter a chart.
  return second === undefined ? { above: high } : { below: low, above: high };
}

function figureOf(label: string, text: string): Figure | null {
  // Some scripts put commas between their figures.
  const fields = text.replace(/,$/, '').split(';', 5);
  if (label === '' || fields.some((field) => field.length > FIELD_LENGTH_MAX)) return null;
  const [value = '', warning = '', critical = '', min = '', max = ''] = fields;
  const written = value === 'U' ? '' : QUANTITY.exec(value)?.[2];
  if (written === undefined) return null;
  const [unit, factor] = UNITS.get(written) ?? [plainText(written), 1];
  return {
    label,
    value: numberIn(value, factor),
    unit,
    warning: boundsOf(warning, factor),
    critical: boundsOf(critical, factor),
    min: numberIn(min, factor),
    max: numberIn(max, factor),
  };
}

const afterBar = (text: string): string => (text.includes('|') ? text.slice(text.indexOf('|') + 1) : '');

export function parsePluginOutput(output: string): PluginOutput {
  const [first = '', ...others] = output.trimStart().split('\n');
  const figures = new Map<string, Figure>();
  const unread: string[] = [];
  for (const line of [afterBar(first), ...afterBar(others.join('\n')).split('\n')])
    for (const [whole, single, double, bare, text = ''] of line.trim().matchAll(FIGURE)) {
      const label = plainText(single?.replaceAll("''", "'") ?? double ?? bare ?? '', labelLengthMax).trim();
      const figure = figures.has(label) ? null : figureOf(label, text);
      if (figure === null) unread.push(whole.trim());
      else figures.set(label, figure);
    }
  const lines = [first, others.join('\n')].flatMap((part) => part.replace(/\|.*/s, '').split('\n'));
  return { lines, figures: [...figures.values()], unread };
}
