// Reads configuration files.
import { createRequire } from 'node:module';
import type * as Yaml from 'yaml';
import {
  findJsonComment,
  findMistake,
  type IsTyped,
  keepTexts,
  mistakeOf,
} from '../../../actors/base/stores/yaml-rules.ts';
import { describeError, invalidArgument } from '../../../core/base/errors.ts';

/** A line as `vedette install` writes it: a name, and a word or a string in quotes. */
const SIMPLE_LINE = /^([\w-]+): (?:([\w./-]+)|"([^"\\]*)")$/;

/** True if YAML reads the value as this text. Numbers, true, false and null need quotes. */
export const isPlainWord = (value: string): boolean =>
  /^[a-z/][\w./-]*$/i.test(value) && !/^(?:true|false|null)$/i.test(value);

/**
 * Parses YAML. Values stay texts, as they were typed, unless `isTyped` says otherwise. A file with only simple lines is read without the
 * yaml package, which would take 4 MB of an agent's memory.
 * @throws VedetteError INVALID_ARGUMENT that names the line, but does not quote it.
 */
export function readYaml(text: string, isTyped: IsTyped = () => false): unknown {
  const values = new Map<string, string>();
  const lines = text.trimEnd().split('\n');
  for (const line of lines) {
    const [, name, word, quoted] = SIMPLE_LINE.exec(line) ?? [];
    if (name !== undefined && (word === undefined || isPlainWord(word))) values.set(name, word ?? quoted ?? '');
  }
  if (values.size === lines.length) return Object.fromEntries(values);
  const { parseDocument, visit } = createRequire(import.meta.url)('yaml') as typeof Yaml;
  const document = parseDocument(text, { prettyErrors: false, logLevel: 'error' });
  const [broken] = document.errors;
  const mistake =
    findJsonComment(text) ?? (broken === undefined ? findMistake([document], visit) : mistakeOf(broken, text));
  if (mistake !== null)
    throw invalidArgument('config', `line ${text.slice(0, mistake.offset).split('\n').length}: ${mistake.message}`);
  keepTexts(document, visit, isTyped);
  try {
    return document.toJS();
  } catch (error) {
    // A merge key does not name a map.
    throw invalidArgument('config', describeError(error));
  }
}
