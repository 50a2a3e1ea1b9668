// What the alerts of a rule mean. Other code asks these fields, and never the name, the query or the message of a rule.
import type { Feature } from '../../features/control/features.ts';
import type { Millis } from '../../base/ids.ts';

export const MEANS = ['down', 'refuses', 'full', 'restarts', 'stuck', 'behind', 'killed'] as const;

/** The fields that any rule may have, with their defaults. */
const UNDECLARED = {
  /** The kind of server that the rule is about, such as `mysql`. */
  service: '',
  means: '' as (typeof MEANS)[number] | '',
  /** The built-in rules that see the same problem of a server later, or as a mere figure. */
  holdsBack: [] as readonly string[],
  /** The built-in rules that tell the same. `replacementOf` adds those that follow from the query. */
  replaces: [] as readonly string[],
  /** The value from which nothing of a limit is left (verdict.ts). */
  usedUpAt: null as number | null,
  /** True if a series that has always been 0 raises no alert. */
  needsSeenUp: false,
  /** The condition as a sentence. `{n}`, `{share}` and `{size}` stand for the threshold. */
  words: '',
};
export type Declared = Readonly<typeof UNDECLARED>;

/** Only built-in rules have the further fields. */
export const NO_MEANING = {
  ...UNDECLARED,
  /** Also true for a changed or narrowed one. False for a user's rule that has only its name. */
  isBuiltIn: false,
  /** False if a user has written the message. */
  hasUsualMessage: false,
  /** Takes the place of the usual message if the agent knows a reason. The usual one has no `{reason}`, like its stored copies. */
  messageWithReason: '',
  /** The same, if the series of the reason has the label `value=unknown`. */
  messageWithoutValue: '',
  /** The headline of its end. It must hold for every way in which the problem can end. */
  resolved: '',
  /** An older leader would end the alerts of a rule that it lacks. So each new built-in rule waits for a format. */
  since: null as Feature | null,
  about: '' as
    | 'broker'
    | 'certificate'
    | 'clock'
    | 'disk'
    | 'engine'
    | 'port'
    | 'program'
    | 'replica'
    | 'site'
    | 'unit'
    | 'upstream'
    | '',
  /** The metric that is 0 while the service is down. The rule is evaluated only while some host runs the service. */
  upMetric: '',
  /** The ports of the service and of its exporter that the built-in message leaves out. */
  usualPorts: [] as readonly string[],
  /** The unit of a query's value, as `unitOf` in text.ts gives it. */
  unit: '' as 'share' | 's' | 'By' | '',
  /** The metric whose label `reason` is the text for `{reason}`. In the rule's own series, each new text would be another alert. */
  reasons: '',
  /** The metric of the seconds for which the agent has seen the problem. They count toward `for`. */
  ages: '',
  /** The metric of the seconds since the agent last saw the problem. */
  calms: '',
  /**
   * The metric of the things that are wrong, which a person can accept as normal. Its series have the labels of the rule's series, an opaque
   * `part`, and `what` for people. A value above 0 is the level of a part that is wrong. The part `other` stands for many things.
   * A rule about checks names the metric of their level, and gets the parts from its reading.
   */
  parts: '',
  /** The alert tells what clients suffer, and not why. */
  isSymptom: false,
  /** The alert tells how much of a resource is in use. While it is pending, an outage of its host names it. */
  isAboutUse: false,
  /** The log lines that its alert gets if no label names a unit. Replicas of all releases must agree, so a released rule keeps its value. */
  logsOf: '' as 'kernel' | 'units' | '',
  /** The thing does no work, although it is not down. */
  stopsWork: false,
  /** A full disk can cause this. It can also cause all that means `down` or `restarts`. */
  needsDisk: false,
  /** A new agent may have to watch for a while before it reports the problem. */
  needsWatching: false,
  /** The agent reports the cause. Other changes of the host would only distract from it. */
  knowsCause: false,
  /** Most clusters lack the metric most of the time. The rule is evaluated only while some host has it. */
  isSparse: false,
  /** The rule is a query of all hosts, so it rests between evaluations for a part of its `for`. */
  rests: false,
  /** The problem comes in waves, so its alert ends only when it has been over for this time. */
  staysMs: 0 as Millis,
  /** A missing series is no recovery: a disk that fails may vanish. */
  staysIfGone: false,
  /** The alert tells of the past, so only receivers that keep incidents open get its end. */
  isPast: false,
  /** If this is not 0, an overload of the brokers breaches the rule, and may do so for this long after its end. */
  afterOverloadMs: 0 as Millis,
};
export type Meaning = Readonly<typeof NO_MEANING>;

/** True for rules such as `redis-down`. */
export const isServiceDown = ({ service, means, about }: Meaning): boolean =>
  service !== '' && means === 'down' && about === '';
