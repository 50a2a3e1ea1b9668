// Runs on the leader of a shard: drops the records of sources that are gone, once their series have left memory.
//
// Until a shard drops its first record, the files are read only for hosts with a record. That is how releases up to 0.7.0 hide a
// deleted host, whose record they remove after a day. Afterwards they are read for all but the deleted ones.
//
// Invariant: before the first record is dropped, every deleted host in the files has a record again, which is kept for good.
import type { HostRecord } from '../../../../core/data/model/frame.ts';
import type { HostId, Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import type { Clock, Timer } from '../../../../streams/time/clock.ts';
import { unlessBusy } from '../../../../streams/time/poll.ts';
import { repeat } from '../../../../streams/time/repeat.ts';
import type { SeriesStore } from '../series/series-store.ts';
import type { HotWindow } from '../shard.ts';
import { hasAgentLabels } from './host-kind.ts';
import type { HostUpdate } from './host-records.ts';
import type { HostTable } from './host-table.ts';

export interface RecordDropper {
  begin(): void;
  end(): void;
  /** Called when samples were applied. Only then can there be something to drop later. */
  wake(): void;
}

export interface RecordDropperPorts {
  readonly table: Pick<HostTable, 'records' | 'hasDropped'>;
  readonly series: () => SeriesStore;
  readonly window: Pick<HotWindow, 'has'>;
  /** All samples before this time are in files. */
  readonly inFilesBeforeMs: () => Millis;
  /** The hosts in the shard's files; null while some files are missing or cannot be read. */
  readonly filedHosts: () => Promise<readonly HostId[] | null>;
  readonly announce: (update: HostUpdate) => void;
  readonly clock: Clock;
}

export function createRecordDropper(ports: RecordDropperPorts): RecordDropper {
  const { table, window, announce, clock } = ports;
  let isLeading = false;
  let timer: Timer | null = null;

  /** A machine that is offline stays until somebody deletes it. So does one that was deleted once, because its record hides the old samples. */
  function isGone(record: HostRecord): boolean {
    const { host, kind, state, stateSinceMs = 0, forgottenIndex } = record;
    if (state !== 'removed' && state !== 'unseen' && !(state === 'offline' && kind === 'target')) return false;
    if (forgottenIndex !== undefined || hasAgentLabels(record) || window.has(host)) return false;
    if (clock.now() - stateSinceMs < limits.queries.removedListedMs) return false;
    const stored = ports.series().hosts.get(host);
    return stored === undefined || stored.hasLeft(ports.inFilesBeforeMs());
  }

  /** Proposes the records that deleted hosts lack. Returns true if there are none. */
  function keepDeleted(filed: readonly HostId[]): boolean {
    const unknown = filed.filter((host) => !table.records.has(host));
    const expiring = [...table.records.values()].filter(({ state, isKept }) => state === 'retired' && !isKept);
    for (const host of unknown) announce({ host, state: 'retired', isKept: true, ifUnknown: true });
    for (const { host } of expiring) announce({ host, isKept: true, isRepeated: true });
    return unknown.length + expiring.length === 0;
  }

  const gone = (): HostRecord[] => [...table.records.values()].filter(isGone);
  const drop = (): void => gone().forEach(({ host }) => announce({ host, isDropped: true, isRepeated: true }));
  const dropFirst = unlessBusy(async () => {
    const filed = await ports.filedHosts();
    if (isLeading && filed !== null && (table.hasDropped || keepDeleted(filed))) drop();
  });

  function round(): void {
    if (table.hasDropped) drop();
    else if (gone().length > 0) dropFirst();
  }

  function wake(): void {
    if (isLeading) timer ??= repeat(clock, limits.series.sweepEveryMs, round);
  }

  return {
    wake,
    begin() {
      isLeading = true;
      if (ports.series().hosts.size > 0) wake();
    },
    end() {
      isLeading = false;
      timer?.cancel();
      timer = null;
    },
  };
}
