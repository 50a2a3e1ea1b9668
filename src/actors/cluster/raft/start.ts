// Startup of a group member: restores the newest intact snapshot, then continues with the log.
//
//   log ─▶ newest intact snapshot ─▶ state, position
//            └─ none reaches the start of the log ─┬─ snapshots damaged or too old, ──▶ discard the log: start without a vote, empty
//                                                  │  and there are other voters        or from an older snapshot
//                                                  └─ otherwise ─▶ refuse to start; the log is not changed
//
// Invariants
//   1. Entries that have left the log are in a snapshot. Otherwise the member may have acknowledged entries that it no longer
//      holds, and has no vote until the leader has repaired it (machines/raft/repair.ts).
//   2. A log is discarded only if its snapshots are damaged or too old, not if all are missing. Missing files can mean that a directory was
//      not restored or mounted, which may affect all brokers at once. And there must be other voters, by the newest configuration that is
//      left: the founders may be long gone.
import { describeError, NewerFormatError, VedetteError } from '../../../core/base/errors.ts';
import type { BrokerId, GroupId, LogIndex } from '../../../core/base/ids.ts';
import { compactThrough, extend, lastTerm, type LogView, termAt } from '../../../machines/raft/log-view.ts';
import { inForce, membersOf, type PlacedConfiguration, votersOf } from '../../../machines/raft/membership.ts';
import type { SavedState } from './raft-group.ts';
import type { LogEntry, LogStore, RecoveredGroup } from '../../base/stores/log/log-store.ts';
import type { SnapshotStore, StoredSnapshot } from '../../base/stores/snapshots/snapshots.ts';
import { configurationsFrom } from './configurations.ts';

/** The state from which a member continues. */
export interface StartPosition {
  /** The last entry that the state covers. */
  readonly stateIndex: LogIndex;
  /** The member reads its log from the entry after this one. */
  readonly position: LogIndex;
  /** The snapshot's configuration; null if there is no snapshot. */
  readonly configuration: PlacedConfiguration | null;
}

export interface StartPorts {
  readonly self: BrokerId;
  readonly group: GroupId;
  /** The founders: the first voters of the group. May be empty. */
  readonly members: readonly BrokerId[];
  readonly log: LogStore;
  readonly saved: SavedState | undefined;
  readonly store: SnapshotStore | undefined;
  readonly warn: (message: string) => void;
}

/**
 * @throws VedetteError DATA_LOSS if no intact snapshot covers the entries before the log, and there is no snapshot at all or no other voter.
 */
export function startFrom(ports: StartPorts): { readonly recovered: RecoveredGroup; readonly start: StartPosition } {
  const { self, group, members, log, store, warn } = ports;
  const recovered = afterOwnSnapshot(ports, log.recovered(group));
  // Readable even if the snapshot is damaged, because the header has a checksum of its own. Read it before `restoreNewest` sets the
  // snapshot aside.
  const snapshotConfiguration = store?.kept(group)[0]?.meta.configuration ?? null;
  const start = restoreNewest(ports, recovered);
  if (start !== null) return { recovered: afterStored(ports, recovered, start), start };
  const problem = `the log of ${group} starts at entry ${recovered.firstIndex}, and no snapshot covers the entries before it`;
  if (snapshotConfiguration === null)
    throw new VedetteError(
      'DATA_LOSS',
      `${problem}: all its snapshots are missing. The log was not changed. Restore the snapshots; or, if other brokers hold this group, delete this broker's data directory and start it again`,
    );
  const newerConfigurations = recovered.configurations.filter(({ index }) => index > snapshotConfiguration.index);
  const voters = votersOf(
    inForce(configurationsFrom(members, snapshotConfiguration, newerConfigurations)).configuration,
  );
  if (voters.every((voter) => voter === self))
    throw new VedetteError('DATA_LOSS', `${problem}. No other broker has this data. The log was not changed`);
  warn(
    `${problem}. This broker discards its copy of ${group}, and does not vote there until the leader has repaired it`,
  );
  log.write({ group, forget: true }, () => {});
  const emptied = log.recovered(group);
  return { recovered: emptied, start: restoreNewest(ports, emptied) ?? EMPTY };
}

