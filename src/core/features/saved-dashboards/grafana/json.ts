// Reads Grafana's JSON, in which any field may be missing or of another type.
import { invalidArgument } from '../../../base/errors.ts';
import { isObject } from '../../../base/is-object.ts';
import { fieldOf, type Json, objectOf, objectsIn, textOf } from '../../../base/text/loose-json.ts';
import { readPattern } from '../patterns.ts';

export { type Json, objectsIn };

/** Tells of something that looks different here. The panel is still drawn. */
export type Note = (text: string) => void;

/** Follows a path of fields. Returns an empty object if there is none at its end. */
export const objectAt = (value: unknown, ...path: string[]): Json => objectOf(fieldOf(value, ...path));

/** Grafana writes false for a text that is not set, such as `refresh`. */
export const textIn = (value: unknown): string => (typeof value === 'boolean' ? '' : textOf(value));
export const textsIn = (value: unknown): string[] =>
  value === undefined || value === null ? [] : [value].flat().map(textIn);

export function numberIn(value: unknown): number | undefined {
  const number = textIn(value).trim() === '' ? Number.NaN : Number(value);
  return Number.isFinite(number) ? number : undefined;
}

/** False for the values with which Grafana saves a setting that is off. */
export const isSet = (value: unknown): boolean =>
  typeof value === 'object' && value !== null ? Object.keys(value).length > 0 : Boolean(value);

export const words = (list: string): ReadonlySet<string> => new Set(list.trim().split(/\s+/));
export const clamp = (value: number, low: number, high: number): number =>
  Math.min(high, Math.max(low, Math.round(value)));

export function shortened(text: string, lengthMax: number): string {
  const characters = Array.from(text.slice(0, 2 * lengthMax + 1).trim());
  return characters.length > lengthMax ? `${characters.slice(0, lengthMax - 1).join('')}…` : characters.join('');
}

/** Gives up the panel or the variable that is being translated. @param reason goes on from "It", as in "asks Loki". */
export function refuse(reason: string): never {
  throw invalidArgument('panels', reason);
}

export const lacks = (what: string): never => refuse(`uses ${shortened(what, 200)}, which vedette does not have`);

/** Refuses each setting that is on, unless it is translated or known to change only the looks. */
export function checkKnown(settings: Json, known: ReadonlySet<string>, what: string): void {
  for (const [name, value] of Object.entries(settings))
    if (isSet(value) && !known.has(name)) lacks(`${what} "${name}"`);
}

/** An escape, a class, the name of a group, a variable, or a letter. */
const CASED = /\\(?:x\w\w|u\w{4}|.)|\[(?:\\.|[^\]\\])*\]?|\(\?<\w+>|\$\{?\w+|[a-z]/gi;

function inBothCases(part: string): string {
  if (part.length === 1) return `[${part.toLowerCase()}${part.toUpperCase()}]`;
  return part.startsWith('[') && /[a-z]/i.test(part.replace(/\\./g, ''))
    ? lacks('a class of letters with the flag i')
    : part;
}

/** A pattern of a panel in our model always searches, and has no flags. */
export function regexOf(written: unknown): string {
  const { source, flags } = readPattern(textIn(written));
  return flags.includes('i') ? source.replace(CASED, inBothCases) : source;
}

/** Grafana's API wraps a dashboard in `dashboard`, and its resources have it in `spec`. */
export const unwrapped = (content: unknown): Json => {
  const { dashboard, spec, apiVersion } = objectAt(content);
  return objectAt(isObject(dashboard) ? dashboard : /grafana/.test(textIn(apiVersion)) ? spec : content);
};

/** Our own dashboards have none of these fields. */
export function isOfGrafana(content: unknown): boolean {
  const json = unwrapped(content);
  if (json !== content) return isSet(json);
  const marks = ['schemaVersion', 'templating', '__inputs', 'uid', 'rows', 'time', 'elements'];
  return (
    marks.some((field) => field in json) ||
    objectsIn(json['panels']).some((panel) => 'targets' in panel || 'gridPos' in panel)
  );
}
