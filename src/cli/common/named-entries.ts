// Reads and applies YAML or JSON files that have an entry for each name, such as those of dashboards and checks.
import { describeError, invalidArgument, VedetteError } from '../../core/errors.ts';
import { print } from '../alerts/output.ts';
import { type Path, readDocuments, type YamlDocument } from '../alerts/yaml-documents.ts';
import { findFiles } from './find-files.ts';
import type { Values } from './flags.ts';
import { jsonLine, printable } from './printable.ts';
import { hint } from './process.ts';
import { readTextFile } from './read-file.ts';

export type WrittenEntry = readonly [path: Path, name: string, written: unknown];

/** The functions throw a VedetteError for a mistake. */
export interface EntryFormat<Entry> {
  /** Such as `check`. With an `s`, it is the name of the command. */
  readonly noun: string;
  entriesIn(content: unknown): readonly WrittenEntry[];
  parse(name: string, written: unknown): Entry;
  /** Returns the place of a mistake within its entry. */
  placeOf(error: VedetteError): Path;
}

/**
 * Each problem has the form `FILE:LINE: what is wrong`.
 * @throws VedetteError INVALID_ARGUMENT if a path does not exist, or a folder has no such file.
 */
export function readEntries<Entry>(
  format: EntryFormat<Entry>,
  paths: readonly string[],
  warn: (message: string) => void,
): { readonly entries: ReadonlyMap<string, Entry>; readonly problems: readonly string[] } {
  const entries = new Map<string, Entry>();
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
    const documents = readDocuments(text);
    if (Array.isArray(documents)) for (const document of documents) addDocument(file, document);
    else problems.push(`${file}:${documents.line}: ${documents.message}`);
  }
  return { entries, problems };
}

/** Prints the problems of the files. Returns null if there are any, so that nothing is stored. */
export function validEntries<Entry>(
  format: EntryFormat<Entry>,
  action: string,
  paths: readonly string[],
): ReadonlyMap<string, Entry> | null {
  const { noun } = format;
  if (paths.length === 0)
    throw invalidArgument('words', `vedette ${noun}s ${action} takes files or folders with ${noun}s`);
  const { entries, problems } = readEntries(format, paths, (message) => hint(`${message} (warning)`));
  for (const problem of problems) hint(problem);
  if (problems.length > 0) return null;
  if (entries.size === 0) hint(`${paths.join(', ')}: there is no ${noun} (warning)`);
  return entries;
}

type Outcome = 'valid' | 'stored' | 'stored already';

/** Prints each outcome as soon as it is known, or all of them as JSON at the end. Stops at the first error. */
export async function applyEntries<Entry>(
  { noun }: EntryFormat<Entry>,
  values: Values,
  entries: ReadonlyMap<string, Entry>,
  apply: (name: string, entry: Entry) => Promise<Outcome>,
): Promise<number> {
  const outcomes: { name: string; outcome: Outcome }[] = [];
  for (const [name, entry] of entries) {
    const outcome = await apply(name, entry).catch((error: unknown) => {
      if (!(error instanceof VedetteError)) throw error;
      throw new VedetteError(error.code, `${name} is not stored: ${error.message}`, { cause: error });
    });
    outcomes.push({ name, outcome });
    if (!values.switch('json')) print(`${printable(name)} is ${outcome}\n`);
  }
  if (values.switch('json')) print(jsonLine({ [`${noun}s`]: outcomes }));
  return 0;
}
