// The inhibitions that every cluster has. They go by what the rules mean (meaning.ts), and by the ties of alerts (ties.ts).
import { remembered } from '../../base/cached.ts';
import { SWARM_SERVICE } from '../../host/containers/container.ts';
import type { Millis } from '../../base/ids.ts';
import { findLabel } from '../../data/model/labels.ts';
import { limits } from '../../base/limits.ts';
import { CONFIG_ERROR } from '../../host/scrape-targets/config-series.ts';
import { alertKey, hostOrSubject } from '../alert-log.ts';
import { type ObjectLabels, objectLabels } from '../causes/alert-object.ts';
import { OVER_LIMIT_METRIC, REFUSING_METRIC, refusalSubject } from '../rules/broker-rules.ts';
import { JOB_SILENT_METRIC, RULE_FAILING_METRIC, TARGET_DOWN_METRIC } from '../rules/built-in.ts';
import { isServiceDown } from '../rules/meaning.ts';
import { isAboutScrape, replacementOf } from '../rules/replacement.ts';
import type { Rule } from '../rules/rule.ts';
import { rulesOf } from '../send/selection.ts';
import { isCritical, rankOf } from '../../base/severity.ts';
import { jobsOf, sentJobsOf, type Timed, watchesOffline } from '../send/stand-ins.ts';
import type { Inhibition } from './inhibition.ts';
import { hostOfAlert, isHarm, mayJoin } from './outage.ts';
import { hostOfNeed, isPlace, isStuckPort, meansDown, thingKeysOf } from './ties.ts';

/** Returns the values under which an alert meets those of the other side; none if the row is not about it. */
type Side = (alert: Timed, rule: Rule | undefined) => readonly string[];

type RuleOf = (alert: Timed) => Rule | undefined;

/** An inhibition as inhibitor.ts applies it. */
export interface Row {
  readonly source: Side;
  readonly target: Side;
  readonly fits?: (source: Timed, target: Timed, ruleOf: RuleOf) => boolean;
  /** The time for which a source that has ended still counts. By default, the time that the target needs to see a recovery. */
  readonly graceMs?: (rule: Rule | undefined) => Millis;
  /** The time for which a target waits for a source that nothing announces (prospects.ts). */
  readonly waitMs?: (target: Timed, rule: Rule | undefined) => Millis;
  /** The source also holds while it is pending. It does not go to the receivers of less urgent targets, if another one gets it. */
  readonly isOwnHost?: true;
  /** The source tells the same as the target. It replaces that only at its own receivers (send/at-receiver/replaced.ts). */
  readonly replaces?: true;
  /** The row says only which prospects an alert waits for. join-outages.ts makes its trees. */
  readonly onlyAwaits?: true;
  /** The row is one of `inhibit_rules`. At the integrations of that file, its source goes only where the routes send it. */
  readonly isFromFile?: true;
  /** The sources count only if together they pass this test. */
  readonly cover?: (sources: readonly Timed[], target: Timed) => boolean;
}

export interface BuiltInRow extends Row {
  /** The row in words, for people. */
  readonly shown: Inhibition & { readonly description: string };
}

/** The `firedMs` of a prospect (prospects.ts). So it comes after every alert that has fired. */
export const NOT_YET: Millis = Number.MAX_SAFE_INTEGER;

const { backOnlineMs, inhibitions } = limits.alerts;

/** A query needs longer than a metric to see that its problem is over. */
export const settlingMs = (rule: Rule | undefined): Millis => (rule?.promql ? backOnlineMs.query : backOnlineMs.metric);

const has = (things: readonly string[] | undefined, kind: RegExp): boolean =>
  things?.some((thing) => kind.test(thing)) === true;
const isDisk = ({ ties }: Timed): boolean => has(ties?.things, /^disk /);
const UPSTREAM = /(?:^| )upstream of /;

/** False for a problem that began long after the cause. A forgotten alert must not hide it. */
export function isSameOutage(cause: Timed, { host, beganMs, ties }: Timed): boolean {
  // A check is as slow to see a failure as a recovery. The range of a query delays only the recovery.
  const lagMs = Math.min(ties?.lagMs ?? 0, host === '' ? Number.POSITIVE_INFINITY : inhibitions.lagMs);
  return beganMs <= cause.firedMs + (isDisk(cause) ? inhibitions.fullDisk.outageMs : inhibitions.outageMs) + lagMs;
}

