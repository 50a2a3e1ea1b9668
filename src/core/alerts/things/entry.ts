// What the files of this folder share. Each has the built-in rules about one kind of thing that runs on a host.
import type { Meaning } from '../meaning.ts';
import type { RuleJson } from '../rule.ts';

/** A built-in rule, as plain data. `former` has the fields that it has while a broker of release 0.3.0 may lead. */
export type Entry = RuleJson & Partial<Meaning> & { readonly former?: RuleJson };
export type Entries = Readonly<Record<string, Entry>>;

export const sharing = (shared: Entry, entries: Entries): Entries =>
  Object.fromEntries(Object.entries(entries).map(([name, entry]) => [name, { ...shared, ...entry }]));

/**
 * The rules about services read the series of the usual exporters, which the agent's readers also give.
 *   1. No query names a job, and each keeps the labels that tell two servers apart. So it works however the series were scraped.
 *   2. Each message names a label. That keeps the others, such as `job`, out of its text (text.ts).
 */
export const OF_SERVICE: Entry = { each: 'series', rests: true, needsWatching: true };

/** For series that are 0 while all is well. */
export const IS_SET = { each: 'series', fn: 'last', threshold: 0, recover: 0 };
/** For the series in which the agent names the problem of a container or a unit. */
export const hasProblem = (thing: 'container' | 'systemd.unit', problem: string) => ({
  ...IS_SET,
  metric: `${thing}.problem{${thing}.problem=${problem}}`,
});
/** For a series that is 1 while all is well. The window holds a sample even if an exporter is scraped once a minute. */
export const IS_ZERO = { fn: 'last', window: '2m', when: 'below', threshold: 0.5, recover: 0.5 };
/** A restart is no news. */
export const DOWN: Entry = { ...IS_ZERO, means: 'down', needsWatching: false, for: '20s', severity: 'critical' };
/** Two readings in a row must show it, so a burst or a failover is no news. */
export const REFUSES: Entry = { means: 'refuses', for: '20s', severity: 'critical' };
/** For the number of restarts. The window only makes the evaluations rarer. */
export const RESTARTS: Entry = {
  means: 'restarts',
  window: '5m',
  threshold: 3,
  recover: 1.5,
  for: '15s',
  severity: 'critical',
};
export const NEARLY_FULL: Entry = { means: 'full', threshold: 0.8, recover: 0.7, for: '2m' };
