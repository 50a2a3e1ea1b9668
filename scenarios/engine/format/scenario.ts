// A scenario as data. The file format, its JSON schema and its types follow from the fields below.
import { limits } from '../../../src/core/base/limits.ts';
import { checkConfig } from '../../../src/actors/cluster/control/cluster-config.ts';
import { didYouMean } from '../../../src/core/base/text/did-you-mean.ts';
import { describeError } from '../../../src/core/base/errors.ts';
import { hostMetrics } from '../../../src/core/data/model/host-metrics.ts';
import {
  type Codec,
  duration,
  field,
  FieldError,
  list,
  oneOf,
  oneOrMore,
  type Read,
  record,
  type Schema,
  text,
  whole,
} from '../fields.ts';
import {
  alertReceivers,
  alertRules,
  checks,
  findReceiver,
  inhibitions,
  type Named,
  routes,
  silences,
} from './alerts.ts';
import { expectation, type Expectation, stepNameOf } from './expectations.ts';
import { checkState } from './state-names.ts';
import { hits, step, type Step, targetsOf } from './steps.ts';
import { type Target, targetText } from './targets.ts';
import { simulation, workload } from './workload.ts';

const SHARDS_MAX = 64;
const EVERY_MIN_MS = 10;
const PAST_SAMPLES_MAX = 10_000;

const powerOfTwo: Codec<number> = {
  schema: { type: 'integer', enum: Array.from({ length: 7 }, (_, at) => 2 ** at) },
  read(value, path) {
    const shards = whole(1, SHARDS_MAX).read(value, path);
    if (!Number.isInteger(Math.log2(shards))) throw new FieldError(path, `must be a power of two, not ${shards}`);
    return shards;
  },
  write: (value) => value,
};

const settings: Codec<Readonly<Record<string, number>>> = {
  schema: { type: 'object', additionalProperties: { type: 'number' } },
  read(value, path) {
    try {
      return checkConfig(value);
    } catch (error) {
      throw new FieldError(path, describeError(error));
    }
  },
  write: (value) => value,
};

const cluster = record({
  brokers: field('brokers', whole(1, limits.peers.foundersMax), 3),
  shards: field('shards', powerOfTwo, 4),
  replicas: field('replicas', whole(1, 7), 3),
  zones: field(
    'zones',
    list(text('zone', String, String)),
    [] as readonly string[],
    'The zone of each broker, in order; replicas are spread over them',
  ),
  config: field(
    'config',
    settings,
    {} as Readonly<Record<string, number>>,
    'Settings that differ from the defaults, as in /api/v1/cluster/config',
  ),
  storage: field('storage', oneOf('storage', ['embedded', 'redis'] as const), 'embedded' as const),
});

const anyText = text('text', (given) => (given === '' ? undefined : given), String);
const presetOf = <T>(codec: Codec<T>): T => codec.read({}, []);

/** Also takes a number. */
const seed: Codec<string> = { ...anyText, schema: { anyOf: [{ type: 'string' }, { type: 'number' }] } };

const fields = record({
  name: field('name', anyText, undefined, 'The failure that this scenario shows'),
  seed: field('seed', seed, '1', 'The seed of all random numbers in the simulator'),
  cluster: field('cluster', cluster, presetOf(cluster)),
  workload: field('workload', workload, presetOf(workload)),
  apply: field('apply', oneOrMore(anyText), [] as readonly string[], 'Files and folders as for vedette alerts apply'),
  rules: field('rules', alertRules, presetOf(alertRules), 'Alert rules by name, as in /api/v1/alerts/rules'),
  receivers: field(
    'receivers',
    alertReceivers,
    presetOf(alertReceivers),
    'Receivers by name, with match, after, repeat, during, rotation and alertmanager',
  ),
  routes: field('routes', routes, presetOf(routes), 'By name, as in /api/v1/alerts/routes'),
  inhibitions: field('inhibitions', inhibitions, presetOf(inhibitions), 'By name, with source, target and equal'),
  silences: field(
    'silences',
    silences,
    presetOf(silences),
    'By id, as in /api/v1/silences. `from` counts from the start',
  ),
  checks: field(
    'checks',
    checks,
    presetOf(checks),
    'Checks by name, as in /api/v1/checks. Their services are simulated',
  ),
  simulation: field('simulation', simulation, presetOf(simulation), 'Settings that work only in simulated time'),
  forMs: field('for', duration, 30_000),
  steps: field('steps', list(step), [] as readonly Step[]),
  expect: field('expect', list(expectation), [] as readonly Expectation[]),
});

