// Finds out that a broker runs on an old copy of its disk, as after the restore of a virtual machine. Such a disk looks intact, so only the
// other brokers can know. Each remembers the marks of the others' logs (stores/log/runs.ts).
//
//   broker                                          another broker
//     ── heartbeat: the mark of my log ─────────────▶ remembers it, in log/peers.json
//   is put back to an old copy, and connects
//     ◀───────────── hello: the marks of your log ──
//   lacks a mark: has no vote until the leaders have repaired its groups (machines/raft/repair.ts)
//
// Invariants
//   1. A hello comes before any other message. So an old copy never votes with, or acknowledges to, a broker that knows of it. Nor does
//      it replace what that broker remembers, because its marks leave out the groups that wait for their repair.
//   2. A broker that had no connection takes part in no election until all others have said hello, or for HELLOS_MS. The one that knows
//      may answer last.
//   3. What is remembered may be behind, but is never ahead: a damaged file counts as empty.
//   4. While a broker is connected, its log gets a batch at least every IDLE_MS. Otherwise a copy of an idle broker would not fall behind
//      until the next write, which the broker that must know of it may not live to see.
import { crc32c } from '../../../core/base/crc32c.ts';
import type { BrokerId, GroupId, Millis } from '../../../core/base/ids.ts';
import { NEVER } from '../../../machines/raft/context.ts';
import type { BrokerHeartbeat, LogMark } from '../../../streams/envelope.ts';
import type { Clock, Timer } from '../../../streams/time/clock.ts';
import type { LogStore } from '../../base/stores/log/log-store.ts';
import type { LogRuns } from '../../base/stores/log/runs.ts';
import type { NoteFile } from '../../base/stores/note-file.ts';
import type { RaftGroup } from '../raft/raft-group.ts';

export interface OldCopies {
  /** The marks for the hello to this peer. */
  marksOf(peer: BrokerId): readonly LogMark[];
  /** Compares the log with the marks in a peer's hello. */
  check(peer: BrokerId, marks: readonly LogMark[]): void;
  /** Adds the mark of the log, if the peer does not have it yet. */
  withMark(peer: BrokerId, heartbeat: BrokerHeartbeat): BrokerHeartbeat;
  remember(peer: BrokerId, mark: LogMark): void;
  /** True while votes and requests for them must be dropped (invariant 2). */
  awaitsHellos(): boolean;
  /** Call this when a connection to the peer has opened, and `closed` when it has ended. */
  opened(peer: BrokerId): void;
  closed(peer: BrokerId): void;
  stop(): void;
}

export interface OldCopiesPorts {
  readonly log: Pick<LogStore, 'write'>;
  readonly runs: LogRuns;
  readonly file: NoteFile;
  /** This broker's member of a group, if it runs. */
  readonly member: (group: GroupId) => Pick<RaftGroup, 'distrust' | 'status'> | undefined;
  /** False for a group that never has a second replica. Nobody could repair it, so it continues with what it has. */
  readonly isReplicated: (group: GroupId) => boolean;
  /** The number of other brokers. */
  readonly peerCount: () => number;
  readonly clock: Clock;
  readonly warn: (message: string) => void;
}

type Remembered = Map<BrokerId, readonly LogMark[]>;

const HELLOS_MS: Millis = 1_000;
const IDLE_MS: Millis = 1_000;
/** A mark that has only more batches is saved this much later, or when its connection ends. */
const SAVE_MS: Millis = 1_000;
/** The file keeps the brokers that were heard last. Removed ones stay, so that a new broker with their id numbers its runs after theirs. */
const BROKERS_MAX = 256;

const checksumOf = (marks: unknown): number => crc32c(new TextEncoder().encode(JSON.stringify(marks ?? null)));

/** The file is overwritten in place, so a loss of power can mix two versions. */
function read(file: NoteFile): Remembered {
  const { marks, checksum } = file.read() ?? {};
  return new Map(checksum === checksumOf(marks) ? (marks as [BrokerId, LogMark[]][]) : []);
}

