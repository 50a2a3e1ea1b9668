// Reads one shard from its replica on this broker, and selects the requested rows of each entry.
import { NOT_BEGUN } from '../../../core/data/cluster/cursor.ts';
import type { AppliedEntry, HostState } from '../../../core/data/model/frame.ts';
import type { HostId, LogIndex, Millis, ShardId } from '../../../core/base/ids.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import type { Gap, ReadFrom, ShardReader } from '../../cluster/shard/shard-reader.ts';
import type { ShardReaders } from '../../cluster/shard/shard-readers.ts';
import type { Shard } from '../../cluster/shard/shard.ts';
import type { Feed, FeedItem, Positions } from './feed.ts';
import type { Selection } from './selection.ts';

/** The approximate size of an event. */
const EVENT_BYTES = 64;

export interface LocalFeedPorts {
  readonly readers: ShardReaders;
  readonly selection: Selection;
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
  #next: FeedItem | null = null;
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
    this.shards = [reader.shard.id];
    this.#notePosition();
  }

  get shard(): Shard {
    return this.#reader.shard;
  }

  get reading(): boolean {
    return this.#reader.isReading;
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
      const reading = this.#reader.peek();
      if (reading === null) break;
      this.#isPastEnd = reading.kind === 'entry' && reading.entry.index > this.#ports.until;
      if (this.#isPastEnd) break;
      this.#next = reading.kind === 'gap' ? gapItem(reading.gap) : this.#itemOf(reading.entry);
      if (this.#next === null) this.#reader.take();
    }
    this.#notePosition();
    return this.#next;
  }

  take(): void {
    if (this.#next === null) return;
    this.#next = null;
    this.#reader.take();
    this.#notePosition();
  }

  readMore(): void {
    this.#reader.readMore();
  }

  close(): void {
    this.#reader.close();
  }

  #notePosition(): void {
    const { indexes, stamps } = this.#ports.positions;
    const { position, hasBegun, coveredMs, shard } = this.#reader;
    // A dashboard joins two streams at a cursor, so a stream must have everything after the positions that it gives.
    indexes[shard.id] = hasBegun ? position : NOT_BEGUN;
    stamps[shard.id] = Math.max(stamps[shard.id] ?? 0, coveredMs);
  }

  /** Null if the entry has nothing that was selected. */
  #itemOf(entry: AppliedEntry): FeedItem | null {
    const { pieces, bytes } = this.#ports.selection.pick(entry, this.shard.hosts);
    const events = this.#ports.events ? this.#eventsOf(entry) : [];
    if (pieces.length + events.length === 0) return null;
    return { pieces, events, bytes: bytes + EVENT_BYTES * events.length, gap: null, conflatedRows: 0 };
  }

  #eventsOf({ hosts, stampMs }: AppliedEntry): vedette.v1.IEvent[] {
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
