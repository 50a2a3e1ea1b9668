// What the parts of `vedette prometheus compare` share.
import type { Millis } from '../../../core/base/ids.ts';
import { promqlNumber } from '../../../core/data/promql/literals.ts';
import { labelsText } from '../../../core/data/promql/samples.ts';
import type { Api, Labels, Prometheus } from '../systems.ts';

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

export const isSameValue = (a: string | undefined, b: string | undefined): boolean =>
  a === b || (a !== undefined && b !== undefined && promqlNumber(a) === promqlNumber(b));

/** A quoted regular expression that matches these texts. */
export const anyOf = (texts: readonly string[]): string =>
  JSON.stringify(texts.map((text) => text.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&')).join('|'));

/** vedette computes these from its alerts, and compare looks at the alerts themselves. */
export const isAlertSeries = ({ __name__: name }: Labels): boolean => name === 'ALERTS' || name === 'ALERTS_FOR_STATE';

/** Asks both systems at once. An answer of vedette that lacks data is no proof, so its warnings become differences. */
export async function askBoth<Answer extends { readonly warnings?: readonly string[] }>(
  { prometheus, vedette }: Systems,
  findings: Findings,
  ask: (api: Api) => Promise<Answer>,
): Promise<[theirs: Answer, ours: Answer]> {
  const answers = await Promise.all([ask(prometheus), ask(vedette)]);
  for (const text of answers[1].warnings ?? [])
    if (!findings.differences.some((other) => other.text === text))
      findings.differences.push({ subject: 'a warning of vedette', text });
  return answers;
}
