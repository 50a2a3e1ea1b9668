// Describes the targets of a scraper, for the page Targets and for the agents that share them. Nothing here holds a secret.
import type { Millis } from '../../base/ids.ts';

export type TargetLabels = Readonly<Record<string, string>>;

/** The labels that a source has found. Targets that share most of theirs have them in layers, of which the later ones count. */
export type FoundTarget = TargetLabels | TargetLabels[];

export const foundLabel = (found: FoundTarget, name: string): string =>
  (Array.isArray(found) ? found.findLast((layer) => name in layer) : found)?.[name] ?? '';

export interface TargetState {
  /** Identifies the target. It is equal on all agents that have the same file. */
  readonly key: string;
  /** The `job_name`, which Prometheus calls the scrape pool. Relabelling may give the label `job` another value. */
  readonly job: string;
  /** The URL without its login. For `--textfile`, the directory. */
  readonly url: string;
  /** The labels that its series get. */
  readonly labels: TargetLabels;
  /** The labels before relabelling. */
  readonly discoveredLabels: TargetLabels;
  /** Only this agent can scrape it: it is on loopback, or comes from `--scrape` or `--textfile`. */
  readonly isLoopback: boolean;
  /** True if its `instance` means something else on each machine (base/net/local-name.ts). */
  readonly isLocal?: boolean;
  readonly intervalMs: Millis;
  readonly timeoutMs: Millis;
  /** The last answer of `Owns`. */
  readonly isOwned: boolean;
  /** 'unknown' before the first scrape, and while another agent owns the target. */
  readonly health: 'unknown' | 'up' | 'down';
  /** The reason why the last scrape failed, or ''. */
  readonly lastError: string;
  /** The time of the last scrape, or 0. */
  readonly lastScrapeMs: Millis;
  readonly durationMs: Millis;
  /** The samples on the last page. */
  readonly samples: number;
}

/** A target that relabelling has dropped. */
export interface DroppedTarget {
  readonly job: string;
  readonly discoveredLabels: TargetLabels;
}

/** Says whether this agent makes the scrape that is due at `scrapeAtMs`. The scraper asks before every scrape. */
export type Owns = (target: Pick<TargetState, 'key' | 'isLoopback' | 'intervalMs'>, scrapeAtMs: Millis) => boolean;

export interface ScrapeTargets {
  targets(): TargetState[];
  dropped(): DroppedTarget[];
  /** Returns what is wrong or unsupported in the file of `--scrape-config`, with the line, or ''. */
  configProblem(): string;
  /** Returns a text for each object of Kubernetes that has a problem. */
  objectProblems?(): readonly string[];
}
