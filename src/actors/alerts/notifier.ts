// Sends the messages that are due (core/alerts/dispatch.ts), and records them after they have arrived. Each receiver has its own outbox, so
// a slow one delays no other.
//
//   alerts are due ─▶ wait for others (gathering.ts) ─▶ one message ─┬─▶ arrived, or refused for good: record it
//                                                           ▲        └─▶ failed: wait for the backoff, or as long as the service asks
//                                                           └────────────┘
//
// An integration of alertmanager.yml has the times of its routes instead (group-outbox.ts).
//
// Invariants
//   1. No message is lost when a broker dies. One may be repeated if the broker dies between sending and recording; then it has the same id.
//      A planned stop or transfer first waits for the messages that are on their way (control/leader-work.ts).
//   2. If an alert ends before a receiver could be reached, the receiver gets one message that says so, unless that takes more than a day.
//   3. A message that is refused for good keeps no other one waiting. Its alerts are sent again when somebody changes the receiver.
import {
  activeAlert,
  type AgreedAlert,
  alertId,
  hasFurtherSeries,
  isFromPrometheus,
  shownAcknowledgement,
} from '../../core/alerts/alert-log.ts';
import { flushesFor } from '../../core/alerts/alertmanager/groups.ts';
import { deliveryOf, type Dispatch, type Due } from '../../core/alerts/dispatch.ts';
import { formerTargetOf, targetOf } from '../../core/alerts/former-keys.ts';
import { gather, type Gathering, groupOf, isGathered } from '../../core/alerts/gathering.ts';
import { type NotifiedAlert, toNotification } from '../../core/alerts/notification.ts';
import { maskedUrl, type Receiver } from '../../core/alerts/receiver.ts';
import { isAboutScrape, watchesOffline } from '../../core/alerts/stand-ins.ts';
import { cached } from '../../core/cached.ts';
import type { ControlChange } from '../../core/control/control-state.ts';
import type { Feature } from '../../core/control/features.ts';
import type { Millis } from '../../core/ids.ts';
import { limits } from '../../core/limits.ts';
import { type Excerpts, isAboutFailure } from '../../core/log-lines/excerpts.ts';
import { during } from '../../streams/activity.ts';
import { backoffDelay } from '../../streams/backoff.ts';
import { type Clock, timeRange } from '../../streams/clock.ts';
import type { Random } from '../../streams/random.ts';
import { repeat } from '../../streams/repeat.ts';
import type { HostAnswer } from '../queries/fetch-hosts.ts';
import { createFormerIncidents } from './former-incidents.ts';
import { type GroupRetries, readyFlushes, sendGroups } from './group-outbox.ts';
import type { Outcome, SendAlerts } from './sender.ts';

export interface NotifierPorts {
  readonly isLeading: () => boolean;
  readonly dispatch: () => Dispatch;
  /** The hosts, as the last evaluation saw them. */
  readonly hosts: () => ReadonlyMap<string, HostAnswer>;
  /** True while some hosts may be missing, as just after an election. */
  readonly lacksHosts?: () => boolean;
  readonly hasFeature: (feature: Feature) => boolean;
  /** True if the receivers were told of this alert in another way. */
  readonly isAnnounced: (alert: AgreedAlert) => boolean;
  /** True while the broker is finding out what has changed on the alert's host. */
  readonly isExplaining: (alert: AgreedAlert) => boolean;
  readonly linesOf: Excerpts['linesOf'];
  /** Resolves to false if the change was not made, or may not have been. */
  readonly record: (change: ControlChange) => Promise<boolean>;
  readonly send: SendAlerts;
  readonly clock: Clock;
  readonly random: Random;
  readonly warn: (message: string) => void;
}

export interface Notifier {
  /** For each receiver, why its last message failed, or null. A receiver has no entry while its first message is due but not yet tried. */
  readonly outcomes: ReadonlyMap<string, string | null>;
  /** Begins no message while the leadership is being given away. Returns the deliveries that are not recorded yet. */
  readonly pause: () => Promise<void>[];
  stop(): void;
}

