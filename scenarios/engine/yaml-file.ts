// Parses a YAML (or JSON) file, and checks its fields with a codec (fields.ts).
import { Document, LineCounter, parseDocument, visit } from 'yaml';
import { describeFileError, invalidArgument } from '../../src/core/errors.ts';
import { type Codec, FieldError, pathText } from './fields.ts';

/** @throws VedetteError INVALID_ARGUMENT that names the file and, where possible, the line and the field. */
export function readYaml<T>(text: string, file: string, read: Codec<T>['read']): T {
  const lines = new LineCounter();
  const document = parseDocument(text, { lineCounter: lines, logLevel: 'error' });
  const [broken] = document.errors;
  if (broken !== undefined)
    throw invalidArgument('file', `${file}: ${broken.message.split('\n')[0]?.replace(/:$/, '')}`);
  if (document.contents === null) throw invalidArgument('file', `${file}: this file is empty`);
  let value: unknown;
  try {
    value = document.toJS();
  } catch (error) {
    // An alias that does not exist, or too many of them.
    throw invalidArgument('file', describeFileError(file, error));
  }
  try {
    return read(value, []);
  } catch (error) {
    if (!(error instanceof FieldError)) throw error;
    const line = lineOf(document, lines, error.path);
    const field = pathText(error.path);
    throw invalidArgument(field, `${file}${line === null ? '' : `:${line}`}: ${`${field} ${error.message}`.trim()}`);
  }
}

/** Writes one line for each group of options and for each step. @param comment lines at the beginning of the file. */
export function printYaml(plain: unknown, comment: readonly string[]): string {
  const document = new Document(plain, { aliasDuplicateObjects: false });
  visit(document, {
    Map(_, node, path) {
      if (path.length > 1) node.flow = true;
    },
  });
  return comment.map((line) => `# ${line}\n`).join('') + document.toString({ lineWidth: 0 });
}

/** The line of a field, or of the object around it if the field is missing. */
function lineOf(
  document: ReturnType<typeof parseDocument>,
  lines: LineCounter,
  path: readonly unknown[],
): number | null {
  for (let length = path.length; length >= 0; length--) {
    const node = document.getIn(path.slice(0, length), true);
    if (typeof node === 'object' && node !== null && 'range' in node && Array.isArray(node.range))
      return lines.linePos(Number(node.range[0])).line;
  }
  return null;
}
