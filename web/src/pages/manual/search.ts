// Finds the sections of the manual that have all words of a search.
import { addressOf, type Files, sectionsOf } from './render.ts';

export interface Found {
  readonly address: string;
  readonly page: string;
  /** Empty for the beginning of a page. */
  readonly heading: string;
  readonly excerpt: string;
}

const EXCERPT_BEFORE = 60;
const EXCERPT_LENGTH = 220;
/** Few readers look for these pages, but they mention every subject. */
const BACKGROUND =
  /CHANGELOG|decisions|machines|recipes|testing|architecture|benchmarks|compatibility|raft-simulator|scenarios/;

/** Nearly every section has these letters, so they tell nothing. */
const SMALL_WORD = /^(?:a|an|the|to|of|in|on|is|it|i|my|do|can|how)$/;

const allWordsOf = (search: string): string[] =>
  search
    .toLowerCase()
    .replace(/\?\s*$/, '')
    .match(/\S+/g) ?? [];

export function wordsOf(search: string): string[] {
  const all = allWordsOf(search);
  const telling = all.filter((word) => !SMALL_WORD.test(word));
  return telling.length > 0 ? telling : all;
}

/** "pause" also finds the heading "Pausing". */
const isInHeading = (heading: string, word: string): boolean =>
  [word, word.replace(/e$/, 'ing')].some((form) => heading.toLowerCase().includes(form));

function excerptOf(text: string, words: readonly string[]): string {
  const lower = text.toLowerCase();
  const first = [words.join(' '), ...words].map((word) => lower.indexOf(word)).find((at) => at >= 0) ?? 0;
  const from = first > EXCERPT_BEFORE ? text.lastIndexOf(' ', first - EXCERPT_BEFORE) + 1 : 0;
  const to = text.indexOf(' ', from + EXCERPT_LENGTH);
  return `${from > 0 ? '… ' : ''}${to < 0 ? text.slice(from) : `${text.slice(from, to)} …`}`;
}

/** Returns a function that searches. The best section comes first. */
export function createSearch(files: Files): (search: string) => Found[] {
  const entries = [...files.texts].flatMap(([file, text]) => {
    const sections = sectionsOf(text);
    const page = sections[0]?.heading ?? file;
    return sections.map((section) => ({
      section,
      page,
      address: addressOf(file) + (section.level === 1 ? '' : `#${section.anchor}`),
      lowerText: section.text.toLowerCase(),
      weight: BACKGROUND.test(file) ? 0.3 : 1,
    }));
  });

  /** 0 if a word is missing. A heading counts more than any number of mentions. */
  function scoreOf(
    { section, page, lowerText, weight }: (typeof entries)[number],
    words: readonly string[],
    phrase: string,
  ): number {
    const scoreOfWord = (word: string): number =>
      (isInHeading(section.heading, word) ? 6 : 0) +
      (page.toLowerCase().includes(word) ? 3 : 0) +
      Math.min(4, Math.sqrt(lowerText.split(word).length - 1));
    const scores = words.map(scoreOfWord);
    if (scores.includes(0)) return 0;
    return weight * scores.reduce((sum, score) => sum + score, scoreOfWord(phrase));
  }

  return (search) => {
    const words = wordsOf(search);
    const phrase = allWordsOf(search).join(' ');
    return entries
      .map((entry) => ({ entry, score: words.length === 0 ? 0 : scoreOf(entry, words, phrase) }))
      .filter(({ score }) => score > 0)
      .sort((a, b) => b.score - a.score)
      .map(({ entry: { address, page, section } }) => ({
        address,
        page,
        heading: section.level === 1 ? '' : section.heading,
        excerpt: excerptOf(section.text, words),
      }));
  };
}
