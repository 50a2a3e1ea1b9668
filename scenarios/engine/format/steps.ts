// The steps of a scenario: a moment or a condition, and a fault with its parameters.
import { orError } from '../../../src/core/base/fields.ts';
import { numberOf } from '../../../src/core/alerts/rules/rule.ts';
import { didYouMean } from '../../../src/core/base/text/did-you-mean.ts';
import {
  chance,
  type Codec,
  duration,
  field,
  FieldError,
  flag,
  list,
  number,
  oneOf,
  oneOrMore,
  orNull,
  type Read,
  record,
  type Schema,
  signedDuration,
  text,
  whole,
} from '../fields.ts';
import { link, type Target, target } from './targets.ts';
import { stateName } from './state-names.ts';

const condition = record({
  machine: field('machine', text('machine', String, String), undefined, 'An id or a glob: broker-*/raft/control'),
  state: field('state', stateName, undefined, 'A state, or one that it is within'),
});

/** Fields of every step. */
const moment = {
  atMs: field('at', orNull(duration), null as number | null, 'The time at which it begins'),
  when: field('when', orNull(condition), null as Read<typeof condition> | null, 'Begins when a machine enters a state'),
  repeat: field('repeat', whole(1, 1000), 1, 'With `when`: the number of times that it may begin'),
  isRequired: field('required', flag, false, 'With `when`: the run fails if it never began'),
  as: field('as', text('name', String, String), '', 'A name, for `after` and `during` of expectations'),
  forMs: field('for', orNull(duration), null as number | null, 'Its duration; default: until the end'),
};

const targets = field('target', oneOrMore(target), undefined, 'The brokers, agents or other parts that it affects');
const direction = field('direction', oneOf('direction', ['both', 'in', 'out'] as const), 'both' as const);
const raises = field(
  'raises',
  text('alert', String, String),
  '',
  'With `alerts-told`: the alert that must tell of this outage, as RULE/HOST',
);
const plainValue = number(-1e15, 1e15);

export const AMOUNT = { type: 'string', pattern: '(%|iB)$' };

/** Written like the threshold of a rule. */
const metricValue: Codec<number> = {
  ...plainValue,
  schema: { anyOf: [plainValue.schema, AMOUNT] },
  read(value, path) {
    const read = orError(() => numberOf({ value }, 'value'));
    if (typeof read === 'number') return plainValue.read(read, path);
    throw new FieldError(path, read.message.replace('value ', ''));
  },
};
const to = field(
  'to',
  orNull(metricValue),
  null as number | null,
  'The value after the time in `for`; it changes steadily',
);

/** The value of a step that began so long ago. */
export const valueAfter = ({ value, to, forMs }: StepOf<'metric' | 'series'>, ms: number): number =>
  to === null || forMs === null ? value : value + (to - value) * Math.min(1, ms / forMs);