/** The messages for one receiver. Times are monotonic. */
interface Outbox {
  readonly name: string;
  receiver: Receiver;
  gathering: Gathering | null;
  /** The last time at which the receiver was told of a new alert. */
  toldAt: Millis;
  /** Nothing is sent before this time. */
  retryAt: Millis;
  failures: number;
  /** The time at which an Alertmanager gets its alerts again. */
  resendAt: Millis;
  /** The delivery that is under way. */
  work: Promise<void> | null;
  /** The records of a message that has arrived. */
  unrecorded: ControlChange[];
  readonly groupRetries: GroupRetries;
}

const { retryBaseMs, retryMaxMs, giveUpAfterMs, resendMs, perEntryMax, groupMaxMs } = limits.alerts;
const CHECK_EVERY_MS = 1_000;
const PAUSE_MS = limits.supervisor.leaderWorkMs + limits.supervisor.handOverMs;

const isNews = ({ occasion }: Due): boolean => ['fired', 'escalation', 'ended'].includes(occasion);

const isRaising = (due: Due): boolean => isNews(due) && due.occasion !== 'ended';

/** True if the message lists what the alert holds back. An Alertmanager gets those alerts themselves. */
const isNaming = ({ kind }: Receiver, { occasion }: Due): boolean =>
  kind !== 'alertmanager' && occasion !== 'acknowledged';

function notificationOf({ name, receiver }: Outbox, { alert, occasion }: Due, dispatch: Dispatch): NotifiedAlert {
  const { rules, offlineAlertOf } = dispatch;
  const delivery = deliveryOf(alert, name);
  const wasSent = alert.notified.includes(name) || alert.deliveries.includes(delivery);
  const formerTarget = wasSent ? formerTargetOf(delivery, receiver) : undefined;
  // An end opens no incident at a new key, because the former key has paged for the alert.
  const isUnheard = isRaising({ alert, occasion }) || !wasSent || delivery.refusedVersion !== 0;
  // A further series of the alert has failed.
  const isSentAgain = !alert.notified.includes(name) && wasSent;
  const notification = toNotification(name, alert, rules.get(alert.rule));
  const isOffline = (offlineAlertOf(alert.host)?.state ?? 'ended') !== 'ended' && !isAboutScrape(rules.get(alert.rule));
  const isUnwatched = occasion === 'ended' && isFromPrometheus(alert) && isOffline;
  return {
    ...notification,
    ...(isUnwatched && { text: `${notification.text} (its host is offline, so it is no longer watched)` }),
    acknowledged: alert.acknowledged && shownAcknowledgement(alert.acknowledged),
    ...(occasion === 'reopened' && { isReopened: true }),
    ...((occasion === 'reminder' || occasion === 'escalation' || occasion === 'update') && { occasion }),
    ...(isNaming(receiver, { alert, occasion }) && { holds: dispatch.namingOf(alert, name) }),
    ...((occasion === 'reminder' || occasion === 'update' || isSentAgain) && { lastSentMs: delivery.atMs }),
    isUnheard,
    ...(receiver.groupBy && { group: groupOf(receiver.groupBy, alert) }),
    ...(formerTarget !== undefined && { formerTarget }),
  };
}

/** Only a receiver that asks for log lines gets them, and only in its first message about a failure. */
function withLogLines(
  { linesOf }: NotifierPorts,
  receiver: Receiver,
  { alert }: Due,
  sent: NotifiedAlert,
): NotifiedAlert {
  const logLines = receiver.logLines && sent.endedMs === null && sent.lastSentMs === undefined ? linesOf(alert) : [];
  return logLines?.length ? { ...sent, logLines } : sent;
}

