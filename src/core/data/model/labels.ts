// Says which labels a host or a target has, and tests them. The search, Top, rules, receivers and silences all use this file.
//
// Several jobs may scrape one instance, so a label can have several values. They are kept as one text.
import { compileGlob, labelOf } from './names.ts';
import { promqlLabel } from '../prometheus/names.ts';

export type Labels = Readonly<Record<string, string>>;

interface Labelled {
  readonly labels: Labels;
  readonly jobs?: readonly { readonly labels: Labels; readonly state: string }[] | undefined;
}

/** Unicode keeps this character out of texts that programs exchange. Stored data depends on it. */
export const SEPARATOR = '\uffff';

export const splitValues = (text = ''): string[] => (text === '' ? [] : text.split(SEPARATOR));

/** Each label gets all the values that it has in these sets. */
export function joinLabels(sets: readonly Labels[]): Labels {
  const values = new Map<string, Set<string>>();
  for (const labels of sets)
    for (const [name, text] of Object.entries(labels))
      for (const value of text.split(SEPARATOR)) values.set(name, (values.get(name) ?? new Set()).add(value));
  return Object.fromEntries([...values].map(([name, all]) => [name, [...all].sort().join(SEPARATOR)]));
}

/** Every query asks again for all hosts. */
const joined = new WeakMap<object, { readonly own: Labels; readonly all: Labels }>();

/** The labels of the agent, and those of the jobs. Jobs that have ended count only if there is no other. */
export function labelsOfHost({ labels, jobs = [] }: Labelled = { labels: {} }): Labels {
  if (jobs.length === 0) return labels;
  const known = joined.get(jobs);
  if (known?.own === labels) return known.all;
  const lasting = jobs.filter(({ state }) => state !== 'ended');
  const all = joinLabels([labels, ...(lasting.length > 0 ? lasting : jobs).map((job) => job.labels)]);
  joined.set(jobs, { own: labels, all });
  return all;
}

/** OpenTelemetry's `cloud.region` is Prometheus's `cloud_region`. Two names that only have the same form with underscores stay apart. */
export function spellingsOf(name: string): (other: string) => boolean {
  const spelt = promqlLabel(name);
  return (other) => other === name || other === spelt || (spelt === name && promqlLabel(other) === name);
}

/** Either spelling of a name finds the label. */
export function findLabel(labels: Labels, name: string): string | undefined {
  const exact = labelOf(labels, name);
  if (exact !== undefined || /^[A-Za-z][A-Za-z0-9]*$/.test(name)) return exact;
  const isLabel = spellingsOf(name);
  return Object.entries(labels).find(([other]) => isLabel(other))?.[1];
}

/** Returns a test for the values of a label. One of them must match the name or glob. A missing label matches only '', and not `*`. */
export function matchValues(pattern: string): (text: string | undefined) => boolean {
  const matches = compileGlob(pattern);
  return (text = '') => (text === '' ? pattern === '' : text === pattern || splitValues(text).some(matches));
}

/** Returns a test for all these labels. */
export function matchLabels(patterns: Labels): (labels: Labels) => boolean {
  const tests = Object.entries(patterns).map(([name, pattern]) => [name, matchValues(pattern)] as const);
  return (labels) => tests.every(([name, matches]) => matches(findLabel(labels, name)));
}
