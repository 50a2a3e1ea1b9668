// The snapshots of one group: when to take one, which entries can then leave the log, and how to restore and send one.
//
//   applied ─▶ enough new data ─▶ save the state, chunk by chunk ─▶ store ─▶ `compact` ─▶ the log starts later
//   `restore` ─▶ load the snapshot that the leader sent ─▶ state
//   `sendSnapshot` ─▶ transfer ─▶ `snapshot.sent`
//
// Invariants
//   1. Two snapshots are kept, and the log holds all entries after the older one. So if the newer one is damaged, the state can
//      still be restored. The log also holds all entries after a snapshot that is being sent.
//   2. While the state is being replaced, nothing is applied to it, and no snapshot of it is taken.
//   3. Every request for a snapshot gets one answer, also if the member stops. The store does not answer once it is closed.
import { describeError, NewerFormatError, unavailable, VedetteError } from '../../../../core/base/errors.ts';
import type { BrokerId, ClusterId, GroupId, LogIndex, Term } from '../../../../core/base/ids.ts';
import { limits, type SnapshotLimits } from '../../../../core/base/limits.ts';
import type { RaftContext } from '../../../../machines/raft/context.ts';
import type { RaftEvent } from '../../../../machines/raft/events.ts';
import { termAt } from '../../../../machines/raft/log-view.ts';
import { configurationAt, type PlacedConfiguration } from '../../../../machines/raft/membership.ts';
import { during } from '../../../../streams/activity.ts';
import type { Clock } from '../../../../streams/time/clock.ts';
import type { Restoring, SavedState } from '../raft-group.ts';
import type { SnapshotTransfers } from './snapshot-transfer.ts';
import type { LogEntry } from '../../../base/stores/log/log-store.ts';
import type { SnapshotStore, StoredSnapshot } from '../../../base/stores/snapshots/snapshots.ts';
import type { SnapshotReader } from '../../../base/stores/snapshots/reader.ts';
import type { Applier } from '../applier.ts';
import { createHorizon } from '../horizon.ts';

export interface SnapshotPorts {
  readonly store: SnapshotStore;
  readonly transfers: SnapshotTransfers;
  readonly cluster: () => ClusterId | '';
  readonly options?: Partial<SnapshotLimits>;
}

export interface GroupSnapshots {
  /** The last entry of the newest durable snapshot (0 if there is none), and the configuration at that entry. */
  newestIndex(): LogIndex;
  newestConfiguration(): PlacedConfiguration | undefined;
  /** Called when entries were applied, or passed to `replay`. */
  applied(entries: readonly LogEntry[]): void;
  /** Creates a snapshot. `done` gets its last entry, or an error if it does not cover everything that was applied before the call. */
  create(done: Request['done']): void;
  /** Removes the entries that are no longer needed from the log. */
  compact(): void;
  /** Replaces the state with that of a snapshot that covers the entry `base`. */
  restore(base: LogIndex): void;
  /** Sends the newest snapshot to a follower. */
  send(to: BrokerId, term: Term): void;
  stop(): void;
}

interface Request {
  readonly done: (error: Error | null, index: LogIndex) => void;
  /** The last entry that was applied when the request was made. */
  readonly minIndex: LogIndex;
}

export interface GroupSnapshotsPorts extends SnapshotPorts {
  readonly group: GroupId;
  readonly clock: Clock;
  readonly state: SavedState;
  readonly applier: Applier;
  readonly context: () => RaftContext;
  readonly send: (event: RaftEvent) => void;
  /** The state was restored from a snapshot. The next entry is the one after `applied`. */
  readonly restored: (applied: LogIndex) => void;
  readonly failed: (error: Error) => void;
}

/**
 * True if applying this much log would delay a restart, and take longer than reading a snapshot. The time is estimated from entries and bytes:
 * a measured one would bring more snapshots just when the broker is overloaded.
 */
function isLong(
  bytes: number,
  entries: number,
  newest: StoredSnapshot | null,
  state: SavedState,
  { everyBytes, everyEntries, entryCostBytes }: SnapshotLimits,
): boolean {
  const snapshotBytes = Math.max(newest?.bytes ?? 0, state.bytesUntilDue?.() ?? 0);
  if (bytes >= Math.max(everyBytes, snapshotBytes)) return true;
  return entries >= Math.max(everyEntries, snapshotBytes / entryCostBytes);
}

