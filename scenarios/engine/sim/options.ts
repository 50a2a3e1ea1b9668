// The options of a run, all drawn from its seed ("swarm testing": Groce et al., 2012; TigerBeetle's VOPR). Each run has its own cluster, its
// own faults and its own probabilities, and leaves many kinds of faults out. Similar runs find similar bugs, and a fault that always occurs
// hides what happens without it.
import type { Millis } from '../../../src/core/base/ids.ts';
import type { SnapshotLimits } from '../../../src/core/base/limits.ts';
import { createRandom, type Random } from '../../../src/streams/random.ts';

export interface NetworkOptions {
  /** For each message. */
  readonly lossChance: number;
  readonly duplicateChance: number;
  /** A normal message takes at least this long, and on average `delayMeanMs` longer. */
  readonly delayMinMs: Millis;
  readonly delayMeanMs: Millis;
  /** The probability that a message gets a random delay of up to several seconds instead. */
  readonly straggleChance: number;
  /** Messages of a link arrive in order, as over one connection. */
  readonly ordered: boolean;
  /** The maximum number of messages in transit on a link. Beyond it, a random message is dropped. */
  readonly linkMessagesMax: number;
  /** The probability that a peer notices a crash at once, because the connection closes. */
  readonly closeNoticedChance: number;
}

export interface DiskOptions {
  /** `memory`: the simulator's own fast store; `log`: the real store on a simulated disk. */
  readonly store: 'memory' | 'log';
  /** For the real store: the size of its segments and of its cache. */
  readonly segmentBytes: number;
  readonly cacheBytes: number;
  readonly syncMinMs: Millis;
  readonly syncMeanMs: Millis;
}

const commonFaults = [
  'crash',
  'crashLeader',
  'crashAtWrite',
  'crashAfterSync',
  'powerLoss',
  'pause',
  'isolate',
  'isolateLeader',
  'split',
  'partial',
  'oneWay',
  'clog',
  'reset',
  'slowDisk',
  'wipe',
  'addMember',
  'removeMember',
  'setMembers',
  'transfer',
] as const;

/** Faults of disks and clocks. They occur only in some runs, so that they do not hide other bugs. */
const rareFaults = ['hungDisk', 'fullDisk', 'failedSync', 'tornWrite', 'rottenDisk', 'drift'] as const;

/** Faults that were added later. They are drawn separately, so that earlier seeds keep their meaning. Also only in some runs. */
const laterFaults = [
  'crashAtAwait',
  'crashInStart',
  'stop',
  'skew',
  'jump',
  'leap',
  'fullSnapshots',
  'fullAll',
  'failedSnapshotSync',
  'tornSnapshot',
  'rottenSnapshot',
  'rottenGroup',
  'lostEnd',
] as const;

/** Long delays. They are drawn separately, too, and only in some runs, because little else happens while they last. */
export const delayFaultKinds = ['slowLink', 'slowLinks'] as const;
export type DelayFaultKind = (typeof delayFaultKinds)[number];

/** Old copies of disks. They are drawn separately, too. */
export const copyFaultKinds = ['oldCopy'] as const;

export const faultKinds = [...commonFaults, ...rareFaults] as const;
export const laterFaultKinds: readonly LaterFaultKind[] = laterFaults;
export type LaterFaultKind = (typeof laterFaults)[number];
export type FaultKind = (typeof faultKinds)[number];
export type AnyFaultKind = FaultKind | LaterFaultKind | DelayFaultKind | (typeof copyFaultKinds)[number];

export interface FaultOptions {
  /** The average time between two faults. The `laterFaults` come in addition, at the same rate, and delays at a lower one. */
  readonly intervalMeanMs: Millis;
  /** The average duration of a fault. */
  readonly durationMeanMs: Millis;
  /** The kinds of faults in this run, with their weights. Other kinds do not occur. */
  readonly weights: Readonly<Partial<Record<AnyFaultKind, number>>>;
}

export interface WorkloadOptions {
  readonly clientsPerGroup: number;
  /** The average pause of a client between its requests. */
  readonly thinkMeanMs: Millis;
  readonly readChance: number;
  readonly timeoutMs: Millis;
  readonly payloadBytesMax: number;
  /** The maximum number of proposals that a client makes at once. */
  readonly burstMax: number;
  /**
   * The average time between the reads of a polling client; 0 for none. Each member has one, which reads only there and does not wait for
   * responses. It notices stale reads at a deposed leader.
   */
  readonly pollMeanMs: Millis;
}

export type SnapshotOptions = Pick<
  SnapshotLimits,
  'everyBytes' | 'horizonMs' | 'tailBytesMin' | 'tailBytesMax' | 'windowChunks' | 'timeoutMs' | 'partialMs'
>;

export interface SimOptions {
  readonly seed: string;
  /** The number of founding members, and of others that may be added. */
  readonly members: number;
  readonly spares: number;
  readonly groups: number;
  readonly heartbeatMs: Millis;
  readonly electionMinMs: Millis;
  readonly electionMaxMs: Millis;
  /** Followers start an election soon if the leader's connection closes. */
  readonly closedConnectionHint: boolean;
  /** The maximum drift of each process's clock. */
  readonly driftPpmMax: number;
  readonly network: NetworkOptions;
  readonly disk: DiskOptions;
  readonly faults: FaultOptions;
  readonly workload: WorkloadOptions;
  /** The rule for compacting logs; null if they are never compacted. */
  readonly snapshots: SnapshotOptions | null;
  /** The first phase, in which faults come and go, ends at this time, or when this many proposals of each group were acknowledged. */
  readonly safetyMs: Millis;
  readonly acknowledgedMax: number;
}

