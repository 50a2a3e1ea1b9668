// Reads, stores and exports the documents of any kind (core/features/control/document-kind.ts) through the brokers.
import { isDeepStrictEqual } from 'node:util';
import { contentOf, type Fields, type ServedKind } from '../../../core/features/control/document-kind.ts';
import { unavailable, VedetteError } from '../../../core/base/errors.ts';
import type { AskBrokers } from '../../base/api/table/json.ts';

type Kind = ServedKind<unknown>;
/** The answer to a change has no `complete`. */
type Answer = Fields & { readonly complete?: boolean; readonly incompleteReason?: string };

/** Calls a route of a kind: that of one document, or without a name, that of the list. */
export function askAbout(ask: AskBrokers, kind: Kind, method: string, name?: string, body?: unknown): Promise<Answer> {
  const { path, key = 'name' } = kind;
  const route = `${method} ${path}${name === undefined ? '' : `/{${key}}`}`;
  return (ask as (route: string, call: object) => Promise<Answer>)(route, { params: { [key]: name }, body });
}

export interface StoredList {
  readonly answer: Answer;
  readonly items: ReadonlyMap<string, Fields>;
}

export async function readList(ask: AskBrokers, kind: Kind): Promise<StoredList> {
  const answer = await askAbout(ask, kind, 'GET');
  const items = answer[kind.plural] as readonly Fields[];
  return { answer, items: new Map(items.map((item) => [String(item[kind.key ?? 'name']), item])) };
}

/** Returns the documents of a list, as a file has them. @param fieldsIn finds the document in an item. */
export const contentsOf = (kind: Kind, { items }: StoredList, fieldsIn = (item: Fields): Fields => item) =>
  new Map([...items].map(([name, item]) => [name, contentOf(kind, fieldsIn(item))]));

/** Refuses an answer that may be old. @param outcome what follows from that, such as `nothing is exported`. */
export function checkCurrent<Given extends Answer>(answer: Given, outcome: string): Given {
  if (answer.complete === false) throw unavailable(`${outcome}: ${answer.incompleteReason}`);
  return answer;
}

export interface Outcome {
  readonly outcome: 'stored' | 'stored already';
  readonly warnings: readonly string[];
  /** The answer of the brokers, if the document was sent. */
  readonly answer?: Fields;
}

/** After such an error, the brokers may still make the change. */
export const leavesOutcomeOpen = ({ code }: VedetteError): boolean =>
  ['UNAVAILABLE', 'DEADLINE_EXCEEDED', 'INTERNAL'].includes(code);

/** @param before the stored document, as a file has it. It counts only if the list is known to be current. */
export async function storeDocument(
  ask: AskBrokers,
  kind: Kind,
  list: StoredList,
  { name, body, before }: { readonly name: string; readonly body: unknown; readonly before: unknown },
): Promise<Outcome> {
  if (list.answer.complete === true && isDeepStrictEqual(body, before))
    return { outcome: 'stored already', warnings: [] };
  const answer = await askAbout(ask, kind, 'PUT', name, body).catch((error: unknown) => {
    if (!(error instanceof VedetteError)) throw error;
    const verdict = leavesOutcomeOpen(error) ? 'may not be stored' : 'is not stored';
    throw new VedetteError(error.code, `${name} ${verdict}: ${error.message}`, { cause: error });
  });
  const { version, warnings = [] } = answer;
  // Answers hide secrets, so only the brokers can tell that those have not changed. Some kinds keep their version then.
  const isSame = version !== undefined && version === list.items.get(name)?.['version'];
  return { outcome: isSame ? 'stored already' : 'stored', warnings: warnings as readonly string[], answer };
}

export const warningsAbout = (name: string, warnings: readonly string[]): string[] =>
  warnings.map((warning) => `warning: ${name}: ${warning}`);
