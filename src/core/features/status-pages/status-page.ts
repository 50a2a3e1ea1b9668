// The documents of a status page (docs/status-page.md). Its notes are a document of their own, because operators write them, and files do not have them.
import { checkFields, textOf } from '../../base/fields.ts';
import { checkName } from '../../base/check-name.ts';
import { documentKind, type StoredKind } from '../control/document-kind.ts';
import { invalidArgument } from '../../base/errors.ts';
import type { Millis } from '../../base/ids.ts';
import { isObject } from '../../base/is-object.ts';
import { limits } from '../../base/limits.ts';
import { migratePublicNames } from '../../migrations/status-pages.ts';

export interface StatusPage {
  readonly title: string;
  /** The names of the checks by their public names. */
  readonly checks: Readonly<Record<string, string>>;
}

export interface Note {
  readonly id: string;
  readonly kind: 'incident' | 'maintenance';
  readonly text: string;
  readonly startMs: Millis;
  readonly endMs: Millis | null;
}

const { checksMax, nameLengthMax } = limits.statusPages;

/** @throws VedetteError INVALID_ARGUMENT */
export function checkText(text: string, max: number, field: string, what = field): string {
  if (text.trim() !== '' && text.length <= max) return text;
  throw invalidArgument(
    field,
    `${what} ${text.length > max ? `has ${text.length} characters` : 'is empty'}; write 1 to ${max} characters`,
  );
}

function parsePage(name: string, written: unknown): StatusPage {
  const json = checkFields(written, ['title', 'checks'], 'status page');
  const title = checkText(textOf(json, 'title', checkName(name)), nameLengthMax, 'title');
  const given = isObject(json['checks']) ? json['checks'] : {};
  const names = Object.keys(given);
  if (!isObject(json['checks']) || names.length > checksMax)
    throw invalidArgument(
      'checks',
      `checks must have up to ${checksMax} public names, each with its check, such as {"Web shop": "shop"}`,
    );
  const checks = names.map((shown) => [
    checkText(shown, nameLengthMax, 'checks', 'a public name'),
    checkName(textOf(given, shown), `checks.${shown}`),
  ]);
  return { title, checks: Object.fromEntries(checks) };
}

/** `typedNames` says that the author has chosen each public name, so that an address in one is meant. */
function readPage(name: string, stored: unknown): StatusPage {
  const { typedNames, ...written } = isObject(stored) ? stored : {};
  const page = parsePage(name, written);
  return typedNames === true ? page : { ...page, checks: migratePublicNames(page.checks) };
}

export const statusPageKind = documentKind({
  name: 'status page',
  plural: 'status-pages',
  path: '/api/v1/status-pages',
  onlyAnswered: ['states', 'notes', 'createdMs'],
  read: readPage,
  stored: (page) => ({ ...page, typedNames: true }),
  parse: parsePage,
  shown: (page) => page,
  quota: limits.statusPages,
  keepsVersion: true,
});

export const notesKind: StoredKind<readonly Note[]> = {
  name: 'status notes',
  read(_, stored) {
    if (Array.isArray(stored)) return stored as Note[];
    throw invalidArgument('notes', 'the notes are no list');
  },
};