const byHost =
  (test: (alert: Timed, rule: Rule | undefined) => boolean): Side =>
  (alert, rule) =>
    alert.host !== '' && test(alert, rule) ? [alert.host] : [];
const offlineHost = byHost((_, rule) => watchesOffline(rule));
const places: Side = (alert) => thingKeysOf(alert, isPlace);
const downPlaces: Side = (alert, rule) => (meansDown(rule) ? places(alert, rule).map((key) => `down ${key}`) : []);
const needs: Side = ({ ties }) => ties?.needs ?? [];
const isAboutCheck = (rule: Rule | undefined): boolean => rule?.metric.startsWith('vedette.check.') === true;

/**
 * True if an alert says only that a port is closed, whose server or check was down before. With few clients, it may begin much later.
 * A server that hangs or is full has not said this.
 */
export function repeatsDown(alert: Timed, cause: Timed, ruleOf: RuleOf): boolean {
  const isFirst = cause.firedMs > 0 && cause.firedMs < alert.beganMs;
  if (!isFirst || !isCritical(cause) || ruleOf(alert)?.about !== 'port' || ruleOf(alert)?.means !== 'down')
    return false;
  const { means, about } = ruleOf(cause) ?? {};
  if (about === 'port' || (means !== 'down' && means !== 'restarts')) return false;
  const isPort = (key: string): boolean => key.startsWith(`${alert.host} port `);
  const down = cause.host === '' ? [cause.ties?.needs.find(isPort)] : thingKeysOf(cause);
  return down.includes(thingKeysOf(alert).find(isPort) ?? '');
}

const scrapeProblem: Side = ({ rule: name, labels }, rule) =>
  rule?.metric === CONFIG_ERROR && labels['error'] ? [`${name} ${labels['error']}`] : [];

/** These alerts name the host or the rule whose samples are refused, once that has lasted. */
const LASTING_REFUSALS: ReadonlyMap<string | undefined, string> = new Map([
  ['vedette.host.rejected', refusalSubject('rows')],
  [RULE_FAILING_METRIC, refusalSubject('computed')],
]);
const isOfLastingKind = ({ subject }: Timed): boolean => [...LASTING_REFUSALS.values()].includes(subject);

/** The agents of all releases repeat a broker's refusal with these words (actors/agent/watch/scrape/scrape-sender.ts). */
const repeatsRefusal = ({ labels }: Timed): boolean =>
  (labels['reason'] ?? labels['error'] ?? '').includes(' were sent, but the broker refused ');

export const swarmServiceOf = ({ labels }: Timed): string => findLabel(labels, SWARM_SERVICE) ?? '';
const swarmService: Side = (alert, rule) => (rule?.isBuiltIn && swarmServiceOf(alert) ? [swarmServiceOf(alert)] : []);

const server =
  (isDown: boolean): Side =>
  ({ host }, rule) =>
    rule?.service && isServiceDown(rule) === isDown ? [`${host} ${rule.service}`] : [];

const builtInName: Side = (alert, rule) => (rule?.isBuiltIn ? [`${hostOrSubject(alert)} ${rule.name}`] : []);
const replacedNames: Side = (alert, rule) =>
  replacementOf(rule)?.rules.map((name) => `${alert.labels['check'] ?? hostOrSubject(alert)} ${name}`) ?? [];
const isHostOffline = (rule: Rule | undefined): boolean => rule?.isBuiltIn === true && watchesOffline(rule);

/** These tell the objects of one host apart. */
const OBJECT_LABELS = ['job', 'server', 'port', 'mountpoint', 'device', 'container', 'unit', 'program', 'script'];

const objectsOf = remembered((rule: Rule) => remembered((alert: Timed) => objectLabels(rule, alert)));

function objectOf(alert: Timed, ruleOf: RuleOf): ObjectLabels {
  const rule = ruleOf(alert);
  return rule === undefined ? new Map() : objectsOf(rule)(alert);
}

/** True unless both have the label, with different values. */
function agreeIn(name: string, one: ObjectLabels, other: ObjectLabels): boolean {
  const values = other.get(name) ?? [];
  return !one.get(name)?.length || values.length === 0 || values.some((value) => one.get(name)?.includes(value));
}

function isSameObject(source: Timed, target: Timed, ruleOf: RuleOf): boolean {
  const ofSource = objectOf(source, ruleOf);
  const ofTarget = objectOf(target, ruleOf);
  return OBJECT_LABELS.every((name) => agreeIn(name, ofSource, ofTarget));
}

