// Draws the faults of a run from its seed. For each kind of fault there is a recipe.
import type { Millis } from '../../../src/core/base/ids.ts';
import { createRandom, type Random } from '../../../src/streams/random.ts';
import {
  type AnyFaultKind as AnyKind,
  copyFaultKinds,
  delayFaultKinds,
  faultKinds,
  laterFaultKinds,
  type SimOptions,
} from './options.ts';
import {
  type PermanentFault,
  awaitKinds,
  type ClockFault,
  type DiskFault,
  type DiskFiles,
  type Ending,
  type Fault,
  plainLink,
  type Schedule,
  type Step,
  type Target,
} from './schedule.ts';

/** The faults of the second phase, for members outside the quorum that must recover (see Ending in schedule.ts). */
const BROKEN = ['down', 'cut', 'deaf', 'mute', 'paused'] as const satisfies readonly PermanentFault[];

/** Random choices for the recipes. Times are whole milliseconds, so that a file has their exact value. */
interface Draw {
  readonly random: Random;
  readonly size: number;
  readonly groups: number;
  readonly electionMaxMs: Millis;
  anyone(): number;
  member(): readonly Target[];
  leader(): readonly Target[];
  duration(): Millis;
}

function createDraw(random: Random, { members, spares, groups, electionMaxMs, faults }: SimOptions): Draw {
  const size = members + spares;
  const anyone = () => random.integer(0, size - 1);
  return {
    random,
    size,
    groups,
    electionMaxMs,
    anyone,
    member: () => [{ type: 'member', member: anyone() }],
    leader: () => [{ type: 'leader', group: random.integer(0, groups - 1) }],
    duration: () => exponential(random, faults.durationMeanMs),
  };
}

const exponential = (random: Random, mean: Millis): Millis => Math.ceil(-Math.log(1 - random.next()) * mean);

/** A random subset of the members, each with this probability. */
function some({ random, size }: Draw, chance: number): number[] {
  return Array.from({ length: size }, (_, member) => member).filter(() => random.next() < chance);
}

/** A link between two different members. */
function link({ random, size, anyone }: Draw): { readonly from: number; readonly to: number } {
  const from = anyone();
  return { from, to: (from + random.integer(1, size - 1)) % size };
}

/** These faults need the real log store. */
const FOR_LOG: ReadonlySet<AnyKind> = new Set([
  'fullDisk',
  'failedSync',
  'tornWrite',
  'rottenDisk',
  'rottenGroup',
  'crashInStart',
  'lostEnd',
  'oldCopy',
]);
const FOR_SNAPSHOTS: ReadonlySet<AnyKind> = new Set([
  'fullSnapshots',
  'failedSnapshotSync',
  'tornSnapshot',
  'rottenSnapshot',
]);

const disk =
  (kind: DiskFault['kind'], files: DiskFiles = 'log') =>
  (draw: Draw): DiskFault => ({
    fault: 'disk',
    targets: draw.member(),
    kind,
    files,
    group: null,
    factor: 10,
    forMs: draw.duration(),
  });

const rightClock = { driftPpm: 0, skewMs: 0, jumpMs: 0, leapMs: 0 };

const clock =
  (wrong: (draw: Draw) => Partial<ClockFault>) =>
  (draw: Draw): Fault => ({
    fault: 'clock',
    targets: draw.member(),
    ...rightClock,
    ...wrong(draw),
    forMs: draw.duration(),
  });

/** Up to an hour forward or back; mostly about as long as the timeouts of the cluster. */
const shift = ({ random }: Draw): Millis =>
  (random.next() < 0.5 ? -1 : 1) * random.integer(1, [100, 1_000, 10_000, 3_600_000][random.integer(0, 3)] ?? 1);

/** Delays these links by up to two election timeouts each way, as 1 s does with the default options. It lasts long enough for an election. */
function slowDown(draw: Draw, links: readonly { readonly from: number; readonly to: number }[]): Fault[] {
  const { random, electionMaxMs } = draw;
  const delayMs = random.integer(Math.ceil(electionMaxMs / 4), 2 * electionMaxMs);
  const jitterMs = random.next() < 0.5 ? 0 : random.integer(1, delayMs);
  const forMs = draw.duration() + random.integer(0, 10 * delayMs);
  return links.map((each) => ({
    fault: 'network',
    ...plainLink,
    link: { ...each, both: true },
    delayMs,
    jitterMs,
    reset: false,
    forMs,
  }));
}