export function createGroupSnapshots(ports: GroupSnapshotsPorts): GroupSnapshots {
  const { group, store, transfers, clock, applier, context } = ports;
  const options = { ...limits.snapshots, ...ports.options };
  const horizon = createHorizon(options, applier.applied, clock.monotonic());
  const sending = new Map<BrokerId, StoredSnapshot>();
  let lastBegun = { bytes: 0, index: 0 };
  let isWriting = false;
  /** The requests that have no answer yet. */
  let requests: readonly Request[] = [];
  let loading: { readonly source: SnapshotReader; readonly state: Restoring } | null = null;
  let restoreCount = 0;
  let isRestoring = false;
  let stopped = false;

  const newest = () => store.newest(group);
  const stoppedError = () =>
    unavailable(`the member of ${group} on this broker stopped before the snapshot was written`);

  function isDue(): boolean {
    const entries = applier.applied - Math.max(lastBegun.index, newest()?.meta.index ?? 0);
    return isLong(horizon.bytes() - lastBegun.bytes, entries, newest(), ports.state, options);
  }

  function create(done: Request['done']): void {
    if (stopped) return clock.defer(() => done(stoppedError(), 0));
    requests = [...requests, { done, minIndex: applier.applied }];
    if (!isWriting) writeSnapshot();
  }

  function writeSnapshot(): void {
    isWriting = true;
    lastBegun = { bytes: horizon.bytes(), index: applier.applied };
    const earlier = new Set(requests);
    store.save(currentState, () => {
      isWriting = false;
      if (stopped) return;
      compact();
      const reached = newest()?.meta.index ?? 0;
      // A request that came while this snapshot was written may need more than it covers.
      const needsAnother = (request: Request) => !earlier.has(request) && request.minIndex > reached;
      const ended = requests.filter((request) => !needsAnother(request));
      requests = requests.filter(needsAnother);
      if (requests.length > 0 && !isWriting) writeSnapshot();
      const error = new VedetteError('RESOURCE_EXHAUSTED', `could not write a snapshot of ${group}`);
      for (const { minIndex, done } of ended) done(minIndex <= reached ? null : error, reached);
    });
  }

  /** Null if the newest snapshot is up to date, the state is being replaced, or the voters of the group are not known yet. */
  function currentState() {
    const { log, configurations } = context();
    const index = applier.applied;
    const term = termAt(log, index);
    if (stopped || isRestoring || term === undefined || index <= (newest()?.meta.index ?? 0)) return null;
    const configuration = configurationAt(configurations, index);
    if (configuration.configuration.voters.length === 0) return null;
    return { meta: { group, index, term, cluster: ports.cluster(), configuration }, chunks: ports.state.snapshot() };
  }

  function compact(): void {
    const kept = store.kept(group);
    const older = kept[1];
    if (older === undefined || isRestoring) return;
    const sent = [...sending.values()].map(({ meta }) => meta.index);
    const released = ports.state.released?.() ?? older.meta.index;
    const through = Math.min(horizon.removableThrough(clock.monotonic()), older.meta.index, released, ...sent);
    if (through >= context().log.firstIndex) ports.send({ type: 'compact', through, at: clock.monotonic() });
  }

  function restoreFrom(snapshots: readonly StoredSnapshot[], base: LogIndex): void {
    const [snapshot, ...others] = snapshots;
    if (snapshot === undefined) {
      ports.failed(new VedetteError('DATA_LOSS', `could not read any snapshot of ${group} that covers entry ${base}`));
      return;
    }
    const { index } = snapshot.meta;
    const state = ports.state.restore(index);
    const source = store.read(snapshot);
    loading = { source, state };
    const useOlder = (error: unknown) => {
      abandonLoading();
      if (error instanceof NewerFormatError) return ports.failed(error);
      store.setAside(snapshot, describeError(error));
      restoreFrom(others, base);
    };
    const next = (number: number) => {
      if (number === snapshot.offsets.length) return finish(state, base, index);
      source.read(number, (error, chunk) => {
        if (error !== null || chunk === null) return useOlder(error);
        try {
          during('snapshots', () => state.take(chunk.payload));
        } catch (unreadable) {
          return useOlder(unreadable);
        }
        next(number + 1);
      });
    };
    next(0);
  }

  function abandonLoading(): void {
    loading?.source.close();
    loading?.state.abandon();
    loading = null;
  }

  function finish(state: Restoring, base: LogIndex, index: LogIndex): void {
    loading?.source.close();
    loading = null;
    isRestoring = false;
    state.finish(base);
    horizon.beginAfter(base, clock.monotonic());
    applier.restored(base, index);
    ports.restored(base);
  }

  return {
    newestIndex: () => newest()?.meta.index ?? 0,
    newestConfiguration: () => newest()?.meta.configuration,
    applied(entries) {
      horizon.note(entries, clock.monotonic());
      if (!isWriting && isDue()) create(() => {});
      else compact();
    },
    create,
    compact,
    restore(base) {
      restoreCount++;
      isRestoring = true;
      abandonLoading();
      applier.pause();
      const current = restoreCount;
      // Wait for the end of the step that requested this.
      clock.defer(() => {
        if (stopped || current !== restoreCount) return;
        restoreFrom(
          store.kept(group).filter(({ meta }) => meta.index >= base),
          base,
        );
      });
    },
    send(to, term) {
      const report = (index: LogIndex | null) => {
        sending.delete(to);
        if (!stopped) ports.send({ type: 'snapshot.sent', peer: to, term, index, at: clock.monotonic() });
      };
      const snapshot = newest();
      if (snapshot === null) {
        clock.defer(() => report(null));
        return;
      }
      sending.set(to, snapshot);
      transfers.send({
        to,
        term,
        snapshot,
        isWanted: () => !stopped && context().term === term && context().leadership?.progress[to]?.state === 'snapshot',
        done: (arrived) => report(arrived ? snapshot.meta.index : null),
      });
    },
    stop() {
      stopped = true;
      abandonLoading();
      const unanswered = requests;
      requests = [];
      for (const { done } of unanswered) done(stoppedError(), 0);
    },
  };
}
