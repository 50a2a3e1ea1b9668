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
export const IS_SET = { each: 'series', fn: 'last', threshold: 0 };
/** For a metric that the brokers compute, and that is 1 while the problem lasts. */
export const isTrue = (metric: string): Entry => ({ metric, threshold: 0.5 });
/** For the series in which the agent names the problem of a container or a unit. */
export const hasProblem = (thing: 'container' | 'systemd.unit', problem: string) => ({
  ...IS_SET,
  metric: `${thing}.problem{${thing}.problem=${problem}}`,
});
/** For a series that is 1 while all is well. The window holds a sample even if an exporter is scraped once a minute. */
export const IS_ZERO = { fn: 'last', window: '2m', when: 'below', threshold: 0.5, recover: 0.5 };
/** The rule about a server that does not answer. */
export const down = (title: string, metric: string): Entry => ({
  ...IS_ZERO,
  metric,
  // A restart is no news.
  for: '20s',
  severity: 'critical',
  means: 'down',
  needsWatching: false,
  words: `${title} does not answer`,
  message: `${title} {labels.port} on {host} is down`,
  messageWithReason: `${title} {labels.port} on {host} {reason}`,
  why: 'It has stopped, hangs, or no longer lets the agent in. Look at the page of its host, and at its log.',
});
/** Two readings in a row must show it, so a burst or a failover is no news. */
export const REFUSES: Entry = { means: 'refuses', for: '20s', severity: 'critical', since: 'release-0.4' };
/** For the number of restarts. The window only makes the evaluations rarer. */
export const RESTARTS: Entry = {
  means: 'restarts',
  window: '5m',
  threshold: 3,
  recover: 1.5,
  for: '15s',
  severity: 'critical',
  since: 'release-0.4',
};
export const NEARLY_FULL: Entry = { means: 'full', unit: 'share', threshold: 0.8, recover: 0.7, for: '2m' };
export const MEMORY_FULL: Entry = { threshold: 0.95, recover: 0.9, for: '2m' };
