// Helpers for tests of the log store.
import { openLog } from '../../src/actors/base/stores/log/create-log-store.ts';
import type { BrokerLog, EntryKind, LogEntry, LogStore, LogWrite } from '../../src/actors/base/stores/log/log-store.ts';
import type { Disk } from '../../src/actors/base/stores/disk/disk.ts';
import { crc32c } from '../../src/core/base/crc32c.ts';
import type { VedetteError } from '../../src/core/base/errors.ts';
import type { GroupId } from '../../src/core/base/ids.ts';
import { createRandom } from '../../src/streams/random.ts';
import type { Clock } from '../../src/streams/time/clock.ts';
import type { VirtualClock } from '../../src/streams/time/virtual-clock.ts';

export type LogOptions = NonNullable<Parameters<typeof openLog>[0]['options']>;

export interface OpenedLog {
  readonly log: BrokerLog;
  readonly warnings: readonly string[];
  readonly failures: readonly VedetteError[];
}

export const segmentPath = (number: number): string => `/log/${String(number).padStart(8, '0')}.log`;

const text = (payload: Uint8Array): string => new TextDecoder().decode(payload);

export function entryOf(index: number, payload: string, term = 1, kind: EntryKind = 'data'): LogEntry {
  return { index, term, kind, payload: new TextEncoder().encode(payload) };
}

export function openLogOn(disk: Disk, clock: Clock, options: LogOptions = {}, seed = 'log'): OpenedLog {
  const warnings: string[] = [];
  const failures: VedetteError[] = [];
  const log = openLog({
    disk,
    directory: '/log',
    clock,
    random: createRandom(seed),
    crc32c,
    warn: (message) => warnings.push(message),
    failed: (error) => failures.push(error),
    options: { preallocateBytes: 0, ...options },
  });
  return { log, warnings, failures };
}

export function settle(clock: VirtualClock): void {
  for (let steps = 0; clock.step(); steps++)
    if (steps > 1_000_000) throw new Error('the clock never runs out of timers');
}

/** Writes and waits until the write is durable. */
export function put(log: LogStore, clock: VirtualClock, write: LogWrite): void {
  let synced = false;
  log.write(write, () => {
    synced = true;
  });
  settle(clock);
  if (!synced) throw new Error('the write did not become durable');
}

/** Reads the entries from `first` to `last`, as 'index/term:payload'. */
export function entriesIn(
  log: LogStore,
  clock: VirtualClock,
  group: GroupId,
  first: number,
  last: number,
): readonly string[] {
  const found: string[] = [];
  for (let at = first; at <= last; ) {
    let got: readonly LogEntry[] = [];
    log.read(group, at, last, 1 << 20, (error, entries) => {
      if (error !== null) throw error;
      got = entries;
    });
    settle(clock);
    if (got.length === 0) throw new Error(`reading entry ${at} returned nothing`);
    for (const { index, term, payload } of got) found.push(`${index}/${term}:${text(payload)}`);
    at += got.length;
  }
  return found;
}

/** The entries of a group that were found when the log was opened, as 'index/term:payload'. */
export function recoveredEntries(log: LogStore, clock: VirtualClock, group: GroupId): readonly string[] {
  const { firstIndex, lastIndex } = log.recovered(group);
  return entriesIn(log, clock, group, firstIndex, lastIndex);
}