/** The time for which a message waits for what is still being found out about its alerts. */
function extraWaitMs(ports: NotifierPorts, receiver: Receiver, news: readonly AgreedAlert[]): Millis {
  // Without the hosts, a cause cannot name those that it is going to hold back.
  const mayHold = ({ state, ties }: AgreedAlert) => state !== 'ended' && ties !== undefined;
  if (ports.lacksHosts?.() && news.some(mayHold)) return limits.alerts.inhibitions.hostsWaitMs;
  const lacksLines = (alert: AgreedAlert) =>
    alert.state !== 'ended' &&
    isAboutFailure(alert) &&
    alert.firedMs - alert.beganMs < limits.logLines.waitMs &&
    !ports.linesOf(alert)?.length;
  if (receiver.logLines && news.some(lacksLines)) return limits.logLines.waitMs;
  return news.some(ports.isExplaining) ? limits.alerts.explanations.waitMs : 0;
}

/** @param dispatch the state in which the message was made. */
function recordsOf(
  ports: NotifierPorts,
  { name, receiver, lane = name }: Pick<Outbox, 'name' | 'receiver'> & { readonly lane?: string },
  due: readonly Due[],
  isRefused: boolean,
  dispatch: Dispatch,
): ControlChange[] {
  const log = ports.dispatch().alerts;
  // A series that has failed while the message was on its way needs another one.
  const isOutdated = (alert: AgreedAlert) => hasFurtherSeries(alert, activeAlert(log, alertId(alert)) ?? alert);
  const alerts = due.flatMap(({ alert, occasion }) => (occasion === 'again' || isOutdated(alert) ? [] : alert));
  // If the clock was set back, an acknowledgement or its undo would otherwise stay newer than the message about it.
  const atMs = alerts.reduce(
    (time, alert) => Math.max(time, (alert.acknowledged ?? alert.unacknowledged)?.atMs ?? 0),
    dispatch.now,
  );
  const delivery = {
    atMs,
    refusedVersion: isRefused ? dispatch.versionOf(name) : 0,
    target: targetOf(receiver),
  };
  const naming = new Set(due.filter((each) => isNaming(receiver, each)).map(({ alert }) => alert));
  const marksOf = (alert: AgreedAlert) =>
    naming.has(alert) ? dispatch.namingOf(alert, name).marks : (deliveryOf(alert, name).named ?? []);
  return Array.from({ length: Math.ceil(alerts.length / perEntryMax) }, (_, at) => {
    const part = alerts.slice(at * perEntryMax, (at + 1) * perEntryMax);
    const firing = ports.hasFeature('release-0.4') ? part.filter(({ state }) => state !== 'ended') : [];
    const named = firing.map((alert) => ({ marks: [...marksOf(alert)] }));
    const idsOf = (isEnded: boolean) => part.filter(({ state }) => (state === 'ended') === isEnded).map(alertId);
    return { alertsNotified: { receiver: lane, fired: idsOf(false), ended: idsOf(true), named, ...delivery } };
  });
}

/** The hosts that have missed heartbeats, and may soon have an alert about that. */
function fadingHosts(ports: NotifierPorts, { rules, now, offlineAlertOf }: Dispatch): Set<string> {
  const isFading = ({ hostId, kind, state, stateSince }: HostAnswer): boolean =>
    kind !== 'target' &&
    (state === 'suspect' || (state === 'offline' && now - (stateSince ?? 0) < groupMaxMs)) &&
    !offlineAlertOf(hostId);
  const hosts = [...rules.values()].some(watchesOffline) ? [...ports.hosts().values()] : [];
  return new Set(hosts.filter(isFading).map(({ hostId }) => hostId));
}

