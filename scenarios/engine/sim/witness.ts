// Runs the part of a broker that finds old copies of disks (peers/old-copies.ts). The simulated network has no connections, so each message
// stands for one: the sender's hello comes before it, and a mark never overtakes an earlier one.
import type { BrokerLog, LogStore } from '../../../src/actors/base/stores/log/log-store.ts';
import { type OldCopies, watchOldCopies } from '../../../src/actors/cluster/peers/old-copies.ts';
import type { RaftGroup } from '../../../src/actors/cluster/raft/raft-group.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import type { BrokerHeartbeat, LogMark } from '../../../src/streams/envelope.ts';
import type { Clock } from '../../../src/streams/time/clock.ts';
import type { ProcessPorts } from './process.ts';

export interface Witness {
  readonly self: BrokerId;
  start(log: LogStore, runs: BrokerLog['runs'] | undefined, members: readonly RaftGroup[], clock: Clock): void;
  /** The process has ended, or closes its log. */
  stop(): void;
  /** Call this before a message of the other process is delivered. */
  hear(other: Witness, heartbeat?: BrokerHeartbeat): void;
  withMark(to: BrokerId, heartbeat: BrokerHeartbeat): BrokerHeartbeat;
  /** What it remembers of another process, as in its hello. */
  marksOf(other: BrokerId): readonly LogMark[];
  /** What it would remember of another process after a crash. */
  savedMarksOf(other: BrokerId): readonly LogMark[];
  wipe(): void;
  copy(): WitnessCopy;
}

export interface WitnessCopy {
  /** True if another process would remember, also after a crash, that all groups have gone on since the copy. */
  isKnownTo(other: Witness): boolean;
  restore(): void;
}

type Note = { marks?: [BrokerId, LogMark[]][] };

/** The order in which heartbeats were sent. */
const order = new WeakMap<BrokerHeartbeat, number>();

/** The copy may have one batch more than the first mark after it: the one that was being written. */
const isBeyond = (mark: LogMark, first: LogMark): boolean =>
  mark.run > first.run || (mark.run === first.run && mark.batches > first.batches + 1);

export function createWitness({ number, names, groups, checkers, needs, planted }: ProcessPorts): Witness {
  const self = names[number] as BrokerId;
  let note: Note = {};
  let running: { oldCopies: OldCopies; greeted: Set<BrokerId> } | null = null;
  /** For each copy, the first mark that was sent after it. */
  const copies: { first?: LogMark }[] = [];
  let sent = 0;
  const newestHeard = new Map<BrokerId, number>();
  const savedMarksOf = (other: BrokerId) => new Map(note.marks).get(other) ?? [];

  const watched = (member: RaftGroup) => ({
    status: member.status,
    distrust() {
      checkers[groups.indexOf(member.id)]?.distrusted(number);
      member.distrust();
    },
  });

  return {
    self,
    start(log, runs, members, clock) {
      if (!needs.marks || runs === undefined) return;
      const oldCopies = watchOldCopies({
        log,
        runs,
        file: { read: () => note, write: (written) => void (note = written) },
        member: (group) => members.filter(({ id }) => id === group).map(watched)[0],
        isReplicated: () => true,
        peerCount: () => names.length - 1,
        clock,
        warn() {},
      });
      running = { oldCopies, greeted: new Set() };
    },
    stop() {
      running = null;
    },
    hear(other, heartbeat) {
      if (running === null) return;
      const { oldCopies, greeted } = running;
      if (planted.ignoresMarks !== true) oldCopies.check(other.self, other.marksOf(self));
      if (!greeted.has(other.self)) oldCopies.opened(other.self);
      greeted.add(other.self);
      const position = (heartbeat && order.get(heartbeat)) ?? 0;
      if (heartbeat?.mark === undefined || position <= (newestHeard.get(other.self) ?? 0)) return;
      newestHeard.set(other.self, position);
      oldCopies.remember(other.self, heartbeat.mark);
    },
    withMark(to, heartbeat) {
      const marked = running?.oldCopies.withMark(to, heartbeat) ?? heartbeat;
      if (marked.mark === undefined) return marked;
      order.set(marked, ++sent);
      for (const copy of copies) copy.first ??= marked.mark;
      return marked;
    },
    marksOf: (other) => running?.oldCopies.marksOf(other) ?? savedMarksOf(other),
    savedMarksOf,
    wipe() {
      note = {};
    },
    copy() {
      const before = note;
      const copy: { first?: LogMark } = {};
      copies.push(copy);
      return {
        isKnownTo(other) {
          const later = other.savedMarksOf(self).filter((mark) => copy.first && isBeyond(mark, copy.first));
          return groups.every((group) => later.some((mark) => mark.groups.includes(group)));
        },
        restore() {
          note = before;
        },
      };
    },
  };
}
