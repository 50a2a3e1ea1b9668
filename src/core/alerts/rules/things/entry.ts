// What the files of this folder share. Each has the built-in rules about one kind of thing that runs on a host.
import { mapValues } from '../../../base/collections.ts';
import type { Meaning } from '../meaning.ts';
import type { RuleJson } from '../rule.ts';

/** A built-in rule, as plain data. */
export type Entry = RuleJson & Partial<Meaning>;
export type Entries = Readonly<Record<string, Entry>>;

export const sharing = (shared: Entry, entries: Entries): Entries =>
  mapValues(entries, (entry) => ({ ...shared, ...entry }));

/** For series that are 0 while all is well. */
export const IS_SET = { each: 'series', fn: 'last', threshold: 0 };
/** For a metric that the brokers compute, and that is 1 while the problem lasts. */
export const isTrue = (metric: string): Entry => ({ metric, threshold: 0.5 });
/** For the series in which the agent names the problem of a container or a unit. */
export const hasProblem = (thing: 'container' | 'systemd.unit', problem: string) => ({
  ...IS_SET,
  metric: `${thing}.problem{${thing}.problem=${problem}}`,
});
/** Busy is not broken: a build or an import may take all that there is. Sooner, the alert is only evidence for an outage, unless `usedUpAt` is reached. */
export const HIGH_USE = { for: '15m', isAboutUse: true } as const;
export const MEMORY_FULL: Entry = { threshold: 0.95, recover: 0.9, ...HIGH_USE };
export const UNIT = 'Unit {labels.systemd.unit.name} on {host}';
/** Adds how a unit has failed, if the agent knows it. */
export const withFailure = (text: string): Entry => ({
  reasons: 'systemd.unit.failure',
  messageWithReason: `${text}: {reason}`,
});
