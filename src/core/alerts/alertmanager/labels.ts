// How Alertmanager names and orders alerts and groups. Webhooks keep these names, so they must stay the same as there.
import { remembered } from '../../base/cached.ts';
import { filterValues } from '../../base/collections.ts';
import { labelOf } from '../../data/model/names.ts';
import { promqlLabel } from '../../data/prometheus/names.ts';
import { alertLabels, hasExactNames, isFromPrometheus } from '../alert-log.ts';
import type { LabelMatcher } from '../send/matchers.ts';
import type { Labels, Selectable } from '../send/selection.ts';

type Labelled = Pick<Selectable, 'rule' | 'subject' | 'labels' | 'seriesLabels'> & {
  readonly severityLabel?: string | undefined;
  readonly externalLabels?: Labels;
};

/** The labels that PromQL shows, and the severity. */
export const ownLabels = (alert: Labelled): Labels => ({
  ...(alert.severityLabel !== undefined && !isFromPrometheus(alert) && { severity: alert.severityLabel }),
  ...alertLabels(alert),
});

/**
 * The labels that are sent. Alertmanager and PagerDuty know an alert by them. So one that has fired before release 0.7.0 keeps the
 * underscores with which it was sent.
 */
export function managerLabels(alert: Labelled): Labels {
  const isExact = hasExactNames(alert);
  const own = Object.entries(ownLabels(alert)).map(([name, text]) => [isExact ? name : promqlLabel(name), text]);
  return { ...alert.externalLabels, ...Object.fromEntries(own) };
}

const specialNames = remembered((labels: Labels) => Object.keys(labels).filter((name) => name !== promqlLabel(name)));

/**
 * Lets `team_name` find the label `team.name`, unlike in Alertmanager. Files that were written for release 0.6.0 depend on it.
 * @param isAskedFor true if the file knows the label by its exact name, and so means another one by the name with underscores.
 */
export function withUnderscores(labels: Labels, isAskedFor?: (name: string, value: string) => boolean): Labels {
  const names = specialNames(labels).filter((name) => !isAskedFor?.(name, labels[name] ?? ''));
  if (names.length === 0) return labels;
  return { ...Object.fromEntries(names.map((name) => [promqlLabel(name), labels[name] ?? ''])), ...labels };
}

export const askedForBy =
  (matchers: readonly LabelMatcher[]) =>
  (name: string, value: string): boolean =>
    matchers.some(({ label, matches }) => label === name && matches(value));

/** An object cannot keep this order, because it puts names such as `2` and `10` first. */
const sortedPairs = (labels: Labels) => Object.entries(labels).sort(([a], [b]) => (a < b ? -1 : 1));

/** Sorts them by name. A label without a value does not exist. */
export const cleaned = (labels: Labels): Labels =>
  Object.fromEntries(sortedPairs(labels).filter(([, value]) => value !== ''));

const SEPARATOR_BYTE = 255;
const utf8 = new TextEncoder();

/** FNV-1a with 64 bits, in two halves. @param labels cleaned ones. */
export function fingerprintOf(labels: Labels): string {
  let high = 0xcbf29ce4;
  let low = 0x84222325;
  for (const text of sortedPairs(labels).flat())
    for (const byte of [...utf8.encode(text), SEPARATOR_BYTE]) {
      const mixed = (low ^ byte) >>> 0;
      // The prime is 2^40 + 435.
      high = (high * 435 + mixed * 256 + Math.floor((mixed * 435) / 2 ** 32)) >>> 0;
      low = (mixed * 435) >>> 0;
    }
  return [high, low].map((half) => half.toString(16).padStart(8, '0')).join('');
}

const GO_ESCAPES: Readonly<Record<string, string>> = {
  '\u0007': 'a',
  '\b': 'b',
  '\f': 'f',
  '\n': 'n',
  '\r': 'r',
  '\t': 't',
  '\v': 'v',
};

/** Go's `%q`. */
export function goQuoted(text: string): string {
  const escaped = text.replace(/["\\]|[^\p{L}\p{M}\p{N}\p{P}\p{S} ]/gu, (one) => {
    const code = one.codePointAt(0) ?? 0;
    const hex = (letter: string, width: number): string => `\\${letter}${code.toString(16).padStart(width, '0')}`;
    if ('"\\'.includes(one) || one in GO_ESCAPES) return `\\${GO_ESCAPES[one] ?? one}`;
    return code < 0x80 ? hex('x', 2) : code <= 0xffff ? hex('u', 4) : hex('U', 8);
  });
  return `"${escaped}"`;
}

/** `{alertname="Down", job="node"}` @param labels cleaned ones. */
export const labelsText = (labels: Labels): string =>
  `{${sortedPairs(labels)
    .map(([name, value]) => `${name}=${goQuoted(value)}`)
    .join(', ')}}`;

/** By job, by instance, by the number of labels, and then by their values. */
export function compareLabels(a: Labels, b: Labels): number {
  function compare(name: string, missing: number): number {
    const one = labelOf(a, name);
    const other = labelOf(b, name);
    if (one === other) return 0;
    if (one === undefined || other === undefined) return one === undefined ? missing : -missing;
    return one < other ? -1 : 1;
  }
  const first = compare('job', 1) || compare('instance', 1) || Object.keys(a).length - Object.keys(b).length;
  if (first !== 0) return first;
  const names = Object.keys({ ...a, ...b }).sort();
  return names.map((name) => compare(name, -1)).find((order) => order !== 0) ?? 0;
}

/** The labels or annotations that all have, with the same value. */
export const commonOf = ([first = {}, ...others]: readonly Labels[]): Labels =>
  filterValues(first, (value, name) => others.every((other) => (labelOf(other, name) ?? '') === value));
