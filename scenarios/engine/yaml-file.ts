// Parses a YAML (or JSON) file, and checks its fields with a codec (fields.ts).
import { Document, isScalar, LineCounter, parseDocument, visit } from 'yaml';
import {
  findJsonComment,
  findMistake,
  isTypedInRules,
  keepTexts,
  mistakeOf,
} from '../../src/actors/base/stores/yaml-rules.ts';
import { describeFileError, invalidArgument } from '../../src/core/base/errors.ts';
import { isObject } from '../../src/core/base/is-object.ts';
import { type Codec, FieldError, pathText, type Schema } from './fields.ts';

/** The alternatives of a schema, and those of its items. */
function choicesOf(schema: unknown): Schema[] {
  if (!isObject(schema)) return [];
  const inner = [schema['anyOf'], schema['oneOf'], schema['items']].flat().flatMap(choicesOf);
  return inner.length > 0 ? inner : [schema];
}

/** True if the schema has a free text at this place, and nothing of the value's own type. */
function expectsText(schema: Schema | undefined, names: readonly string[], value: unknown): boolean {
  const choices = names.reduce(
    (parents, name) =>
      parents.flatMap(({ properties, additionalProperties }) =>
        choicesOf(isObject(properties) && Object.hasOwn(properties, name) ? properties[name] : additionalProperties),
      ),
    choicesOf(schema),
  );
  const types = choices.flatMap((choice) =>
    'pattern' in choice ? [] : ['const' in choice ? typeof choice['const'] : choice['type']],
  );
  return types.includes('string') && !types.some((type) => (type === 'integer' ? 'number' : type) === typeof value);
}

/**
 * @param schema says where `0042` or `true` is a text.
 * @throws VedetteError INVALID_ARGUMENT that names the file and, where possible, the line and the field.
 */
export function readYaml<T>(text: string, file: string, read: Codec<T>['read'], schema?: Schema): T {
  const lines = new LineCounter();
  const document = parseDocument(text, { lineCounter: lines, logLevel: 'error', prettyErrors: false });
  const [broken] = document.errors;
  const mistake =
    findJsonComment(text) ?? (broken === undefined ? findMistake([document], visit) : mistakeOf(broken, text));
  if (mistake !== null)
    throw invalidArgument('file', `${file}: line ${lines.linePos(mistake.offset).line}: ${mistake.message}`);
  if (document.contents === null) throw invalidArgument('file', `${file}: this file is empty`);
  // The usual error would quote the whole file, which may be a key.
  if (isScalar(document.contents))
    throw invalidArgument('file', `${file}: must be an object with the fields of a scenario, not a text`);
  keepTexts(document, visit, (names, value) =>
    ['rules', 'receivers'].includes(names[0] ?? '') ? isTypedInRules(names, value) : !expectsText(schema, names, value),
  );
  let value: unknown;
  try {
    value = document.toJS();
  } catch (error) {
    // A merge key does not name a map.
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
