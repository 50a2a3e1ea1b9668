// Draws a life of the whole product from a seed: a cluster, a workload and faults, as a scenario file has them.
//
// A life is short, because idle brokers cost as much as busy ones. Its hours come from samples of the past, and from `suspend`.
// It destroys no more than the cluster promises to survive: at most one disk, and only if two other replicas stay.
import { HOUR_MS } from '../../../src/core/base/text/units.ts';
import { createRandom, type Random } from '../../../src/streams/random.ts';
import { pick } from '../draw.ts';
import { type Quirk, QUIRKS } from '../format/workload.ts';
import { drawAcknowledgements, drawAlerts } from './draw-alerts.ts';

/** The fields of a file, as YAML gives them. */
export type Plain = Readonly<Record<string, unknown>>;

export interface Life extends Plain {
  readonly cluster: Plain;
  readonly simulation: Plain;
  readonly workload: Plain & { readonly untidy: readonly string[] };
  readonly steps: readonly Plain[];
}

interface Setting {
  readonly random: Random;
  readonly brokers: number;
  readonly shards: number;
  readonly replicas: number;
  readonly hosts: number;
  readonly hasRedis: boolean;
  readonly hasTargets: boolean;
}

const FOR_MS = 12_000;
/** The faults of a life with alerts begin about this much later. */
const ALERTS_FIRE_MS = 12_000;
const FULL_HOUR_MS = Date.UTC(2026, 0, 31, 23);

const time = (random: Random, low: number, high: number): string => `${10 * random.integer(low / 10, high / 10)}ms`;

/** Faults that any cluster survives, in any number. Those that do not fit the setting are null. */
function faultsOf({ random, brokers, shards, hosts, hasRedis }: Setting): (Plain | null)[] {
  const named = `broker-${random.integer(1, brokers)}`;
  const broker = pick(random, [named, named, 'leader', `shard:${random.integer(0, shards - 1)}/leader`]);
  const agent = `agent:host-${random.integer(1, hosts)}`;
  const client = pick(random, [agent, 'dashboard']);
  const everyBroker = Array.from({ length: brokers }, (_, at) => `broker-${at + 1}`);
  const direction = pick(random, ['both', 'both', 'in', 'out']);
  const link = pick(random, [
    { loss: 0.2 },
    { delay: '80ms', jitter: '40ms' },
    { reorder: 0.3 },
    { bandwidth: 20_000 },
    { reset: true },
  ]);
  const wrongClock = pick(random, [
    ...[{ skew: '30d' }, { jump: '30d' }, { skew: '-30d' }, { skew: '2h' }],
    ...[{ skew: '-10m' }, { jump: '-3s' }, { skew: '90s' }, { drift: 0.1 }],
  ]);
  const ofSeveral = (fault: Plain) => (brokers > 1 ? fault : null);
  const rows = pick(random, ['flood', 'hot-host', 'cardinality', 'late', 'duplicate', 'malformed']);
  return [
    { fault: 'crash', target: broker },
    { fault: 'crash', target: pick(random, ['majority', everyBroker]) },
    { fault: pick(random, ['stop', 'restart']), target: broker },
    { fault: 'pause', target: broker },
    { fault: 'starve', target: broker, stall: '500ms' },
    { fault: pick(random, ['crash', 'pause']), target: client },
    brokers > 2 ? { fault: 'partition', groups: [['minority'], ['majority']], direction } : null,
    { fault: 'isolate', target: pick(random, [broker, broker, client]), direction },
    ofSeveral({ fault: 'network', target: `${broker}<->random`, ...pick(random, [link, link, { duplicate: 0.3 }]) }),
    { fault: 'network', target: `${client}<->${broker}`, ...link },
    { fault: 'disk', target: broker, kind: pick(random, ['slow', 'full', 'hang']) },
    { fault: 'disk', target: broker, kind: 'fsync-error' },
    { fault: 'clock', target: broker, ...wrongClock },
    { fault: 'clock', target: pick(random, [broker, everyBroker]), jump: '30d' },
    { fault: 'clock', target: pick(random, [agent, broker]), ...wrongClock },
    { fault: 'memory', target: broker, bytes: pick(random, [50e6, 150e6]) },
    { fault: 'metric', target: agent, metric: 'scenario.extra', value: 1, to: 9 },
    { fault: 'load', kind: rows, rate: 5 },
    pick(random, [
      { fault: 'load', kind: 'queries', rate: 3 },
      { fault: 'load', kind: 'cloned-host', target: agent },
      { fault: 'subscriber', kind: pick(random, ['slow', 'herd']) },
    ]),
    ofSeveral({ fault: 'membership', kind: 'transfer', target: named }),
    hasRedis
      ? { fault: 'redis', kind: pick(random, ['down', 'slow', 'failover', 'full', 'read-only', 'empty', 'pause']) }
      : null,
  ];
}

