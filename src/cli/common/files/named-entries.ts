// Reads YAML or JSON files that have an entry for each name, such as those of dashboards and checks.
import { checkFields } from '../../../core/base/fields.ts';
import { contentOf, type DocumentKind, parseDocument } from '../../../core/features/control/document-kind.ts';
import { describeError, invalidArgument, VedetteError } from '../../../core/base/errors.ts';
import { isObject } from '../../../core/base/is-object.ts';
import { finish } from '../../../core/base/work.ts';
import { type Path, readDocuments, type YamlDocument } from '../../../actors/base/stores/yaml-documents.ts';
import { findFiles } from './find-files.ts';
import { skipWarning } from './neighbours.ts';
import { hint } from '../process/process.ts';
import { readTextFile } from './read-file.ts';

export type WrittenEntry = readonly [path: Path, name: string, written: unknown];

/** The functions throw a VedetteError for a mistake. */
export interface EntryFormat {
  readonly kind: DocumentKind<unknown>;
  entriesIn(content: unknown): readonly WrittenEntry[];
  /** Returns the body for the HTTP API. */
  parse(name: string, written: unknown): unknown;
  /** Returns the place of a mistake within its entry. */
  placeOf(error: VedetteError): Path;
}

/** Checks a document as far as that is possible without a cluster. Only the brokers know whether a hidden secret is stored. */
export function checkWritten<Value>(kind: DocumentKind<Value>, name: string, written: unknown) {
  // A version means nothing in another cluster.
  const body = isObject(written) ? contentOf(kind, written) : written;
  const whole = kind.secrets !== undefined && isObject(body) ? kind.secrets.standIn(body) : body;
  return { body, value: finish(parseDocument(kind, name, whole, { now: Date.now() })) };
}

/** The format of a file with one section, which has an entry for each name. */
export function formatOf(kind: DocumentKind<unknown>): EntryFormat {
  const { plural } = kind;
  return {
    kind,
    entriesIn(content) {
      const entries = checkFields(content ?? {}, [plural], `file of ${plural}`)[plural] ?? {};
      if (isObject(entries)) return Object.entries(entries).map(([name, written]) => [[plural, name], name, written]);
      throw invalidArgument(
        plural,
        `${plural} must have an entry for each name, as "vedette ${plural} export" prints them`,
      );
    },
    parse(name, written) {
      const { body, value } = checkWritten(kind, name, written);
      // With its defaults filled in, it can be compared with the stored one.
      return kind.secrets === undefined ? kind.shown(value) : body;
    },
    placeOf: ({ field = '' }) => field.split('.'),
  };
}

/**
 * Each problem has the form `FILE:LINE: what is wrong`.
 * @param takes returns true for a file of another format, which it has read itself.
 * @throws VedetteError INVALID_ARGUMENT if a path does not exist, or a folder has no such file.
 */
export function readEntries(
  format: EntryFormat,
  paths: readonly string[],
  warn: (message: string) => void,
  takes?: (file: string, text: string) => boolean,
): { readonly entries: ReadonlyMap<string, unknown>; readonly problems: readonly string[] } {
  const entries = new Map<string, unknown>();
  const problems: string[] = [];

  function addDocument(file: string, { content, lineOf }: YamlDocument): void {
    function attempt(path: Path, prefix: string, read: () => void): void {
      try {
        read();
      } catch (error) {
        if (!(error instanceof VedetteError)) throw error;
        problems.push(`${file}:${lineOf([...path, ...format.placeOf(error)])}: ${prefix}${error.message}`);
      }
    }
    attempt([], '', () => {
      const skipped = skipWarning(content, format.kind.plural, paths.length === 1 && paths[0] === file);
      if (skipped !== '') return warn(`${file}: ${skipped}`);
      for (const [path, name, written] of format.entriesIn(content))
        attempt(path, `${name}: `, () => {
          if (entries.has(name))
            throw invalidArgument('name', 'an earlier file or document has this name, too; rename one of them');
          entries.set(name, format.parse(name, written));
        });
    });
  }

  for (const file of findFiles(paths, { endings: ['.yml', '.yaml', '.json'], warn })) {
    let text: string;
    try {
      text = readTextFile(file);
    } catch (error) {
      problems.push(describeError(error));
      continue;
    }
    if (takes?.(file, text) === true) continue;
    const documents = readDocuments(text);
    if (Array.isArray(documents)) for (const document of documents) addDocument(file, document);
    else problems.push(`${file}:${documents.line}: ${documents.message}`);
  }
  return { entries, problems };
}

/** Prints the problems of the files. Returns null if there are any, so that nothing is stored. */
export function validEntries(
  format: EntryFormat,
  action: string,
  paths: readonly string[],
): ReadonlyMap<string, unknown> | null {
  const { name, plural } = format.kind;
  if (paths.length === 0)
    throw invalidArgument('words', `vedette ${plural} ${action} takes files or folders with ${plural}`);
  const { entries, problems } = readEntries(format, paths, (message) => hint(`${message} (warning)`));
  for (const problem of problems) hint(problem);
  if (problems.length > 0) return null;
  if (entries.size === 0) hint(`${paths.join(', ')}: there is no ${name} (warning)`);
  return entries;
}
