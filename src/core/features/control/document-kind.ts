// The declaration of a kind of document, such as alert rules. Its store (actors/cluster/control/document-store.ts), its routes
// (actors/cluster/control/document-routes.ts) and its commands (cli/common/document-actions.ts) follow from it. docs/recipes.md shows how to add one.
import { filterValues } from '../../base/collections.ts';
import { invalidArgument } from '../../base/errors.ts';
import type { Millis } from '../../base/ids.ts';
import type { Work } from '../../base/work.ts';
import type { Feature } from './features.ts';

export type Fields = Readonly<Record<string, unknown>>;

/** Stands for a secret in answers and exports. */
export const HIDDEN = '…';

/** `…` after somebody has typed it, or a program has converted the file to ASCII, or read it in a code page of Windows. */
const CHANGED_HIDDEN = /(?:^|[/?])(?:\.\.\.|ΓÇª|ÔÇª|â€¦|\uFFFD+)(?:$|[/?@])/;

/** Such a text would replace the stored secret. @throws VedetteError INVALID_ARGUMENT */
export function refuseChangedHidden(field: string, value: unknown): void {
  if (typeof value !== 'string' || !CHANGED_HIDDEN.test(value)) return;
  throw invalidArgument(
    field,
    `${field} has what is left of the character ${HIDDEN}, which stands for a secret: write ${HIDDEN} in UTF-8, or the secret itself`,
  );
}

/** A room for the documents of one kind. All replicas must agree on it, so a change needs a new feature. */
export interface Room {
  /** `lengthMax` counts the characters of all bodies together. */
  readonly size: { readonly max: number; readonly lengthMax: number };
  /** If true, the documents with the lowest names are deleted to make room. Otherwise a change is refused. */
  readonly evicts: boolean;
  /** Until the cluster has this feature, the kind is in the shared room. */
  readonly since?: Feature;
}

/** A document cannot be stored before the cluster has this feature. The error names `field`, and calls it `what`. */
export interface Format {
  readonly feature: Feature;
  readonly field: string;
  readonly what?: string;
}

/** The functions throw a VedetteError INVALID_ARGUMENT for a mistake. */
export interface StoredKind<Value> {
  /** The singular. It is stored with each document, so it never changes. */
  readonly name: string;
  /** The field that names a document in paths and errors; by default `name`. */
  readonly key?: 'id';
  /** Reads a stored body. It must accept all that an earlier release has stored. */
  read(name: string, stored: unknown, version: number): Value;
  /** The body to store; by default the value itself. */
  stored?(value: Value, has: (feature: Feature) => boolean): object;
  formats?(value: Value): readonly Format[];
  /** A room of its own, or the most documents of this kind in the shared room (`limits.control.documents`). */
  readonly quota?: Room | { readonly max: number };
}

/** A kind that the HTTP API has routes for. */
export interface ServedKind<Value, Path extends string = string> extends StoredKind<Value> {
  /** The path of the list. */
  readonly path: Path;
  /** The field of the list's answer, and the section of a file. */
  readonly plural: string;
  /** Its name in the audit log, if that is not `name`. */
  readonly noun?: string;
  /** Fields of answers that are no part of the document. PUT and files may have them, because people send back what they have read. */
  readonly onlyAnswered?: readonly string[];
  /** The texts for the audit log. By default, they give the name, and for a kind without secrets what was written. */
  readonly audit?: { saved?(name: string, answer: Fields): string; deleted?(name: string, value?: Value): string };
  readonly secrets?: Secrets<Value>;
}

export interface Secrets<Value> {
  /**
   * Replaces what answers hide with the stored secrets. Refuses a hidden secret that is not stored.
   * @param isEdit true if the caller has named the version that it read.
   */
  restore(written: Fields, before: Value | undefined, isEdit: boolean): Fields;
  /** Replaces what answers hide with any valid text, so that an export can be checked without a cluster. */
  standIn(written: Fields): Fields;
}

/** A kind that people write with PUT, and keep in files. */
export interface DocumentKind<Value, Shown extends object = object, Path extends string = string>
  extends ServedKind<Value, Path> {
  /** Checks the name and what a user wrote. `before` is the stored document; it may be old unless the kind has secrets. */
  parse(
    name: string,
    written: unknown,
    context: { readonly now: Millis; readonly before?: Value },
  ): Value | Work<Value>;
  /** Refuses a new or changed document that is too much beside the stored `others`. */
  checkAmong?(value: Value, others: () => readonly Value[]): void;
  /** The document in answers, without its secrets. `parse` reads this form. */
  shown(value: Value): Shown;
  /** True if a document that is saved without a change keeps its version. */
  readonly keepsVersion?: true;
}

/** Returns the declaration, with its types inferred. */
export const documentKind = <Value, Shown extends object, const Path extends string>(
  kind: DocumentKind<Value, Shown, Path>,
): DocumentKind<Value, Shown, Path> => kind;

/** Like `parse`, but always returns work. */
export function* parseDocument<Value>(
  kind: DocumentKind<Value>,
  ...given: Parameters<DocumentKind<Value>['parse']>
): Work<Value> {
  const parsed = kind.parse(...given);
  return Symbol.iterator in Object(parsed) ? yield* parsed as Work<Value> : (parsed as Value);
}

const ALWAYS_ANSWERED = ['version', 'warnings', 'complete', 'incompleteReason'];

/** Returns those fields of an answer or of a request that belong to the document. */
export function contentOf({ key, onlyAnswered = [] }: ServedKind<unknown>, fields: Fields): Fields {
  const others = [key ?? 'name', ...ALWAYS_ANSWERED, ...onlyAnswered];
  return filterValues(fields, (_, field) => !others.includes(field));
}
