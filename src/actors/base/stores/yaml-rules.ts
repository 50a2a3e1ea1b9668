// The rules for all YAML files of users: text stays as it was typed, and errors do not quote the file, which may hold a password.
// The callers pass `visit` from the yaml package, because an agent loads that package only if it must.
import type { Alias, Document, Node, Pair, Scalar, visit as visitNodes, YAMLError } from 'yaml';
import { jsonCommentAt, NO_COMMENTS } from '../../../core/base/text/json-comments.ts';
import { limits } from '../../../core/base/limits.ts';
import { sizeText } from '../../../core/base/text/units.ts';

type Visit = typeof visitNodes;

export interface YamlMistake {
  readonly offset: number;
  readonly message: string;
}

/** @param names the keys that lead to a value. @returns true if the value is meant as a number or a switch. */
export type IsTyped = (names: readonly string[], value: unknown) => boolean;

/** Makes `0042`, `22.10` and `true` texts again, in all keys, and in all values that are not typed. */
export function keepTexts(document: Document, visit: Visit, isTyped: IsTyped): void {
  visit(document, {
    Scalar(key, node, ancestors) {
      if (!['number', 'boolean'].includes(typeof node.value) && !(node.value instanceof Date)) return;
      const pairs = ancestors.filter((ancestor): ancestor is Pair<Partial<Scalar> | null> => 'key' in ancestor);
      const names = pairs.map((pair) => pair.key?.source ?? '');
      if (key === 'key' || !isTyped(names, node.value)) node.value = node.source;
    },
  });
}

const TYPED_IN_RULES = new Set([
  ...['threshold', 'recover', 'for', 'window', 'ahead', 'off', 'together', 'usedUpAt', 'needsSeenUp'],
  ...['place', 'limit', 'after', 'repeat', 'start', 'from', 'until'],
]);

/** For the sections of vedette's own rule files. Scenarios have them, too. */
export const isTypedInRules: IsTyped = (names, value) =>
  ['rules', 'receivers', 'recording'].includes(names[0] ?? '') &&
  !['labels', 'annotations'].includes(names.at(-2) ?? '') &&
  (TYPED_IN_RULES.has(names.at(-1) ?? '') ||
    (names[0] === 'receivers' && names[2] === 'alertmanager') ||
    (names[0] === 'receivers' && names[2] === 'mail' && names[3] === 'port') ||
    (names[0] === 'receivers' && names.length === 3 && typeof value === 'boolean'));

const needsQuotes = (characters: string): string => `a text that begins with ${characters} must be in quotes`;

const { depthMax, aliasBytesMax } = limits.requests;
const TOO_DEEP = `lists and maps are nested more than ${depthMax} deep, which is the maximum`;

/** The package's own messages for these errors quote the text. */
const MESSAGES: Readonly<Partial<Record<YAMLError['code'], string>>> = {
  BAD_ALIAS: needsQuotes('* or &'),
  BAD_DIRECTIVE: needsQuotes('%'),
  BAD_DQ_ESCAPE: 'in double quotes, \\ begins an escape; write \\\\, or use single quotes',
  BAD_SCALAR_START: needsQuotes('@ ` % , | or >'),
  TAG_RESOLVE_FAILED: needsQuotes('!'),
  RESOURCE_EXHAUSTION: TOO_DEEP,
  MULTIPLE_DOCS: 'a second document begins here; this file may have only one',
};