const allLinks = ({ size }: Draw) =>
  Array.from({ length: size }, (_, to) => Array.from({ length: to }, (_unused, from) => ({ from, to }))).flat();

const recipes: Readonly<Record<AnyKind, (draw: Draw) => Fault | Fault[]>> = {
  crash: (draw) => ({ fault: 'crash', targets: draw.member(), moment: 'now', forMs: draw.duration() }),
  crashLeader: (draw) => ({ fault: 'crash', targets: draw.leader(), moment: 'now', forMs: draw.duration() }),
  crashAtWrite: (draw) => ({ fault: 'crash', targets: draw.member(), moment: 'write', forMs: draw.duration() }),
  crashAfterSync: (draw) => ({ fault: 'crash', targets: draw.member(), moment: 'synced', forMs: draw.duration() }),
  /** All members at once, or all but a few. */
  powerLoss: (draw) => ({
    fault: 'crash',
    targets: some(draw, 0.8).map((member) => ({ type: 'member', member })),
    moment: 'now',
    forMs: draw.duration(),
  }),
  pause: (draw) => ({ fault: 'pause', targets: draw.member(), forMs: draw.duration() }),
  isolate: (draw) => ({ fault: 'isolate', targets: draw.member(), direction: 'both', forMs: draw.duration() }),
  isolateLeader: (draw) => ({ fault: 'isolate', targets: draw.leader(), direction: 'both', forMs: draw.duration() }),
  split: (draw) => {
    const side = some(draw, 0.5);
    const rest = Array.from({ length: draw.size }, (_, member) => member).filter((member) => !side.includes(member));
    return { fault: 'partition', groups: [side, rest], direction: 'both', forMs: draw.duration() };
  },
  /** Two members cannot reach each other, but a third one can reach both. */
  partial: (draw) => {
    const { from, to } = link(draw);
    return { fault: 'partition', groups: [[from], [to]], direction: 'both', forMs: draw.duration() };
  },
  oneWay: (draw) => {
    const member = draw.anyone();
    const others = some(draw, 0.6).filter((other) => other !== member);
    const direction = draw.random.next() < 0.5 ? 'out' : 'in';
    return { fault: 'partition', groups: [[member], others], direction, forMs: draw.duration() };
  },
  clog: (draw) => ({
    fault: 'network',
    ...plainLink,
    link: { ...link(draw), both: false },
    hold: true,
    reset: false,
    forMs: draw.duration(),
  }),
  reset: (draw) => ({
    fault: 'network',
    ...plainLink,
    link: { ...link(draw), both: true },
    reset: true,
    forMs: 0,
  }),
  slowLink: (draw) => slowDown(draw, [link(draw)]),
  slowLinks: (draw) => slowDown(draw, allLinks(draw)),
  slowDisk: (draw) => ({
    fault: 'disk',
    targets: draw.member(),
    kind: 'slow',
    files: 'log',
    group: null,
    factor: draw.random.integer(5, 100),
    forMs: draw.duration(),
  }),
  hungDisk: disk('hang'),
  fullDisk: disk('full'),
  failedSync: disk('fsync-error'),
  tornWrite: disk('torn-write'),
  rottenDisk: disk('corrupt'),
  drift: (draw) => ({
    fault: 'clock',
    targets: draw.member(),
    ...rightClock,
    driftPpm: 1000 * draw.random.integer(-100, 100),
    forMs: draw.duration(),
  }),
  wipe: (draw) => ({ fault: 'wipe', targets: draw.member(), forMs: draw.duration() }),
  addMember: (draw) => ({
    fault: 'membership',
    kind: 'add',
    group: group(draw),
    targets: draw.random.next() < 0.8 ? [{ type: 'outsider' }] : draw.member(),
    forMs: 0,
  }),
  removeMember: (draw) => ({
    fault: 'membership',
    kind: 'remove',
    group: group(draw),
    targets: draw.random.next() < 0.3 ? draw.leader() : draw.member(),
    forMs: 0,
  }),
  setMembers: (draw) => ({
    fault: 'membership',
    kind: 'set',
    group: group(draw),
    targets: some(draw, 0.7).map((member) => ({ type: 'member', member })),
    forMs: 0,
  }),
  transfer: (draw) => ({ fault: 'membership', kind: 'transfer', group: group(draw), targets: draw.member(), forMs: 0 }),
  crashAtAwait: (draw) => crashAt(draw, false, draw.random.integer(1, 40)),
  crashInStart: (draw) => crashAt(draw, true, draw.random.integer(1, 12)),
  stop: (draw) => ({
    fault: 'stop',
    targets: draw.random.next() < 0.5 ? draw.leader() : draw.member(),
    forMs: draw.duration(),
  }),
  skew: clock((draw) => ({ skewMs: shift(draw) })),
  jump: clock((draw) => ({ jumpMs: shift(draw) })),
  leap: clock((draw) => ({ leapMs: Math.abs(shift(draw)) })),
  fullSnapshots: disk('full', 'snapshots'),
  fullAll: disk('full', 'all'),
  failedSnapshotSync: disk('fsync-error', 'snapshots'),
  tornSnapshot: disk('torn-write', 'snapshots'),
  rottenSnapshot: disk('corrupt', 'snapshots'),
  lostEnd: (draw) => ({ ...disk('lost-end')(draw), targets: draw.random.next() < 0.5 ? draw.leader() : draw.member() }),
  // The others need a second to save what they have heard.
  oldCopy: (draw) => ({ ...disk('old-copy')(draw), forMs: 1_200 + draw.duration() }),
  rottenGroup: (draw) => ({
    fault: 'disk',
    targets: draw.member(),
    kind: 'corrupt',
    files: 'log',
    group: group(draw),
    factor: 10,
    forMs: 0,
  }),
};