const isOlder = (source: Timed, target: Timed): boolean => source.beganMs < target.beganMs - inhibitions.outageMs;

/** An old message has told of this outage only if it was as urgent, and about this very object: neither a part of it, nor a sum. */
function tellsSame(source: Timed, target: Timed, ruleOf: RuleOf): boolean {
  const ofSource = objectOf(source, ruleOf);
  const ofTarget = objectOf(target, ruleOf);
  const { replaces = [], prometheus } = ruleOf(source) ?? {};
  const names = [...ofSource.keys()].filter((name) => name !== 'alertname' && !(name in (prometheus?.labels ?? {})));
  if (![...names, ...OBJECT_LABELS].every((name) => agreeIn(name, ofSource, ofTarget))) return false;
  const isDerived = !replaces.includes(target.rule);
  const isPart = isDerived && names.some((name) => !ofTarget.has(name));
  const isSum = OBJECT_LABELS.some((name) => ofTarget.get(name)?.length && !ofSource.get(name)?.length);
  // Two rules with the same comparison see one server fail at about the same time.
  if (isSum && isDerived && isCritical(target) && source.beganMs < target.beganMs - inhibitions.lagMs) return false;
  return !isOlder(source, target) || (!isPart && !isSum && rankOf(source.severity) <= rankOf(target.severity));
}

/** An alert that is nearer to the visitor says less about the cause. */
function distanceOf(rule: Rule | undefined): number {
  if (isAboutCheck(rule)) return 3;
  if (rule?.isSymptom) return 2;
  return Number(rule?.about === 'port');
}

/** Each kind of alert meets these kinds on its host. Only a site may feel a failure that nothing ties to it. */
const SOURCES_IN_OUTAGE = { site: ['site', 'failure'], check: ['site'], failure: ['site', 'check'] } as const;

function onSameHost(side: 'source' | 'target'): Side {
  return (alert, rule) => {
    const isFailure = isCritical(alert) || Boolean(alert.ties?.things.length);
    if (!mayJoin(alert, rule) || !isFailure || rule?.about === 'certificate') return [];
    const kind = !isHarm(alert, rule) ? 'failure' : alert.host === '' ? 'check' : 'site';
    return (side === 'source' ? [kind] : SOURCES_IN_OUTAGE[kind]).map((each) => `${each} ${hostOfAlert(alert)}`);
  };
}

/** A warning about a program waits for the urgent alert about its clients, which the agent notices later. */
function clientsWaitMs({ severity, ties }: Timed, rule: Rule | undefined): Millis {
  if (isCritical({ severity })) return 0;
  if (rule?.about === 'program' && has(ties?.things, /^port /)) return inhibitions.wait.queueMs;
  return rule?.about === 'unit' && has(ties?.things, /^port /) ? inhibitions.wait.scrapeMs : 0;
}

/** A strict order, so that of two alerts only one holds the other. */
function goesFirst(one: Timed, other: Timed, ruleOf: RuleOf): boolean {
  const [firedMs = 0, otherMs = 0] = [one, other].map((alert) => alert.firedMs || NOT_YET);
  const order =
    rankOf(one.severity) - rankOf(other.severity) ||
    distanceOf(ruleOf(one)) - distanceOf(ruleOf(other)) ||
    firedMs - otherMs;
  return order === 0 ? alertKey(one) < alertKey(other) : order < 0;
}

/** An alert without a job is about all of them. */
const coversJob = (alert: Timed, job: string): boolean => jobsOf(alert).length === 0 || jobsOf(alert).includes(job);
const sharesJob = (source: Timed, target: Timed): boolean =>
  jobsOf(source).length === 0 || jobsOf(target).some((job) => coversJob(source, job));

const words = (source: string, target: string, equal: readonly string[], description: string) => ({
  source: [source],
  target: [target],
  equal,
  description,
});

export const OUTAGE_ROW: BuiltInRow = {
  shown: words(
    'the most urgent alert of an outage',
    'its other alerts',
    ['host'],
    'While a site or a check fails, new alerts of its host and of the servers behind it join that outage. Only the time ties them, so none counts as the cause.',
  ),
  source: onSameHost('source'),
  target: onSameHost('target'),
  fits: goesFirst,
  onlyAwaits: true,
};

