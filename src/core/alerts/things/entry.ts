// What the files of this folder share. Each has the built-in rules about one kind of thing that runs on a host.
import type { RuleJson } from '../rule.ts';

export type Entry = RuleJson & {
  /** The condition as a sentence (built-in-words.ts). */
  readonly words: string;
};

export type ServiceEntry = Entry & {
  /** A user's rule that reads such a metric is about the same problem (stand-ins.ts). */
  readonly topic: string;
  /** The unit of a query's value, as `unitOf` in text.ts gives it. */
  readonly unit?: 'share' | 's' | 'By';
};

/** For a series that is 1 while all is well. The window holds a sample even if an exporter is scraped once a minute. */
export const IS_ZERO = { fn: 'last', window: '2m', when: 'below', threshold: 0.5, recover: 0.5 };
/** A restart is no news. */
export const DOWN = { ...IS_ZERO, for: '20s', severity: 'critical' };
export const NEARLY_FULL = { threshold: 0.8, recover: 0.7, for: '2m' };
