// The expectations of a scenario. One field names each expectation; the other fields are its parameters, such as `after`.
import { didYouMean } from '../../../src/core/base/text/did-you-mean.ts';
import { isObject } from '../../../src/core/base/is-object.ts';
import {
  chance,
  type Codec,
  duration,
  field,
  FieldError,
  flag,
  list,
  orNull,
  type Read,
  record,
  text,
  whole,
} from '../fields.ts';
import { stateName } from './state-names.ts';

const yes: Codec<true> = {
  schema: { const: true },
  read(value, path) {
    if (!flag.read(value, path)) throw new FieldError(path, 'can only be true; leave the expectation out instead');
    return true;
  },
  write: (value) => value,
};
const word = (what: string) => text(what, (given) => (given === '' ? undefined : given), String);
/** The name of a rule, or true for all; '' stands for true. */
const ruleOrAll: Codec<string> = {
  schema: { anyOf: [{ const: true }, { type: 'string' }] },
  read(value, path) {
    if (value === true) return '';
    if (typeof value === 'string' && value !== '') return value;
    throw new FieldError(path, 'must be true, or the name of an alert rule such as host-offline');
  },
  write: (value) => (value === '' ? true : value),
};
const after = field('after', word('name'), '', 'The name of a step. The time is measured from its beginning');
const afterEnd = field('after', word('name'), '', 'The name of a step. The time is measured from its end');
const during = field('during', word('name'), '', 'The name of a step. Only the time while it lasted counts');
const afterStep = (what: string) => field('after', word('name'), undefined, `The name of a step with ${what}`);
const ofQueries = field('during', word('name'), undefined, 'The name of a step with a load of queries');
const withinMs = field('within', orNull(duration), null as number | null);

const shapes = {
  'nothing-lost': record({
    isExpected: field('nothing-lost', yes, undefined, 'Every acknowledged sample can be read at the end'),
  }),
  linearizable: record({
    isExpected: field('linearizable', yes, undefined, 'Reads agree with one order of all writes'),
  }),
  'one-leader-per-term': record({ isExpected: field('one-leader-per-term', yes) }),
  'no-gap': record({
    isExpected: field('no-gap', yes, undefined, 'A viewer of the dashboard gets every sample, once'),
  }),
  'topk-exact': record({
    isExpected: field('topk-exact', yes, undefined, 'The top hosts are correct, as computed from the samples'),
  }),
  'matches-model': record({
    isExpected: field('matches-model', yes, undefined, 'Answers equal a plain model, or say that they are incomplete'),
  }),
  'alerts-match-model': record({
    isExpected: field('alerts-match-model', yes, undefined, 'The alerts of a lasting problem end only when it ends'),
  }),
  'names-match-model': record({
    isExpected: field('names-match-model', yes, undefined, 'Machines with equal targets stay apart, and are renamed'),
  }),
  'alerts-told': record({
    isExpected: field('alerts-told', yes, undefined, 'Each firing alert is soon sent, silenced, or named in a message'),
  }),
  'redis-complete': record({
    isExpected: field('redis-complete', yes, undefined, 'Redis holds every acknowledged sample at the end'),
  }),
  'scraped-within': record({
    withinMs: field('scraped-within', duration, undefined, 'The longest time between two samples of a shared target'),
    twice: field('twice', chance, 1, 'The largest share of the samples that two agents have scraped'),
  }),
  'leader-within': record({ withinMs: field('leader-within', duration), after }),
  'recovered-within': record({
    withinMs: field('recovered-within', duration, undefined, 'All running brokers are ready again'),
    after: afterEnd,
  }),
  'replicas-restored-within': record({
    withinMs: field('replicas-restored-within', duration, undefined, 'Every shard has all its replicas again'),
    after,
  }),
  'balanced-within': record({
    withinMs: field(
      'balanced-within',
      duration,
      undefined,
      'No broker leads shards with much more than its share of the samples',
    ),
    after,
  }),
  'agents-spread-within': record({
    withinMs: field('agents-spread-within', duration, undefined, 'Every broker has its share of the agents'),
    after: afterEnd,
  }),
  'replicas-spread-within': record({
    withinMs: field(
      'replicas-spread-within',
      duration,
      undefined,
      'Every broker has at least half its share of the replicas',
    ),
    after: afterEnd,
  }),
  'memory-freed-within': record({
    withinMs: field('memory-freed-within', duration, undefined, 'The brokers of the step keep fewer rows in memory'),
    after: afterStep('the fault memory'),
  }),
  'viewers-served-within': record({
    withinMs: field('viewers-served-within', duration, undefined, 'Every viewer of the subscriber steps gets rows'),
    after: afterEnd,
  }),
  'clones-warned-within': record({
    withinMs: field('clones-warned-within', duration, undefined, 'Both agents of a cloned host are warned'),
    after: afterStep('a cloned host'),
  }),
  'queries-answered': record({
    share: field('queries-answered', chance, undefined, 'The share of the queries that get a complete answer'),
    during: ofQueries,
  }),
  'queries-refused': record({
    share: field(
      'queries-refused',
      chance,
      undefined,
      'The share of the queries that are refused for lack of resources',
    ),
    during: ofQueries,
  }),
  available: record({
    share: field('available', chance, undefined, 'The share of samples that are acknowledged in time'),
    withinMs: field('within', duration, 5_000, 'The time within which a sample must be acknowledged'),
    during,
  }),
  'host-offline-after': record({
    heartbeats: field('host-offline-after', whole(1, 100), undefined, 'Missed heartbeats'),
    after,
  }),
  'alert-once': record({
    rule: field('alert-once', ruleOrAll, undefined, 'A receiver is notified of an alert, exactly once'),
    withinMs,
    after,
  }),
  'only-alerts': record({
    rules: field('only-alerts', list(word('rule')), undefined, 'No receiver is notified of an alert of another rule'),
  }),
  told: record({
    receiver: field('told', word('receiver'), undefined, 'One of the receivers of the scenario or its files'),
    alerts: field('of', list(word('alert')), undefined, 'All the alerts that it gets, as RULE/HOST or RULE'),
    times: field('times', whole(1, 1000), 1, 'It gets each at least this often, with its reminders'),
    messages: field(
      'messages',
      orNull(whole(0, 1000)),
      null as number | null,
      'The number of messages with firing alerts',
    ),
    notBeforeMs: field('not-before', duration, 0),
    after,
  }),
  'is-or-reaches': record({
    machine: field('machine', word('machine')),
    state: field('is-or-reaches', stateName),
    withinMs,
    after,
  }),
  never: record({ machine: field('machine', word('machine')), state: field('never', stateName), during }),
};

