// docs/reference/limits.md
import { readdirSync } from 'node:fs';
import { configKeys } from '../../src/actors/cluster/control/cluster-config.ts';
import { isObject } from '../../src/core/base/is-object.ts';
import { limits } from '../../src/core/base/limits.ts';
import { durationText, sizeText } from '../../src/core/base/text/units.ts';
import { commentsIn } from './comments.ts';
import { code, page, prose, table } from './markdown.ts';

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
  readonly values: string[];
  readonly meaning: string[];
}

/** A comment also describes the fields after it that have none. */
function rowsOf(section: string, values: unknown, comments: ReadonlyMap<string, string>): string[][] {
  const rows: Row[] = [];
  let depth = 0;
  for (const { path, value } of fieldsOf(values, []).slice(1)) {
    const name = path.join('.');
    const comment = comments.get(`${section}.${name}`);
    const last = rows.at(-1);
    const isNew = last === undefined || path.length < depth || (comment !== undefined && last.values.length > 0);
    const row = isNew ? { values: [], meaning: [] } : last;
    if (isNew) rows.push(row);
    if (isNew || comment !== undefined) depth = path.length;
    if (comment !== undefined) row.meaning.push(prose(comment));
    if (!isObject(value)) row.values.push(`${code(name)} ${valueText(name, value).replace(' ', '&nbsp;')}`);
  }
  return rows.map(({ values, meaning }) => [values.join('<br>'), meaning.join(' ')]);
}

export function limitsPage(): string {
  const files = readdirSync('src/core/base/limits').map((name) => `src/core/base/limits/${name}`);
  const comments = new Map(files.flatMap((file) => [...commentsIn(file)]));
  const sections = Object.entries(limits).sort(([a], [b]) => (a < b ? -1 : 1));
  const settings = configKeys.map(({ key, min, max, defaultValue, description }) => [
    code(key),
    ...[min, max, defaultValue].map(String),
    prose(description),
  ]);
  return page('Limits', 'src/core/base/limits and src/actors/cluster/control/cluster-config.ts', [
    'These are the sizes, counts and timeouts of the program. Only the [settings](#settings) and some [flags](flags.md) change them.',
    sections.map(([name]) => `[${name}](#${name.toLowerCase()})`).join(' · '),
    '## Settings',
    '`vedette cluster config set KEY=NUMBER` [changes them](../operations.md#changing-the-configuration) for the whole cluster.',
    table(['key', 'from', 'to', 'default', 'meaning'], settings),
    ...sections.flatMap(([name, values]) => [
      `## ${name}`,
      prose(comments.get(name) ?? ''),
      table(['limit', 'meaning'], rowsOf(name, values, comments)),
    ]),
  ]);
}
