// Decides which outage each message is about. It reads the labels of alerts, and knows no rule.
import { median } from '../flags.ts';
import type { Case, Names, Outage, Question } from './case.ts';
import { EVERYTHING, type Message, type SentAlert } from './messages.ts';
import type { Trial } from './proof.ts';

export interface Announcement {
  /** Since the cause began. */
  readonly seconds: number;
  readonly alerts: readonly Pick<SentAlert, 'rule' | 'text' | 'labels' | 'occasion'>[];
}

export interface OutageVerdict {
  readonly name: string;
  readonly kind: Question;
  readonly proof: string;
  readonly beganMs: number;
  /** The messages with a new alert about it, or with an update of one. It was told if there is one. */
  readonly messages: readonly Announcement[];
  /** True if all its alerts had ended while it lasted. */
  readonly isCalledResolved: boolean;
  /** The causes in its messages that name something outside the case. */
  readonly wrongCauses: readonly string[];
  /** Only for an outage with a culprit. One wrong cause in any of its messages makes it `wrong`. */
  readonly cause?: 'right' | 'wrong' | 'none';
}

export interface StrayAlert extends Pick<SentAlert, 'rule' | 'host' | 'text' | 'labels'> {
  /** The harmless event that it names, or the outage that had not begun. */
  readonly about: string | null;
}

export interface Verdict {
  readonly outages: readonly OutageVerdict[];
  readonly harmless: readonly string[];
  readonly falseAlarms: readonly StrayAlert[];
  /** True alerts about the machine that all hosts share. */
  readonly aboutMachine: readonly StrayAlert[];
  /** The cases without a proof. They count nowhere else. */
  readonly errors: readonly { readonly name: string; readonly error: string }[];
  readonly toldShare: number;
  /** Of those that were told. */
  readonly toldOnceShare: number;
  readonly medianSeconds: number;
}

/** The labels that can hold each sort of name. `job="nginx"` names no program. */
const LABELS: Readonly<Record<Exclude<keyof Names, 'host'>, RegExp>> = {
  port: /(?:^|[._])port$/,
  unit: /unit/,
  container: /container|^name$/,
  program: /program|process/,
  mount: /mount/,
  check: /^check$/,
};

/** An alert about several series has their values with commas between them. */
function isNamed(names: Names, { host, labels }: SentAlert): boolean {
  const isIn = (sort: keyof typeof LABELS, values: string) =>
    values.split(/, ?/).some((value) => names[sort]?.includes(value));
  return (
    (names.host?.includes(host) ?? false) ||
    Object.entries(labels).some(([label, values]) =>
      (Object.keys(LABELS) as (keyof typeof LABELS)[]).some((sort) => LABELS[sort].test(label) && isIn(sort, values)),
    )
  );
}

const keyOf = ({ id, firedMs }: SentAlert): string => `${id} ${firedMs}`;
const isNews = ({ state, occasion }: SentAlert): boolean => state === 'firing' && occasion === null;
const isAbout = (trial: Trial, alert: SentAlert, atMs: number): boolean =>
  atMs >= trial.beganMs && isNamed(trial.case.names, alert);

/** A message names a culprit at the end of its waits. Without waits, it may be about the culprit itself. */
function judgeCause(trial: Trial, { host, port }: NonNullable<Outage['culprit']>, messages: readonly Message[]) {
  const own = messages.flatMap(({ atMs, alerts }) => alerts.filter((alert) => isAbout(trial, alert, atMs)));
  const named = own.flatMap(({ waitsFor }) => waitsFor?.at(-1) ?? []);
  const isCulprit = (alert: SentAlert): boolean => alert.host === host && alert.labels['port'] === `${port}`;
  if (named.length === 0) return own.some(isCulprit) ? 'right' : 'none';
  return named.every((cause) => cause.host === host && cause.address.endsWith(`:${port}`)) ? 'right' : 'wrong';
}

const quotedIn = (text: string): string[] => text.split('`').filter((_, at) => at % 2 === 1);
const withoutSuffix = (name: string): string => name.replace(/\.service$/, '');