/** Keeps the newest mark of each group. */
function withNewest(marks: readonly LogMark[], newest: LogMark): LogMark[] {
  const replaced = new Set(newest.groups);
  const earlier = marks.map((mark) => ({ ...mark, groups: mark.groups.filter((group) => !replaced.has(group)) }));
  return [...earlier, newest].filter(({ groups }) => groups.length > 0);
}

function warningOf(peer: BrokerId, isLate: boolean): string {
  const found = `the data directory is an old copy: ${peer} knows of later writes to it`;
  const harm = isLate ? '. This broker was at work before it learned that, so some of these writes may be lost' : '';
  return `${found}${harm}. It does not vote or acknowledge writes until the leaders have repaired it`;
}

/** @returns a function to call with the current mark, from time to time (invariant 4). */
function createNudge({ log, clock }: OldCopiesPorts): (mark: LogMark) => void {
  let last: LogMark | null = null;
  let dueAt: Millis = 0;
  return (mark) => {
    if (mark !== last) dueAt = clock.monotonic() + IDLE_MS;
    last = mark;
    const [group] = mark.groups;
    if (group === undefined || clock.monotonic() < dueAt) return;
    dueAt = Number.POSITIVE_INFINITY;
    log.write({ group }, () => {});
  };
}

export function watchOldCopies(ports: OldCopiesPorts): OldCopies {
  const { log, runs, file, clock } = ports;
  const remembered = read(file);
  const nudge = createNudge(ports);
  /** The connected brokers, each with the last mark that it was sent. */
  const told = new Map<BrokerId, LogMark | null>();
  let hellosDueAt: Millis = NEVER;
  let saving: Timer | null = null;
  /** The groups whose loss is being written to the log. */
  const distrusted = new Set<GroupId>();

  function save(): void {
    saving?.cancel();
    saving = null;
    const marks = [...remembered].slice(-BROKERS_MAX);
    file.write({ marks, checksum: checksumOf(marks) });
  }

  function check(peer: BrokerId, marks: readonly LogMark[]): void {
    const lacked = marks.map((mark) => ({ ...mark, groups: runs.lacks(mark).filter(ports.isReplicated) }));
    const lost = lacked.flatMap(({ groups }) => groups).filter((group) => !distrusted.has(group));
    if (lost.length === 0) return;
    // A new or damaged disk lacks the marks, too, and has no vote already.
    const voting = runs.mark()?.groups ?? lost;
    const members = lost.filter((group) => voting.includes(group)).map(ports.member);
    const isLate = members.some((member) => member !== undefined && member.status.leader !== null);
    if (members.length > 0) ports.warn(warningOf(peer, isLate));
    let writes = lost.length;
    for (const group of lost) {
      distrusted.add(group);
      ports.member(group)?.distrust();
      log.write({ group, intact: false }, () => {
        distrusted.delete(group);
        if (--writes === 0) runs.settle(lacked);
      });
    }
  }

  return {
    marksOf: (peer) => remembered.get(peer) ?? [],
    check,
    withMark(peer, heartbeat) {
      const mark = distrusted.size === 0 ? runs.mark() : null;
      if (mark === null || !told.has(peer)) return heartbeat;
      nudge(mark);
      if (mark === told.get(peer)) return heartbeat;
      told.set(peer, mark);
      return { ...heartbeat, mark };
    },
    remember(peer, mark) {
      if (mark.groups.length === 0) return;
      const before = remembered.get(peer) ?? [];
      const last = before.at(-1);
      remembered.delete(peer);
      remembered.set(peer, withNewest(before, mark));
      if (last?.id !== mark.id || last.groups.length !== mark.groups.length) save();
      else saving ??= clock.after(SAVE_MS, save);
    },
    awaitsHellos: () => clock.monotonic() < hellosDueAt,
    opened(peer) {
      const hasVotes = (runs.mark()?.groups.length ?? 0) > 0;
      if (told.size === 0 && hasVotes) hellosDueAt = clock.monotonic() + HELLOS_MS;
      told.set(peer, null);
      if (told.size >= ports.peerCount()) hellosDueAt = NEVER;
    },
    closed(peer) {
      told.delete(peer);
      if (saving !== null) save();
    },
    stop() {
      if (saving !== null) save();
    },
  };
}
