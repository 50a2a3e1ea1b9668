// What the files of this folder share. Each has the built-in rules about one kind of thing that runs on a host.
import type { RuleJson } from '../rule.ts';

export type Entry = RuleJson & {
  /** The condition as a sentence (built-in-words.ts). */
  readonly words: string;
  /** The metric whose label `reason` is the text for `{reason}`. In the rule's own series, each new text would be another alert. */
  readonly reasons?: string;
};

export type ServiceEntry = Entry & {
  /** A user's rule that reads such a metric is about the same problem (stand-ins.ts). */
  readonly topic: string;
  /** The unit of a query's value, as `unitOf` in text.ts gives it. */
  readonly unit?: 'share' | 's' | 'By';
  /** The rules that see the same problem later, or as a mere figure. This one holds back their alerts (inhibitions/built-in.ts). */
  readonly explains?: readonly string[];
  /** True if a new agent sees the problem in its first reading. It may then end an alert at once (agent-knowledge.ts). */
  readonly isSeenAtOnce?: true;
  /** The fields that were different in release 0.3.0. */
  readonly former?: { readonly promql: string; readonly message?: string };
};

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
export const DOWN = { ...IS_ZERO, for: '20s', severity: 'critical' };
/** Two readings in a row must show it, so a burst or a failover is no news. */
export const REFUSES = { for: '20s', severity: 'critical' };
/** For the number of restarts. The window only makes the evaluations rarer. */
export const RESTARTS = { window: '5m', threshold: 3, recover: 1.5, for: '15s', severity: 'critical' };
export const NEARLY_FULL = { threshold: 0.8, recover: 0.7, for: '2m' };
