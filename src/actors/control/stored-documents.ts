// Reads and changes the named documents that the cluster agrees on, such as alert rules and tokens.
import { cached } from '../../core/cached.ts';
import type { ControlChange, ControlState } from '../../core/control/control-state.ts';
import type { Document, DocumentKind } from '../../core/control/documents.ts';
import { VedetteError } from '../../core/errors.ts';
import { limits } from '../../core/limits.ts';
import type { Clock } from '../../streams/clock.ts';
import { withTimeout } from '../../streams/with-timeout.ts';

export interface StoredDocuments {
  /** Returns a function that gives the documents of a kind by name. It parses each version of a document once. */
  parsed<T>(kind: DocumentKind, parse: (name: string, written: unknown) => T): () => ReadonlyMap<string, T>;
  /** Returns 0 if there is no such document. */
  versionOf(kind: DocumentKind, name: string): number;
  /** @param version the version to replace; by default the current one. @returns the new version. */
  put(kind: DocumentKind, name: string, body: object, version?: number): Promise<number>;
  /** @throws VedetteError NOT_FOUND */
  remove(kind: DocumentKind, name: string): Promise<void>;
}

export interface StoredDocumentsPorts {
  readonly state: Pick<ControlState, 'documents'>;
  /** Makes a change to the control group's state. Rejects with a VedetteError. */
  readonly change: (change: ControlChange) => Promise<number>;
  /** Resolves when this broker knows everything that was agreed on before. */
  readonly caughtUp: () => Promise<void>;
  readonly warn: (message: string) => void;
}

/** The ports of a feature that has nothing but documents. */
export interface DocumentPorts extends StoredDocumentsPorts {
  /** True once the cluster has the feature `alerts`. */
  readonly hasNewFormats: () => boolean;
}

export function createStoredDocuments({ state, change, caughtUp, warn }: StoredDocumentsPorts): StoredDocuments {
  const versionOf = (kind: DocumentKind, name: string): number => state.documents.get(kind, name)?.version ?? 0;
  return {
    versionOf,
    parsed: (kind, parse) => parsedDocuments({ state, warn }, kind, parse),
    async put(kind, name, body, version) {
      if (version === undefined) await caughtUp();
      const expected = version ?? versionOf(kind, name);
      return change({ documentChanged: { kind, name, version: expected, body: JSON.stringify(body) } });
    },
    async remove(kind, name) {
      await caughtUp();
      const version = state.documents.get(kind, name)?.version;
      if (version === undefined) throw missingDocument(kind, name);
      await change({ documentChanged: { kind, name, version, body: '' } });
    },
  };
}

export const missingDocument = (kind: DocumentKind, name: string): VedetteError =>
  new VedetteError('NOT_FOUND', `there is no ${kind} ${JSON.stringify(name)}`, {
    field: ['silence', 'token', 'annotation'].includes(kind) ? 'id' : 'name',
  });

/** Waits a moment for the changes that other brokers have made. Without a quorum, the documents can still be read, but may be old. */
export function completenessOf(
  caughtUp: () => Promise<void>,
  clock: Clock,
): Promise<{ readonly complete: boolean; readonly incompleteReason?: string }> {
  const incompleteReason = 'this broker could not confirm that it has the latest changes';
  return withTimeout(clock, limits.access.catchUpMs, incompleteReason, caughtUp()).then(
    () => ({ complete: true }),
    () => ({ complete: false, incompleteReason }),
  );
}

function parsedDocuments<T>(
  { state, warn }: Pick<StoredDocumentsPorts, 'state' | 'warn'>,
  kind: DocumentKind,
  parse: (name: string, written: unknown) => T,
): () => ReadonlyMap<string, T> {
  const keyOf = ({ name, version }: Document): string => `${name} ${version}`;
  let seen: readonly Document[] = [];
  let found: ReadonlyMap<string, T> = new Map();
  let byVersion = new Map<string, [string, T][]>();

  /** A document that this version cannot parse, such as one that a newer version wrote, is left out, but stays stored. */
  function read({ name, body }: Document): [string, T][] {
    try {
      return [[name, parse(name, JSON.parse(body))]];
    } catch (error) {
      if (!(error instanceof VedetteError)) throw error;
      warn(
        `the stored ${kind} ${JSON.stringify(name)} is ignored, because this version cannot read it: ${error.message}`,
      );
      return [];
    }
  }

  return () => {
    const documents = state.documents.all(kind);
    if (documents === seen) return found;
    seen = documents;
    byVersion = new Map(documents.map((one) => [keyOf(one), cached(byVersion, keyOf(one), () => read(one))]));
    found = new Map([...byVersion.values()].flat());
    return found;
  };
}