export type Scenario = Read<typeof fields> & {
  /** The recording rules of `apply`. */
  readonly recording?: Named<object>;
  /** What a target such as `each:pair` stands for in this run. */
  readonly chosen?: Case;
};

/** One choice for a target such as `each:pair`. */
export interface Case {
  /** As for `--case`: `broker-1,broker-3` or `zone:a`. */
  readonly name: string;
  readonly brokers: readonly string[];
}

/** @param withFiles adds the contents of the files in `apply`. @throws FieldError */
export function readScenario(value: unknown, withFiles = (written: Scenario) => written): Scenario {
  const read = withFiles(fields.read(value, []));
  check(read);
  return read;
}

export const scenario: Codec<Scenario> = { ...fields, read: (value) => readScenario(value) };

/** The targets that are not brokers. */
const NON_BROKERS: readonly Target['type'][] = ['agent', 'dashboard', 'redis', 'receiver'];
/** The faults whose target cannot be a broker. */
const NOT_FOR_BROKERS: readonly string[] = ['redis', 'metric', 'acknowledge', 'service'];
export const numberOf = (broker: string): number => Number(broker.slice('broker-'.length));
const hostNames = (count: number): string[] => Array.from({ length: count }, (_, at) => `host-${at + 1}`);

/** @throws FieldError if the fault would change nothing. */
function checkEffect(step: Step, path: readonly (string | number)[]): void {
  const isNothing = (...values: readonly number[]) => values.every((value) => value === 0);
  if (step.fault === 'clock' && isNothing(step.skewMs, step.jumpMs, step.drift))
    throw new FieldError(path, 'changes nothing; a clock needs skew, jump or drift');
  if (step.fault === 'starve' && isNothing(step.stallMs))
    throw new FieldError([...path, 'stall'], 'is 0, which changes nothing; use a time such as 2s');
  if (step.fault === 'suspend' && isNothing(step.byMs))
    throw new FieldError([...path, 'by'], 'is 0, which changes nothing; use a time such as 1h');
  if (step.fault === 'network' && !step.reset) {
    const { loss, duplicate, reorder, delayMs, jitterMs, bandwidth } = step;
    if (isNothing(loss, duplicate, reorder, delayMs, jitterMs, bandwidth))
      throw new FieldError(
        path,
        'changes nothing; a link needs loss, duplicate, reorder, delay, jitter, bandwidth or reset',
      );
  }
  if (step.fault === 'partition' && step.groups.filter(({ length }) => length > 0).length < 2)
    throw new FieldError([...path, 'groups'], 'must have at least two groups: [[broker-1], [broker-2, broker-3]]');
}

/** @throws FieldError if the fields of a step do not fit its kind of fault. */
function checkKind(step: Step, brokers: number, path: readonly (string | number)[]): void {
  const targets = targetsOf(step);
  const isClient = ({ type }: Target) => NON_BROKERS.includes(type);
  const refuse = (name: string, message: string): never => {
    throw new FieldError([...path, name], message);
  };
  if (step.fault === 'network' && step.duplicate > 0 && targets.some(isClient))
    refuse('duplicate', 'works only between brokers; to send rows twice, use `fault: load, kind: duplicate`');
  if (step.fault === 'load' && step.kind === 'cloned-host' && (targets.length > 1 || !targets.every(isClient)))
    refuse('target', 'must be the agent whose host is cloned, such as agent:host-1');
  if (step.fault === 'load' && step.kind === 'queries' && targets.some(isClient))
    refuse('target', 'must be the brokers that are asked');
  const [, metric] =
    'metric' in step ? (/^([^{}]+)(?:\{[^=,]+=[^,]*(?:,[^=,]+=[^,]*)*\})?$/.exec(step.metric) ?? []) : [];
  if ('metric' in step && metric === undefined) refuse('metric', 'must be a name, or name{label=value,…}');
  if (metric?.startsWith('system.') && !(metric in hostMetrics))
    refuse('metric', `is not a metric of hosts${didYouMean(metric, Object.keys(hostMetrics), '')}`);
  const isNew = (target: Target) => target.type === 'broker' && numberOf(target.id) > brokers;
  if (step.fault === 'membership' && step.kind === 'add' && !targets.every(isNew))
    refuse('target', `must be a new broker, such as broker-${brokers + 1}`);
}

