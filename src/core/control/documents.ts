// Named JSON documents in the state of the control group, such as alert rules. Each has a version. A change names the version that was read, so
// nobody overwrites an unseen change. Dashboards and annotations have quotas of their own, so they never take the room of rules or tokens.
import { cached } from '../cached.ts';
import { type ControlResult, doneResult, refusedResult } from './control-sessions.ts';
import type { LogIndex } from '../ids.ts';
import { limits } from '../limits.ts';
import type { vedette } from '../proto.ts';
import { sizeText } from '../units.ts';

/** A `position` says up to which entry a shard's rows were sent by remote write. A `ping` is the last call of a job. */
export type DocumentKind =
  | 'rule'
  | 'silence'
  | 'receiver'
  | 'token'
  | 'position'
  | 'recording rule'
  | 'check'
  | 'ping'
  | 'dashboard'
  | 'annotation';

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

interface Quota {
  readonly max: number;
  /** The characters of all bodies together. */
  readonly lengthMax: number;
  /** If true, the documents with the lowest names are deleted to make room. Otherwise a change is refused. */
  readonly evicts: boolean;
}

/** Release 0.1.0 has no quotas, so these kinds need the feature `alerts`. */
const quotaOf = (kind: string): Quota | null =>
  kind === 'dashboard'
    ? { ...limits.dashboards.stored, evicts: false }
    : kind === 'annotation'
      ? { ...limits.annotations.stored, evicts: true }
      : null;

export function createDocuments(saved: readonly vedette.v1.IDocument[] = []): Documents {
  const documents = new Map<string, Document>();
  const lists = new Map<string, readonly Document[]>();
  const usages = new Map<string, { count: number; length: number }>();
  const keyOf = (kind: string, name: string): string => `${kind}/${name}`;
  /** The kinds without a quota are counted together. */
  const usageOf = (kind: string) => cached(usages, quotaOf(kind) === null ? '' : kind, () => ({ count: 0, length: 0 }));
  const all = (ofKind: string): readonly Document[] =>
    cached(lists, ofKind, () =>
      [...documents.values()].filter(({ kind }) => kind === ofKind).sort((a, b) => (a.name < b.name ? -1 : 1)),
    );

  /** An empty body deletes the document. */
  function store(document: Document): void {
    const { kind, name, body } = document;
    const [key, usage] = [keyOf(kind, name), usageOf(kind)];
    const before = documents.get(key)?.body ?? '';
    usage.count += Number(body !== '') - Number(before !== '');
    usage.length += body.length - before.length;
    lists.delete(kind);
    if (body === '') documents.delete(key);
    else documents.set(key, document);
  }

  /** Returns false, and deletes nothing, if the document cannot be stored within its quota. */
  function makeRoom({ kind, name, body }: Document, { max, lengthMax, evicts }: Quota): boolean {
    const before = documents.get(keyOf(kind, name));
    let count = usageOf(kind).count + Number(before === undefined);
    let length = usageOf(kind).length + body.length - (before?.body.length ?? 0);
    const evicted: Document[] = [];
    while (count > max || length > lengthMax) {
      const lowest = evicts ? all(kind)[evicted.length] : undefined;
      if (lowest === undefined || lowest.name >= name) return false;
      evicted.push(lowest);
      [count, length] = [count - 1, length - lowest.body.length];
    }
    for (const document of evicted) store({ ...document, body: '' });
    return true;
  }

  for (const document of saved) store(documentOf(document));

  return {
    get: (kind, name) => documents.get(keyOf(kind, name)),
    all,
    change(index, changed, hasNewLimits = false) {
      const { max, lengthMax } = hasNewLimits ? limits.control.documents : limits.control.formerDocuments;
      const document = documentOf(changed);
      const { kind, name, version, body } = document;
      const currentVersion = documents.get(keyOf(kind, name))?.version ?? 0;
      const subject = `the ${kind} ${JSON.stringify(name)}`;
      if (currentVersion !== version) {
        const now = currentVersion === 0 ? 'there is none' : `it is at version ${currentVersion}, not ${version}`;
        return refusedResult('ABORTED', `${subject} has changed meanwhile: ${now}`, 'version', currentVersion);
      }
      if (body === '') {
        store(document);
        return doneResult();
      }
      if (body.length > lengthMax)
        return refusedResult('INVALID_ARGUMENT', `${subject} is too long: at most ${lengthMax} characters`);
      const quota = quotaOf(kind);
      if (quota === null && currentVersion === 0 && usageOf(kind).count >= max)
        return refusedResult(
          'RESOURCE_EXHAUSTED',
          `there are ${max} rules, silences, receivers and tokens: delete some`,
        );
      if (quota !== null && !makeRoom(document, quota))
        return refusedResult(
          'RESOURCE_EXHAUSTED',
          `a cluster keeps ${quota.max} ${kind}s, with ${sizeText(quota.lengthMax)} together: ${quota.evicts ? 'this one is older than those that it keeps' : 'delete some'}`,
        );
      store({ ...document, version: index });
      return doneResult(index);
    },
    encode: () => [...documents.values()],
  };
}

const documentOf = ({ kind, name, version, body }: vedette.v1.IDocument): Document => ({
  kind: kind ?? '',
  name: name ?? '',
  version: version ?? 0,
  body: body ?? '',
});
