// Named JSON documents in the state of the control group, such as alert rules. Each has a version. A change names the version that was read, so
// nobody overwrites an unseen change.
import { cached } from '../cached.ts';
import { type ControlResult, doneResult, refusedResult } from './control-sessions.ts';
import type { LogIndex } from '../ids.ts';
import { limits } from '../limits.ts';
import type { vedette } from '../proto.ts';

/** A `position` says up to which entry a shard's rows were sent by remote write. */
export type DocumentKind = 'rule' | 'silence' | 'receiver' | 'token' | 'position' | 'recording rule';

export interface Document {
  readonly kind: string;
  readonly name: string;
  /** The index of the entry that last changed it. */
  readonly version: number;
  /** JSON. */
  readonly body: string;
}

export interface Documents {
  get(kind: DocumentKind, name: string): Document | undefined;
  /** All documents of a kind, sorted by name. It returns the same array until one of them changes. */
  all(kind: DocumentKind): readonly Document[];
  /** Stores a document, or deletes it if the body is empty. Version 0 stands for no document. The result has the new version. */
  change(index: LogIndex, changed: vedette.v1.IDocumentChanged, hasNewLimits?: boolean): ControlResult;
  encode(): readonly Document[];
}

export function createDocuments(saved: readonly vedette.v1.IDocument[] = []): Documents {
  const documents = new Map<string, Document>();
  const lists = new Map<string, readonly Document[]>();
  const keyOf = (kind: string, name: string): string => `${kind}/${name}`;
  for (const { kind, name, version, body } of saved) {
    const document = { kind: kind ?? '', name: name ?? '', version: version ?? 0, body: body ?? '' };
    documents.set(keyOf(document.kind, document.name), document);
  }

  return {
    get: (kind, name) => documents.get(keyOf(kind, name)),
    all: (ofKind) =>
      cached(lists, ofKind, () =>
        [...documents.values()].filter(({ kind }) => kind === ofKind).sort((a, b) => (a.name < b.name ? -1 : 1)),
      ),
    change(index, changed, hasNewLimits = false) {
      const { max, lengthMax } = hasNewLimits ? limits.control.documents : limits.control.formerDocuments;
      const { kind, name, version, body } = { kind: '', name: '', version: 0, body: '', ...changed };
      const key = keyOf(kind ?? '', name ?? '');
      const currentVersion = documents.get(key)?.version ?? 0;
      const subject = `the ${kind} ${JSON.stringify(name)}`;
      if (currentVersion !== (version ?? 0)) {
        const now = currentVersion === 0 ? 'there is none' : `it is at version ${currentVersion}, not ${version}`;
        return refusedResult('ABORTED', `${subject} has changed meanwhile: ${now}`, 'version', currentVersion);
      }
      lists.delete(kind ?? '');
      if (!body) {
        documents.delete(key);
        return doneResult();
      }
      if (body.length > lengthMax)
        return refusedResult('INVALID_ARGUMENT', `${subject} is too long: at most ${lengthMax} characters`);
      if (currentVersion === 0 && documents.size >= max)
        return refusedResult(
          'RESOURCE_EXHAUSTED',
          `there are ${max} rules, silences, receivers and tokens: delete some`,
        );
      documents.set(key, { kind: kind ?? '', name: name ?? '', version: index, body });
      return doneResult(index);
    },
    encode: () => [...documents.values()],
  };
}
