// Finds the sections of the manual that fit a search.
import MiniSearch from 'minisearch';
import { addressOf, type Files, sectionsOf } from './render.ts';

export interface Found {
  readonly address: string;
  readonly page: string;
  /** Empty for the beginning of a page. */
  readonly heading: string;
  readonly excerpt: string;
  /** The beginnings of the words that were found, in lower case. */
  readonly words: readonly string[];
}

const EXCERPT_BEFORE = 60;
const EXCERPT_LENGTH = 220;
/** Few readers look for these pages, but they mention every subject. */
const BACKGROUND =
  /CHANGELOG|decisions|machines|recipes|testing|architecture|benchmarks|compatibility|raft-simulator|scenarios/;

/** These words make a question, but do not tell its subject. */
const SMALL_WORD =
  /^(?:an?|the|to|of|in|on|for|is|are|it|i|my|we|do|does|can|should|how|what|where|why|make|get|want|need)$/;

/** Gives "pause", "paused" and "pausing" one form. */
const stemOf = (word: string): string => word.replace(/(?<=\w{3})(?:ing|ed|es|e|(?<!s)s)$/, '');

function termOf(word: string): string | null {
  const lower = word.toLowerCase();
  return SMALL_WORD.test(lower) ? null : stemOf(lower);
}

function excerptOf(text: string, words: readonly string[]): string {
  const lower = text.toLowerCase();
  const first = words.map((word) => lower.indexOf(word)).find((at) => at >= 0) ?? 0;
  const from = first > EXCERPT_BEFORE ? text.lastIndexOf(' ', first - EXCERPT_BEFORE) + 1 : 0;
  const to = text.indexOf(' ', from + EXCERPT_LENGTH);
  return `${from > 0 ? '… ' : ''}${to < 0 ? text.slice(from) : `${text.slice(from, to)} …`}`;
}

/** Returns a function that searches. The best section comes first. */
export function createSearch(files: Files): (search: string) => Found[] {
  const entries = [...files.texts].flatMap(([file, whole]) => {
    const sections = sectionsOf(whole);
    return sections.map(({ level, heading, anchor, text }) => ({
      id: addressOf(file) + (level === 1 ? '' : `#${anchor}`),
      page: sections[0]?.heading ?? file,
      isFirst: level === 1,
      heading,
      text,
      weight: BACKGROUND.test(file) ? 0.3 : 1,
    }));
  });
  const byId = new Map(entries.map((entry) => [entry.id, entry]));
  const index = new MiniSearch({
    fields: ['heading', 'page', 'text'],
    tokenize: (text) => text.split(/[^\p{L}\p{N}]+/u),
    processTerm: termOf,
  });
  index.addAll([...byId.values()]);

  return (search) => {
    const typed = search
      .trim()
      .toLowerCase()
      .replace(/["“”„'`?]/g, '');
    const hasTyped = (id: string) => byId.get(id)?.text.toLowerCase().includes(typed) === true;
    const typedBoost = /[-_.]/.test(typed) ? 100 : 2;
    const find = (fuzzy: number) =>
      index.search(search, {
        combineWith: 'AND',
        prefix: true,
        fuzzy,
        boost: { heading: 3, page: 2 },
        // The index knows neither the order of words, nor the marks in a name such as `--retention`.
        boostDocument: (id: string) => (byId.get(id)?.weight ?? 1) * (hasTyped(id) ? typedBoost : 1),
      });
    const exact = find(0);
    return (exact.length > 0 ? exact : find(0.2)).flatMap(({ id, terms }) => {
      const entry = byId.get(id);
      if (entry === undefined) return [];
      const excerpt = excerptOf(entry.text, [typed, ...terms]);
      return { address: id, page: entry.page, heading: entry.isFirst ? '' : entry.heading, excerpt, words: terms };
    });
  };
}