/** Rounds to a fraction with this denominator, so that a scenario file has the exact value. */
const rounded = (value: number, parts: number): number => Math.round(value * parts) / parts;

/** Zero in a third of the cases, otherwise up to `max`, with small values more often. */
function sometimes(random: Random, max: number): number {
  return random.next() < 0.33 ? 0 : rounded(max * random.next() ** 2, 1e4);
}

function pick<T>(random: Random, values: readonly [T, ...T[]]): T {
  return values[random.integer(0, values.length - 1)] ?? values[0];
}

/** Half of the runs have snapshots, with limits so low that they are taken and sent all the time. */
function drawSnapshots(random: Random, electionMaxMs: Millis): SimOptions['snapshots'] {
  if (random.next() < 0.5) return null;
  return {
    everyBytes: pick(random, [100, 1_000, 10_000]),
    horizonMs: electionMaxMs * pick(random, [0.1, 2, 10]),
    tailBytesMin: 0,
    tailBytesMax: pick(random, [64, 1_000, 20_000]),
    windowChunks: pick(random, [1, 2, 4]),
    timeoutMs: electionMaxMs * pick(random, [0.5, 2]),
    partialMs: electionMaxMs * pick(random, [1, 10]),
  };
}

const drawWeights = (random: Random, kinds: readonly AnyFaultKind[]): FaultOptions['weights'] =>
  Object.fromEntries(kinds.filter(() => random.next() < 0.5).map((kind) => [kind, random.integer(1, 10)]));

const drawSomeOf = (random: Random, kinds: readonly AnyFaultKind[]): FaultOptions['weights'] =>
  random.next() < 0.4 ? drawWeights(random, kinds) : {};

/** Equal seeds always lead to the same options, as long as this function does not change. */
export function drawOptions(seed: number | string): SimOptions {
  const random = createRandom(seed).fork('options');
  const heartbeatMs = pick(random, [20, 50, 50, 100]);
  const electionMinMs = heartbeatMs * pick(random, [3, 4, 5, 10]);
  const electionMaxMs = Math.round(electionMinMs * (1.2 + 1.3 * random.next()));
  return {
    seed: String(seed),
    members: pick(random, [3, 3, 3, 5]),
    spares: pick(createRandom(seed).fork('spares'), [0, 0, 1, 2]),
    groups: pick(random, [1, 1, 2, 3]),
    heartbeatMs,
    electionMinMs,
    electionMaxMs,
    closedConnectionHint: random.next() < 0.75,
    driftPpmMax: random.next() < 0.25 ? 30_000 : 0,
    network: {
      lossChance: sometimes(random, 0.3),
      duplicateChance: sometimes(random, 0.3),
      delayMinMs: rounded(5 * random.next(), 100),
      delayMeanMs: pick(random, [0.5, 2, 10, rounded(electionMinMs / 6, 100)]),
      straggleChance: sometimes(random, 0.02),
      ordered: random.next() < 0.4,
      linkMessagesMax: pick(random, [4, 20, 1000, 1000]),
      closeNoticedChance: pick(random, [0, 0.5, 1]),
    },
    disk: {
      store: pick(random, ['memory', 'log']),
      segmentBytes: pick(random, [4_000, 100_000, 64_000_000]),
      cacheBytes: pick(random, [1_000, 50_000, 64_000_000]),
      syncMinMs: 0.2,
      syncMeanMs: pick(random, [0.2, 1, 5, 30]),
    },
    faults: {
      intervalMeanMs: electionMaxMs * pick(random, [0.5, 1, 3, 8]),
      durationMeanMs: electionMaxMs * pick(random, [0.3, 1, 3]),
      weights: {
        ...drawWeights(random, commonFaults),
        ...drawSomeOf(createRandom(seed).fork('rare faults'), rareFaults),
        ...drawSomeOf(createRandom(seed).fork('later faults'), laterFaults),
        ...drawSomeOf(createRandom(seed).fork('delay faults'), delayFaultKinds),
        ...drawSomeOf(createRandom(seed).fork('old copies'), copyFaultKinds),
      },
    },
    workload: {
      clientsPerGroup: random.integer(1, 4),
      thinkMeanMs: pick(random, [2, 10, 50]),
      readChance: pick(random, [0, 0.2, 0.5]),
      timeoutMs: electionMaxMs * random.integer(1, 4),
      payloadBytesMax: pick(random, [16, 16, 16, 200, 200, 4000, 4000, 40_000]),
      burstMax: pick(random, [1, 1, 4, 40]),
      pollMeanMs: electionMinMs * pick(createRandom(seed).fork('polls'), [0, 0, 0.1, 0.4]),
    },
    snapshots: drawSnapshots(createRandom(seed).fork('snapshots'), electionMaxMs),
    safetyMs: 20 * electionMaxMs,
    acknowledgedMax: 250,
  };
}