/** Returns what an expectation needs and the scenario lacks, or null. @param named the step that the expectation refers to. */
function unmetRequirement(
  expectation: Expectation,
  named: Step | undefined,
  { cluster, workload, steps, receivers, apply }: Scenario,
): string | null {
  const isLoad = (kind: string) => named?.fault === 'load' && named.kind === kind;
  switch (expectation.expect) {
    case 'redis-complete':
      return cluster.storage === 'redis' ? null : '`cluster: { storage: redis }`';
    case 'scraped-within':
      return workload.scraped > 0 ? null : '`workload: { scraped: 10 }`';
    case 'told':
      if (findReceiver(receivers, expectation.receiver) !== undefined) return null;
      if (apply.length === 0) return `\`receivers: { ${expectation.receiver}: {} }\``;
      return `a receiver that can get alerts, not ${JSON.stringify(expectation.receiver)}${didYouMean(expectation.receiver, Object.keys(receivers))}`;
    case 'viewers-served-within':
      return steps.some(({ fault }) => fault === 'subscriber') ? null : 'a step with `fault: subscriber`';
    case 'memory-freed-within':
      return named?.fault === 'memory' ? null : 'the name of a step with `fault: memory`';
    case 'clones-warned-within':
      return isLoad('cloned-host') ? null : 'the name of a step with `fault: load, kind: cloned-host`';
    case 'queries-answered':
    case 'queries-refused':
      return isLoad('queries') ? null : 'the name of a step with `fault: load, kind: queries`';
    default:
      return null;
  }
}

/** @throws FieldError if a zone does not exist, or there is nothing to choose for `each`. */
function checkChoices({ cluster: { brokers, zones }, steps }: Scenario): void {
  const [first] = steps.flatMap(targetsOf).filter(({ type }) => type === 'each');
  for (const [at, step] of steps.entries())
    for (const target of targetsOf(step)) {
      const name = targetText(target);
      const refuse = (reason: string): never => {
        throw new FieldError(['steps', at, 'groups' in step ? 'groups' : 'target'], `is ${name}, ${reason}`);
      };
      if ((target.type === 'zone' || name === 'each:zone') && zones.length === 0)
        refuse('which needs a zone for each broker: `cluster: { zones: [a, b, c] }`');
      if (target.type === 'zone' && !zones.includes(target.zone))
        refuse(`which does not exist; the zones are ${[...new Set(zones)].join(', ')}`);
      if (name === 'each:pair' && brokers < 2) refuse('which needs at least two brokers');
      if (target.type === 'each' && first !== undefined && name !== targetText(first))
        refuse(`but another target is ${targetText(first)}; a scenario can have only one kind`);
    }
}

