// Named JSON documents in the state of the control group, such as alert rules. Each has a version. A change names the version that was read, so
// nobody overwrites an unseen change. A kind with a room of its own never takes the room of rules or tokens.
import { annotationKind } from '../annotations/annotation.ts';
import { announcementKind } from '../annotations/announcement.ts';
import { hostChangeKind } from '../annotations/host-change.ts';
import { cached } from '../../base/cached.ts';
import { type ControlResult, doneResult, refusedResult } from './control-sessions.ts';
import { dashboardKind } from '../saved-dashboards/dashboard.ts';
import { nameKind } from '../names/host-names.ts';
import type { Room } from './document-kind.ts';
import type { LogIndex } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import type { vedette } from '../../data/proto/proto.ts';
import { sizeText } from '../../base/text/units.ts';

export interface Document {
  readonly kind: string;
  readonly name: string;
  /** The index of the entry that last changed it. */
  readonly version: number;
  /** JSON. */
  readonly body: string;
}

export interface Documents {
  get(kind: string, name: string): Document | undefined;
  /** All documents of a kind, sorted by name. It returns the same array until one of them changes. */
  all(kind: string): readonly Document[];
  /** Stores a document, or deletes it if the body is empty. Version 0 stands for no document. The result has the new version. */
  change(index: LogIndex, changed: vedette.v1.IDocumentChanged, features?: ReadonlySet<string>): ControlResult;
  encode(): readonly Document[];
}

/** The rest of this kind is in actors/cluster/access/logins.ts. */
export const loginRoom = { name: 'login', quota: { size: limits.access.logins, evicts: false } };
/** The rest of this kind is in alerts/kinds.ts. */
export const silenceRoom = {
  name: 'silence',
  quota: { size: limits.alerts.silences.stored, evicts: false, since: 'release-0.4' },
} as const;

/** Every replica applies these quotas. A broker does not start if a kind declares a room, and is missing here. */
const WITH_OWN_ROOM = [
  dashboardKind,
  annotationKind,
  hostChangeKind,
  announcementKind,
  loginRoom,
  silenceRoom,
  nameKind,
];

export function roomOf(kind: string): Room | null {
  const quota = WITH_OWN_ROOM.find(({ name }) => name === kind)?.quota;
  return quota !== undefined && 'size' in quota ? quota : null;
}

function roomIn(kind: string, features: ReadonlySet<string>): Room | null {
  const room = roomOf(kind);
  return room?.since === undefined || features.has(room.since) ? room : null;
}

/**
 * Returns the documents that must go so that another one fits into a room; null if it does not fit.
 * @param used the documents and characters in the room, with the new one. @param sorted returns those in the room, by name.
 */
export function evictedFor(
  name: string,
  { size, evicts }: Room,
  used: { readonly count: number; readonly length: number },
  sorted: () => readonly Document[],
): Document[] | null {
  let { count, length } = used;
  const evicted: Document[] = [];
  while (count > size.max || length > size.lengthMax) {
    const lowest = evicts ? sorted()[evicted.length] : undefined;
    if (lowest === undefined || lowest.name >= name) return null;
    evicted.push(lowest);
    [count, length] = [count - 1, length - lowest.body.length];
  }
  return evicted;
}

export function createDocuments(saved: readonly vedette.v1.IDocument[] = []): Documents {
  const documents = new Map<string, Document>();
  const lists = new Map<string, readonly Document[]>();
  const usages = new Map<string, { count: number; length: number }>();
  const keyOf = (kind: string, name: string): string => `${kind}/${name}`;
  const usageOf = (kind: string) => cached(usages, kind, () => ({ count: 0, length: 0 }));
  /** The kinds without a room of their own are counted together. */
  const sharedCount = (features: ReadonlySet<string>): number =>
    [...usages].reduce((sum, [kind, { count }]) => sum + (roomIn(kind, features) === null ? count : 0), 0);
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
  function makeRoom({ kind, name, body }: Document, room: Room): boolean {
    const before = documents.get(keyOf(kind, name));
    // A kind may have had more before it got its room.
    if (room.since !== undefined && body.length <= (before?.body.length ?? 0)) return true;
    const count = usageOf(kind).count + Number(before === undefined);
    const length = usageOf(kind).length + body.length - (before?.body.length ?? 0);
    const evicted = evictedFor(name, room, { count, length }, () => all(kind));
    for (const document of evicted ?? []) store({ ...document, body: '' });
    return evicted !== null;
  }

  for (const document of saved) store(documentOf(document));

  return {
    get: (kind, name) => documents.get(keyOf(kind, name)),
    all,
    change(index, changed, features = new Set()) {
      const usual = features.has('alerts') ? limits.control.documents : limits.control.formerDocuments;
      const mayBeLarge = changed.kind === dashboardKind.name && features.has('grafana-dashboards');
      const [max, lengthMax] = [usual.max, mayBeLarge ? limits.dashboards.bytesMax : usual.lengthMax];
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
      const room = roomIn(kind, features);
      if (room === null && currentVersion === 0 && sharedCount(features) >= max)
        return refusedResult(
          'RESOURCE_EXHAUSTED',
          `there are ${max} rules, ${roomIn(silenceRoom.name, features) === null ? 'silences, ' : ''}receivers and tokens: delete some`,
        );
      if (room !== null && !makeRoom(document, room))
        return refusedResult(
          'RESOURCE_EXHAUSTED',
          `a cluster keeps ${room.size.max} ${kind}s, with ${sizeText(room.size.lengthMax)} together: ${room.evicts ? 'this one is older than those that it keeps' : 'delete some'}`,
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
