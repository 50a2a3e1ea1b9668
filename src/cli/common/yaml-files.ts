// Reads the YAML and JSON files that a command names, also those in folders.
import { describeError } from '../../core/errors.ts';
import { readDocuments, type YamlDocument } from '../alerts/yaml-documents.ts';
import { findFiles } from './find-files.ts';
import { readTextFile } from './read-file.ts';

/**
 * Yields each document with the path of its file.
 * @param problems gets a line for each file that cannot be read.
 * @throws VedetteError INVALID_ARGUMENT if a path does not exist, or a folder has no such file.
 */
export function* documentsIn(
  paths: readonly string[],
  problems: string[],
  warn: (message: string) => void,
): Generator<readonly [file: string, document: YamlDocument]> {
  for (const path of findFiles(paths, { endings: ['.yml', '.yaml', '.json'], warn })) {
    let text: string;
    try {
      text = readTextFile(path);
    } catch (error) {
      problems.push(describeError(error));
      continue;
    }
    const documents = readDocuments(text);
    if (Array.isArray(documents)) for (const document of documents) yield [path, document];
    else problems.push(`${path}:${documents.line}: ${documents.message}`);
  }
}