function noteOutcome(
  ports: NotifierPorts,
  outcomes: Map<string, string | null>,
  outbox: Outbox,
  outcome: Outcome,
): void {
  const { clock, random } = ports;
  const { name, receiver } = outbox;
  const where = `${name} (${maskedUrl(receiver.url)})`;
  if (outcome.type === 'refused' && outcomes.get(name) !== outcome.reason)
    ports.warn(`${where} has refused alerts, which are not sent again: ${outcome.reason}`);
  outcomes.set(name, outcome.type === 'sent' ? null : outcome.reason);
  outbox.failures = outcome.type === 'retry' ? outbox.failures + 1 : 0;
  if (outcome.type !== 'retry') return;
  const backoffMs = backoffDelay(outbox.failures, { baseMs: retryBaseMs, maxMs: retryMaxMs }, random);
  outbox.retryAt = clock.monotonic() + (outcome.afterMs ?? backoffMs);
  if (outbox.failures === 1) ports.warn(`alerts cannot be sent to ${where}, trying again: ${outcome.reason}`);
}

const endsSince = (clock: Clock): Millis => timeRange(clock).earliestMs - giveUpAfterMs;

/** For an integration of alertmanager.yml. Returns the work that gives the records, or null if no group is due. */
function deliverGroups(
  ports: NotifierPorts,
  outbox: Outbox,
  due: readonly Due[],
  dispatch: Dispatch,
  noted: (outcome: Outcome) => void,
): Promise<ControlChange[]> | null {
  const { name, receiver, groupRetries } = outbox;
  const { alertmanager: integration, routed } = receiver;
  if (integration === undefined || !routed?.isReady()) return null;
  const all = flushesFor({ name, integration, routed }, dispatch, due, endsSince(ports.clock));
  const flushes = readyFlushes(all, groupRetries, ports.clock.monotonic());
  if (flushes.length === 0) return null;
  const sending = sendGroups(flushes, groupRetries, {
    ...ports,
    notificationOf: (each) => withLogLines(ports, receiver, each, notificationOf(outbox, each, dispatch)),
    async send(alerts) {
      const outcome = await ports.send(receiver, alerts);
      noted(outcome);
      return outcome;
    },
  });
  return sending.then((settled) =>
    settled.flatMap(({ lane, atMs, isRefused, due: alerts }) =>
      recordsOf(ports, { name, lane, receiver }, alerts, isRefused, { ...dispatch, now: atMs }),
    ),
  );
}

