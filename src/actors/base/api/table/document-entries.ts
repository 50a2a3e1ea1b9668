// The entries for the four routes of a kind of document (control/document-routes.ts).
import type { SchemaName } from './json.ts';

const read = { at: 'forwarded', access: 'viewer' } as const;
type Change = { readonly at: 'forwarded'; readonly access: 'operator' | 'admin' | 'rules' };

interface Schemas {
  readonly list: SchemaName;
  readonly one: SchemaName;
  readonly body: SchemaName;
  readonly saved: SchemaName;
}

type Named<Key extends string> = { readonly summary: string; readonly params: Readonly<Record<Key, string>> };

type DocumentEntries<Path extends string, Key extends 'name' | 'id', Of extends Schemas> = Record<
  `GET ${Path}`,
  typeof read & { readonly summary: string; readonly answer: Of['list'] }
> &
  Record<`GET ${Path}/{${Key}}`, typeof read & Named<Key> & { readonly answer: Of['one'] }> &
  Record<
    `PUT ${Path}/{${Key}}`,
    Change & Named<Key> & { readonly isParsedByHandler: true; readonly body: Of['body']; readonly answer: Of['saved'] }
  > &
  Record<`DELETE ${Path}/{${Key}}`, Change & Named<Key> & { readonly answer: `Deleted${Capitalize<Key>}` }>;

/** @param path that of one document. @param noun the singular with its article, such as `a check`. @param more adds to the summaries, or lets operators make changes. */
export function documentEntries<Path extends string, Key extends 'name' | 'id', const Of extends Schemas>(
  path: `${Path}/{${Key}}`,
  noun: string,
  { list, one, body, saved }: Of,
  more: { readonly list?: string; readonly delete?: string; readonly access?: 'operator' | 'rules' } = {},
): DocumentEntries<Path, Key, Of> {
  const [bare, key] = [noun.replace(/^an? /, ''), path.endsWith('{id}') ? 'id' : 'name'];
  const change: Change = { at: 'forwarded', access: more.access ?? 'admin' };
  const params = { [key]: `The ${key} of the ${bare}.` };
  return {
    [`GET ${path.replace(/\/[^/]+$/, '')}`]: {
      summary: `Lists the ${bare}s${more.list ?? ''}.`,
      ...read,
      answer: list,
    },
    [`GET ${path}`]: { summary: `Returns ${noun}.`, ...read, params, answer: one },
    [`PUT ${path}`]: { summary: `Saves ${noun}.`, ...change, params, isParsedByHandler: true, body, answer: saved },
    [`DELETE ${path}`]: {
      summary: `Deletes ${noun}${more.delete ?? ''}.`,
      ...{ ...change, params, answer: key === 'id' ? 'DeletedId' : 'DeletedName' },
    },
  } as DocumentEntries<Path, Key, Of>;
}