export type ExpectationName = keyof typeof shapes;
type Shaped = { [Name in ExpectationName]: { readonly expect: Name } & Read<(typeof shapes)[Name]> };
export type Expectation = Shaped[ExpectationName] & {
  /** The expectation as in the file: `leader-within: 2s, after: the-crash`. */
  readonly text: string;
};
export type ExpectationOf<Name extends ExpectationName> = Extract<Expectation, { readonly expect: Name }>;

/** The name of the step that an expectation refers to, or ''. */
export const stepNameOf = (item: Expectation): string =>
  'after' in item ? item.after : 'during' in item ? item.during : '';

const names = Object.keys(shapes) as ExpectationName[];
const others = ['machine', 'after', 'during', 'within', 'of', 'times', 'not-before', 'twice'];

export const expectation: Codec<Expectation> = {
  get schema() {
    return { type: 'object', oneOf: names.map((name) => ({ title: name, ...shapes[name].schema })) };
  },
  read(value, path) {
    if (!isObject(value)) throw new FieldError(path, 'must be an object such as { nothing-lost: true }');
    const given = Object.keys(value);
    const [name, second] = names.filter((key) => given.includes(key));
    if (name === undefined) {
      const unknown = given.find((key) => !others.includes(key));
      if (unknown === undefined) throw new FieldError(path, `names no expectation${didYouMean('', names)}`);
      throw new FieldError([...path, unknown], `is not an expectation${didYouMean(unknown, names)}`);
    }
    if (second !== undefined)
      throw new FieldError([...path, second], `needs its own item in the list; this item is ${name}`);
    const expectation = shapes[name].read(value, path);
    const parts = Object.entries(value).map(([key, setting]) =>
      setting === true ? key : `${key}: ${Array.isArray(setting) && setting.length === 0 ? '[]' : String(setting)}`,
    );
    return { expect: name, ...expectation, text: parts.join(', ') } as Expectation;
  },
  write: ({ text: _, expect, ...rest }) => (shapes[expect] as Codec<unknown>).write(rest),
};