const shapes = {
  crash: record({ ...moment, targets, raises }),
  'power-off': record({ ...moment, targets, raises }),
  stop: record({ ...moment, targets, raises }),
  restart: record({ ...moment, targets }),
  pause: record({ ...moment, targets }),
  starve: record({
    ...moment,
    targets,
    stallMs: field('stall', duration, 2_000, 'The mean time for which the process stands still'),
    runMs: field('run', duration, 50, 'The time for which it runs between two stalls'),
  }),
  wipe: record({ ...moment, targets }),
  'old-copy': record({ ...moment, targets }),
  partition: record({ ...moment, groups: field('groups', list(list(target))), direction, raises }),
  isolate: record({ ...moment, targets, direction }),
  network: record({
    ...moment,
    link: field('target', link, undefined, 'broker-1->broker-2, or broker-1<->broker-2'),
    loss: field('loss', chance, 0, 'The chance that a packet is lost, and sent again later'),
    duplicate: field('duplicate', chance, 0, 'Between brokers: the chance that a message of Raft arrives twice'),
    reorder: field('reorder', chance, 0, 'The chance that a packet is overtaken, so that the receiver waits for it'),
    delayMs: field('delay', duration, 0),
    jitterMs: field('jitter', duration, 0),
    bandwidth: field('bandwidth', number(0, 1e12), 0, 'Bytes per second; 0 is unlimited'),
    reset: field('reset', flag, false, 'Breaks the open connections'),
  }),
  disk: record({
    ...moment,
    targets,
    kind: field('kind', oneOf('kind', ['slow', 'full', 'fsync-error', 'torn-write', 'corrupt', 'hang'] as const)),
    delayMs: field('delay', duration, 100, 'With `slow`: the additional time of each operation'),
  }),
  clock: record({
    ...moment,
    targets,
    skewMs: field('skew', signedDuration, 0, 'The error of the wall clock while the fault lasts'),
    jumpMs: field('jump', signedDuration, 0, 'Moves the wall clock permanently'),
    drift: field('drift', number(-0.5, 0.5), 0, 'The error of the speed: 0.1 gains 0.1 s in each second'),
  }),
  metric: record({
    ...moment,
    targets,
    metric: field('metric', text('metric', String, String), undefined, 'Such as system.cpu.utilization'),
    value: field('value', metricValue, undefined, 'The value that the agent reports'),
    to,
    raises,
  }),
  series: record({
    ...moment,
    metric: field('metric', text('metric', String, String), undefined, 'Such as pg_up{instance=db-1,job=postgres}'),
    value: field('value', metricValue, undefined, 'The value that is sent by remote write'),
    to,
    raises,
  }),
  job: record({
    ...moment,
    check: field('check', text('check', String, String), undefined, 'The scheduled job that calls with a failure'),
    raises,
  }),
  acknowledge: record({
    ...moment,
    targets: field(
      'target',
      oneOrMore(target),
      [] as readonly Target[],
      'The agents of the hosts; default: all alerts',
    ),
    rule: field('rule', text('rule', String, String), undefined, 'The rule whose alert about the host is acknowledged'),
  }),
  refuse: record({
    ...moment,
    receiver: field('receiver', text('receiver', String, String), undefined, 'The receiver that answers with 400'),
    times: field('times', whole(1, 1000), 1, 'The number of requests that it refuses, while the step lasts'),
  }),
  service: record({
    ...moment,
    check: field('check', text('check', String, String), undefined, 'The check whose service fails'),
    kind: field('kind', oneOf('kind', ['down', 'unreachable', 'error', 'slow', 'expiring'] as const)),
    targets: field('target', oneOrMore(target), [] as readonly Target[], 'The agents that see it; default: all'),
    raises,
  }),
  redis: record({
    ...moment,
    targets: field(
      'target',
      oneOrMore(target),
      [] as readonly Target[],
      'redis or redis:primary; redis is the default',
    ),
    kind: field('kind', oneOf('kind', ['down', 'slow', 'failover', 'full', 'read-only', 'empty', 'pause'] as const)),
  }),
  load: record({
    ...moment,
    kind: field(
      'kind',
      oneOf('kind', [
        ...(['flood', 'queries', 'hot-host', 'cardinality', 'late', 'duplicate', 'malformed', 'cloned-host'] as const),
      ]),
    ),
    rate: field('rate', number(0.1, 1e6), 10, 'Rows, queries or messages per second'),
    metrics: field('metrics', whole(1, 1000), 1, 'Series of each row'),
    rangeMs: field('range', duration, 3_600_000, 'With `queries`: the time range of each query'),
    targets: field(
      'target',
      oneOrMore(target),
      [] as readonly Target[],
      'The brokers that are asked, or whose shards get the rows; the agent whose host is cloned, or whose shard gets the rows',
    ),
  }),
  subscriber: record({
    ...moment,
    kind: field('kind', oneOf('kind', ['slow', 'herd'] as const)),
    count: field('count', whole(1, 10_000), 1, 'The number of viewers'),
  }),
  memory: record({
    ...moment,
    targets,
    bytes: field('bytes', number(0, 1e15), undefined, 'The memory that is left to the process'),
  }),
  upkeep: record({ ...moment, kind: field('kind', oneOf('kind', ['dashboard', 'certificate', 'backup'] as const)) }),
  snapshot: record(moment),
  suspend: record({
    ...moment,
    byMs: field('by', duration, undefined, 'The time that passes for all processes, in an instant of the scenario'),
  }),
  membership: record({
    ...moment,
    targets,
    kind: field('kind', oneOf('kind', ['add', 'remove', 'transfer'] as const)),
  }),
};

