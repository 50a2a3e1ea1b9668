// Reads and changes the documents of one kind (core/features/control/document-kind.ts), which the cluster agrees on.
import { assert } from '../../../core/base/assert.ts';
import { cached } from '../../../core/base/cached.ts';
import type { ControlChange, ControlState } from '../../../core/features/control/control-state.ts';
import { type DocumentKind, parseDocument, type StoredKind } from '../../../core/features/control/document-kind.ts';
import { type Document, roomOf } from '../../../core/features/control/documents.ts';
import { type Feature, needsFormat } from '../../../core/features/control/features.ts';
import { notFound, VedetteError } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { isObject } from '../../../core/base/is-object.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { runWork } from '../../../streams/run-work.ts';
import { withTimeout } from '../../../streams/time/with-timeout.ts';

export interface DocumentPorts {
  readonly state: Pick<ControlState, 'documents' | 'features'>;
  /** Makes a change to the control group's state. Rejects with a VedetteError. */
  readonly change: (change: ControlChange) => Promise<number>;
  /** Resolves when this broker knows everything that was agreed on before. */
  readonly caughtUp: () => Promise<void>;
  /** The time that slow links add to a request to another broker. */
  readonly slackMs: () => Millis;
  readonly clock: Clock;
  readonly warn: (message: string) => void;
}

export interface Completeness {
  readonly complete: boolean;
  readonly incompleteReason?: string;
}

/** Promises reject only with a VedetteError. */
export interface DocumentStore<Value> {
  /** The documents by name. It returns the same map until one of them changes. */
  all(): ReadonlyMap<string, Value>;
  /** Returns 0 if there is no such document. */
  versionOf(name: string): number;
  /** Waits a moment for the changes that other brokers have made. Without a quorum, the documents can still be read, but may be old. */
  completeness(): Promise<Completeness>;
  /** @param version the version to replace, 0 for none; by default the current one. @returns the new version. */
  write(name: string, value: Value, version?: number): Promise<number>;
  /** @param version the version to delete; by default the current one. @returns the deleted document, if it can be read. */
  remove(name: string, version?: number): Promise<Value | undefined>;
}

export interface Entry<Value> {
  readonly name: string;
  readonly version: number;
  readonly value: Value;
}

type Save<Result> = (name: string, written: unknown, version?: number, signal?: AbortSignal) => Promise<Result>;
type Plain<Shown> = { readonly name: string; readonly version: number } & Shown;

export interface WrittenStore<Value, Shown> extends DocumentStore<Value> {
  entries(): readonly Entry<Value>[];
  /** Parses what a user wrote, and stores it. */
  readonly save: Save<Entry<Value>>;
  /** The name, the version, and what the kind shows. A kind with more fields, such as warnings, adds them to this. */
  answerOf(entry: Entry<Value>): Plain<Shown>;
  /** Like `entries` and `save`, with plain answers. */
  list(): readonly Plain<Shown>[];
  readonly put: Save<Plain<Shown>>;
}

export function openStore<Value>(kind: StoredKind<Value>, ports: DocumentPorts): DocumentStore<Value> {
  const { quota } = kind;
  assert(
    quota === undefined || 'max' in quota || quota === roomOf(kind.name),
    `add the kind ${kind.name} to WITH_OWN_ROOM in core/features/control/documents.ts`,
  );
  const all = parsedDocuments(kind, ports);
  const versionOf = (name: string): number => ports.state.documents.get(kind.name, name)?.version ?? 0;
  const change = (name: string, version: number, body: string): Promise<number> =>
    ports.change({ documentChanged: { kind: kind.name, name, version, body } });
  return {
    all,
    versionOf,
    completeness: () => completenessOf(ports, Math.min(ports.slackMs(), limits.control.listSlackMaxMs)),
    async write(name, value, version) {
      const body = bodyOf(kind, value, ports);
      if (version === undefined) await ports.caughtUp();
      const max = quota !== undefined && 'max' in quota ? quota.max : null;
      if (max !== null && versionOf(name) === 0 && ports.state.documents.all(kind.name).length >= max)
        throw new VedetteError('RESOURCE_EXHAUSTED', `there are ${max} ${kind.name}s: delete some`);
      return change(name, version ?? versionOf(name), body);
    },
    async remove(name, version) {
      await ports.caughtUp();
      if (versionOf(name) === 0) throw missingDocument(kind, name);
      const value = all().get(name);
      await change(name, version ?? versionOf(name), '');
      return value;
    },
  };
}