/** Faults that a life has at most once. */
function changesOf({ random, brokers, replicas }: Setting): Plain[] {
  const named = () => `broker-${random.integer(1, brokers)}`;
  const destroys = replicas >= 3 && random.next() < 0.4;
  const destruction = pick(random, [
    { fault: 'wipe' },
    { fault: 'wipe' },
    { fault: 'disk', kind: 'corrupt' },
    { fault: 'disk', kind: 'torn-write' },
  ]);
  const adds = random.next() < 0.2;
  const removes = brokers > (destroys ? 3 : replicas) && random.next() < 0.4;
  return [
    ...(destroys ? [{ ...destruction, target: named(), for: time(random, 200, 2_000) }] : []),
    ...(adds ? [{ fault: 'membership', kind: 'add', target: `broker-${brokers + 1}` }] : []),
    ...(removes ? [{ fault: 'membership', kind: 'remove', target: named() }] : []),
  ];
}

function drawSteps(setting: Setting): Plain[] {
  const { random } = setting;
  const some = (low: number, high: number, draw: () => Plain) =>
    Array.from({ length: random.integer(low, high) }, draw);
  const fault = () => ({
    ...pick(
      random,
      faultsOf(setting).filter((one) => one !== null),
    ),
    for: time(random, 300, 5_000),
  });
  const steps = [
    ...some(1, 5, fault),
    ...changesOf(setting),
    ...some(0, 2, () => ({ fault: 'snapshot' })),
    ...some(0, 3, () => ({ fault: 'suspend', by: pick(random, ['61s', '61s', '12m', '80m', '3h']) })),
    // A shard needs several sweeps, hours apart, until nothing is left of a target.
    ...(setting.hasTargets ? some(5, 7, () => ({ fault: 'suspend', by: '80m' })) : []),
  ];
  return steps
    .map((step) => ({ atMs: 10 * random.integer(10, FOR_MS / 10 - 100), step }))
    .sort((one, other) => one.atMs - other.atMs)
    .map(({ atMs, step }) => ({ at: `${atMs}ms`, ...step }));
}

export function drawLife(seed: number): Life {
  const random = createRandom(`life/${seed}`);
  const [brokers, replicas] = pick(random, [
    [1, 1],
    [1, 1],
    [2, 1],
    [3, 1],
    [3, 3],
    [3, 3],
    [3, 3],
    [4, 3],
  ]);
  const shards = pick(random, [1, 1, 2, 2, 4]);
  const hosts = random.integer(1, 2);
  const hasRedis = random.next() < 0.1;
  const hasTargets = random.fork('targets').next() < 0.25;
  /** Each of these quirks has its own random numbers, so that a new one changes only the lives that get it. */
  const rare: Partial<Record<Quirk, boolean>> = {
    targets: hasTargets,
    deletions: random.fork('deletions').next() < 0.3,
    senders: random.fork('senders').next() < 0.3,
  };
  const hasAlerts = random.fork('alert-model').next() < 0.5;
  const hasInhibitions = random.fork('has-inhibitions').next() < 0.3;
  const [past, pastEvery] = pick(random, [
    ['3m', '5s'],
    ['25m', '15s'],
    ['40m', '25s'],
    ['3h', '2m'],
  ]);
  const config = {
    ...(random.next() < 0.8 ? { 'memory.windowBytes': pick(random, [2_000, 8_000, 30_000]) } : {}),
    ...(brokers > replicas && random.next() < 0.3 ? { 'members.replaceAfterMs': 2_000 } : {}),
  };
  const waitMs = hasAlerts ? ALERTS_FIRE_MS : 0;
  // In most lives the hour ends, so that the brokers write files.
  const startMs = FULL_HOUR_MS - (random.next() < 0.7 ? 1_000 * random.integer(4, 14) + waitMs : HOUR_MS / 2);
  return {
    name: `seed ${seed}`,
    seed,
    cluster: { brokers, shards, replicas, config, ...(hasRedis ? { storage: 'redis' } : {}) },
    simulation: {
      start: new Date(startMs).toISOString(),
      heartbeat: '150ms',
      retention: '7d',
      ...(random.next() < 0.6 ? { 'log-bytes': pick(random, [300, 2_000]) } : {}),
    },
    workload: {
      hosts,
      exporters: random.integer(0, 2),
      metrics: random.integer(1, 2),
      past,
      'past-every': pastEvery,
      untidy: QUIRKS.filter((quirk) => rare[quirk] ?? random.next() < 0.6),
    },
    ...(hasInhibitions ? drawAlerts(random.fork('inhibitions')) : {}),
    for: `${FOR_MS / 1000}s`,
    steps: [
      ...drawSteps({ random: random.fork('steps'), brokers, shards, replicas, hosts, hasRedis, hasTargets }),
      ...(hasInhibitions ? drawAcknowledgements(random.fork('acknowledgements')) : []),
    ],
    expect: [
      { 'matches-model': true },
      ...(hasAlerts ? [{ 'alerts-match-model': true }] : []),
      ...(hasInhibitions ? [{ 'alerts-told': true }] : []),
      { 'one-leader-per-term': true },
    ],
  };
}