/**
 * The only member continues with a log that has lost its end (stores/log/recovery.ts). If its snapshot reaches further, the log must
 * continue after that. Otherwise new entries would get indexes that the state covers already, and would never be applied.
 */
function afterOwnSnapshot({ self, group, log, store }: StartPorts, recovered: RecoveredGroup): RecoveredGroup {
  const meta = store?.kept(group)[0]?.meta;
  if (meta === undefined || meta.index <= recovered.lastIndex || !recovered.intact) return recovered;
  if (membersOf(meta.configuration.configuration).some((member) => member !== self)) return recovered;
  const { index, term } = meta;
  const hard = recovered.hard.term < term ? { term, votedFor: self } : recovered.hard;
  log.write({ group, hard, compactTo: { index, term } }, () => {});
  return { ...recovered, ...compactThrough(recovered, index, term), hard, configurations: [] };
}

/**
 * The history may reach beyond a log that has lost its end, too. It would skip new entries with indexes that it has already. So the only
 * member fills its log up to there with empty entries.
 */
function afterStored(ports: StartPorts, recovered: RecoveredGroup, start: StartPosition): RecoveredGroup {
  const { self, group, members, log, saved, warn } = ports;
  const { lastIndex } = recovered;
  const count = (saved?.storedThrough?.() ?? 0) - lastIndex;
  if (count <= 0 || !recovered.intact) return recovered;
  const newer = recovered.configurations.filter(({ index }) => index > (start.configuration?.index ?? 0));
  const { configuration } = inForce(configurationsFrom(members, start.configuration, newer));
  if (membersOf(configuration).join() !== self) return recovered;
  warn(
    `the history of ${group} reaches ${count} entries beyond its log, which has lost them. The log continues after them`,
  );
  const term = Math.max(1, lastTerm(recovered));
  const hard = recovered.hard.term < term ? { term, votedFor: self } : recovered.hard;
  const payload = new Uint8Array(0);
  for (let done = 0; done < count; done += FILL_ENTRIES) {
    const length = Math.min(FILL_ENTRIES, count - done);
    const entries = Array.from(
      { length },
      (_, at): LogEntry => ({ index: lastIndex + done + at + 1, term, kind: 'noop', payload }),
    );
    log.write({ group, hard, entries }, () => {});
  }
  return { ...recovered, ...extend(recovered, term, count), hard };
}

/** The empty entries in one write. */
const FILL_ENTRIES = 256;

const EMPTY: StartPosition = { stateIndex: 0, position: 0, configuration: null };

/**
 * Restores the newest intact snapshot that reaches the start of the log, and sets damaged ones aside. Null if there is none, and
 * the log does not start at the first entry.
 */
function restoreNewest({ group, saved, store }: StartPorts, log: LogView): StartPosition | null {
  const base = log.firstIndex - 1;
  for (const snapshot of store?.kept(group) ?? []) {
    const { index, term } = snapshot.meta;
    if (index < base) continue;
    // If the log does not hold the snapshot's last entry, entries before it may not be the committed ones.
    const position = termAt(log, index) === term ? index : base;
    if (store !== undefined && saved !== undefined && tryRestore(snapshot, saved, position, store))
      return { stateIndex: index, position, configuration: snapshot.meta.configuration };
  }
  return base === 0 ? EMPTY : null;
}

/** Returns false if the snapshot is damaged. @throws NewerFormatError */
function tryRestore(snapshot: StoredSnapshot, saved: SavedState, position: LogIndex, store: SnapshotStore): boolean {
  const restoring = saved.restore(snapshot.meta.index);
  const reader = store.read(snapshot);
  try {
    for (let number = 0; number < snapshot.offsets.length; number++) restoring.take(reader.readSync(number).payload);
  } catch (error) {
    restoring.abandon();
    if (error instanceof NewerFormatError) throw error;
    store.setAside(snapshot, describeError(error));
    return false;
  } finally {
    reader.close();
  }
  restoring.finish(position);
  return true;
}
