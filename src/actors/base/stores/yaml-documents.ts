// Reads the YAML documents of a rule file or of prometheus.yml, as leniently as Prometheus does, and finds the line of each part.
import {
  type Document,
  isAlias,
  isMap,
  isNode,
  isPair,
  isScalar,
  isSeq,
  LineCounter,
  parseAllDocuments,
  visit,
  type YAMLError,
} from 'yaml';
import { findJsonComment, findMistake, isTypedInRules, keepTexts, mistakeOf } from './yaml-rules.ts';
import { describeError } from '../../../core/base/errors.ts';

export type Path = readonly (string | number)[];

export interface YamlDocument {
  readonly content: unknown;
  /** The line of the deepest key or item on this path that exists. */
  lineOf(path: Path): number;
}

export interface YamlProblem {
  readonly line: number;
  readonly message: string;
}

/** Each repair parses the file again. */
const REPAIRS_MAX = 300;

const QUOTED = /"(?:[^"\\]|\\[^])*"|'(?:[^']|'')*'/y;

const isHarmless = ({ code, message }: YAMLError): boolean =>
  code === 'MISSING_CHAR' && message.startsWith('Comments must');

/**
 * Go's parser lets a text in quotes, or a list in brackets, go on in a line that is not indented. White space at the start of such a line
 * has no meaning, so this adds some. Returns null if the error is another one.
 */
function indented(text: string, document: Document, { message, pos: [at] }: YAMLError): string | null {
  const deeper = (from: number) => `\n${' '.repeat(from - text.lastIndexOf('\n', from))}`;
  let repaired: string | null = null;
  visit(document, {
    Scalar(_, { range, type }) {
      const [from = 0, to = 0] = range ?? [];
      if (!type?.startsWith('QUOTE') || from > at) return;
      QUOTED.lastIndex = from;
      const [whole = ''] = QUOTED.exec(text) ?? [];
      if (from + whole.length <= to) return;
      repaired = text.slice(0, from) + whole.replaceAll('\n', deeper(from)) + text.slice(from + whole.length);
      return visit.BREAK;
    },
    Collection(_, { range, flow }) {
      const [from = 0] = range ?? [];
      const end = text.lastIndexOf('\n', at);
      const isCut = flow === true && message.includes('sufficiently indented') && from < end && at < text.length;
      if (isCut && at - end <= deeper(from).length) repaired = text.slice(0, end) + deeper(from) + text.slice(end + 1);
    },
  });
  return repaired;
}

function offsetOf(document: Document, path: Path): number {
  let node: unknown = document.contents;
  let offset = document.contents?.range?.[0] ?? 0;
  for (const key of path) {
    if (isAlias(node)) break;
    const items: readonly unknown[] = isMap(node) || isSeq(node) ? node.items : [];
    const item = isSeq(node)
      ? items[Number(key)]
      : items.find((pair) => isPair(pair) && isScalar(pair.key) && pair.key.value === key);
    if (item === undefined) break;
    const begin = isPair(item) ? item.key : item;
    offset = (isNode(begin) ? begin.range?.[0] : undefined) ?? offset;
    node = isPair(item) ? item.value : item;
  }
  return offset;
}

/** Returns the documents, or the first error: it usually causes the others. */
export function readDocuments(written: string): YamlDocument[] | YamlProblem {
  let text = written.replaceAll(/\r\n?/g, '\n');
  const comment = findJsonComment(text);
  if (comment !== null) return { line: text.slice(0, comment.offset).split('\n').length, message: comment.message };
  let first: YamlProblem | null = null;
  for (let repairs = 0; ; repairs++) {
    const lines = new LineCounter();
    const lineAt = (offset: number) => Math.max(1, lines.linePos(offset).line);
    const documents = parseAllDocuments(text, {
      lineCounter: lines,
      prettyErrors: false,
      logLevel: 'error',
      merge: true,
      resolveKnownTags: false,
      uniqueKeys: false,
    });
    const [failed] = documents.flatMap((document) =>
      document.errors.filter((error) => !isHarmless(error)).map((error) => ({ document, error })),
    );
    const mistake = failed === undefined ? findMistake(documents, visit) : null;
    if (mistake !== null) return { line: lineAt(mistake.offset), message: mistake.message };
    if (failed === undefined)
      try {
        return documents.map((document) => {
          keepTexts(document, visit, isTypedInRules);
          const content: unknown = document.toJS();
          return { content, lineOf: (path) => lineAt(offsetOf(document, path)) };
        });
      } catch (error) {
        return { line: 1, message: describeError(error).split('\n')[0] ?? '' };
      }
    const problem = { line: lineAt(failed.error.pos[0]), message: mistakeOf(failed.error, text).message };
    // A document that overflowed the parser's stack would overflow it again.
    const isTooDeep = failed.document.errors.some(({ code }) => code === 'RESOURCE_EXHAUSTION');
    const repaired = repairs < REPAIRS_MAX && !isTooDeep ? indented(text, failed.document, failed.error) : null;
    // A quote that was forgotten takes the next one as its end. Then the error that the repair was for is the real one.
    if (repaired === null) return first ?? problem;
    first = problem;
    text = repaired;
  }
}
