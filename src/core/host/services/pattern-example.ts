// Makes up a text that a regular expression of nginx's configuration probably matches. It never runs the expression, which could take long.

const PATTERN_LENGTH_MAX = 500;
const PART = /\\.|\[\^?\]?[^\]]*\]|\((?:\?(?:P?<\w+>|[:i=!]))?|[?*]\??|\+\??|\{\d+,?\d*\}|./g;
const CLASSES: Readonly<Record<string, string>> = {
  '.': 'a',
  '\\w': 'a',
  '\\S': 'a',
  '\\d': '0',
  '\\b': '',
  '\\z': '',
};

function characterFor(part: string): string {
  if (part === '^' || part === '$') return '';
  if (part.startsWith('[^')) return 'a';
  if (part.startsWith('[')) return characterFor(/^\[(\\.|.)/.exec(part)?.[1]?.replace(/^\.$/, '\\.') ?? '');
  return CLASSES[part] ?? part.slice(-1);
}

/** @param count such as `{2,4}`. */
const repeated = (text: string, count: string): string =>
  text.repeat(Math.min(PATTERN_LENGTH_MAX, Number.parseInt(count.slice(1), 10))).slice(0, PATTERN_LENGTH_MAX);

/** It takes the first of several choices, and leaves out what is optional. */
export function exampleOf(pattern: string): string {
  const parts = pattern.slice(0, PATTERN_LENGTH_MAX).match(PART) ?? [];
  function readGroup(): string {
    const choices: string[][] = [[]];
    for (let part = parts.shift(); part !== undefined && part !== ')'; part = parts.shift()) {
      const items = choices.at(-1) ?? [];
      if (part === '|') choices.push([]);
      else if (part.startsWith('(')) items.push(readGroup().repeat(Number(!/[=!]$/.test(part))));
      else if (/^[?*]/.test(part)) items.pop();
      else if (/^\{\d/.test(part)) items.push(repeated(items.pop() ?? '', part));
      else if (!part.startsWith('+')) items.push(characterFor(part));
    }
    return (choices[0] ?? []).join('').slice(0, PATTERN_LENGTH_MAX);
  }
  return readGroup();
}
