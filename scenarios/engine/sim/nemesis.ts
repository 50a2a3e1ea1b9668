// Starts the faults of a schedule at their times, ends them when they are over, and counts the operations that each one affected. A fault
// that affected nothing has tested nothing.
import type { Millis } from '../../../src/core/base/ids.ts';
import type { Random } from '../../../src/streams/random.ts';
import type { VirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import type { Cluster } from './cluster.ts';
import type { SimProcess } from './process.ts';
import type { DiskTrouble } from './storage/store.ts';
import { askForMembers } from './membership-faults.ts';
import type { LinkFault } from './network.ts';
import {
  plainLink,
  type AwaitKind,
  type ClockFault,
  type CrashAtFault,
  type DiskFault,
  type Direction,
  type MembershipFault,
  type NetworkFault,
  type Step,
  type Target,
} from './schedule.ts';

/** The result of a step. */
export interface FaultResult {
  readonly step: Step;
  /** The members it was applied to. */
  readonly members: readonly number[];
  /** The number of affected operations: stopped processes, lost or late messages, slow disk operations … */
  readonly touched: number;
  /** Where the fault hit each process, such as `sync` or `while leading`, if the schedule leaves that open. */
  readonly places: readonly string[];
}

export interface Nemesis {
  /** Starts no more faults, and ends none: what is broken stays broken. Kills the members that are shutting down. */
  stop(): void;
  /** The result of each step that has begun, in order. */
  readonly brought: readonly FaultResult[];
}

/** An active fault. */
interface ActiveFault {
  readonly members: readonly number[];
  /** The number of operations affected so far. */
  readonly touched: () => number;
  /** Ends the fault. */
  readonly end: () => void;
  readonly places?: readonly string[];
}

type Pair = readonly [from: number, to: number];

export function createNemesis(
  clock: VirtualClock,
  random: Random,
  cluster: Cluster,
  steps: readonly Step[],
  timeoutMs: Millis,
): Nemesis {
  const { size } = cluster;
  const brought: FaultResult[] = [];
  let stopped = false;
  /** Members that are shutting down. */
  const ending = new Set<number>();
  const everyone = Array.from({ length: size }, (_, member) => member);

  // ---------------------------------------------------------------- targets

  function resolve(target: Target, group: number): readonly number[] {
    switch (target.type) {
      case 'member':
        return [target.member];
      case 'leader':
        return [cluster.leaderOf(target.group) ?? random.integer(0, size - 1)];
      case 'follower':
        return anyOf(everyone.filter((member) => member !== cluster.leaderOf(group)));
      case 'outsider':
        return anyOf(everyone.filter((member) => !cluster.hasMember(group, member)));
      case 'random':
        return anyOf(everyone);
      case 'minority':
        return several(Math.floor((size - 1) / 2));
      case 'majority':
        return several(Math.floor(size / 2) + 1);
    }
  }

  const anyOf = (members: readonly number[]): number[] =>
    members.length === 0 ? [] : members.slice(0).splice(random.integer(0, members.length - 1), 1);

  function several(count: number): number[] {
    const members = [...everyone];
    while (members.length > count) members.splice(random.integer(0, members.length - 1), 1);
    return members;
  }

  const resolveAll = (targets: readonly Target[], group = 0): number[] => [
    ...new Set(targets.flatMap((target) => resolve(target, group))),
  ];

  // ---------------------------------------------------------------- processes

  function crash(members: readonly number[]): ActiveFault {
    const hit = members.filter((member) => cluster.process(member).isUp());
    for (const member of hit) cluster.crash(member);
    return { members, touched: () => hit.length, end: () => hit.forEach(cluster.start) };
  }

  /** Crashes members in the middle of an operation. `forMs` counts from the crash. */
  function crashLater(
    members: readonly number[],
    forMs: Millis,
    arm: (member: number, die: () => void) => void,
  ): ActiveFault {
    let touched = 0;
    for (const member of members) {
      arm(member, () => {
        touched++;
        cluster.crash(member);
        clock.after(forMs, () => stopped || cluster.start(member));
      });
    }
    return { members, touched: () => touched, end: () => {} };
  }

  function crashAt({ of, nth, times, restart, forMs }: CrashAtFault, members: readonly number[]): ActiveFault {
    const places: AwaitKind[] = [];
    const back = (member: number, left: number) => {
      if (stopped) return;
      if (left > 0) arm(member, left);
      cluster.start(member);
    };
    const arm = (member: number, left: number) =>
      cluster.process(member).crashAtAwait({
        of,
        nth,
        die(kind) {
          places.push(kind);
          cluster.crash(member);
          clock.after(forMs, () => back(member, left - 1));
        },
      });
    for (const member of members) {
      if (!restart) arm(member, times);
      else {
        cluster.crash(member);
        clock.after(forMs, () => back(member, times));
      }
    }
    return { members, touched: () => places.length, end: () => {}, places };
  }

  /** Shuts members down cleanly. A process that takes too long, for example because its disk hangs, is killed. `forMs` counts from its end. */
  function stop(members: readonly number[], forMs: Millis): ActiveFault {
    const places: string[] = [];
    let touched = 0;
    for (const member of members) {
      const process = cluster.process(member);
      if (process.isUp()) ending.add(member);
      process.stop(4 * timeoutMs, (ledOn, handedOver) => {
        touched++;
        ending.delete(member);
        for (let n = 0; n < ledOn; n++) places.push('while leading');
        for (let n = 0; n < handedOver; n++) places.push('handed over');
        cluster.crash(member);
        clock.after(forMs, () => stopped || cluster.start(member));
      });
    }
    return { members, touched: () => touched, end: () => {}, places };
  }

  /** Replaces the disks of members by empty ones, unless a group would not survive that. */
  function wipe(members: readonly number[]): ActiveFault {
    const hit = members.filter(cluster.mayLose);
    const stopped = hit.filter((member) => cluster.process(member).isUp());
    for (const member of stopped) cluster.crash(member);
    for (const member of hit) cluster.process(member).wipe();
    return { members, touched: () => hit.length, end: () => stopped.forEach(cluster.start) };
  }

  function changeMembers(step: MembershipFault): ActiveFault {
    let touched = 0;
    const members = resolveAll(step.targets, step.group);
    askForMembers(
      cluster,
      step,
      members,
      timeoutMs,
      () => stopped,
      () => touched++,
    );
    return { members, touched: () => touched, end: () => {} };
  }

  function pause(members: readonly number[]): ActiveFault {
    const hit = members
      .map((member) => cluster.process(member))
      .filter((process) => process.isUp() && !process.isPaused());
    for (const process of hit) process.pause();
    return { members, touched: () => hit.length, end: () => hit.forEach((process) => process.resume()) };
  }

  function disturbClock({ driftPpm, skewMs, jumpMs, leapMs }: ClockFault, members: readonly number[]): ActiveFault {
    const began = turnsOf(members);
    const each = (change: (process: SimProcess) => void) =>
      members.forEach((member) => change(cluster.process(member)));
    if (driftPpm !== 0) each((process) => process.drift(driftPpm));
    if (skewMs + jumpMs !== 0) each((process) => process.jump(skewMs + jumpMs));
    if (leapMs !== 0) each((process) => process.leap(leapMs));
    let ended: number | null = null;
    return {
      members,
      touched: () => (ended ?? turnsOf(members)) - began,
      end() {
        // A jump or a leap is permanent, so later readings are affected, too.
        if (jumpMs === 0 && leapMs === 0) ended = turnsOf(members);
        if (driftPpm !== 0) each((process) => process.drift(0));
        if (skewMs !== 0) each((process) => process.jump(-skewMs));
      },
    };
  }

  const turnsOf = (members: readonly number[]): number =>
    members.reduce((sum, member) => sum + cluster.process(member).turns(), 0);

  // ---------------------------------------------------------------- disks

  function disk({ kind, files, group, factor, forMs }: DiskFault, members: readonly number[]): ActiveFault {
    if (kind === 'torn-write')
      return crashLater(members, forMs, (member, die) => cluster.process(member).tear(files, die));
    if (kind === 'old-copy') return oldCopy(cluster, members);
    if (kind === 'corrupt') {
      const hit = members.filter((one) => cluster.mayLose(one) && cluster.process(one).corruptDisk(files, group));
      return { members, touched: () => hit.length, end: () => {} };
    }
    if (kind === 'lost-end') {
      const hit = members.filter(
        (member) => cluster.mayLose(member) && cluster.process(member).loseEnd(() => cluster.crash(member)),
      );
      return { members, touched: () => hit.length, end: () => hit.forEach(cluster.start) };
    }
    const trouble = troubleOf(kind, factor);
    for (const member of members) cluster.process(member).troubleDisk(trouble, files);
    return {
      members,
      touched: () => trouble.touched,
      end: () => {
        for (const member of members) cluster.process(member).mendDisk(trouble, files);
      },
    };
  }

  // ---------------------------------------------------------------- network

  function inject(pairs: readonly Pair[], fault: LinkFault, members: readonly number[]): ActiveFault {
    for (const [from, to] of pairs) cluster.inject(from, to, fault);
    return {
      members,
      touched: () => fault.touched,
      end: () => {
        for (const [from, to] of pairs) cluster.lift(from, to, fault);
      },
    };
  }

  function cut(groups: readonly (readonly number[])[], direction: Direction): ActiveFault {
    const pairs = groups.flatMap((group, at) =>
      groups.slice(at + 1).flatMap((other) => group.flatMap((a) => other.flatMap((b) => pairsOf(a, b, direction)))),
    );
    return inject(pairs, { cut: true, change: plainLink, touched: 0 }, groups.flat());
  }

  function network(step: NetworkFault): ActiveFault {
    const { from, to, both } = step.link;
    const pairs: Pair[] = both
      ? [
          [from, to],
          [to, from],
        ]
      : [[from, to]];
    const touched = step.reset && cluster.reset(from, to) ? 1 : 0;
    return inject(pairs, { cut: false, change: step, touched }, [from, to]);
  }

  // ---------------------------------------------------------------- steps

  function startFault(step: Step): ActiveFault {
    switch (step.fault) {
      case 'crash': {
        const members = resolveAll(step.targets);
        const { moment } = step;
        if (moment === 'now') return crash(members);
        return crashLater(members, step.forMs, (member, die) => cluster.process(member).crashAt(moment, die));
      }
      case 'crash-at':
        return crashAt(step, resolveAll(step.targets));
      case 'stop':
        return stop(resolveAll(step.targets), step.forMs);
      case 'wipe':
        return wipe(resolveAll(step.targets));
      case 'membership':
        return changeMembers(step);
      case 'pause':
        return pause(resolveAll(step.targets));
      case 'partition':
        return cut(step.groups, step.direction);
      case 'isolate': {
        const members = resolveAll(step.targets);
        return cut([members, everyone.filter((member) => !members.includes(member))], step.direction);
      }
      case 'network':
        return network(step);
      case 'disk':
        return disk(step, resolveAll(step.targets));
      case 'clock':
        return disturbClock(step, resolveAll(step.targets));
    }
  }

  for (const step of steps) {
    clock.after(step.atMs, () => {
      if (stopped) return;
      const { members, touched, end, places = [] } = startFault(step);
      brought.push({
        step,
        members,
        places,
        get touched() {
          return touched();
        },
      });
      clock.after(step.forMs, () => stopped || end());
    });
  }

  return {
    stop() {
      stopped = true;
      // A shutdown must not go on into the second phase of the run (checks/liveness.ts).
      for (const member of ending) cluster.crash(member);
    },
    brought,
  };
}

/** Copies the disks of members, and restarts them from these copies at the end. Nobody could find a copy that no other process knows of. */
function oldCopy(cluster: Cluster, members: readonly number[]): ActiveFault {
  const copies = members.map((member) => ({ member, copy: cluster.process(member).copyDisk() }));
  let touched = 0;
  function end(): void {
    for (const { member, copy } of copies) {
      const isKnown = cluster.processes.every(({ number, witness }) => number === member || copy?.isKnownTo(witness));
      if (copy === null || !isKnown || !cluster.mayLose(member)) continue;
      touched++;
      const wasUp = cluster.process(member).isUp();
      cluster.crash(member);
      copy.restore();
      if (wasUp) cluster.start(member);
    }
  }
  return { members, touched: () => touched, end };
}

/** The cut directions between `a` and `b`, seen from `a`. */
function pairsOf(a: number, b: number, direction: Direction): Pair[] {
  if (direction === 'out') return [[a, b]];
  return direction === 'in'
    ? [[b, a]]
    : [
        [a, b],
        [b, a],
      ];
}

function troubleOf(kind: 'slow' | 'hang' | 'full' | 'fsync-error', factor: number): DiskTrouble {
  if (kind === 'slow') return { kind, factor, touched: 0 };
  return kind === 'hang' ? { kind, factor: Number.POSITIVE_INFINITY, touched: 0 } : { kind, touched: 0 };
}
