// The evidence for and against each expectation, collected during a run.
import type { Millis } from '../../../src/core/base/ids.ts';
import type { Probe } from '../availability/probes.ts';
import type { Scenario } from '../format/scenario.ts';
import type { Step } from '../format/steps.ts';
import type { Allowances } from '../model/subscriber.ts';
import type { AlertReceivers } from './alerts.ts';
import type { Gap } from './majority.ts';
import type { ExpectationReport, FaultReport } from './report.ts';
import type { ScenarioHost } from './agents.ts';
import type { RowWatcher } from './row-watcher.ts';
import type { QueryCounts } from './load.ts';
import type { Reader } from './reader.ts';
import type { Stage } from './stage.ts';
import type { Timeline } from './timeline.ts';

/** The clients that some faults start, and whose experience expectations can check. */
export interface Observed {
  readonly queries?: QueryCounts;
  readonly viewers?: readonly RowWatcher[];
  /** Two agents that report as one host. */
  readonly clones?: readonly ScenarioHost[];
}

/** One occurrence of a step, with the period in which it was in effect. */
export interface Mark extends Observed {
  readonly step: Step;
  readonly from: Millis;
  readonly to: Millis;
  /** The targets that it hit: `broker-2`, `agent:host-1`. */
  readonly victims: readonly string[];
}

export interface Facts {
  readonly scenario: Scenario;
  readonly stage: Stage;
  readonly hosts: readonly ScenarioHost[];
  /** Only if the scenario expects `available`. */
  readonly probes: readonly Probe[];
  /** The number of shards that the cluster really has. */
  readonly shards: number;
  /** The times in which the faults left a Raft group without a majority. */
  readonly gaps: readonly Gap[];
  readonly timeline: Timeline;
  /** By the stage's monotonic clock. */
  readonly from: Millis;
  readonly to: Millis;
  /** Every occurrence of a step, in order. */
  readonly occurrences: readonly Mark[];
  /** The first occurrence of each named step. A step that never began is missing. */
  readonly marks: ReadonlyMap<string, Mark>;
  readonly faults: readonly FaultReport[];
  /** Every occurrence of a step, in order, except for those that break nothing, such as `load` and `metric`. */
  readonly disruptions: readonly Mark[];
  /** Only if the scenario expects `linearizable`. */
  readonly reader: Reader | null;
  /** Only if the scenario expects `no-gap`. */
  readonly rowWatcher: RowWatcher | null;
  /** Only if the scenario expects `matches-model`. */
  readonly examiner: { finish(allowances: Allowances): Promise<Finding> } | null;
  /** Only if the scenario expects `alerts-match-model`. */
  readonly problem: { finish(): Promise<Finding> } | null;
  readonly namesakes?: { finish(): Promise<Finding> } | null;
  /** True if the brokers have answered for all samples at the end. */
  readonly isSettled: boolean;
  /** The viewers of all `subscriber` steps. */
  readonly viewers: readonly RowWatcher[];
  readonly alerts: AlertReceivers | null;
  readonly cluster: readonly ClusterSample[];
}

/** The state of the cluster at one moment (cluster-watch.ts). */
export interface ClusterSample {
  readonly at: Millis;
  /** Every shard has all its replicas. */
  readonly areWhole: boolean;
  /** The broker whose shards get the most samples, their share of all, and that of the busiest shard; null if that is unknown. */
  readonly busiest: { readonly broker: string; readonly share: number; readonly shardShare: number } | null;
  /** The number of replicas that each broker has; null while shards move, or if no broker answers. */
  readonly replicas: readonly BrokerCount[] | null;
  /** The number of agents that report to each broker; null if one does not answer. */
  readonly agents: readonly BrokerCount[] | null;
  /** The bytes of rows in the memory of each broker that answers. */
  readonly rowBytes: readonly BrokerCount[];
}

export interface BrokerCount {
  readonly broker: string;
  readonly count: number;
}

export interface Finding extends Pick<ExpectationReport, 'late' | 'suspects' | 'replay'> {
  readonly isMet: boolean;
  readonly evidence: string;
  /** The moment at which it failed, by the stage's monotonic clock. */
  readonly at?: Millis | undefined;
  /** The numbers in the evidence, for programs. */
  readonly counts?: Readonly<Record<string, number>>;
}

/** The beginning of the named step, or of the run. */
export const beginOf = ({ marks, from }: Facts, step: string): Millis => marks.get(step)?.from ?? from;

/** The end of the named step, or the beginning of the run. */
export const endOf = ({ marks, from }: Facts, step: string): Millis => marks.get(step)?.to ?? from;

/** The beginning of the next disruption, or Infinity. Trouble from then on may be due to that fault. */
export const nextDisruption = ({ disruptions }: Facts, after: Millis): Millis =>
  disruptions.find(({ from }) => from > after)?.from ?? Number.POSITIVE_INFINITY;

export const met = (evidence: string): Finding => ({ isMet: true, evidence });
export const missed = (evidence: string, at?: Millis): Finding => ({ isMet: false, evidence, at });

export const inWords = (ms: Millis): string =>
  ms < 1000 ? `${Math.round(ms)} ms` : `${Number((ms / 1000).toFixed(ms < 10_000 ? 2 : 1))} s`;

const pluralOf = (what: string): string =>
  /[^aeou]y$/.test(what) ? `${what.slice(0, -1)}ies` : `${what}${what.endsWith('s') ? 'es' : 's'}`;
export const counted = (count: number, what: string): string =>
  `${count.toLocaleString('en')} ${count === 1 ? what : pluralOf(what)}`;

export const andList = (items: readonly string[]): string => new Intl.ListFormat('en-GB').format(items);