/** Half of the crashes count points of any kind (`awaitKinds`), the others of only one kind, so that rare kinds occur, too. */
function crashAt(draw: Draw, restart: boolean, nth: number): Fault {
  const { random } = draw;
  const of = random.next() < 0.5 ? 'any' : (awaitKinds[random.integer(0, awaitKinds.length - 1)] ?? 'any');
  return {
    fault: 'crash-at',
    targets: draw.member(),
    of,
    nth: of === 'any' ? nth : Math.ceil(nth / 4),
    times: random.integer(1, 3),
    restart,
    forMs: draw.duration(),
  };
}

const group = ({ random, groups }: Draw): number => random.integer(0, groups - 1);

function drawKind<K extends AnyKind>(random: Random, kinds: readonly K[], options: SimOptions): K | undefined {
  const {
    disk: { store },
    snapshots,
    faults: { weights },
  } = options;
  const possible = kinds.filter(
    (kind) =>
      (weights[kind] ?? 0) > 0 &&
      (store === 'log' || !FOR_LOG.has(kind)) &&
      (snapshots !== null || !FOR_SNAPSHOTS.has(kind)),
  );
  let left = random.next() * possible.reduce((sum, kind) => sum + (weights[kind] ?? 0), 0);
  return possible.find((kind) => {
    left -= weights[kind] ?? 0;
    return left < 0;
  });
}

/** Delays last long and add up, so they begin this many times less often than other faults. */
const DELAYS_APART = 4;

function drawSteps(options: SimOptions, random: Random, kinds: readonly AnyKind[], apart = 1): Step[] {
  const intervalMeanMs = apart * options.faults.intervalMeanMs;
  const draw = createDraw(random, options);
  const steps: Step[] = [];
  for (let at = exponential(random, intervalMeanMs); at < options.safetyMs; at += exponential(random, intervalMeanMs)) {
    const kind = drawKind(random, kinds, options);
    if (kind === undefined) break;
    for (const fault of [recipes[kind](draw)].flat()) steps.push({ atMs: at, ...fault });
  }
  return steps;
}

function drawEnding({ members, spares }: SimOptions, random: Random): Ending {
  const core = Array.from({ length: members + spares }, (_, member) => member);
  for (let at = core.length - 1; at > 0; at--) {
    const other = random.integer(0, at);
    [core[at], core[other]] = [core[other] ?? 0, core[at] ?? 0];
  }
  return { core, others: core.map(() => BROKEN[random.integer(0, BROKEN.length - 1)] ?? 'down') };
}

/** Equal options always lead to the same schedule, as long as the recipes do not change. */
export function drawSchedule(options: SimOptions): Schedule {
  const random = createRandom(options.seed).fork('schedule');
  const steps = [
    ...drawSteps(options, random.fork('steps'), faultKinds),
    ...drawSteps(options, random.fork('later steps'), laterFaultKinds),
    ...drawSteps(options, random.fork('delay steps'), delayFaultKinds, DELAYS_APART),
    ...drawSteps(options, random.fork('copy steps'), copyFaultKinds),
  ];
  return { steps: steps.toSorted((a, b) => a.atMs - b.atMs), ending: drawEnding(options, random.fork('ending')) };
}