/** These come with text that was copied from a web page, or typed with another keyboard. They are hard to see. */
const COPIED: readonly (readonly [start: RegExp, message: string])[] = [
  [/^\s*```/, 'remove the lines with ```, which belong to Markdown'],
  [/^[^:\n]*:?\u00a0/, 'this line has a non-breaking space (U+00A0); use a plain one'],
  [/^[^:\n]*\uff1a/, 'this line has a full-width colon (U+FF1A); use a plain one, and a space'],
];

/** Call it before the errors of the parser count: a comment may cause any error, or none. */
export function findJsonComment(text: string): YamlMistake | null {
  const offset = jsonCommentAt(text);
  return offset < 0 ? null : { offset, message: NO_COMMENTS };
}

/** @param text the whole file. */
export function mistakeOf({ code, message, pos: [offset] }: YAMLError, text: string): YamlMistake {
  const [line = ''] = text.slice(text.lastIndexOf('\n', offset - 1) + 1).split('\n', 1);
  const copied = COPIED.find(([start]) => start.test(line));
  if (copied !== undefined) return { offset, message: copied[1] };
  const isHeader = message.startsWith('Block scalar header');
  return { offset, message: isHeader ? needsQuotes('| or >') : (MESSAGES[code] ?? message.replace(/\b: .*/s, '')) };
}

/** Finds a value such as `*.example.com`, `&secret` or `!secret`. YAML takes them for an alias, or for no value at all. */
function findUnquoted(document: Document, visit: Visit): YamlMistake | null {
  const anchors = new Set<string>();
  const aliases = new Set<string>();
  const empty: (YamlMistake & { readonly anchor: string })[] = [];
  const found: YamlMistake[] = [];
  visit(document, {
    Collection: (_, { anchor }) => void anchors.add(anchor ?? ''),
    Scalar(_, { anchor, tag, source, range, type }) {
      anchors.add(anchor ?? '');
      if (source !== '' || type !== 'PLAIN') return;
      const offset = range?.[0] ?? 0;
      if (tag?.startsWith('!') === true) found.push({ offset, message: needsQuotes('!') });
      if (anchor !== undefined) empty.push({ offset, message: needsQuotes('&'), anchor });
    },
    Alias(_, { source, range }) {
      aliases.add(source);
      if (!anchors.has(source))
        found.push({ offset: range?.[0] ?? 0, message: `${needsQuotes('*')}, unless it names an earlier anchor` });
    },
  });
  return found[0] ?? empty.find(({ anchor }) => !aliases.has(anchor)) ?? null;
}

/** The size of a node with its aliases written out. */
interface Extent {
  readonly bytes: number;
  readonly depth: number;
}

const VALUE_BYTES = 32;

/** Finds nesting that is too deep, and aliases that stand for too much. It also tells each alias its anchor. */
function findExcess(documents: readonly Document[]): YamlMistake | null {
  const anchors = new Map<string, Node>();
  const extents = new Map<Node, Extent>();
  const found: YamlMistake[] = [];
  let aliasBytes = 0;
  const refuse = ({ range }: Node, message: string): Extent => {
    found.push({ offset: range?.[0] ?? 0, message });
    return { bytes: 0, depth: 0 };
  };

  function ofAlias(alias: Alias, level: number): Extent {
    const target = anchors.get(alias.source);
    // `findUnquoted` explains an alias without an anchor.
    if (target === undefined) return { bytes: 0, depth: 0 };
    const extent = extents.get(target);
    if (extent === undefined) return refuse(alias, 'this alias is inside its own anchor');
    // The package would search all earlier aliases for each one.
    alias.resolve = () => target as Scalar;
    alias.toJSON = (_, context) => target.toJSON(null, context);
    aliasBytes += extent.bytes;
    if (aliasBytes > aliasBytesMax)
      return refuse(alias, `the aliases up to here stand for more than ${sizeText(aliasBytesMax)}, the maximum`);
    return level + extent.depth > depthMax ? refuse(alias, TOO_DEEP) : extent;
  }

  function measure(node: Node | null, level: number): Extent {
    if (node === null || found.length > 0) return { bytes: VALUE_BYTES, depth: 0 };
    if (!('items' in node || 'value' in node)) return ofAlias(node, level);
    if (node.anchor !== undefined) anchors.set(node.anchor, node);
    let [bytes, depth] = [VALUE_BYTES, 0];
    if (!('items' in node)) bytes += node.source?.length ?? 0;
    else if (level >= depthMax) return refuse(node, TOO_DEEP);
    else
      for (const item of node.items as (Node | Pair<Node | null, Node | null>)[])
        for (const child of 'key' in item ? [item.key, item.value] : [item]) {
          const inner = measure(child, level + 1);
          [bytes, depth] = [bytes + inner.bytes, Math.max(depth, inner.depth + 1)];
        }
    if (node.anchor !== undefined) extents.set(node, { bytes, depth });
    return { bytes, depth };
  }

  for (const { contents } of documents) {
    anchors.clear();
    measure(contents, 0);
  }
  return found[0] ?? null;
}

/** The package's own check compares each key with all earlier ones. */
function findRepeatedKey(document: Document, visit: Visit): YamlMistake | null {
  const found: YamlMistake[] = [];
  visit(document, {
    Map(_, { items }) {
      const keys = new Set<unknown>();
      for (const key of items.map((pair) => pair.key as Partial<Scalar> | null)) {
        if (key === null || !('value' in key)) continue;
        if (keys.has(key.value)) found.push({ offset: key.range?.[0] ?? 0, message: 'Map keys must be unique' });
        keys.add(key.value);
      }
    },
  });
  return found[0] ?? null;
}

/** Checks the documents of a file that has no error of syntax. Call it before anything else walks through them. */
export const findMistake = (documents: readonly Document[], visit: Visit): YamlMistake | null =>
  findExcess(documents) ??
  documents.flatMap((document) => findRepeatedKey(document, visit) ?? findUnquoted(document, visit) ?? [])[0] ??
  null;
