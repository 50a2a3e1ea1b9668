// A simulated broker process: the real Raft members of its groups on a log store. A crash revokes the clock of the process, so nothing that it
// has started runs any more. Messages that it has sent still arrive. A life lasts from a start to the next crash or shutdown. A turn is the
// run of one callback.
//
//   every callback of the process ─▶ turn ─▶ its messages are sent ─▶ the checkers run
import { createBrokerHeartbeats, type BrokerHeartbeats } from '../../../src/actors/cluster/peers/broker-heartbeats.ts';
import { handOver } from '../../../src/actors/broker/handover.ts';
import type { RaftGroupOptions } from '../../../src/actors/cluster/raft/options.ts';
import { createRaftGroup } from '../../../src/actors/cluster/raft/create-raft-group.ts';
import type { RaftGroup } from '../../../src/actors/cluster/raft/raft-group.ts';
import type { LogStore, RecoveredGroup } from '../../../src/actors/base/stores/log/log-store.ts';
import { VedetteError } from '../../../src/core/base/errors.ts';
import type { BrokerId, GroupId, Millis } from '../../../src/core/base/ids.ts';
import { Channel, routeBy } from '../../../src/streams/channel.ts';
import type { Clock } from '../../../src/streams/time/clock.ts';
import { type ClockView, createClockView } from '../../../src/streams/time/clock-view.ts';
import type { BrokerHeartbeat, RaftEnvelope } from '../../../src/streams/envelope.ts';
import type { Inspector } from '../../../src/streams/charts/inspector.ts';
import type { Random } from '../../../src/streams/random.ts';
import type { SnapshotMessage } from '../../../src/streams/snapshot-message.ts';
import type { Wire } from '../../../src/streams/wire.ts';
import type { VirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import { type AwaitCrash, createAwaits } from './awaits.ts';
import type { GroupChecker } from './checks/checker.ts';
import type { Planted } from './planted.ts';
import { createFold, type ProcessSnapshots, type SnapshotDisk } from './storage/process-snapshots.ts';
import type { DiskFiles } from './schedule.ts';
import type { DiskTrouble, SimLog, SimStore } from './storage/store.ts';
import type { Trace } from './trace.ts';
import { rule, Violation } from './checks/violation.ts';
import { WatchedLog } from './storage/watched-log.ts';
import { createWitness, type Witness, type WitnessCopy } from './witness.ts';

export interface SimProcess {
  readonly number: number;
  /** The messages for its members. Send them within `enter`. */
  readonly inbox: Channel<RaftEnvelope>;
  readonly witness: Witness;
  isUp(): boolean;
  isPaused(): boolean;
  /** Undefined while the process is down. */
  group(number: number): RaftGroup | undefined;
  /** Null while the process is down or has just started. */
  heartbeats(): BrokerHeartbeats | null;
  start(): void;
  crash(): void;
  /**
   * Crashes the process at its next write, or after its next sync: `crash` is called at the end of that turn, and only some of its messages are
   * sent.
   */
  crashAt(moment: 'write' | 'synced', crash: () => void): void;
  /** Crashes the process during its next write to these files, of which only a part survives. */
  tear(files: DiskFiles, crash: () => void): void;
  /** Crashes the process at a certain point, in this life or a later one. See awaits.ts. */
  crashAtAwait(crash: AwaitCrash): void;
  /**
   * Shuts the process down: it hands over its leaderships and closes its log. It is killed if that takes longer than `timeoutMs`.
   * @param done called at its end, unless it crashes before. Gets the number of groups that it still led, and of those it handed over.
   */
  stop(timeoutMs: Millis, done: (stillLed: number, handedOver: number) => void): void;
  /** Cancels all planned crashes. */
  disarm(): void;
  pause(): void;
  resume(): void;
  /** Replaces its disk by an empty one. The process must be down, and will know that its disk was lost. */
  wipe(): void;
  /** Copies its disk, whether it runs or not. Null if the disk is damaged, or has no files. */
  copyDisk(): DiskCopy | null;
  /** Runs a callback from outside: now, or after `resume`, or never if it is down. @param group the only group that it can change. */
  enter(run: () => void, group?: number): void;
  /** Accepts a stream from a process that sends a snapshot. */
  acceptSnapshot(wire: Wire<SnapshotMessage>): void;
  troubleDisk(trouble: DiskTrouble, files: DiskFiles): void;
  mendDisk(trouble: DiskTrouble, files: DiskFiles): void;
  /** Flips a bit on its disk. @param group only in the log of this group. @returns false if there is nothing to damage. */
  corruptDisk(files: DiskFiles, group: number | null): boolean;
  /** Calls `kill`, and takes the end off its log. @returns false if the process is down, or has no log on a disk. */
  loseEnd(kill: () => void): boolean;
  /** Changes how fast its clocks run. */
  drift(ppm: number): void;
  /** Moves its wall clock forward or back. */
  jump(ms: Millis): void;
  /** Moves both its clocks forward. @returns false if the process is down. */
  leap(ms: Millis): boolean;
  /** The number of callbacks that have run in it. */
  turns(): number;
  /** Removes all disk faults for the rest of the run. */
  clearDiskFaults(syncMaxMs: Millis): void;
}

export interface DiskCopy extends Pick<WitnessCopy, 'isKnownTo'> {
  /** Replaces the disk by the copy. The process must be down, and will not know of it. */
  restore(): void;
}

/** What only some schedules need. Other runs are quicker without it. */
export interface Needs {
  /** Leaps of the clock. */
  readonly leaps?: boolean;
  /** Marks of the logs, by which old copies are found. */
  readonly marks?: boolean;
}

export interface ProcessPorts {
  readonly number: number;
  readonly names: readonly BrokerId[];
  /** The founding members of all groups. Other members may be added. */
  readonly founders: readonly BrokerId[];
  readonly groups: readonly GroupId[];
  readonly clock: VirtualClock;
  readonly random: Random;
  readonly driftPpm: number;
  readonly needs: Needs;
  readonly inspector: Inspector;
  readonly store: SimStore;
  /** Null if logs are never compacted. */
  readonly snapshots: SnapshotDisk | null;
  readonly dialSnapshots: (from: number, to: BrokerId) => Wire<SnapshotMessage>;
  readonly checkers: readonly GroupChecker[];
  readonly raft: RaftGroupOptions;
  readonly trace: Trace;
  readonly planted: Planted;
  readonly send: (from: number, group: number, envelope: RaftEnvelope) => void;
  /** The process has ended because of a disk error. */
  readonly ended: (number: number) => void;
  readonly sendHeartbeat: (from: number, to: BrokerId, heartbeat: BrokerHeartbeat) => void;
}

/** If the log cannot be opened because of one of these errors, the disk must be replaced. */
const UNREADABLE: ReadonlySet<string> = new Set(['FAILED_PRECONDITION', 'DATA_LOSS']);

const leads = ({ status }: RaftGroup): boolean => status.role === 'leader';

const TROUBLES: readonly DiskTrouble['kind'][] = ['slow', 'hang', 'full', 'fsync-error'];

/** A clock whose timers are points at which the process can crash. */
function withTimersCounted(now: Clock, awaits: ReturnType<typeof createAwaits>): Clock {
  return {
    now: () => now.now(),
    monotonic: () => now.monotonic(),
    after: (delay, fire) => now.after(delay, () => awaits.reached('timer') || fire()),
    defer: (run) => now.defer(run),
  };
}

function checkNothingUnwritten({ number, names, checkers }: ProcessPorts): void {
  for (const checker of checkers) {
    const left = checker.pendingWrites(number);
    rule(
      'a clean shutdown leaves nothing unwritten',
      left === 0,
      () => `${names[number]} has shut down with ${left} writes that are not durable`,
    );
  }
}

/** @param restored called after the copy was put back. */
function copyDisk(ports: ProcessPorts, witness: Witness, restored: () => void): DiskCopy | null {
  const { number, store, snapshots, checkers, trace } = ports;
  const log = checkers.some((checker) => checker.mayBeUncertain(number)) ? null : store.copy();
  if (log === null) return null;
  const { isKnownTo, restore } = witness.copy();
  const parts = [log, restore, snapshots?.copy(), ...checkers.map((checker) => checker.copied(number))];
  return {
    isKnownTo,
    restore() {
      trace.note('corrupted', number, -1);
      for (const putBack of parts) putBack?.();
      restored();
    },
  };
}

export function createProcess(ports: ProcessPorts): SimProcess {
  const { number, names, founders, groups, clock, random, inspector, store, checkers, trace, planted } = ports;
  const self = names[number] as BrokerId;
  let view: ClockView | null = null;
  let running: RaftGroup[] = [];
  const inbox = new Channel<RaftEnvelope>();
  const byGroup = routeBy(inbox, ({ group }) => group);
  let lives = 0;
  let armed: { readonly moment: 'write' | 'synced'; readonly crash: () => void } | null = null;
  /** If set, the process ends with this turn. */
  let dying: (() => void) | null = null;
  /** Its log was damaged, so it may end with an error. */
  let mayFail = false;
  /** Its log was damaged at some time, which may be found at any later start. */
  let corrupted = false;
  /** One of its snapshots may be damaged. */
  let mayFailOnSnapshots = false;
  const troubles = new Set<DiskTrouble>();
  /** Its disk has been full, which may cause warnings later. */
  let wasFull = false;
  const awaits = createAwaits();
  /** The time by which its wall clock is ahead. */
  let skewMs: Millis = 0;
  /** The open log; null while the process is down. */
  let opened: LogStore | null = null;
  let stopping = false;
  /** Its last life ended with a clean shutdown. */
  let endedWell = false;
  store.watch(awaits.reached);
  ports.snapshots?.watch(awaits.reached);
  let turns = 0;
  let { driftPpm } = ports;
  /** The only group that this turn can change; null for any. */
  let touched: number | null = null;
  /** The messages of this turn. */
  let leaving: { readonly group: number; readonly envelope: RaftEnvelope }[] = [];
  let heartbeats: BrokerHeartbeats | null = null;
  let snapshots: ProcessSnapshots | null = null;
  /** Groups that were on a lost disk, as long as the new disk does not have a record of that. */
  const forgotten = new Set<GroupId>();
  /** Its disk was last replaced by an old copy, so it does not know which groups are `forgotten`. */
  let isOldCopy = false;
  const witness = createWitness(ports);
  let heartbeatsToSend: { readonly to: BrokerId; readonly heartbeat: BrokerHeartbeat }[] = [];

  function turn(run: () => void): void {
    try {
      run();
    } catch (error) {
      // The process is dead, so its errors do not matter.
      if (awaits.isDead()) return dying?.();
      if (error instanceof Violation) throw error;
      throw new Violation(
        'no member fails',
        `${self}: ${error instanceof Error ? (error.stack ?? error.message) : String(error)}`,
      );
    }
    const sent = leaving;
    leaving = [];
    // If the process dies in this turn, only the first few messages are sent.
    const count = dying !== null ? random.integer(0, sent.length) : sent.length;
    for (let n = 0; n < count; n++) {
      const message = sent[n];
      if (message !== undefined) ports.send(number, message.group, message.envelope);
    }
    const beats = dying !== null ? [] : heartbeatsToSend;
    heartbeatsToSend = [];
    for (const { to, heartbeat } of beats) ports.sendHeartbeat(number, to, heartbeat);
    const first = touched ?? 0;
    const last = touched ?? running.length - 1;
    touched = null;
    for (let group = first; group <= last; group++) {
      const member = running[group];
      if (member !== undefined) checkers[group]?.turned(number, member.status);
    }
    turns++;
    dying?.();
  }

  /** Tells the checker what is written, and what is durable. */
  function watched(log: LogStore): LogStore {
    return new WatchedLog(
      log,
      (write) => {
        checkers[groups.indexOf(write.group)]?.wrote(number, write);
        if (armed?.moment === 'write') dying = armed.crash;
      },
      ({ group, intact }) => {
        const checker = checkers[groups.indexOf(group)];
        checker?.synced(number);
        if (intact === false) forgotten.delete(group);
        if (intact === true) checker?.vouchedFor(number);
        if (armed?.moment === 'synced') dying = armed.crash;
      },
    );
  }

  /** Returns null if the process cannot start. If its files are unreadable, it gets a new disk. */
  function openLog(now: ClockView): SimLog | null {
    try {
      const log = store.open(now, failed, (message) => {
        const isAfterStop = endedWell && !corrupted && !awaits.isDead();
        rule('a clean shutdown leaves nothing to repair', !isAfterStop, () => `${self}: ${message}`);
      });
      endedWell = false;
      return log;
    } catch (error) {
      endedWell = false;
      if (awaits.isDead()) throw error;
      if (!mayFail && troubles.size === 0) throw error;
      const isUnreadable = error instanceof VedetteError && UNREADABLE.has(error.code);
      dying = () => {
        ports.ended(number);
        if (isUnreadable) wipe();
      };
      return null;
    }
  }

  /** A record that the group may have lost entries (`intact: false`), or is repaired, may have become durable during the crash. */
  function begin(checker: GroupChecker | undefined, group: GroupId, recovered: RecoveredGroup): void {
    checker?.started(number, recovered);
    if (!recovered.intact) forgotten.delete(group);
    else if (!forgotten.has(group)) checker?.vouchedFor(number);
  }

  function openSnapshots(now: ClockView): ProcessSnapshots | null {
    return (
      ports.snapshots?.open(now, self, groups, {
        planted,
        dial: (to) => ports.dialSnapshots(number, to),
        heard: () => awaits.reached('message'),
        warn(message) {
          if (!mayFailOnSnapshots && !wasFull && !awaits.isDead())
            throw new Violation('no member fails', `${self}: ${message}`);
        },
        failed,
      }) ?? null
    );
  }

  function wipe(): void {
    trace.note('wipe', number, -1);
    store.wipe();
    ports.snapshots?.wipe();
    witness.wipe();
    for (const checker of checkers) checker.wiped(number);
    replaced(false);
  }

  function replaced(byCopy: boolean): void {
    isOldCopy = byCopy;
    mayFailOnSnapshots = corrupted = endedWell = false;
    for (const group of groups) forgotten.add(group);
  }

  function failed(error: Error): void {
    if (awaits.isDead()) return;
    const failing = [...troubles].some(({ kind }) => kind === 'fsync-error');
    if (!mayFail && !mayFailOnSnapshots && !failing)
      throw new Violation('no member fails', `${self}: ${error.message}`);
    dying ??= () => ports.ended(number);
  }

  function createMember(group: GroupId, position: number, log: LogStore, now: Clock): RaftGroup {
    const checker = checkers[position];
    if (checker === undefined) throw new RangeError(`no checker for ${group}`);
    const member: RaftGroup = createRaftGroup({
      self,
      group,
      members: founders.includes(self) ? founders : [],
      intact: planted.trustsStorage ?? (isOldCopy || !forgotten.has(group)),
      clock: now,
      random: random.fork(`life ${lives} of ${group}`),
      log: planted.log?.(log, now, self) ?? log,
      inspector,
      inbox: byGroup.open(group),
      outbox(envelope) {
        const outgoing = planted.outgoing?.(envelope) ?? envelope;
        checker.sent(number, outgoing.message);
        leaving.push({ group: position, envelope: outgoing });
      },
      machine: createFold(number, checker, () => member.status),
      ...(snapshots === null ? {} : { snapshots: planted.snapshots?.(snapshots) ?? snapshots }),
      ...(planted.chart === undefined ? {} : { chart: planted.chart }),
      options: ports.raft,
      link: (leader, term, heardAt) =>
        heartbeats?.linkState(leader, group, term, heardAt) ?? { heardAt, normalSilenceMs: 0, watched: false },
      failed,
    });
    return planted.group?.(member, now) ?? member;
  }

  /** Returns false if its snapshots are unreadable; then it gets a new disk. */
  function createMembers(log: LogStore, now: Clock): boolean {
    try {
      running = groups.map((group, position) => createMember(group, position, log, now));
      return true;
    } catch (error) {
      const isUnreadable = error instanceof VedetteError && error.code === 'DATA_LOSS';
      if (awaits.isDead() || !mayFailOnSnapshots || !isUnreadable) throw error;
      dying = () => {
        ports.ended(number);
        wipe();
      };
      return false;
    }
  }

  function startHeartbeats(now: Clock): void {
    const { heartbeatMs, electionMinMs, electionMaxMs } = ports.raft;
    const members = new Map(running.map((member) => [member.id, member]));
    heartbeats = createBrokerHeartbeats({
      self,
      groups: members,
      clock: now,
      random: random.fork(`heartbeats of life ${lives}`),
      heartbeatMs,
      electionMinMs,
      electionMaxMs,
      isFull: () => opened?.full === true,
      send: (to, heartbeat) => heartbeatsToSend.push({ to, heartbeat: witness.withMark(to, heartbeat) }),
    });
    for (const name of names) if (name !== self) heartbeats.opened(name);
  }

  function die(): void {
    trace.note(
      'crash',
      number,
      -1,
      lives,
      checkers.reduce((sum, checker) => sum + checker.pendingWrites(number), 0),
    );
    view?.revoke();
    view = null;
    running = [];
    heartbeats = null;
    heartbeatsToSend = [];
    armed = null;
    dying = null;
    awaits.ended();
    opened = null;
    stopping = false;
    leaving = [];
    snapshots = null;
    witness.stop();
    store.crash();
    ports.snapshots?.crash();
  }

  return {
    number,
    inbox,
    witness,
    isUp: () => view !== null,
    isPaused: () => view?.paused ?? false,
    group: (position) => running[position],
    heartbeats: () => heartbeats,
    start() {
      lives++;
      const now = createClockView(clock, { turn, driftPpm, skewMs, leaps: ports.needs.leaps === true });
      view = now;
      now.enter(() => {
        const log = openLog(now);
        if (log === null) return;
        opened = log;
        groups.forEach((group, position) => begin(checkers[position], group, log.recovered(group)));
        mayFail = checkers.some((checker) => checker.isUncertain(number));
        const seen = watched(log);
        snapshots = openSnapshots(now);
        const timed = withTimersCounted(planted.clock?.(now) ?? now, awaits);
        if (!createMembers(seen, timed)) return;
        witness.start(seen, log.runs, running, timed);
        timed.after(random.next() * ports.raft.heartbeatMs, () => startHeartbeats(timed));
      });
    },
    crash: die,
    crashAt(moment, crash) {
      armed = { moment, crash };
    },
    tear(files, crash) {
      const die = () => (dying = crash);
      if (files !== 'snapshots') store.tear(die);
      if (files !== 'log') ports.snapshots?.tear(die);
    },
    crashAtAwait({ die, ...crash }) {
      awaits.arm({ ...crash, die: (kind) => (dying = () => die(kind)) });
    },
    stop(timeoutMs, done) {
      view?.enter(() => {
        const log = opened;
        const life = lives;
        if (log === null || stopping) return;
        stopping = true;
        trace.note('stop', number, -1);
        const led = running.filter(leads);
        let finished = false;
        const end = (isClean: boolean) => {
          if (finished || life !== lives || view === null) return;
          finished = true;
          const stillLed = led.filter(leads).length;
          dying = () => {
            endedWell = isClean && opened?.full === false && troubles.size === 0;
            if (endedWell) checkNothingUnwritten(ports);
            done(stillLed, led.length - stillLed);
          };
        };
        // The timeout runs outside the process, so it does not use the process's clock.
        clock.after(timeoutMs, () => view?.enter(() => end(false)));
        handOver({ groups: running, wanted: () => [], isLinked: () => true, clock: view as Clock }, () => {
          heartbeats?.stop();
          heartbeats = null;
          witness.stop();
          snapshots?.stop();
          for (const member of running) member.stop();
          log.close(() => end(true));
        });
      });
    },
    disarm() {
      armed = null;
      awaits.disarm();
    },
    wipe,
    copyDisk: () => (corrupted ? null : copyDisk(ports, witness, () => replaced(true))),
    pause() {
      trace.note('pause', number, -1);
      view?.pause();
    },
    resume() {
      if (view?.paused !== true) return;
      trace.note('resume', number, -1);
      view.resume();
    },
    enter(run, group) {
      view?.enter(() => {
        touched = group ?? null;
        if (!awaits.reached('message')) run();
      });
    },
    troubleDisk(trouble, files) {
      trace.note('disk', number, -1, TROUBLES.indexOf(trouble.kind));
      troubles.add(trouble);
      wasFull ||= trouble.kind === 'full';
      if (files !== 'snapshots') store.inject(trouble);
      if (files !== 'log' || 'factor' in trouble) ports.snapshots?.inject(trouble);
    },
    mendDisk(trouble, files) {
      trace.note('mended', number, -1, TROUBLES.indexOf(trouble.kind));
      troubles.delete(trouble);
      if (files !== 'snapshots') store.lift(trouble);
      if (files !== 'log' || 'factor' in trouble) ports.snapshots?.lift(trouble);
    },
    corruptDisk(files, group) {
      const ofLog = files !== 'snapshots' && store.corrupt(group === null ? null : (groups[group] ?? null));
      const ofSnapshots = files !== 'log' && ports.snapshots?.corrupt() === true;
      if (!ofLog && !ofSnapshots) return false;
      trace.note('corrupted', number, -1);
      mayFail ||= ofLog;
      corrupted ||= ofLog;
      mayFailOnSnapshots ||= ofSnapshots;
      checkers.forEach((checker, position) => {
        if (ofLog && (group === null || group === position)) checker.corrupted(number);
        if (ofSnapshots) checker.corruptedSnapshots(number);
      });
      return true;
    },
    loseEnd(kill) {
      if (opened === null || !store.loseEnd(kill)) return false;
      trace.note('corrupted', number, -1);
      mayFail = corrupted = true;
      for (const checker of checkers) checker.corrupted(number);
      return true;
    },
    drift(ppm) {
      trace.note('drift', number, -1, ppm);
      driftPpm = ppm;
      view?.drift(ppm);
    },
    jump(ms) {
      trace.note('jump', number, -1, ms);
      skewMs += ms;
      view?.jump(ms);
    },
    leap(ms) {
      if (view === null) return false;
      trace.note('leap', number, -1, ms);
      skewMs += ms;
      view.leap(ms);
      return true;
    },
    turns: () => turns,
    clearDiskFaults(syncMaxMs) {
      troubles.clear();
      store.stabilize(syncMaxMs);
      ports.snapshots?.stabilize(syncMaxMs);
    },
    acceptSnapshot(wire) {
      view?.enter(() => snapshots?.accept(wire));
    },
  };
}
