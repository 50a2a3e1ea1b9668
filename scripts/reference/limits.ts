// docs/reference/limits.md
import { readdirSync } from 'node:fs';
import { configKeys } from '../../src/actors/cluster/control/cluster-config.ts';
import { isObject } from '../../src/core/base/is-object.ts';
import { limits } from '../../src/core/base/limits.ts';
import { durationText, sizeText } from '../../src/core/base/text/units.ts';
import { commentsIn } from './comments.ts';
import { code, page, prose, table } from './markdown.ts';
import { USER_LIMITS } from './user-limits.ts';

/** The name gives the unit. */
function valueText(name: string, value: unknown): string {
  if (typeof value !== 'number') return code(JSON.stringify(value));
  if (/(?:^ms|Ms)(?![a-z])/.test(name)) return durationText(value);
  if (/bytes(?!PerS)/i.test(name) && value % 1024 === 0) return sizeText(value);
  return value.toLocaleString('en-US');
}

function fieldsOf(value: unknown, path: readonly string[]): { path: readonly string[]; value: unknown }[] {
  const inner = isObject(value) ? Object.entries(value) : [];
  return [{ path, value }, ...inner.flatMap(([key, field]) => fieldsOf(field, [...path, key]))];
}

interface Row {
  readonly values: Map<string, unknown>;
  readonly meaning: string[];
}

/** A comment also describes the fields after it that have none. */
function rowsOf(group: string, values: unknown, comments: ReadonlyMap<string, string>): Row[] {
  const rows: Row[] = [];
  let depth = 0;
  for (const { path, value } of fieldsOf(values, [group]).slice(1)) {
    const name = path.join('.');
    const comment = comments.get(name);
    const last = rows.at(-1);
    const isNew = last === undefined || path.length < depth || (comment !== undefined && last.values.size > 0);
    const row: Row = isNew ? { values: new Map(), meaning: [] } : last;
    if (isNew) rows.push(row);
    if (isNew || comment !== undefined) depth = path.length;
    if (comment !== undefined) row.meaning.push(prose(comment));
    if (!isObject(value)) row.values.set(name, value);
  }
  return rows;
}

function cellsOf(name: string, rows: readonly Row[]): string[] {
  const row = rows.find(({ values }) => values.has(name));
  if (row === undefined) throw new Error(`scripts/reference/user-limits.ts names ${name}, but there is no such limit`);
  const values = [...row.values].map(([key, value]) => `${code(key)} ${valueText(key, value).replace(' ', '&nbsp;')}`);
  return [values.join('<br>'), row.meaning.join(' ')];
}

const namesIn = (groups: Readonly<Record<string, string>>): string[] =>
  Object.entries(groups).flatMap(([group, names]) => names.split(/\s+/).map((name) => `${group}.${name}`));

export function limitsPage(): string {
  const files = readdirSync('src/core/base/limits').map((name) => `src/core/base/limits/${name}`);
  const comments = new Map(files.flatMap((file) => [...commentsIn(file)]));
  const rows = Object.entries(limits).flatMap(([group, values]) => rowsOf(group, values, comments));
  const headings = ['Settings', ...Object.keys(USER_LIMITS)];
  const settings = configKeys.map(({ key, min, max, defaultValue, description }) => [
    code(key),
    ...[min, max, defaultValue].map(String),
    prose(description),
  ]);
  return page(
    'Limits',
    'scripts/reference/user-limits.ts, src/core/base/limits and src/actors/cluster/control/cluster-config.ts',
    [
      'This page lists the limits that you can set or run into. You can change the [settings](#settings) and some [flags](flags.md). The other limits are fixed, and their names are those in the source code.',
      'The size of a regular expression is counted in the instructions to which it compiles.',
      headings.map((heading) => `[${heading}](#${heading.toLowerCase().replaceAll(' ', '-')})`).join(' · '),
      '## Settings',
      '`vedette cluster config set KEY=NUMBER` [changes them](../operations.md#changing-the-configuration) for the whole cluster.',
      table(['key', 'from', 'to', 'default', 'meaning'], settings),
      ...Object.entries(USER_LIMITS).flatMap(([heading, groups]) => [
        `## ${heading}`,
        table(
          ['limit', 'meaning'],
          namesIn(groups).map((name) => cellsOf(name, rows)),
        ),
      ]),
    ],
  );
}
