// A fast log store for the simulator. It loses as much as its contract allows: a write becomes durable only with its sync. After a crash, the
// first few writes of the batch in progress may survive, and later ones never do.
import { assert } from '../../../../src/core/base/assert.ts';
import type { GroupId, LogIndex, Millis, Term } from '../../../../src/core/base/ids.ts';
import type { LogEntry, LogStore, LogWrite, RecoveredGroup } from '../../../../src/actors/base/stores/log/log-store.ts';
import type { HardState } from '../../../../src/machines/raft/effects.ts';
import type { TermRun } from '../../../../src/machines/raft/messages.ts';
import type { Clock } from '../../../../src/streams/time/clock.ts';
import type { Random } from '../../../../src/streams/random.ts';
import { createLatency, type Latency } from './latency.ts';
import type { DiskOptions } from '../options.ts';
import type { SimStore } from './store.ts';

interface Group {
  hard: HardState;
  intact: boolean;
  /** The last compacted entry; zeros if there is none. */
  base: { readonly index: LogIndex; readonly term: Term };
  readonly entries: LogEntry[];
}

type Groups = Map<GroupId, Group>;

interface Waiting {
  readonly write: LogWrite;
  readonly synced: () => void;
}

/** The state that survives the process. */
interface MemoryDisk {
  readonly durable: Groups;
  /** The writes that are being synced. */
  syncing: readonly Waiting[];
}

const newGroup = (): Group => ({
  hard: { term: 0, votedFor: null },
  intact: true,
  base: { index: 0, term: 0 },
  entries: [],
});

function groupOf(groups: Groups, id: GroupId): Group {
  let group = groups.get(id);
  if (group === undefined) {
    group = newGroup();
    groups.set(id, group);
  }
  return group;
}

function carryOut(
  groups: Groups,
  { group: id, hard, intact, compactTo, truncateAfter, forget, entries = [] }: LogWrite,
): void {
  const group = groupOf(groups, id);
  if (forget === true) {
    group.intact = false;
    group.base = { index: 0, term: 0 };
    group.entries.length = 0;
  }
  if (hard !== undefined) group.hard = hard;
  if (intact !== undefined) group.intact = intact;
  if (compactTo !== undefined && compactTo.index > group.base.index) {
    const through = compactTo.index - group.base.index;
    const holdsIt = group.entries[through - 1]?.term === compactTo.term;
    group.entries.splice(0, holdsIt ? through : group.entries.length);
    group.base = compactTo;
  }
  const { index: base } = group.base;
  if (truncateAfter !== undefined) group.entries.length = Math.min(group.entries.length, truncateAfter - base);
  for (const entry of entries) {
    const next = base + group.entries.length + 1;
    assert(entry.index === next, `${id}: the next entry must have index ${next}, not ${entry.index}`);
    group.entries.push(entry);
  }
}

function recoveredFrom({ hard, intact, base, entries }: Group, isNew = false): RecoveredGroup {
  const runs: TermRun[] = [];
  for (const { index, term } of entries) if (runs.at(-1)?.term !== term) runs.push({ first: index, term });
  const lastIndex = base.index + entries.length;
  const configurations = entries.filter(({ kind }) => kind === 'configuration');
  return { isNew, hard, intact, firstIndex: base.index + 1, previousTerm: base.term, lastIndex, runs, configurations };
}

/** The store as a process sees it, from one start to its end. */
class MemoryLog implements LogStore {
  pendingBytes = 0;
  busySince: Millis | null = null;
  readonly full = false;
  readonly #clock: Clock;
  readonly #latency: Latency;
  readonly #disk: MemoryDisk;
  readonly #live: Groups;
  readonly #recovered: Map<GroupId, RecoveredGroup>;
  #waiting: Waiting[] = [];
  #syncing = false;
  #closing: (() => void) | null = null;

  constructor(clock: Clock, latency: Latency, disk: MemoryDisk) {
    this.#clock = clock;
    this.#latency = latency;
    this.#disk = disk;
    this.#live = new Map(
      [...disk.durable].map(([id, { entries, ...rest }]) => [id, { ...rest, entries: [...entries] }]),
    );
    this.#recovered = new Map([...disk.durable].map(([id, group]) => [id, recoveredFrom(group)]));
  }

  recovered(group: GroupId): RecoveredGroup {
    return this.#recovered.get(group) ?? recoveredFrom(newGroup(), true);
  }

  write(write: LogWrite, synced: () => void): void {
    carryOut(this.#live, write);
    if (write.forget === true) this.#recovered.set(write.group, recoveredFrom(groupOf(this.#live, write.group)));
    this.#waiting.push({ write, synced });
    this.pendingBytes += bytesOf(write);
    if (!this.#syncing && this.#waiting.length === 1) this.#clock.defer(() => this.#sync());
  }

  read(
    group: GroupId,
    from: LogIndex,
    through: LogIndex,
    maxBytes: number,
    done: (error: Error | null, entries: readonly LogEntry[]) => void,
  ): void {
    const { base, entries } = groupOf(this.#live, group);
    assert(
      from > base.index && from <= through && through <= base.index + entries.length,
      `${group}: ${from} … ${through} is not in the log (${base.index + 1} … ${base.index + entries.length})`,
    );
    const first = from - base.index - 1;
    let end = first + 1;
    for (let bytes = entries[first]?.payload.length ?? 0; end < through - base.index; end++) {
      bytes += entries[end]?.payload.length ?? 0;
      if (bytes > maxBytes) break;
    }
    done(null, entries.slice(first, end));
  }

  close(done: () => void): void {
    this.#closing = done;
    this.#end();
  }

  #end(): void {
    if (this.#closing !== null && !this.#syncing && this.#waiting.length === 0) this.#clock.defer(this.#closing);
  }

  #sync(): void {
    if (this.#syncing || this.#waiting.length === 0) return;
    this.#syncing = true;
    this.busySince = this.#clock.monotonic();
    const batch = this.#waiting;
    this.#waiting = [];
    this.#disk.syncing = batch;
    this.#latency.wait(this.#clock, () => this.#synced(batch));
  }

  #synced(batch: readonly Waiting[]): void {
    for (const { write } of batch) carryOut(this.#disk.durable, write);
    this.#disk.syncing = [];
    this.#syncing = false;
    this.busySince = null;
    for (const { write } of batch) this.pendingBytes -= bytesOf(write);
    for (const { synced } of batch) synced();
    this.#sync();
    this.#end();
  }
}

export function createMemoryStore(random: Random, options: DiskOptions): SimStore {
  const disk: MemoryDisk = { durable: new Map(), syncing: [] };
  const latency = createLatency(random.fork('latency'), options);

  return {
    open: (clock) => new MemoryLog(clock, latency, disk),
    watch() {},
    crash() {
      latency.forget();
      const survivors = random.integer(0, disk.syncing.length);
      for (const { write } of disk.syncing.slice(0, survivors)) carryOut(disk.durable, write);
      disk.syncing = [];
    },
    wipe() {
      disk.durable.clear();
      disk.syncing = [];
    },
    inject(trouble) {
      if ('factor' in trouble) latency.inject(trouble);
    },
    lift(trouble) {
      if ('factor' in trouble) latency.lift(trouble);
    },
    copy: () => null,
    corrupt: () => false,
    loseEnd: () => false,
    tear() {},
    stabilize: latency.stabilize,
  };
}

function bytesOf({ entries = [] }: LogWrite): number {
  return entries.reduce((sum, { payload }) => sum + payload.length, 0);
}