export type FaultName = keyof typeof shapes;

const PROCESSES: readonly Target['type'][] = ['agent', 'dashboard', 'redis'];
const HOSTS: readonly Target['type'][] = ['agent'];
/** The targets other than brokers that each fault accepts. `redis`, `metric`, `acknowledge` and `service` accept no brokers (scenario.ts). */
export const hits: Readonly<Record<FaultName, readonly Target['type'][]>> = {
  crash: [...PROCESSES, 'receiver'],
  'power-off': [],
  stop: PROCESSES,
  restart: PROCESSES,
  pause: PROCESSES,
  starve: [],
  wipe: [],
  'old-copy': [],
  partition: ['agent', 'dashboard'],
  isolate: ['agent', 'dashboard'],
  network: ['agent', 'dashboard'],
  disk: [],
  clock: HOSTS,
  memory: [],
  metric: HOSTS,
  series: [],
  job: [],
  acknowledge: HOSTS,
  refuse: [],
  service: HOSTS,
  membership: [],
  upkeep: [],
  snapshot: [],
  suspend: [],
  load: HOSTS,
  subscriber: [],
  redis: ['redis'],
};

type Shaped = { [Name in FaultName]: { readonly fault: Name } & Read<(typeof shapes)[Name]> };
/** A step as it was read. Its fields depend on `fault`. */
export type Step = Shaped[FaultName] & {
  /** The fault as in the file: `crash leader for 5s`. */
  readonly text: string;
};
export type StepOf<Name extends FaultName> = Extract<Step, { readonly fault: Name }>;

/** The brokers, agents and other targets that a step names. */
export const targetsOf = (step: Step): readonly Target[] =>
  'link' in step
    ? [step.link.from, step.link.to]
    : 'groups' in step
      ? step.groups.flat()
      : 'targets' in step
        ? step.targets
        : [];

const names = Object.keys(shapes) as FaultName[];
const faultName = oneOf('fault', names);
const OMITTED_FROM_TEXT = new Set(['at', 'when', 'as', 'repeat', 'required']);

function textOf(given: object): string {
  const format = (value: unknown) => (typeof value === 'string' ? value : JSON.stringify(value).replaceAll('"', ''));
  return Object.entries(given)
    .filter(([name]) => !OMITTED_FROM_TEXT.has(name))
    .sort(([a], [b]) => Number(b === 'fault') - Number(a === 'fault') || Number(a === 'for') - Number(b === 'for'))
    .map(([name, value]) => (['fault', 'kind', 'target'].includes(name) ? format(value) : `${name} ${format(value)}`))
    .join(' ');
}

export const step: Codec<Step> = {
  get schema(): Schema {
    return {
      type: 'object',
      required: ['fault'],
      oneOf: names.map((name) => {
        const { properties, required, ...rest } = shapes[name].schema as Record<string, object>;
        return {
          ...rest,
          title: name,
          properties: { fault: { const: name }, ...properties },
          required: ['fault', ...(required as string[])],
        };
      }),
    };
  },
  read(value, path) {
    if (typeof value !== 'object' || value === null) throw new FieldError(path, 'must be an object with a fault');
    if (!('fault' in value)) throw new FieldError([...path, 'fault'], `is missing${didYouMean('', names)}`);
    const { fault, ...rest } = value;
    const name = faultName.read(fault, [...path, 'fault']);
    const read = shapes[name].read(rest, path);
    if ((read.atMs === null) === (read.when === null))
      throw new FieldError(
        [...path, 'at'],
        read.atMs === null
          ? 'is missing: a step needs `at: 10s` or `when: { machine, state }`'
          : 'cannot be used together with `when`',
      );
    return { fault: name, ...read, text: textOf(value) } as Step;
  },
  write: ({ text: _, fault, ...rest }) => ({
    fault,
    ...((shapes[fault] as Codec<unknown>).write(rest) as object),
  }),
};
