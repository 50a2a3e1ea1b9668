// Reads one shard from its replica on this broker, and selects the requested rows of each entry. While it is behind, it passes many entries
// at a time, and gets their rows from memory (past.ts).
import { NOT_BEGUN } from '../../../core/data/cluster/cursor.ts';
import type { AppliedEntry, HostState } from '../../../core/data/model/frame.ts';
import type { HostId, LogIndex, Millis, ShardId } from '../../../core/base/ids.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import type { StateChanges } from '../../cluster/shard/log-contents.ts';
import type { Gap, ReadFrom, ShardReader } from '../../cluster/shard/shard-reader.ts';
import type { ShardReaders } from '../../cluster/shard/shard-readers.ts';
import type { Shard } from '../../cluster/shard/shard.ts';
import type { Feed, FeedItem, Positions } from './feed.ts';
import { Past, type PastPorts, type PastRows } from './past.ts';
import type { SelectedRows } from './selection.ts';

/** The approximate size of an event. */
const EVENT_BYTES = 64;

export interface LocalFeedPorts extends PastPorts {
  readonly readers: ShardReaders;
  readonly events: boolean;
  readonly positions: Positions;
  /** The start time if the shard has no position; null: from now on. */
  readonly sinceMs: Millis | null;
  /** The last entry to deliver; infinity if there is no end. */
  readonly until: LogIndex;
  readonly ready: () => void;
  readonly readFailed: (error: Error) => void;
}

export class LocalFeed implements Feed {
  readonly shards: readonly ShardId[];
  readonly answered = true;
  readonly waitingBytes = 0;
  readonly isThinned = false;
  readonly #ports: LocalFeedPorts;
  readonly #reader: ShardReader;
  readonly #past: Past;
  #next: FeedItem | null = null;
  /** The last entry that `#next` covers, if it comes from `#past`. */
  #nextThrough: LogIndex | null = null;
  /** True if the next entry is after the end. */
  #isPastEnd = false;
  /** The last state of each host, because an entry may repeat it. */
  readonly #states = new Map<HostId, HostState>();

  /** Null if this broker has no replica of the shard. */
  static open(shard: ShardId, ports: LocalFeedPorts): LocalFeed | null {
    const { readers, positions, sinceMs, ready, readFailed } = ports;
    const after = positions.indexes[shard] ?? NOT_BEGUN;
    let from: ReadFrom = 'now';
    if (after !== NOT_BEGUN) from = { after, coveredMs: positions.stamps[shard] ?? 0 };
    else if (sinceMs !== null) from = { sinceMs };
    const reader = readers.open(shard, { from, ready, failed: readFailed });
    return reader === null ? null : new LocalFeed(reader, ports);
  }

  private constructor(reader: ShardReader, ports: LocalFeedPorts) {
    this.#ports = ports;
    this.#reader = reader;
    this.#past = new Past(reader.shard, ports);
    this.shards = [reader.shard.id];
    this.#notePosition();
  }

  get shard(): Shard {
    return this.#reader.shard;
  }

  get reading(): boolean {
    return this.#reader.isReading || this.#past.isReading;
  }

  get behind(): boolean {
    return !this.ended && this.#reader.isBehind;
  }

  get ended(): boolean {
    return this.#next === null && (this.#isPastEnd || this.#reader.position >= this.#ports.until);
  }

  get caughtUp(): boolean {
    return this.peek() === null && !this.behind;
  }

  peek(): FeedItem | null {
    while (this.#next === null && !this.ended) {
      const reading = this.#past.isReading ? null : this.#reader.peek();
      if (reading === null) break;
      this.#isPastEnd = reading.kind === 'entry' && reading.entry.index > this.#ports.until;
      if (this.#isPastEnd) break;
      this.#next = reading.kind === 'gap' ? gapItem(reading.gap) : this.#itemOfEntry(reading.entry);
      if (this.#next === null) this.#reader.take();
    }
    this.#notePosition();
    return this.#next;
  }

  take(): void {
    if (this.#next === null) return;
    this.#next = null;
    if (this.#nextThrough === null) this.#reader.take();
    else this.#reader.jumpTo(this.#nextThrough);
    this.#nextThrough = null;
    this.#notePosition();
  }

  readMore(): void {
    if (this.reading || this.#next !== null || !this.behind) return;
    if (!this.#reader.prepareJump()) return this.#reader.readMore();
    const after = this.#reader.position;
    const through = Math.min(this.shard.appliedIndex, this.#ports.until);
    if (through <= after) return this.#ports.ready();
    this.#past.read({ after, through }, (rows) => (rows === null ? this.#reader.readMore() : this.#keep(rows)));
  }

  close(): void {
    this.#past.close();
    this.#reader.close();
  }

  #keep(rows: PastRows): void {
    this.#next = this.#itemOf(rows, rows.states);
    if (this.#next === null) this.#reader.jumpTo(rows.through);
    else this.#nextThrough = rows.through;
    this.#ports.ready();
  }

  #notePosition(): void {
    const { indexes, stamps } = this.#ports.positions;
    const { position, hasBegun, coveredMs, shard } = this.#reader;
    // A dashboard joins two streams at a cursor, so a stream must have everything after the positions that it gives.
    indexes[shard.id] = hasBegun ? position : NOT_BEGUN;
    stamps[shard.id] = Math.max(stamps[shard.id] ?? 0, coveredMs);
  }

  #itemOfEntry(entry: AppliedEntry): FeedItem | null {
    return this.#itemOf(this.#ports.selection.pick(entry, this.shard.hosts), [entry]);
  }

  /** Null if nothing was selected. */
  #itemOf({ pieces, bytes }: SelectedRows, states: readonly StateChanges[]): FeedItem | null {
    const events = this.#ports.events ? states.flatMap((changes) => this.#eventsOf(changes)) : [];
    if (pieces.length + events.length === 0) return null;
    return { pieces, events, bytes: bytes + EVENT_BYTES * events.length, gap: null, conflatedRows: 0 };
  }

  #eventsOf({ hosts, stampMs }: StateChanges): vedette.v1.IEvent[] {
    return hosts
      .filter(({ host, state, stateKept, isDropped }) => {
        const isNews = stateKept !== true && this.#states.get(host) !== state;
        if (isDropped === true) this.#states.delete(host);
        else if (isNews) this.#states.set(host, state);
        return isNews && this.#ports.selection.wantsHost(host);
      })
      .map(({ host, state }) => ({
        kind: 'host',
        subject: host,
        state,
        message: `${host} is ${state}`,
        atMs: stampMs,
      }));
  }
}

function gapItem(gap: Gap): FeedItem {
  return { pieces: [], events: [], bytes: EVENT_BYTES, gap, conflatedRows: 0 };
}
