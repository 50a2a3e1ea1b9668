// What the parts of the alerts get from their broker, and from each other (create-alerts.ts).
import type { AgreedAlert } from '../../core/alerts/alert-log.ts';
import type { Dispatch } from '../../core/alerts/send/dispatch.ts';
import type { StoredCheck } from '../../core/features/checks/stored-check.ts';
import type { Verdict } from '../../core/features/checks/vote.ts';
import type { ControlChange, ControlState } from '../../core/features/control/control-state.ts';
import type { BrokerId, Millis } from '../../core/base/ids.ts';
import type { RecordingRule } from '../../core/alerts/rules/recording-rule.ts';
import type { TokenHosts } from '../../core/data/cluster/spare-room.ts';
import type { Refused } from '../../core/data/protocols/refusals.ts';
import type { Inspector } from '../../streams/charts/inspector.ts';
import type { Random } from '../../streams/random.ts';
import type { MonitorClient } from '../base/api/monitor-client.ts';
import type { QueryPool } from '../base/api/query-client.ts';
import type { OpenNoteFile } from '../base/stores/note-file.ts';
import type { ControlGroup } from '../cluster/control/control-group.ts';
import type { DocumentPorts } from '../cluster/control/document-store.ts';
import type { Explain } from '../query/explain/explain.ts';
import type { AskRuleErrors } from '../query/promql/rule-errors.ts';
import type { RuleRuns } from '../query/promql/rule-runs.ts';
import type { UpkeepState } from '../features/upkeep/upkeep.ts';
import type { AlarmTwin } from './send/alarm-twin.ts';
import type { AlertDocuments, AlertStores } from './documents.ts';
import type { ExternalLabels } from './send/external-labels.ts';
import type { HostList } from './read/host-list.ts';
import type { createKnownNames } from './api/known-names.ts';
import type { RuleQueries } from './read/promql-values.ts';
import type { SendMessage } from './send/send-message.ts';
import type { SendAlerts } from './send/sender.ts';

export interface AlertsPorts extends DocumentPorts {
  readonly self: BrokerId;
  readonly control: Pick<ControlGroup, 'raft' | 'state' | 'features' | 'work' | 'config'>;
  readonly pool: QueryPool;
  /** True while this broker leads, and answers queries. */
  readonly evaluates: () => boolean;
  readonly promql: RuleQueries;
  readonly explain: Pick<Explain, 'find'>;
  readonly recordingRules: { all(): readonly RecordingRule[]; readonly runs: RuleRuns };
  readonly ruleErrors: AskRuleErrors;
  /** The problems that `vedette alerts follow` reports, or null if it is silent. */
  readonly followerProblems: () => readonly string[] | null;
  readonly checks: () => ReadonlyMap<string, StoredCheck>;
  /** The verdict about each check. */
  readonly verdicts: () => ReadonlyMap<string, Verdict>;
  readonly upkeep: UpkeepState;
  readonly tokenHosts: TokenHosts;
  readonly trouble: () => ClusterTrouble;
  /** The samples that the brokers have refused lately. */
  readonly refusals: () => readonly Refused[];
  /** The number of shards whose leader this broker does not know. */
  readonly leaderlessShards: () => number;
  /** The time for which agents have been sending batches to this broker, but none was acknowledged. */
  readonly unackedForMs: () => Millis;
  /** Clients of the brokers to which this one is connected. */
  readonly others: () => readonly MonitorClient[];
  /** True if the leader of the control group has a quorum, and answers this broker or another one. */
  readonly reachesLeader: () => Promise<boolean>;
  /** True if this broker has the lowest id among those that it reaches, so that only one of them notifies. */
  readonly hasLowestId: () => boolean;
  readonly sendMessage: SendMessage;
  /** The thread that sends `no-writes` while this one is blocked. */
  readonly alarmTwin?: AlarmTwin | undefined;
  readonly noteFile?: OpenNoteFile;
  readonly random: Random;
  readonly inspector: Inspector;
}

/** A part that also runs without a broker picks the fields that it needs. */
export interface AlertContext extends AlertsPorts, AlertDocuments {
  readonly state: ControlState;
  readonly stores: AlertStores;
  readonly list: HostList;
  readonly names: ReturnType<typeof createKnownNames>;
  readonly externalLabels: ExternalLabels;
  /** True if the control group has a leader, as far as this broker knows. */
  readonly hasLeader: () => boolean;
  readonly isLeading: () => boolean;
  /** The active alerts in the state of the control group. */
  readonly recorded: () => ReadonlyMap<string, AgreedAlert>;
  /** Resolves to false if the change was not made, or may not have been. Its callers try again. */
  readonly record: (change: ControlChange) => Promise<boolean>;
  readonly dispatch: () => Dispatch;
  readonly send: SendAlerts;
}

/** The trouble of the brokers, as one of them sees it. Times are monotonic. */
export interface ClusterTrouble {
  /** The brokers that were heard lately, including this one. All lists are sorted. */
  readonly heard: readonly BrokerId[];
  readonly hearsMajority: boolean;
  readonly overloaded: readonly BrokerId[];
  /** The brokers that warn that their clock may be wrong. */
  readonly doubtedClocks: readonly BrokerId[];
  /** True if the work of some broker waits. That may be the start of an overload. */
  readonly isLagging: boolean;
  /** The last time at which a broker was telling the receivers of an overload by itself (overload-alarm.ts). */
  readonly announcedAt: Millis;
  /** The last times at which a broker was overloaded, and at which time was lost (machines/host-session.ts). */
  readonly overloadedAt: Millis;
  readonly delayedAt: Millis;
  readonly deafAt: Millis;
}
