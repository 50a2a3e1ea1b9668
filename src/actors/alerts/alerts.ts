// The interface behind the HTTP routes for alerts (docs/alerts.md).
import type { Inhibition } from '../../core/alerts/inhibitions/inhibition.ts';
import type { Acceptance } from '../../core/alerts/judge/acceptance.ts';
import type { Rule } from '../../core/alerts/rules/rule.ts';
import type { Silence } from '../../core/alerts/send/silence.ts';
import type { Millis } from '../../core/base/ids.ts';
import type { Completeness } from '../cluster/control/document-store.ts';
import type { HealthOf } from '../query/promql/rule-errors.ts';
import type { RuleRuns } from '../query/promql/rule-runs.ts';
import type { Json } from '../base/api/table/json.ts';
import type { AlertStores } from './documents.ts';
import type { Receiver } from '../../core/alerts/receivers/receiver.ts';

/** Only JSON turns an infinite value into null. */
export type AlertJson = Json<'Alert'> & { readonly value: number };
export type RuleAnswer = Json<'RuleAnswer'>;
export type ReceiverAnswer = Json<'Receiver'>;
export type SilenceAnswer = Json<'SilenceList'>['silences'][number];
export type StoredSilence = Json<'SavedSilence'>;
export type RuleTest = Json<'RuleTest'>;

/** A receiver as somebody would save it. */
export interface ReceiverDraft {
  readonly written: Readonly<Record<string, unknown>>;
  readonly version: number | undefined;
}

/** Promises reject only with a VedetteError. */
export interface Alerts {
  /** Active alerts, and the latest past ones, newest first. */
  list(options?: {
    readonly id: string | null;
    readonly withLogLines: boolean;
  }): Pick<Json<'AlertList'>, 'past'> & { readonly alerts: readonly AlertJson[] };
  /** The hosts of the last round of the rules. Only the leader has rounds. */
  hosts(): ReadonlyMap<string, Json<'Host'>>;
  /** The labels of an active alert, as PromQL shows them. */
  promqlLabels(id: string): Readonly<Record<string, string>> | undefined;
  /** Says for each receiver what was sent, or why not. @throws VedetteError NOT_FOUND */
  explain(id: string): Omit<Json<'AlertFate'>, keyof Completeness>;
  /** The announced changes for which alerts wait. @param host null for all hosts. */
  planned(host: string | null): Json<'PlannedList'>['planned'];
  /** Stops the escalations and reminders of an alert that has fired, until it ends. A later call changes only the note. */
  acknowledge(id: string, by: string, note?: string, also?: readonly string[]): Promise<AlertJson>;
  unacknowledge(id: string, by: string): Promise<AlertJson>;
  /** Ends an alert that has fired. It begins again if its rule still finds the problem; `job-silent` does not. */
  end(id: string): Promise<AlertJson>;
  readonly acceptances: {
    /** Says what `accept` would do. */
    acceptable(id: string): Promise<Json<'Acceptable'>>;
    /** Makes the present state of an alert normal for good, and ends the alert. */
    accept(id: string, by: string): Promise<Json<'Acceptance'>>;
    list(): readonly Json<'Acceptance'>[];
    remove(id: string): Promise<Acceptance | undefined>;
  };
  /** Says whether the lists of alerts, rules, silences and receivers have the latest changes. */
  completeness(): Promise<Completeness>;
  rules(): readonly RuleAnswer[];
  /** The latest evaluation of each rule; empty if another broker evaluates the rules. */
  readonly runs: RuleRuns;
  /** Asks the broker that evaluates the rules which of them fail. */
  ruleHealth(): Promise<HealthOf>;
  /** @param version the version to replace; undefined replaces any version. */
  putRule(name: string, rule: unknown, version: number | undefined): Promise<RuleAnswer>;
  /** A built-in rule comes back when the one that replaces it is deleted. */
  deleteRule(name: string, version?: number): Promise<Rule | undefined>;
  /** The silences that are not over. */
  silences(): readonly SilenceAnswer[];
  /** @param id null to create a new silence. @param version as in `putRule`. */
  putSilence(id: string | null, silence: unknown, version: number | undefined): Promise<StoredSilence>;
  deleteSilence(id: string): Promise<Silence | undefined>;
  receivers(): readonly ReceiverAnswer[];
  /** @param version as in `putRule`. */
  putReceiver(
    name: string,
    receiver: Readonly<Record<string, unknown>>,
    version?: number,
  ): Promise<Json<'SavedReceiver'>>;
  deleteReceiver(name: string): Promise<Receiver | undefined>;
  /** The warnings for somebody who deletes it. */
  usesOfReceiver(name: string): string[];
  readonly inhibitions: {
    list(): readonly Json<'Inhibition'>[];
    /** @param version as in `putRule`. */
    put(name: string, inhibition: unknown, version?: number): Promise<Json<'SavedInhibition'>>;
    remove(name: string): Promise<Inhibition | undefined>;
  };
  /** The routes of alertmanager.yml. */
  readonly routes: AlertStores['routes'];
  /** Returns the last ones that were read, and renews them. Null if no receiver needs them. */
  externalLabels(): Readonly<Record<string, string>> | null;
  /** Sends a message that says it is a test. */
  testReceiver(name: string, draft?: ReceiverDraft): Promise<void>;
  /** Says who would be told of an imagined alert. */
  drill(request: Json<'NewDrill'>, signal?: AbortSignal): Promise<Json<'Drill'>>;
  /** Finds when a rule would have fired. */
  test(rule: unknown, sinceMs: Millis, signal?: AbortSignal): Promise<RuleTest>;
  /** True while this broker tells the receivers of an overload by itself, because the alert could not be recorded. */
  isAnnouncingOverload(): boolean;
  stop(): void;
}