/** Like `openStore`, for a kind that people write. */
export function openDocuments<Value, Shown extends object>(
  kind: DocumentKind<Value, Shown>,
  ports: DocumentPorts,
): WrittenStore<Value, Shown> {
  const store = openStore(kind, ports);
  const { secrets } = kind;
  const entries = () => [...store.all()].map(([name, value]) => ({ name, version: store.versionOf(name), value }));
  const answerOf = ({ name, version, value }: Entry<Value>) => ({ name, version, ...kind.shown(value) });

  const save: Save<Entry<Value>> = async (name, written, version, signal) => {
    // The secrets must come from the very version that is replaced.
    const readsBefore = secrets !== undefined || kind.keepsVersion === true;
    if (readsBefore) await ports.caughtUp();
    const before = store.all().get(name);
    const expected = version ?? (readsBefore ? store.versionOf(name) : undefined);
    const whole = secrets && isObject(written) ? secrets.restore(written, before, version !== undefined) : written;
    const context = { now: ports.clock.now(), ...(before !== undefined && { before }) };
    const value = await runWork(parseDocument(kind, name, whole, context), ports.clock, signal);
    kind.checkAmong?.(value, () => entries().flatMap((other) => (other.name === name ? [] : [other.value])));
    const stored = ports.state.documents.get(kind.name, name);
    if (kind.keepsVersion && stored?.body === bodyOf(kind, value, ports) && stored.version === expected)
      return { name, value, version: stored.version };
    return { name, value, version: await store.write(name, value, expected) };
  };

  return {
    ...{ ...store, entries, answerOf, save },
    list: () => entries().map(answerOf),
    put: (...given) => save(...given).then(answerOf),
  };
}

/** @throws VedetteError FAILED_PRECONDITION if older brokers could not read it. */
function bodyOf<Value>(kind: StoredKind<Value>, value: Value, { state }: DocumentPorts): string {
  const has = (feature: Feature): boolean => state.features.has(feature);
  const missing = kind.formats?.(value).find(({ feature }) => !has(feature));
  if (missing !== undefined) throw needsFormat(missing.feature, missing.field, missing.what);
  return JSON.stringify(kind.stored?.(value, has) ?? value);
}

export const missingDocument = (kind: StoredKind<unknown>, name: string, advice = ''): VedetteError =>
  notFound(kind.key ?? 'name', `there is no ${kind.name} ${JSON.stringify(name)}${advice}`);

export function completenessOf(
  { caughtUp, clock }: Pick<DocumentPorts, 'caughtUp' | 'clock'>,
  slackMs: Millis = 0,
): Promise<Completeness> {
  const incompleteReason = 'this broker could not confirm that it has the latest changes';
  return withTimeout(clock, limits.access.catchUpMs + slackMs, incompleteReason, caughtUp()).then(
    () => ({ complete: true }),
    () => ({ complete: false, incompleteReason }),
  );
}

/** Parses each version of a document once. */
function parsedDocuments<Value>(kind: StoredKind<Value>, ports: DocumentPorts): () => ReadonlyMap<string, Value> {
  const keyOf = ({ name, version }: Document): string => `${name} ${version}`;
  let seen: readonly Document[] = [];
  let found: ReadonlyMap<string, Value> = new Map();
  let byVersion = new Map<string, [string, Value][]>();

  /** A document that this version cannot parse, such as one that a newer version wrote, is left out, but stays stored. */
  function read({ name, version, body }: Document): [string, Value][] {
    try {
      return [[name, kind.read(name, JSON.parse(body), version)]];
    } catch (error) {
      if (!(error instanceof VedetteError)) throw error;
      ports.warn(
        `the stored ${kind.name} ${JSON.stringify(name)} is ignored, because this version cannot read it: ${error.message}`,
      );
      return [];
    }
  }

  return () => {
    const documents = ports.state.documents.all(kind.name);
    if (documents === seen) return found;
    seen = documents;
    byVersion = new Map(documents.map((one) => [keyOf(one), cached(byVersion, keyOf(one), () => read(one))]));
    found = new Map([...byVersion.values()].flat());
    return found;
  };
}
