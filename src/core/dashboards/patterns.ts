// Runs the regular expressions of dashboards. JavaScript's own engine can need minutes for a short name, and would freeze a viewer's tab.
// So RE2 runs them, in linear time. It has no lookarounds or backreferences: those go to JavaScript, unless they nest repetitions.
import { RE2JS } from 're2js';

/** Grafana searches for `/…/flags`, and compares any other pattern with the whole text. */
export function readPattern(written: string): { source: string; flags: string; hasSlashes: boolean } {
  const [, source, flags = ''] = /^\/(.*)\/([gimsy]*)$/s.exec(written) ?? [];
  return { source: source ?? `^${written}$`, flags, hasSlashes: source !== undefined };
}

export interface Pattern {
  readonly test: (text: string) => boolean;
  /** Without the flag g, only the first match. */
  readonly matches: (text: string) => RegExpMatchArray[];
  /** Replaces the first match. In `to`, `$1` stands for the first group. */
  readonly replace: (text: string, to: string) => string;
}

/** An escape, a class, the start of a group, its end with a repetition, or a sign that gives the engine a choice. */
const TOKEN = /\\.|\[(?:\\.|[^\]\\])*\]?|\((?:\?<?[=!]|\?)?|\)[*+{]?|[*+?{|]/gs;

/** True if a repeated group has a repetition or alternatives in it. The time to backtrack then doubles with each character. */
export function nestsRepetitions(source: string): boolean {
  const open: { isLookaround: boolean; hasChoice: boolean }[] = [];
  for (const [token] of source.matchAll(TOKEN)) {
    let isChoice = /^(?:[*+?{|]|\).)$/.test(token);
    if (token.startsWith('(')) open.push({ isLookaround: token.length > 2, hasChoice: false });
    else if (token.startsWith(')')) {
      const closed = open.pop();
      // The engine never goes back into a lookaround.
      const hadChoice = closed?.hasChoice === true && !closed.isLookaround;
      if (hadChoice && isChoice) return true;
      isChoice ||= hadChoice;
    }
    const group = open.at(-1);
    if (group !== undefined && isChoice) group.hasChoice = true;
  }
  return false;
}

const FLAGS = { i: RE2JS.CASE_INSENSITIVE, m: RE2JS.MULTILINE, s: RE2JS.DOTALL };

/** Undefined if the pattern uses something that RE2 lacks. */
function linear(source: string, flags: string): RE2JS | undefined {
  const bits = Object.entries(FLAGS).reduce((all, [flag, bit]) => all | (flags.includes(flag) ? bit : 0), 0);
  try {
    return RE2JS.compile(RE2JS.translateRegExp(flags.includes('y') ? `^(?:${source})` : source), bits);
  } catch {
    return undefined;
  }
}

/** @throws SyntaxError if it is invalid, or if neither engine can run it safely. */
export function compilePattern(source: string, flags = ''): Pattern {
  const native = new RegExp(source, flags.replace('g', ''));
  const safe = linear(source, flags);
  if (safe === undefined && nestsRepetitions(source))
    throw new SyntaxError(
      'it repeats a group that has a repetition or alternatives, which can take too long beside a lookaround or a backreference',
    );
  const every = new RegExp(native, `${native.flags}g`);
  return {
    test: (text) => (safe === undefined ? text.search(native) >= 0 : safe.test(text)),
    matches(text) {
      const found: RegExpMatchArray[] = [];
      for (const match of safe?.matchAll(text) ?? text.matchAll(every)) {
        found.push(match);
        if (!flags.includes('g')) break;
      }
      return found;
    },
    replace: (text, to) => safe?.matcher(text).replaceFirst(to) ?? text.replace(native, to),
  };
}