/** Checks fields that depend on each other. @throws FieldError */
function check(read: Scenario): void {
  const { cluster, workload, steps, expect, forMs } = read;
  const { brokers, storage, shards, zones } = cluster;
  const stepNames = steps.map(({ as }) => as).filter((name) => name !== '');
  const added = new Set(
    steps.flatMap((step) => (step.fault === 'membership' && step.kind === 'add' ? step.targets.map(targetText) : [])),
  );
  const lastBroker = brokers + added.size;
  const services = Object.entries(read.checks).flatMap(([name, written]) => ('url' in written ? [name] : []));
  const jobs = Object.keys(read.checks).filter((name) => !services.includes(name));
  if (zones.length !== 0 && zones.length !== lastBroker)
    throw new FieldError(['cluster', 'zones'], `must name a zone for each of the ${lastBroker} brokers`);
  if (workload.everyMs < EVERY_MIN_MS)
    throw new FieldError(['workload', 'every'], `must be at least ${EVERY_MIN_MS}ms`);
  if (read.simulation.heartbeatMs < EVERY_MIN_MS)
    throw new FieldError(['simulation', 'heartbeat'], `must be at least ${EVERY_MIN_MS}ms`);
  const pastEveryMinMs = Math.max(EVERY_MIN_MS, Math.ceil(workload.pastMs / PAST_SAMPLES_MAX));
  if (workload.pastEveryMs < pastEveryMinMs)
    throw new FieldError(['workload', 'past-every'], `must be at least ${pastEveryMinMs}ms for this past`);
  steps.forEach((step, at) => {
    if (step.as !== '' && steps.findIndex(({ as }) => as === step.as) < at)
      throw new FieldError(['steps', at, 'as'], `is ${JSON.stringify(step.as)}, like that of another step`);
    if (step.atMs !== null && step.atMs >= forMs)
      throw new FieldError(['steps', at, 'at'], `is after the end of the scenario (for: ${forMs / 1000}s)`);
    if (step.when !== null) checkState(step.when, ['steps', at, 'when', 'state']);
    checkEffect(step, ['steps', at]);
    checkKind(step, brokers, ['steps', at]);
    if (step.fault === 'redis' && storage !== 'redis')
      throw new FieldError(['steps', at, 'fault'], 'needs `cluster: { storage: redis }`');
    if (step.fault === 'service' && !services.includes(step.check))
      throw new FieldError(
        ['steps', at, 'check'],
        `is not a check with a url${didYouMean(step.check, services, 'add it to `checks`')}`,
      );
    if (step.fault === 'job' && !jobs.includes(step.check))
      throw new FieldError(
        ['steps', at, 'check'],
        `is ${JSON.stringify(step.check)}, which is no scheduled job${didYouMean(step.check, jobs, 'add it to `checks`, with a heartbeat')}`,
      );
    if (step.fault === 'refuse' && findReceiver(read.receivers, step.receiver) === undefined)
      throw new FieldError(
        ['steps', at, 'receiver'],
        `is ${JSON.stringify(step.receiver)}, which is no receiver${didYouMean(step.receiver, Object.keys(read.receivers), 'add it to `receivers`')}`,
      );
    if ('raises' in step && step.raises !== '' && !expect.some((each) => each.expect === 'alerts-told'))
      throw new FieldError(['steps', at, 'raises'], 'needs the expectation `alerts-told: true`');
    if ('to' in step && step.to !== null && step.forMs === null)
      throw new FieldError(['steps', at, 'for'], 'is missing: the time in which the value changes');
    for (const target of targetsOf(step)) {
      if (target.type === 'receiver' && !expect.some((each) => each.expect === 'alert-once'))
        throw new FieldError(
          ['steps', at, 'target'],
          'is the receiver of alerts, which needs an expectation alert-once',
        );
      const isBroker = !NON_BROKERS.includes(target.type);
      if (isBroker ? NOT_FOR_BROKERS.includes(step.fault) : !hits[step.fault].includes(target.type))
        throw new FieldError(['steps', at, 'target'], `cannot be ${targetText(target)} for the fault ${step.fault}`);
      if (target.type === 'redis' && storage !== 'redis')
        throw new FieldError(['steps', at, 'target'], 'is redis, which needs `cluster: { storage: redis }`');
      if (target.type === 'agent' && !hostNames(workload.hosts).includes(target.host))
        throw new FieldError(
          ['steps', at, 'target'],
          `is ${target.host}, which does not exist; the last one is host-${workload.hosts}`,
        );
      if (target.type === 'broker' && numberOf(target.id) > lastBroker)
        throw new FieldError(
          ['steps', at, 'target'],
          `is ${target.id}, which does not exist; the last one is broker-${lastBroker}`,
        );
      if (target.type === 'leader' && target.shard !== null && target.shard >= shards)
        throw new FieldError(
          ['steps', at, 'target'],
          `is shard ${target.shard}, which does not exist; the last one is ${shards - 1}`,
        );
    }
  });
  checkChoices(read);
  expect.forEach((expectation, at) => {
    if ('machine' in expectation) checkState(expectation, ['expect', at, expectation.expect]);
    const [name, named] = ['after' in expectation ? 'after' : 'during', stepNameOf(expectation)];
    if (named !== '' && !stepNames.includes(named))
      throw new FieldError(
        ['expect', at, name],
        `is ${JSON.stringify(named)}, but no step has this name${didYouMean(named, stepNames, `add \`as: ${named}\` to one`)}`,
      );
    const lack = unmetRequirement(
      expectation,
      steps.find(({ as }) => as === named),
      read,
    );
    if (lack !== null) throw new FieldError(['expect', at, expectation.expect], `needs ${lack}`);
  });
}

/** The ids and globs of all statecharts that a scenario names. */
export const machinesOf = ({ steps, expect }: Scenario): string[] => [
  ...steps.flatMap(({ when }) => when?.machine ?? []),
  ...expect.flatMap((expectation) => ('machine' in expectation ? expectation.machine : [])),
];

export const scenarioSchema = (): Schema => ({
  $schema: 'http://json-schema.org/draft-07/schema#',
  title: 'A failure scenario of vedette',
  ...fields.schema,
});
