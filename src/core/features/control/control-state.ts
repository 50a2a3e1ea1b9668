// The state of the control group, which the whole cluster agrees on: members, configuration, client sessions, alerts and so on. It depends
// only on the log of the group.
//
//   entry ──▶ advance the time to its timestamp ──▶ repeated call? return the recorded result ──▶ apply the change ──▶ result
//
// Invariants
//   1. Equal logs lead to equal states, byte for byte in a snapshot: there is no clock and no randomness.
//   2. The configuration changes only if the request names its current version, so nobody overwrites an unseen change.
import {
  alertFromProto,
  type AlertLog,
  alertToProto,
  createAlertLog,
  deliveryFromProto,
  explanationFromProto,
} from '../../alerts/alert-log.ts';
import { AgreedFeatures } from './agreed-features.ts';
import { type AgreedMembers, createAgreedMembers } from './agreed-members.ts';
import { assert } from '../../base/assert.ts';
import { type AuditLog, createAuditLog } from './audit-log.ts';
import {
  type ClusterEvents,
  createClusterEvents,
  eventsFromProto,
  eventsToProto,
  observationFromProto,
  observationToProto,
} from './cluster-events.ts';
import {
  type ControlResult,
  type ControlSessions,
  createControlSessions,
  doneResult,
  refusedResult,
} from './control-sessions.ts';
import { createDocuments, type Documents } from './documents.ts';
import { refuseNewerFormat } from '../../base/errors.ts';
import type { LogIndex, Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import { createExcerpts, type Excerpts } from '../../alerts/causes/excerpts.ts';
import { vedette } from '../../data/proto/proto.ts';
import { nextStamp } from '../../base/trusted-time.ts';

const ENTRY_FORMAT = 1;
const SNAPSHOT_FORMAT = 1;

export interface AgreedConfig {
  /** Increases with each change. */
  readonly version: number;
  /** The values that differ from the defaults. */
  readonly values: Readonly<Record<string, number>>;
}

export interface ControlState extends Omit<AgreedMembers, 'change' | 'restore' | 'encode'> {
  readonly config: AgreedConfig;
  /** The features that the cluster has turned on (features.ts). */
  readonly features: ReadonlySet<string>;
  readonly upgradedAt: AgreedFeatures['upgradedAt'];
  /** The timestamp of the newest entry. */
  readonly stampMs: Millis;
  /** The number of client sessions (control-sessions.ts). */
  readonly sessions: number;
  readonly events: Pick<ClusterEvents, 'observed' | 'all'>;
  /** Alert rules, silences, receivers of notifications, tokens and so on (documents.ts). */
  readonly documents: Pick<Documents, 'get' | 'all'>;
  readonly alerts: Pick<AlertLog, 'active' | 'past' | 'changedMs'>;
  /** The journal's lines about failures. They may hold secrets (`maySeeLogs`). */
  readonly excerpts: Pick<Excerpts, 'linesOf' | 'inUse' | 'isNews'>;
  /** The changes that admins made. */
  readonly audit: Pick<AuditLog, 'all'>;
  /** @throws AssertionError if the entry has another format: it is corrupt, or from a newer version. */
  apply(index: LogIndex, payload: Uint8Array): ControlResult;
  encode(): Uint8Array;
  /** Replaces the state with a snapshot from `encode`. @throws if it cannot be read; the state is unchanged then. */
  restore(snapshot: Uint8Array): void;
}

type Entry = vedette.v1.ControlEntry;
const CHANGES = [
  'founded',
  'announced',
  'sessionOpened',
  'configChanged',
  'brokerAdded',
  'brokerLeaving',
  'brokerRemoved',
  'recovered',
  'observed',
  'documentChanged',
  'alertsChanged',
  'alertsNotified',
  'brokerReplaced',
  'audited',
  'alertAcknowledged',
  'alertsExplained',
  'excerptsSent',
] as const satisfies (keyof Entry)[];
export type ControlChange = Omit<vedette.v1.IControlEntry, 'stampMs' | 'call'>;

export function encodeControlEntry(entry: vedette.v1.IControlEntry): Uint8Array {
  return formatted(ENTRY_FORMAT, vedette.v1.ControlEntry.encode(entry).finish());
}

/** True if this version can apply the entry. Check it before proposing one. */
export function isControlEntry(payload: Uint8Array): boolean {
  if (payload[0] !== ENTRY_FORMAT) return false;
  try {
    const entry = vedette.v1.ControlEntry.decode(payload.subarray(1));
    return CHANGES.some((change) => entry[change]);
  } catch {
    return false;
  }
}

/** Leaders without the format `release-0.5` do not mark their rounds, so each of their changes counts as one. */
const observedMsOf = ({ alertsChanged }: Entry, stampMs: Millis, features: AgreedFeatures): Millis =>
  alertsChanged?.observedMs || (features.has('release-0.5') ? 0 : stampMs);

/** Brokers without the format `release-0.7` remember what a deleted receiver was told. */
function changeDocument(
  index: LogIndex,
  changed: vedette.v1.IDocumentChanged,
  documents: Documents,
  alerts: AlertLog,
  features: AgreedFeatures,
): ControlResult {
  const result = documents.change(index, changed, features);
  const isDeleted = changed.kind === 'receiver' && !changed.body && result.code === '';
  if (isDeleted && features.has('release-0.7')) alerts.forgetReceiver(changed.name ?? '');
  return result;
}

const sortedByName = (values: Record<string, number>): Record<string, number> =>
  Object.fromEntries(Object.entries(values).sort(([a], [b]) => (a < b ? -1 : 1)));

/** @param snapshot the result of `encode`. @param sessionsFrom replaces the sessions in tests. */
export function createControlState(
  snapshot?: Uint8Array,
  sessionsFrom: (saved: readonly vedette.v1.IControlSession[]) => ControlSessions = (saved) =>
    createControlSessions(limits.control, saved),
): ControlState {
  const members = createAgreedMembers();
  let sessions = sessionsFrom([]);
  let config: AgreedConfig = { version: 0, values: {} };
  /** Sessions expire by this time. It never goes back, because brokers of all versions must agree on it. */
  let time: Millis = 0;
  /** The time that people see. It goes back after a wrong clock. */
  let stampMs: Millis = 0;
  let events = createClusterEvents();
  let documents = createDocuments();
  let alerts = createAlertLog();
  let excerpts = createExcerpts(alerts);
  let audit = createAuditLog();
  let features = new AgreedFeatures();
  if (snapshot !== undefined) restore(snapshot);

  function restore(bytes: Uint8Array): void {
    const saved = decodeSnapshot(bytes);
    sessions = sessionsFrom(saved.sessions ?? []);
    members.restore(saved);
    config = { version: saved.configVersion ?? 0, values: { ...saved.configValues } };
    time = saved.timeMs ?? 0;
    stampMs = time;
    events = createClusterEvents(
      saved.observed ? observationFromProto(saved.observed) : null,
      eventsFromProto(saved.events ?? []),
    );
    documents = createDocuments(saved.documents);
    alerts = createAlertLog(saved.alerts.map(alertFromProto), saved.pastAlerts.map(alertFromProto));
    excerpts = createExcerpts(alerts, saved.excerpts);
    audit = createAuditLog(saved.audit);
    features = new AgreedFeatures(saved);
  }

  function setConfig({ version, values }: vedette.v1.IConfigChanged): ControlResult {
    if ((version ?? 0) !== config.version)
      return refusedResult(
        'ABORTED',
        `the configuration has changed meanwhile: it is at version ${config.version}, not ${version ?? 0}`,
        'version',
        config.version,
      );
    config = { version: config.version + 1, values: sortedByName(values ?? {}) };
    return doneResult(config.version);
  }

  function change(index: LogIndex, entry: Entry): ControlResult {
    features.apply(entry, stampMs);
    const changed = members.change(index, entry);
    if (changed !== null) return changed;
    if (entry.configChanged) return setConfig(entry.configChanged);
    if (entry.observed) {
      events.observe(index, stampMs, observationFromProto(entry.observed), (broker) => members.brokers.has(broker));
      return doneResult();
    }
    if (entry.documentChanged) return changeDocument(index, entry.documentChanged, documents, alerts, features);
    if (entry.alertsChanged) {
      const changedAlerts = (entry.alertsChanged.alerts ?? []).map(alertFromProto);
      alerts.change(index, changedAlerts, features.has('alerts'), observedMsOf(entry, stampMs, features));
      excerpts.follow(changedAlerts, stampMs);
      return doneResult();
    }
    if (entry.excerptsSent) {
      excerpts.receive(entry.excerptsSent, stampMs);
      return doneResult();
    }
    if (entry.alertsNotified) {
      const { receiver, fired, ended, named } = entry.alertsNotified;
      alerts.recordNotified(receiver ?? '', fired ?? [], ended ?? [], deliveryFromProto(entry.alertsNotified), named);
      return doneResult();
    }
    if (entry.alertAcknowledged) {
      const { id } = entry.alertAcknowledged;
      if (alerts.acknowledge(entry.alertAcknowledged, stampMs, index)) return doneResult();
      return refusedResult('FAILED_PRECONDITION', `the alert ${JSON.stringify(id)} has ended`, 'id');
    }
    if (entry.alertsExplained) {
      for (const { id, explanation } of entry.alertsExplained.alerts ?? [])
        if (explanation) alerts.explain(id ?? '', explanationFromProto(explanation));
      return doneResult();
    }
    if (entry.audited) {
      audit.add(index, stampMs, entry.audited, features);
      return doneResult();
    }
    if (entry.sessionOpened) {
      sessions.open(index, time);
      return doneResult(index);
    }
    assert(false, `the control entry at ${index} has a change that this version does not support`);
  }

  function applyOnce(index: LogIndex, entry: Entry): ControlResult {
    if (!entry.call) return change(index, entry);
    const { session, sequence } = entry.call;
    const judged = sessions.check(session ?? 0, sequence ?? 0, time);
    if (judged.verdict !== 'new') return judged.result;
    const result = change(index, entry);
    sessions.record(session ?? 0, sequence ?? 0, result);
    return result;
  }

  return {
    brokers: members.brokers,
    get cluster() {
      return members.cluster;
    },
    get membersIndex() {
      return members.membersIndex;
    },
    get founding() {
      return members.founding;
    },
    get membershipVersion() {
      return members.membershipVersion;
    },
    get config() {
      return config;
    },
    get features() {
      return features;
    },
    upgradedAt: (feature) => features.upgradedAt(feature),
    get stampMs() {
      return stampMs;
    },
    get sessions() {
      return sessions.count;
    },
    get events() {
      return events;
    },
    get documents() {
      return documents;
    },
    get alerts() {
      return alerts;
    },
    get excerpts() {
      return excerpts;
    },
    get audit() {
      return audit;
    },
    apply(index, payload) {
      assert(
        payload[0] === ENTRY_FORMAT,
        () => `the control entry has format ${payload[0]}; this version supports ${ENTRY_FORMAT}`,
      );
      const entry = vedette.v1.ControlEntry.decode(payload.subarray(1));
      time = Math.max(time, entry.stampMs ?? 0);
      stampMs = nextStamp(time, entry.stampMs || time);
      sessions.expire(time);
      return applyOnce(index, entry);
    },
    restore,
    encode() {
      const message = vedette.v1.ControlSnapshot.encode({
        timeMs: time,
        ...members.encode(),
        configVersion: config.version,
        configValues: { ...config.values },
        sessions: sessions.encode(),
        ...(events.observed === null ? {} : { observed: observationToProto(events.observed) }),
        events: eventsToProto(events.all),
        documents: [...documents.encode()],
        alerts: [...alerts.active.values()].map(alertToProto),
        pastAlerts: alerts.past.map(alertToProto),
        audit: [...audit.all],
        ...features.encode(),
        excerpts: excerpts.encode(),
      }).finish();
      return formatted(SNAPSHOT_FORMAT, message);
    },
  };
}

function decodeSnapshot(bytes: Uint8Array): vedette.v1.ControlSnapshot {
  refuseNewerFormat('the snapshot of the control group', bytes[0], SNAPSHOT_FORMAT);
  assert(
    bytes[0] === SNAPSHOT_FORMAT,
    () => `the snapshot of the control group has format ${bytes[0]}; this version supports ${SNAPSHOT_FORMAT}`,
  );
  return vedette.v1.ControlSnapshot.decode(bytes.subarray(1));
}

function formatted(format: number, message: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(1 + message.length);
  bytes[0] = format;
  bytes.set(message, 1);
  return bytes;
}