export function createNotifier(ports: NotifierPorts): Notifier {
  const { clock } = ports;
  const outboxes = new Map<string, Outbox>();
  const outcomes = new Map<string, string | null>();
  const formerIncidents = createFormerIncidents(ports);
  let pausedUntil: Millis = 0;

  async function deliver(outbox: Outbox, due: readonly Due[], dispatch: Dispatch): Promise<void> {
    const { name, receiver } = outbox;
    const began = clock.monotonic();
    const alerts = due.map((each) => withLogLines(ports, receiver, each, notificationOf(outbox, each, dispatch)));
    const outcome = await ports.send(receiver, alerts);
    // This broker may have stopped leading meanwhile.
    if (outboxes.get(name) !== outbox) return;
    noteOutcome(ports, outcomes, outbox, outcome);
    const arrived = new Set(outcome.type === 'sent' ? alerts : outcome.arrived);
    const hasArrived = alerts.map((alert) => arrived.has(alert));
    const taken = due.filter((_, at) => hasArrived[at]);
    const refused = outcome.type === 'refused' ? due.filter((_, at) => !hasArrived[at]) : [];
    await formerIncidents.resolve(name, receiver, outcome.type === 'retry' ? [...arrived] : alerts);
    // This includes the part that has arrived before a failure. Without a record, the receiver might never get its end.
    outbox.unrecorded = [
      ...recordsOf(ports, outbox, taken, false, dispatch),
      ...recordsOf(ports, outbox, refused, true, dispatch),
    ];
    if (outcome.type !== 'retry') {
      outbox.gathering = null;
      if (due.some(isRaising)) outbox.toldAt = clock.monotonic();
      if (began >= outbox.resendAt) outbox.resendAt = began + resendMs;
    }
    await record(outbox);
  }

  async function record({ unrecorded }: Outbox): Promise<void> {
    while (unrecorded[0] !== undefined && (await ports.record(unrecorded[0]))) unrecorded.shift();
  }

  function dueFor({ name, receiver, resendAt }: Outbox, dispatch: Dispatch): Due[] {
    const due = dispatch.dueFor(name, endsSince(clock)).filter(({ alert }) => !ports.isAnnounced(alert));
    if (receiver.kind !== 'alertmanager' || clock.monotonic() < resendAt) return due;
    const alerts = new Set(due.map(({ alert }) => alert));
    return [...dispatch.knownTo(name).filter(({ alert }) => !alerts.has(alert)), ...due];
  }

  function serveGroups(outbox: Outbox, due: readonly Due[], dispatch: Dispatch): Promise<void> | null {
    const isLeading = (): boolean => outboxes.get(outbox.name) === outbox;
    const noted = (outcome: Outcome) => isLeading() && noteOutcome(ports, outcomes, outbox, outcome);
    const work = clock.monotonic() < pausedUntil ? null : deliverGroups(ports, outbox, due, dispatch, noted);
    return (
      work?.then((records) => {
        outbox.unrecorded = isLeading() ? records : [];
        return record(outbox);
      }) ?? null
    );
  }

  /** Returns the work that it has begun, or null. */
  function serve(outbox: Outbox, receiver: Receiver, dispatch: Dispatch, fading: Set<string>): Promise<void> | null {
    if (outbox.unrecorded.length > 0) return record(outbox);
    // A changed receiver is tried at once: somebody may have fixed its URL.
    const isChanged = outbox.receiver !== receiver;
    if (isChanged) Object.assign(outbox, { receiver, retryAt: 0, resendAt: 0, groupRetries: new Map() });
    const at = clock.monotonic();
    const due = dueFor(outbox, dispatch);
    if (due.length === 0 && (isChanged || !outcomes.has(outbox.name))) outcomes.set(outbox.name, null);
    if (receiver.alertmanager !== undefined) return serveGroups(outbox, due, dispatch);
    const news = due.filter(isNews).map(({ alert }) => alert);
    const awaited = {
      ...dispatch,
      toldAt: outbox.toldAt,
      fading: receiver.kind === 'alertmanager' ? new Set<string>() : fading,
    };
    outbox.gathering = news.length === 0 ? null : gather(outbox.gathering, news, awaited, at);
    const extraMs = extraWaitMs(ports, receiver, news);
    const isWaiting =
      at < Math.max(outbox.retryAt, pausedUntil) ||
      (outbox.gathering !== null && !isGathered(outbox.gathering, at - extraMs));
    return due.length === 0 || isWaiting ? null : deliver(outbox, due, dispatch);
  }

  function runRound(): void {
    formerIncidents.retry();
    const dispatch = ports.isLeading() ? ports.dispatch() : null;
    for (const name of outboxes.keys()) {
      if (dispatch?.receivers.has(name) === true) continue;
      outboxes.delete(name);
      outcomes.delete(name);
    }
    if (dispatch === null || dispatch.receivers.size === 0) return;
    const fading = fadingHosts(ports, dispatch);
    for (const [name, receiver] of dispatch.receivers) {
      const outbox = cached(outboxes, name, () => ({
        ...{ name, receiver, gathering: null, work: null, unrecorded: [] },
        ...{ retryAt: 0, failures: 0, resendAt: 0, toldAt: Number.NEGATIVE_INFINITY },
        groupRetries: new Map(),
      }));
      outbox.work ??= serve(outbox, receiver, dispatch, fading)?.finally(() => (outbox.work = null)) ?? null;
    }
  }

  function pause(): Promise<void>[] {
    pausedUntil = clock.monotonic() + PAUSE_MS;
    return [...outboxes.values()].flatMap((outbox) => outbox.work ?? []);
  }

  const timer = repeat(clock, CHECK_EVERY_MS, () => during('rules', runRound));
  return { outcomes, pause, stop: () => timer.cancel() };
}
