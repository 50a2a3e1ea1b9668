// What the alerts of a rule mean. Other code asks these fields, and never the name, the query or the message of a rule.
import type { Feature } from '../control/features.ts';
import type { Millis } from '../ids.ts';

export const MEANS = ['down', 'refuses', 'full', 'restarts', 'stuck', 'behind', 'killed'] as const;

/** The fields that any rule may have. */
export interface Declared {
  /** The kind of server that the rule is about, such as `mysql`. */
  readonly service: string;
  readonly means: (typeof MEANS)[number] | '';
  /** The built-in rules that see the same problem of a server later, or as a mere figure. */
  readonly holdsBack: readonly string[];
  /** The built-in rules that tell the same. `replacementOf` adds those that follow from the query. */
  readonly replaces: readonly string[];
  /** The value from which nothing of a limit is left (used-up.ts). */
  readonly usedUpAt: number | null;
  /** True if a series that has always been 0 raises no alert. */
  readonly needsSeenUp: boolean;
  /** The condition as a sentence. `{n}`, `{share}` and `{size}` stand for the threshold. */
  readonly words: string;
}

/** Only built-in rules have the further fields. */
export interface Meaning extends Declared {
  /** Also true for a changed or narrowed one. False for a user's rule that has only its name. */
  readonly isBuiltIn: boolean;
  /** False if a user has written the message. */
  readonly hasUsualMessage: boolean;
  /** Takes the place of the usual message if the agent knows a reason. Brokers of 0.3.0 know none, so that has no `{reason}`. */
  readonly messageWithReason: string;
  /** An older leader would end the alerts of a rule that it lacks. So each new built-in rule waits for a format. */
  readonly since: Feature | null;
  readonly about: 'broker' | 'clock' | 'disk' | 'engine' | 'port' | 'program' | 'unit' | 'upstream' | '';
  /** The metric that is 0 while the service is down. The rule is evaluated only while some host has it. */
  readonly upMetric: string;
  /** The ports of the service and of its exporter that the built-in message leaves out. */
  readonly usualPorts: readonly string[];
  /** The unit of a query's value, as `unitOf` in text.ts gives it. */
  readonly unit: 'share' | 's' | 'By' | '';
  /** The metric whose label `reason` is the text for `{reason}`. In the rule's own series, each new text would be another alert. */
  readonly reasons: string;
  /** The thing does no work, although it is not down. */
  readonly stopsWork: boolean;
  /** A full disk can cause this. It can also cause all that means `down` or `restarts`. */
  readonly needsDisk: boolean;
  /** A new agent may have to watch for a while before it reports the problem. */
  readonly needsWatching: boolean;
  /** The agent reports the cause. Other changes of the host would only distract from it. */
  readonly knowsCause: boolean;
  /** Most clusters lack the metric most of the time. The rule is evaluated only while some host has it. */
  readonly isSparse: boolean;
  /** The rule is a query of all hosts, so it rests between evaluations for a part of its `for`. */
  readonly rests: boolean;
  /** A missing series is no recovery: a disk that fails may vanish. */
  readonly staysIfGone: boolean;
  /** The alert tells of the past, so only receivers that keep incidents open get its end. */
  readonly isPast: boolean;
  /** If this is not 0, an overload of the brokers breaches the rule, and may do so for this long after its end. */
  readonly afterOverloadMs: Millis;
}

export const NO_MEANING: Meaning = {
  service: '',
  means: '',
  holdsBack: [],
  replaces: [],
  usedUpAt: null,
  needsSeenUp: false,
  words: '',
  isBuiltIn: false,
  hasUsualMessage: false,
  messageWithReason: '',
  since: null,
  about: '',
  upMetric: '',
  usualPorts: [],
  unit: '',
  reasons: '',
  stopsWork: false,
  needsDisk: false,
  needsWatching: false,
  knowsCause: false,
  isSparse: false,
  rests: false,
  staysIfGone: false,
  isPast: false,
  afterOverloadMs: 0,
};

/** True for rules such as `redis-down`. */
export const isServiceDown = ({ service, means, about }: Meaning): boolean =>
  service !== '' && means === 'down' && about === '';
