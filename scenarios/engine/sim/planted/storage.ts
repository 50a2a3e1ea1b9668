// Planted bugs in storing data, and in trusting it after a restart.
import type { DiskFile } from '../../../../src/actors/base/stores/disk/disk.ts';
import type { LogEntry, LogStore, LogWrite, RecoveredGroup } from '../../../../src/actors/base/stores/log/log-store.ts';
import type { BrokerId } from '../../../../src/core/base/ids.ts';
import { foundedBy, inForce } from '../../../../src/machines/raft/membership.ts';
import { logWith, snapshotsWith } from './around.ts';
import type { Planted } from './planted.ts';

/** Reports a write as durable before it is synced. */
export const beforeSync: Planted = {
  log: (log, clock) =>
    logWith(log, {
      write(write, synced) {
        log.write(write, () => {});
        clock.defer(synced);
      },
    }),
};

/** Saves the term, but not the vote. */
export const withoutVote: Planted = {
  log: (log) =>
    logWith(log, {
      write: (write, synced) =>
        log.write(write.hard === undefined ? write : { ...write, hard: { ...write.hard, votedFor: null } }, synced),
    }),
};

/** The entry as an interrupted write leaves it: the second half of its payload is zeros. */
function torn(entry: LogEntry): LogEntry {
  const payload = entry.payload.slice();
  payload.fill(0, payload.length >> 1);
  return { ...entry, payload };
}

function withLast(recovered: RecoveredGroup, { index, term }: LogEntry): RecoveredGroup {
  const { runs } = recovered;
  const isSameRun = runs.at(-1)?.term === term;
  return { ...recovered, lastIndex: index, runs: isSameRun ? runs : [...runs, { first: index, term }] };
}

/** At a restart, accepts the first entry whose write was interrupted. */
export function tornTaken(): Planted {
  /** The unfinished writes, by member and group. */
  const unfinished = new Map<string, LogWrite[]>();
  return {
    log(log, _clock, self) {
      const write: LogStore['write'] = (request, synced) => {
        const key = `${self}/${request.group}`;
        const writes = unfinished.get(key) ?? [];
        unfinished.set(key, [...writes, request]);
        log.write(request, () => {
          unfinished.set(
            key,
            (unfinished.get(key) ?? []).filter((each) => each !== request),
          );
          synced();
        });
      };
      return logWith(log, {
        write,
        recovered(group) {
          const recovered = log.recovered(group);
          const key = `${self}/${group}`;
          const entries = (unfinished.get(key) ?? []).flatMap((each) => each.entries ?? []);
          unfinished.delete(key);
          const next = entries.find(
            ({ index, term, kind }) =>
              index === recovered.lastIndex + 1 && term <= recovered.hard.term && kind === 'data',
          );
          if (next === undefined) return recovered;
          log.write({ group, entries: [torn(next)] }, () => {});
          return withLast(recovered, next);
        },
      });
    },
  };
}

/** Snapshots contain the founding members instead of the current ones. */
export const withoutMembership = (founders: readonly BrokerId[]): Planted => ({
  snapshots: (ports) =>
    snapshotsWith(ports, (begin, done) =>
      ports.store.save(() => {
        const begun = begin();
        const configuration = { ...inForce(foundedBy(founders)), index: begun?.meta.configuration.index ?? 0 };
        return begun === null ? null : { ...begun, meta: { ...begun.meta, configuration } };
      }, done),
    ),
});

/** A member whose disk was lost starts like a new one. */
export const trusted: Planted = { trustsStorage: true };

/** Snapshots are not synced before they are renamed. */
export const renamedUnsynced: Planted = {
  snapshotDisk: (disk, clock) => ({
    ...disk,
    open(path, mode) {
      const file: DiskFile = disk.open(path, mode);
      return { ...file, sync: (done) => clock.defer(() => done(null)) };
    },
  }),
};
