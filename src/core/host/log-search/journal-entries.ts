// What a search asks `journalctl`, and the lines in its answer. The arguments only save work: the reader tests each line again.
import { containerOfEntry } from '../containers/claimed-name.ts';
import type { Millis } from '../../base/ids.ts';
import { isObject } from '../../base/is-object.ts';
import { textOf } from '../log-lines/journal.ts';
import { KERNEL } from '../log-lines/lines.ts';
import type { FoundLine } from './lines.ts';
import { INFO } from './priorities.ts';

/** Both ends count. The end may be infinite. */
export interface Range {
  readonly fromMs: Millis;
  readonly toMs: Millis;
}

/** The fields that name a line's unit, each with the writer that it is believed from. They are those of `journalctl --unit`. */
const UNIT_FIELDS = [
  { field: 'UNIT', writer: ['_PID', '1'] },
  { field: 'COREDUMP_UNIT', writer: ['_UID', '0'] },
  { field: 'OBJECT_SYSTEMD_UNIT', writer: ['_UID', '0'] },
  { field: '_SYSTEMD_UNIT', writer: null },
] as const;
export const UNIT_NAME_FIELDS: readonly string[] = UNIT_FIELDS.map(({ field }) => field);
export const CONTAINER_FIELD = 'CONTAINER_NAME';
const FIELDS = [
  'MESSAGE',
  'PRIORITY',
  '_PID',
  '_UID',
  '_TRANSPORT',
  'CONTAINER_ID',
  CONTAINER_FIELD,
  ...UNIT_NAME_FIELDS,
];

const NEWEST_FIRST = ['--all', '--reverse', '--output=json', `--output-fields=${FIELDS.join()}`];

/** Only entries of the writers who are believed count, so that others cannot push a container's lines out. */
export const lastEntriesArguments = (containerId: string, lines: number, ownUid: number): string[] => [
  ...NEWEST_FIRST,
  `--lines=${lines}`,
  `CONTAINER_ID_FULL=${containerId}`,
  '_UID=0',
  `_UID=${ownUid}`,
];

export function searchArguments({ fromMs, toMs }: Range, priority: number): string[] {
  return [
    ...NEWEST_FIRST,
    `--since=@${Math.floor(fromMs / 1000)}`,
    ...(Number.isFinite(toMs) ? [`--until=@${((toMs + 1) / 1000).toFixed(3)}`] : []),
    // The flag would drop the entries without a priority, which count as `info`.
    ...(priority < INFO ? [`--priority=${priority}`] : []),
  ];
}

/** Finds the entries that have the text's words in their order. Colours may lie between them, and PCRE knows only the case of ASCII here. */
export function grepArguments(text: string): string[] {
  const words = text.match(/[a-z0-9]+/gi) ?? [];
  const pattern = words.map((word) => `(?>.*?${word})`).join('');
  return words.length === 0 ? [] : ['--case-sensitive=false', `--grep=(?s)^${pattern}`];
}

/** Matches of one field are alternatives, and so are the groups between `+`. */
export function sourceMatches(units: readonly string[], containers: readonly string[]): string[] {
  const ofUnits = UNIT_FIELDS.map(({ field, writer }) => [
    ...units.map((unit) => `${field}=${unit}`),
    ...(writer === null || units.length === 0 ? [] : [writer.join('=')]),
  ]);
  const groups = [
    ...ofUnits,
    units.includes(KERNEL) ? ['_TRANSPORT=kernel'] : [],
    containers.map((name) => `${CONTAINER_FIELD}=${name}`),
  ];
  return groups.flatMap((group) => (group.length === 0 ? [] : ['+', ...group])).slice(1);
}

export interface Entry extends FoundLine {
  /** The start of the container's id. */
  readonly containerId: string;
}

function unitOf(entry: Readonly<Record<string, unknown>>): string {
  if (entry['_TRANSPORT'] === 'kernel') return KERNEL;
  const named = UNIT_FIELDS.find(({ field, writer }) => field in entry && (!writer || entry[writer[0]] === writer[1]));
  return named === undefined ? '' : textOf(entry[named.field]);
}

/** The text is as it was written. A line that an engine passes on belongs to its container, and not to the engine's unit. */
export function parseEntry(json: string, ownUid = 0): Entry | null {
  try {
    const entry: unknown = JSON.parse(json);
    if (!isObject(entry)) return null;
    const container = containerOfEntry(textOf(entry[CONTAINER_FIELD]), textOf(entry['_UID']), ownUid);
    const priority = textOf(entry['PRIORITY']);
    return {
      atMs: Math.floor(Number(entry['__REALTIME_TIMESTAMP']) / 1000) || 0,
      unit: container === '' ? unitOf(entry) : '',
      container,
      containerId: textOf(entry['CONTAINER_ID']),
      priority: /^[0-7]$/.test(priority) ? Number(priority) : INFO,
      text: textOf(entry['MESSAGE']),
    };
  } catch {
    return null;
  }
}
