// Relabelling, as Prometheus applies it to targets and to samples. A label with an empty value does not exist.
import { BoundedMap } from '../../base/bounded-map.ts';
import { describeError, invalidArgument } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { compileRegex, partsOfRegex, type Regex } from '../../data/promql/regex.ts';
import { copyOf } from '../../data/protocols/scrape/known-series.ts';
import { sizeText } from '../../base/text/units.ts';
import type { Fields } from './config-fields.ts';
import { labelSize } from './target-size.ts';

/** Changes the labels. Returns false to drop their target or sample. @throws VedetteError if a value is too long for a pattern, or the rules write too much. */
export type Relabel = (labels: Map<string, string>) => boolean;

/** The labels of one target or sample, and the size that the rules may still write. Each rule can double the labels of the one before it. */
interface Subject {
  readonly labels: Map<string, string>;
  room: number;
}

const { relabelSizeMax } = limits.scrape;

function checkSize(size: number, room: number = relabelSizeMax): void {
  if (size > room)
    throw invalidArgument('relabel_configs', `relabelling writes more than ${sizeText(relabelSizeMax)} of labels`);
}

export interface Dialect {
  /** The major version of Prometheus to follow where they differ (docs/scraping.md). */
  readonly version: 2 | 3;
  /** Returns the MD5 of a text, in hexadecimal. */
  readonly md5: (text: string) => string;
}

const ON_NAMES = ['labelmap', 'labeldrop', 'labelkeep'] as const;
const WITH_TARGET = ['replace', 'hashmod', 'lowercase', 'uppercase', 'keepequal', 'dropequal'] as const;
const ACTIONS = [...WITH_TARGET, 'keep', 'drop', ...ON_NAMES] as const;

const isLabelName = (name: string, { version }: Dialect): boolean =>
  version === 3 ? name !== '' : /^[A-Za-z_]\w*$/.test(name);

/** `$1x` is the group `1x`, and `$01` is no number. A `$` that begins no reference stands for itself. */
function expand(template: string, group: (name: string) => string): string {
  let size = 0;
  return template.replace(/\$(?:\$|([\p{L}\p{Nd}_]+)|\{([\p{L}\p{Nd}_]+)\})/gu, (_, bare?: string, braced?: string) => {
    const name = bare ?? braced;
    const text = name === undefined ? '$' : /^0\d+$/.test(name) ? '' : group(name);
    checkSize((size += text.length));
    return text;
  });
}

/** Go maps each letter to one letter, whatever its neighbours are: `ß` stays, and `İ` becomes `i`. */
function withCase(text: string, convert: (letter: string) => string): string {
  return text.replace(/[^]/gu, (letter) => {
    const converted = convert(letter);
    return converted.length === letter.length ? converted : converted === 'i\u0307' ? 'i' : letter;
  });
}

/** Most series share their name and many values with others, and a match takes much longer than a look-up. */
function remembering<T extends boolean | readonly string[]>(compute: (text: string) => T): (text: string) => T {
  const results = new BoundedMap<string, T>(limits.scrape.matchesKept);
  return (text) => {
    const known = results.get(text);
    if (known !== undefined) return known;
    const copy = copyOf(text);
    const result = compute(copy);
    if (copy.length <= 200 && String(result).length <= 1_000) results.set(copy, result);
    return result;
  };
}

function set(subject: Subject, name: string, value: string): true {
  const { labels } = subject;
  const size = name === '' ? 0 : labelSize(name, value);
  checkSize(size, subject.room);
  subject.room -= size;
  if (value === '') labels.delete(name);
  else if (name !== '') labels.set(name, value);
  return true;
}

/** @param hasGroups false if only the match counts. A long list of alternatives can then be split. */
function readRegex(fields: Fields, hasGroups: boolean): Regex['match'] {
  // `regex:` without a value is the empty pattern.
  const pattern = fields.text('regex', 'regex' in fields.values ? '' : '(.*)');
  try {
    const parts = (hasGroups ? [pattern] : partsOfRegex(pattern)).map(compileRegex);
    return (text) => parts.reduce<ReturnType<Regex['match']>>((found, part) => found ?? part.match(text), null);
  } catch (error) {
    fields.report('error', 'regex', `regex: ${describeError(error)}`);
    return () => null;
  }
}

function readRule(fields: Fields, dialect: Dialect): (subject: Subject) => boolean {
  const action = fields.choice('action', ACTIONS, 'replace');
  const [sources, separator] = [
    fields.texts('source_labels'),
    fields.text('separator', 'separator' in fields.values ? '' : ';'),
  ];
  const replacement = fields.text('replacement', 'replacement' in fields.values ? '' : '$1');
  const needsTarget = WITH_TARGET.some((name) => name === action);
  const target = needsTarget ? fields.required('target_label') : fields.text('target_label');
  const modulus = fields.count('modulus');
  const match = readRegex(fields, action === 'replace' || action === 'labelmap');
  if (action === 'hashmod' && modulus === 0) fields.report('error', 'modulus', 'hashmod needs a modulus above 0');
  if (needsTarget && target !== '' && !(action === 'replace' && target.includes('$')) && !isLabelName(target, dialect))
    fields.report('error', 'target_label', `target_label ${JSON.stringify(target)} needs --prometheus-version 3`);
  if ((action === 'labeldrop' || action === 'labelkeep') && (sources.length > 0 || target !== ''))
    fields.report('error', 'action', `${action} takes only regex, which it compares with the names of the labels`);

  function valueOf({ labels }: Subject): string {
    const values = sources.map((name) => labels.get(name) ?? '');
    if (values.length > 1) checkSize(values.reduce((sum, { length }) => sum + length + separator.length, 0));
    return values.join(separator);
  }
  const matches = remembering((text) => match(text) !== null);
  const expanded = remembering((text) => {
    const group = match(text);
    return group === null ? [] : [expand(target, group), expand(replacement, group)];
  });
  switch (action) {
    case 'replace':
      return (subject) => {
        const [name = '', value = ''] = expanded(valueOf(subject));
        return !isLabelName(name, dialect) || set(subject, name, value);
      };
    case 'keep':
    case 'drop':
      return (subject) => matches(valueOf(subject)) === (action === 'keep');
    case 'keepequal':
    case 'dropequal':
      return (subject) => (valueOf(subject) === (subject.labels.get(target) ?? '')) === (action === 'keepequal');
    case 'hashmod':
      return (subject) =>
        set(subject, target, String(BigInt(`0x${dialect.md5(valueOf(subject)).slice(16)}`) % BigInt(modulus)));
    case 'lowercase':
    case 'uppercase': {
      const convert = (letter: string) => (action === 'lowercase' ? letter.toLowerCase() : letter.toUpperCase());
      return (subject) => set(subject, target, withCase(valueOf(subject), convert));
    }
    case 'labelmap':
      return (subject) =>
        [...subject.labels]
          .sort(([a], [b]) => (a < b ? -1 : 1))
          .every(([name, value]) => set(subject, expanded(name)[1] ?? '', value));
    default:
      return ({ labels }) => {
        for (const name of labels.keys()) if (matches(name) === (action === 'labeldrop')) labels.delete(name);
        return true;
      };
  }
}

/** @param name the field with the list of rules. */
export function readRelabelling(fields: Fields, name: string, dialect: Dialect): Relabel {
  const rules = fields.list(name).map((rule) => readRule(rule, dialect));
  return (labels) => {
    const subject = { labels, room: relabelSizeMax };
    return rules.every((rule) => rule(subject));
  };
}
