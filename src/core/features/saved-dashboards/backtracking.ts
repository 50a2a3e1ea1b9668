// Matches a regular expression of JavaScript within a number of steps. JavaScript's own engine cannot be stopped, and RE2 has no lookarounds
// or backreferences. This follows the matchers of the ECMAScript standard, and leaves each single character to JavaScript's engine.

/** Tries to match at a place, and then calls `next` with the place after the match. If that fails, it tries its next way to match. */
type Matcher = (at: number, next: (at: number) => boolean) => boolean;

interface Run {
  text: string;
  stepsLeft: number;
  /** By the number of the group. */
  captures: (string | undefined)[];
}

const ESCAPE = String.raw`\\(?:[1-9]\d*|0[0-7]{0,2}|k<[^\s()[\]\\<>|*+?{]+>|x[\dA-Fa-f]{2}|u[\dA-Fa-f]{4}|c[A-Za-z]|[^c])`;
const CLASS = String.raw`\[(?:\\[^]|[^\]\\])*\]`;
const OPENING = String.raw`\((?:\?(?:<?[=!]|:|<[^>]*>))?`;
const COUNT = String.raw`(?:[*+?]|\{\d+(?:,\d*)?\})\??`;
const TOKEN = new RegExp(`${ESCAPE}|${CLASS}|${OPENING}|${COUNT}|[^]`, 'g');
const IS_COUNT = new RegExp(`^${COUNT}$`);
const LOOKAROUND = /^\(\?<?[=!]/;

/** True if the pattern has a lookaround, or what may be a backreference. */
export const needsBacktracking = (source: string): boolean =>
  (source.match(TOKEN) ?? []).some((token) => LOOKAROUND.test(token) || /^\\(?:[1-9]|k<)/.test(token));

function spend(run: Run, steps = 1): true {
  if ((run.stepsLeft -= steps) < 0) throw new RangeError('too many steps');
  return true;
}

interface Count {
  readonly min: number;
  readonly max: number;
  readonly isLazy: boolean;
}

function countOf(token: string): Count {
  const [, least, comma, most] = /^\{(\d+)(,?)(\d*)/.exec(token) ?? [];
  const isLazy = token.length > 1 && token.endsWith('?');
  if (least !== undefined) return { min: Number(least), max: Number(comma ? most || Infinity : least), isLazy };
  return { min: token.startsWith('+') ? 1 : 0, max: token.startsWith('?') ? 1 : Infinity, isLazy };
}

const END = () => true;

/** A loop, so that `.*` needs no stack. @param step 1, or -1 in a lookbehind. */
function repeatCharacter(one: Matcher, { min, max, isLazy }: Count, step: number): Matcher {
  return (at, next) => {
    let count = 0;
    for (; ; count++) {
      if (isLazy && count >= min && next(at + count * step)) return true;
      if (count === max || !one(at + count * step, END)) break;
    }
    for (; !isLazy && count >= min; count--) if (next(at + count * step)) return true;
    return false;
  };
}

/** Each round forgets the captures from `first` to before `end`. A round that matches nothing ends the repetition. */
function repeatGroup(run: Run, one: Matcher, { min, max, isLazy }: Count, first: number, end: number): Matcher {
  function round(done: number, at: number, next: (at: number) => boolean): boolean {
    spend(run, 1 + end - first);
    const mayEnd = done >= min;
    if (done === max) return next(at);
    if (mayEnd && isLazy && next(at)) return true;
    const before = run.captures.slice(first, end);
    run.captures.fill(undefined, first, end);
    if (one(at, (after) => !(mayEnd && after === at) && round(done + 1, after, next))) return true;
    before.forEach((capture, offset) => (run.captures[first + offset] = capture));
    return mayEnd && !isLazy && next(at);
  }
  return (at, next) => round(0, at, next);
}

function capture(run: Run, inner: Matcher, group: number): Matcher {
  return (at, next) =>
    inner(at, (after) => {
      spend(run);
      const before = run.captures[group];
      run.captures[group] = run.text.slice(Math.min(at, after), Math.max(at, after));
      if (next(after)) return true;
      run.captures[group] = before;
      return false;
    });
}

function lookaround(run: Run, inner: Matcher, isWanted: boolean): Matcher {
  return (at, next) => {
    spend(run, run.captures.length);
    const before = [...run.captures];
    if (inner(at, END) === isWanted && next(at)) return true;
    run.captures = before;
    return false;
  };
}

function backreference(run: Run, group: number, ignoresCase: boolean, step: number): Matcher {
  const fold = (text: string) => (ignoresCase ? text.toUpperCase() : text);
  return (at, next) => {
    const wanted = run.captures[group] ?? '';
    const after = at + step * wanted.length;
    spend(run, 1 + wanted.length);
    return fold(run.text.substring(at, after)) === fold(wanted) && next(after);
  };
}

function sequence(run: Run, terms: readonly Matcher[]): Matcher {
  return terms.reduceRight(
    (rest, term) => (at, next) => term(at, (after) => rest(after, next)),
    (at, next) => spend(run) && next(at),
  );
}

/** @param names has the name of each group, or '', and begins with the whole match. */
function compile(run: Run, tokens: string[], names: readonly string[], flags: string): Matcher {
  const natives = new Map<string, RegExp>();
  const hasNames = names.some((name) => name !== '');
  let groups = 1;
  tokens.reverse();

  /** @param step 0 for an assertion such as `^`. */
  function single(token: string, step: number): Matcher {
    const native = natives.get(token) ?? new RegExp(token === '\\' ? '\\\\' : token, `${flags.replace(/[gy]/g, '')}y`);
    natives.set(token, native);
    return (at, next) => {
      const from = step < 0 ? at - 1 : at;
      native.lastIndex = from;
      return spend(run) && from >= 0 && native.test(run.text) && next(at + step);
    };
  }

  function group(opening: string, step: number): Matcher {
    if (LOOKAROUND.test(opening))
      return lookaround(run, alternatives(opening.includes('<') ? -1 : 1), opening.endsWith('='));
    if (opening === '(?:') return alternatives(step);
    const number = groups++;
    return capture(run, alternatives(step), number);
  }

  function term(token: string, step: number): Matcher {
    if (/^(?:[$^]|\\[bB])$/.test(token)) return single(token, 0);
    const first = groups;
    const named = hasNames && token.startsWith('\\k<') ? names.indexOf(token.slice(3, -1)) : undefined;
    const number = named ?? Number(/^\\([1-9]\d*)$/.exec(token)?.[1]);
    let other: Matcher | undefined;
    let character = token;
    if (token.startsWith('(')) other = group(token, step);
    else if (number < names.length) other = backreference(run, number, flags.includes('i'), step);
    else if (/^\\[1-9k]/.test(token)) {
      // Without such a group, it is an octal escape or a plain character, and the rest is text.
      character = /^\\(?:[1-3][0-7]{0,2}|[4-7][0-7]?|.)/.exec(token)?.[0] ?? token;
      for (let at = token.length - 1; at >= character.length; at--) tokens.push(token.charAt(at));
    }
    const one = other ?? single(character, step);
    if (!IS_COUNT.test(tokens.at(-1) ?? '')) return one;
    const count = countOf(tokens.pop() ?? '');
    return other === undefined ? repeatCharacter(one, count, step) : repeatGroup(run, one, count, first, groups);
  }

  /** Reads up to the end of the group. */
  function alternatives(step: number): Matcher {
    const branches: Matcher[][] = [[]];
    for (let token = tokens.pop(); token !== undefined && token !== ')'; token = tokens.pop())
      if (token === '|') branches.push([]);
      else branches.at(-1)?.push(term(token, step));
    const matchers = branches.map((terms) => sequence(run, step < 0 ? terms.reverse() : terms));
    return (at, next) => matchers.some((matcher) => matcher(at, next));
  }

  return alternatives(1);
}

/**
 * Returns a function that lists the matches in a text, as `matchAll` does. All of them together take at most `stepsMax` steps; beyond that,
 * it throws. @param source must be valid.
 */
export function compileBacktracking(source: string, flags: string) {
  const tokens = source.match(TOKEN) ?? [];
  const openings = tokens.filter((token) => /^\((?:$|\?<[^=!])/.test(token));
  const names = ['', ...openings.map((opening) => opening.slice(3, -1))];
  const run: Run = { text: '', stepsLeft: 0, captures: [] };
  const matcher = compile(run, tokens, names, flags);

  return (text: string, stepsMax: number, countMax: number): RegExpMatchArray[] => {
    const found: RegExpMatchArray[] = [];
    Object.assign(run, { text, stepsLeft: stepsMax, captures: names.map(() => undefined) });
    for (let index = 0, end = 0; index <= text.length && found.length < countMax; index = Math.max(index + 1, end)) {
      if (matcher(index, (after) => (end = after) >= 0)) {
        spend(run, names.length);
        const captures = run.captures.with(0, text.slice(index, end));
        const named = names.flatMap((name, at) => (name === '' ? [] : [[name, captures[at]]]));
        const groups: unknown = named.length === 0 ? undefined : Object.fromEntries(named);
        found.push(Object.assign(captures, { index, groups }) as RegExpMatchArray);
        run.captures.fill(undefined);
      } else if (flags.includes('y')) break;
    }
    return found;
  };
}