/** A cause that cannot be traced to the case is wrong. The name of its host is not enough: an unrelated package has that, too. */
function hasWrongCause(
  { names, involves = [] }: Case,
  { cause, waitsFor }: SentAlert,
  all: readonly Message[],
): boolean {
  if (!cause) return false;
  const own = [...involves, ...(Object.values(names).flat() as string[])].map(withoutSuffix);
  const isOwn = (name: string) => own.includes(withoutSuffix(name));
  if (cause.kind === 'failure') {
    // The sentences after the first give the cause of that failure.
    if (!quotedIn(cause.text.split('. ').slice(1).join()).every(isOwn)) return true;
    const failure = all.flatMap(({ alerts }) => alerts).find(({ id }) => id === cause.alert);
    // One that is held back comes without its labels.
    return failure ? !isNamed(names, failure) : !cause.text.split(/[\s`:,]|\.(?!\w)/).some(isOwn);
  }
  const waited = waitsFor?.at(-1);
  if (cause.kind === 'wait' && waited) return !isOwn(waited.host) && !isOwn(waited.address.replace(/^.*:/, ''));
  const named = quotedIn(cause.text);
  return named.length === 0 || !named.every(isOwn);
}

/**
 * The messages to its own receiver count, and those to the common one for alerts that its own never got. An outage is not told by the
 * alert of another one that holds it back.
 */
function judgeOutage(trial: Trial, kind: Question, all: readonly Message[], watchedMs: number): OutageVerdict {
  const { name, names } = trial.case;
  const { proof, beganMs } = trial;
  const inTime = all.filter(({ atMs }) => atMs <= trial.beganMs + watchedMs);
  const ownKeys = new Set(all.flatMap(({ receiver, alerts }) => (receiver === name ? alerts.map(keyOf) : [])));
  const isLastFiring = new Map<string, boolean>();
  const messages: Announcement[] = [];
  const wrongCauses = new Set<string>();
  for (const { receiver, atMs, alerts } of inTime) {
    const counts = (alert: SentAlert) => receiver === (ownKeys.has(keyOf(alert)) ? name : EVERYTHING);
    const own = alerts.filter((alert) => counts(alert) && isAbout(trial, alert, atMs));
    // On a shared host, an alert is also sent again when a series of another case joins it.
    const isFresh = (alert: SentAlert) =>
      isNews(alert) && (names.host !== undefined || !isLastFiring.has(keyOf(alert)));
    const news = own.filter((alert) => isFresh(alert) || (alert.occasion === 'update' && messages.length > 0));
    for (const alert of own) if (hasWrongCause(trial.case, alert, all)) wrongCauses.add(alert.cause?.text ?? '');
    for (const alert of own) isLastFiring.set(keyOf(alert), alert.state === 'firing');
    if (news.length === 0) continue;
    messages.push({
      seconds: Math.round((atMs - trial.beganMs) / 1000),
      alerts: news.map(({ rule, text, labels, occasion }) => ({ rule, text, labels, occasion })),
    });
  }
  const isCalledResolved = messages.length > 0 && ![...isLastFiring.values()].includes(true);
  const culprit = trial.case.kind === 'harmless' ? undefined : trial.case.culprit;
  const cause = culprit && ({ cause: judgeCause(trial, culprit, inTime) } as const);
  return { name, kind, proof, beganMs, messages, isCalledResolved, wrongCauses: [...wrongCauses], ...cause };
}

/** The first announcement of each alert that belongs to no outage. */
function strayAlerts(trials: readonly Trial[], messages: readonly Message[]): SentAlert[] {
  const outages = trials.filter((trial) => trial.case.kind !== 'harmless' || trial.error !== undefined);
  const first = new Map<string, { alert: SentAlert; atMs: number }>();
  for (const { atMs, alerts } of messages)
    for (const alert of alerts) if (isNews(alert) && !first.has(keyOf(alert))) first.set(keyOf(alert), { alert, atMs });
  return [...first.values()].flatMap(({ alert, atMs }) =>
    outages.some((trial) => isAbout(trial, alert, atMs)) ? [] : alert,
  );
}

/** @param watchedMs A later message does not tell an outage. */
export function judge(
  trials: readonly Trial[],
  messages: readonly Message[],
  watchedMs: number,
  isTrueOfMachine: (rule: string, atMs: number) => boolean,
): Verdict {
  const proved = trials.filter(({ error }) => error === undefined);
  // An alert about the busy machine must not pass for the message about a dead host.
  const aboutHosts = messages.map((message) => ({
    ...message,
    alerts: message.alerts.filter(({ rule, firedMs }) => !isTrueOfMachine(rule, firedMs)),
  }));
  const outages = proved.flatMap((trial) =>
    trial.case.kind === 'harmless' ? [] : judgeOutage(trial, trial.case.kind, aboutHosts, watchedMs),
  );
  const falseAlarms: StrayAlert[] = [];
  const aboutMachine: StrayAlert[] = [];
  for (const alert of strayAlerts(trials, messages)) {
    const { rule, host, text, labels } = alert;
    const about = trials.find((trial) => isNamed(trial.case.names, alert))?.case.name ?? null;
    (isTrueOfMachine(rule, alert.firedMs) ? aboutMachine : falseAlarms).push({ rule, host, text, labels, about });
  }
  const times = outages.flatMap(({ messages: [first] }) => first?.seconds ?? []);
  return {
    outages,
    harmless: proved.flatMap((trial) => (trial.case.kind === 'harmless' ? trial.case.name : [])),
    falseAlarms,
    aboutMachine,
    errors: trials.flatMap((trial) => (trial.error === undefined ? [] : { name: trial.case.name, error: trial.error })),
    toldShare: times.length / outages.length,
    toldOnceShare: outages.filter((outage) => outage.messages.length === 1).length / times.length,
    medianSeconds: median(times),
  };
}
