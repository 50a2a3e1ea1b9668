// What the parts of `vedette prometheus compare` share.
import type { Millis } from '../../../core/base/ids.ts';
import { labelsText } from '../../../core/data/promql/samples.ts';
import { targetOf } from '../own-scrapes.ts';
import type { Api, Labels, Prometheus } from '../systems.ts';
import { escapeRegExp } from '../../../core/base/text/escapes.ts';

export interface Systems {
  readonly from: Prometheus;
  readonly prometheus: Api;
  readonly vedette: Api;
  /** Prometheus's external labels. Series have them in vedette if they came by remote write. */
  readonly external: Labels;
  /** The targets that are Prometheus itself, by `targetOf`. They will be gone. */
  readonly itself: ReadonlySet<string>;
  /** The interval of each job. */
  readonly intervals: ReadonlyMap<string, Millis>;
}

export interface Difference {
  /** What differs, such as a series. It stays the same from one look to the next. */
  readonly subject: string;
  readonly text: string;
  /** The subject that it is a part of, such as the target of a series. */
  readonly whole?: string;
}

export interface Findings {
  /** The number of things that were compared. */
  compared: number;
  readonly differences: Difference[];
  /** Worth knowing, but no reason to keep Prometheus. */
  readonly notes: string[];
}

export const noFindings = (): Findings => ({ compared: 0, differences: [], notes: [] });

/** The same text for a series in both systems. */
export function keyOf({ __name__: name = '', ...labels }: Labels): string {
  const own = Object.entries(labels).filter(([, value]) => value !== '');
  return `${name}${labelsText(Object.fromEntries(own))}`;
}

/** The key of a series of vedette among those of Prometheus. If it came by remote write, it has the external labels, too. */
export function keyAmong(theirs: { has(key: string): boolean }, labels: Labels, { external }: Systems): string {
  // The series may have some of them itself, so each choice is tried. Few files have more than three.
  const added = Object.keys(external).filter((name) => labels[name] === external[name]);
  const choices = added
    .slice(0, 6)
    .reduce((all, name) => [...all, ...all.map((one) => ({ ...one, [name]: '' }))], [labels]);
  return choices.map(keyOf).find((key) => theirs.has(key)) ?? keyOf(labels);
}

/** A quoted regular expression that matches these texts. */
export const anyOf = (texts: readonly string[]): string => JSON.stringify(texts.map(escapeRegExp).join('|'));

/** vedette computes these from its alerts, and compare looks at the alerts themselves. */
export const isAlertSeries = ({ __name__: name }: Labels): boolean => name === 'ALERTS' || name === 'ALERTS_FOR_STATE';

/** A target by `targetOf`, as a selector. One matcher must not match the empty text. */
export const selectorOf = (target: string): string =>
  target === targetOf({}) ? '{job="", instance="", __name__=~".+"}' : target;

export const addNote = ({ notes }: Findings, note: string): unknown => notes.includes(note) || notes.push(note);

/** The subjects of differences that say that the others may be incomplete. */
export const DOUBTS = {
  failure: 'the comparison',
  prometheus: 'a warning of Prometheus',
  vedette: 'a warning of vedette',
} as const;

/** An answer that lacks data is no proof, so its warnings become differences. Those of PromQL are about the query, and not about data. */
export function addWarnings(
  findings: Findings,
  system: 'prometheus' | 'vedette',
  warnings: readonly string[] = [],
): void {
  for (const text of warnings)
    if (!text.startsWith('PromQL ') && !findings.differences.some((other) => other.text === text))
      findings.differences.push({ subject: DOUBTS[system], text });
}

/** Asks both systems at once. */
export async function askBoth<Answer extends { readonly warnings?: readonly string[] }>(
  { prometheus, vedette }: Systems,
  findings: Findings,
  ask: (api: Api) => Promise<Answer>,
): Promise<[theirs: Answer, ours: Answer]> {
  const answers = await Promise.all([ask(prometheus), ask(vedette)]);
  addWarnings(findings, 'prometheus', answers[0].warnings);
  addWarnings(findings, 'vedette', answers[1].warnings);
  return answers;
}

/** The differences of a second look that the first one has seen, too, or that it could not see. */
export function lasting(first: readonly Difference[], second: readonly Difference[]): Difference[] {
  const doubts: readonly string[] = Object.values(DOUBTS);
  if ([...first, ...second].some(({ subject }) => doubts.includes(subject))) return [...second];
  const subjects = new Set(first.map(({ subject }) => subject));
  const wholes = new Set(first.map(({ whole }) => whole));
  return second.filter(
    ({ subject, whole = subject }) => subjects.has(subject) || subjects.has(whole) || wholes.has(subject),
  );
}