export const BUILT_IN_ROWS: Readonly<Record<string, BuiltInRow>> = {
  'offline-host': {
    shown: words(
      'an offline host',
      'its other alerts',
      ['host'],
      'Your alerts about failed scrapes are not held back.',
    ),
    source: offlineHost,
    // An offline target has no alert but `target-down` at the receivers that a user's rule about offline hosts does not reach.
    target: byHost(
      (alert, rule) =>
        !watchesOffline(rule) &&
        !isAboutScrape(rule) &&
        !(rule?.metric === TARGET_DOWN_METRIC && rulesOf(alert).length > 1),
    ),
    graceMs: settlingMs,
    isOwnHost: true,
  },
  'host-of-check': {
    shown: words(
      'an offline host',
      'its checks, and the symptoms of its clients',
      ['host'],
      'A check belongs to the host that it names, or to the one in its URL.',
    ),
    source: offlineHost,
    // A job without a lag has called with its failure, so its host lives.
    target({ host, ties }, rule) {
      if (!ties?.lagMs || !(ties.host || rule?.isSymptom)) return [];
      return [...new Set([ties.host, ...ties.needs.map(hostOfNeed)])].filter((one) => one !== '' && one !== host);
    },
    fits: isSameOutage,
  },
  'parent-of-check': {
    shown: words('a check that is down', 'the checks that depend on it', [], 'They name it as their parent.'),
    source: (alert, rule) => (isAboutCheck(rule) && meansDown(rule) ? thingKeysOf(alert) : []),
    target: needs,
  },
  'server-down': {
    shown: words('a server that is down', 'its other alerts', ['host', 'port'], 'Such as postgresql-down.'),
    source: server(true),
    target: server(false),
    fits: isSameObject,
  },
  'server-refuses': {
    shown: words(
      'a server that refuses work, or has stopped copying',
      'its warnings about the same',
      ['host', 'port'],
      'Such as redis-refuses-writes and redis-memory-full.',
    ),
    source: ({ host }, rule) => rule?.holdsBack.map((name) => `${host} ${name}`) ?? [],
    target: builtInName,
    fits: (source, target, ruleOf) =>
      isSameObject(source, target, ruleOf) && source.labels['slot_name'] === target.labels['slot_name'],
  },
  'needed-server': {
    shown: words(
      'a server, unit, container or engine that is down, or a full disk',
      'what needs it',
      [],
      'These are the checks of its ports or of the proxy before it, the symptoms and hanging ports of its clients, its replicas, the units or containers that cannot run without it, and the servers whose data is on the disk.',
    ),
    source: (alert, rule) => ((!isAboutCheck(rule) && meansDown(rule)) || isDisk(alert) ? thingKeysOf(alert) : []),
    target: needs,
    fits: (source, target, ruleOf) =>
      rankOf(source.severity) <= rankOf(target.severity) &&
      isSameOutage(source, target) &&
      !repeatsDown(source, target, ruleOf),
    waitMs: ({ ties }, rule) => (!rule?.isSymptom && has(ties?.needs, UPSTREAM) ? inhibitions.wait.queueMs : 0),
  },
  'hanging-client': {
    shown: words(
      'a client that fails, such as a replica or a port that accepts no connections',
      'the lesser alerts about its server',
      [],
      'These are errors in its log, and queries that hang if the client’s port does.',
    ),
    source: (alert, rule) => (isAboutCheck(rule) || rule?.about === 'site' ? [] : needs(alert, rule)),
    target: (alert, rule) => (rule?.isSymptom || (rule?.service && rule.means === 'stuck') ? places(alert, rule) : []),
    fits(source, target, ruleOf) {
      if (!isSameOutage(source, target)) return false;
      if (ruleOf(target)?.isSymptom) return goesFirst(source, target, ruleOf);
      // Only a hanging port is surely a client. Others may be tied to a server by a connection without an owner.
      return rankOf(source.severity) < rankOf(target.severity) && isStuckPort(ruleOf(source));
    },
  },
  'same-thing': {
    shown: words(
      'an alert about a service, a unit or a container',
      'later or less urgent ones about the same',
      ['host', 'unit or container'],
      'A service is one thing with the unit or the container in which it runs.',
    ),
    // Only an alert that says that the thing is down holds another one that says so.
    source: (alert, rule) => [...places(alert, rule), ...downPlaces(alert, rule)],
    target: (alert, rule) => (meansDown(rule) ? downPlaces : places)(alert, rule),
    // Two rules about one service see different problems, unless a row above says otherwise.
    fits: (source, target, ruleOf) =>
      !(ruleOf(source)?.service && ruleOf(target)?.service) &&
      goesFirst(source, target, ruleOf) &&
      (isSameOutage(source, target) || repeatsDown(target, source, ruleOf)),
    waitMs: clientsWaitMs,
  },
  outage: OUTAGE_ROW,
  'killed-thing': {
    shown: words('a service, unit or container that has just failed', 'oom-kill', ['host'], 'It is the likely victim.'),
    source: byHost((alert) => thingKeysOf(alert, isPlace).length > 0),
    target: byHost((_, rule) => rule?.means === 'killed'),
    // Only the time ties them. So the kill is held only by a more urgent alert. It waits for any, and then shares its message.
    fits: (source, target) =>
      (rankOf(source.severity) < rankOf(target.severity) || source.firedMs === NOT_YET) &&
      Math.abs(source.beganMs - target.beganMs) < inhibitions.lagMs,
    graceMs: (rule) => settlingMs(rule) + (rule?.windowMs ?? 0),
    waitMs: () => inhibitions.wait.victimMs,
  },
  'same-scrape-problem': {
    shown: words(
      'scrape-config-failing',
      'the same problem of other agents',
      ['error'],
      'Every agent of a Kubernetes cluster reads the same monitors.',
    ),
    source: scrapeProblem,
    target: scrapeProblem,
    fits: goesFirst,
    // The agents report it some seconds apart. The first alert waits for the others, so that its message needs no update.
    waitMs: () => inhibitions.wait.scrapeMs,
  },
  'refused-scrape': {
    shown: words(
      'samples-refused or too-many-series',
      'the alerts of agents whose scrapes are refused',
      [],
      'These are samples-dropped and scrape-config-failing.',
    ),
    source: (alert, rule) =>
      rule?.metric === OVER_LIMIT_METRIC || (rule?.metric === REFUSING_METRIC && !isOfLastingKind(alert))
        ? ['refused']
        : [],
    target: (alert, rule) => (rule?.isBuiltIn && repeatsRefusal(alert) ? ['refused'] : []),
  },
  'lasting-refusal': {
    shown: words(
      'rows-rejected or rule-failing',
      'samples-refused about rows or about recording rules',
      [],
      'They name the host or the rule.',
    ),
    source: (_, rule) => [LASTING_REFUSALS.get(rule?.metric) ?? []].flat(),
    target: (alert, rule) => (rule?.metric === REFUSING_METRIC && isOfLastingKind(alert) ? [alert.subject] : []),
    graceMs: () => limits.protocols.refusedForMs + backOnlineMs.metric,
    waitMs: () => inhibitions.wait.refusalMs,
  },
  'same-swarm-service': {
    shown: words(
      'an alert about a service of Swarm',
      'later ones of any node',
      ['service'],
      'Every manager reports it.',
    ),
    source: swarmService,
    target: swarmService,
    // The alert about a task may outlast its outage, because a worker does not see the other nodes.
    fits: (source, target, ruleOf) =>
      goesFirst(source, target, ruleOf) &&
      (source.labels['container.problem'] === 'lacking' || isSameOutage(source, target)),
  },
  'own-rule': {
    shown: words(
      'your rule',
      'the built-in alerts that it replaces',
      ['host', 'job', 'port'],
      'It names them in “replaces”, or makes the same comparison. Only at its own receivers.',
    ),
    source: replacedNames,
    target: (alert, rule) => (isHostOffline(rule) ? [] : builtInName(alert, rule)),
    fits: tellsSame,
    replaces: true,
  },
  'own-rule-for-host': {
    shown: words(
      'a set of your rules about “up”',
      'host-offline',
      ['host', 'every scrape job'],
      'Only at their own receivers.',
    ),
    source: replacedNames,
    target: (alert, rule) => (isHostOffline(rule) ? builtInName(alert, rule) : []),
    // A job that failed long before says nothing about the machine.
    fits: (source, target) => sharesJob(source, target) && !isOlder(source, target),
    cover: (sources, target) => jobsOf(target).every((job) => sources.some((source) => coversJob(source, job))),
    replaces: true,
  },
  'silent-job': {
    shown: words('job-silent', 'host-offline', ['job', 'sender'], 'Only at its own receivers.'),
    source: (alert, rule) => (rule?.metric === JOB_SILENT_METRIC ? sentJobsOf(alert) : []),
    target: (alert, rule) => (isHostOffline(rule) ? [...jobsOf(alert), ...sentJobsOf(alert)] : []),
    replaces: true,
  },
};
