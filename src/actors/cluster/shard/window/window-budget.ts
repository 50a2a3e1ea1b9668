// The memory of all hot windows of a broker. Chunks are allocated in slabs of shared memory, which worker threads read in place.
// core/data/compute/slab.ts has their layout: the header of a chunk names its host and its schema by numbers.
//
//   new chunk ─▶ slabs of plain chunks ──by age, or at the limit──▶ slabs of packed chunks ──by age, or at the limit──▶ evicted
//                         └──────────────────if it is hours old───────────────────────────────────────────────────────────▲
//
// Invariants
//   1. Chunks are packed and evicted in the order of their allocation, whichever shard they belong to. So packed chunks are older than plain
//      ones, and slabs become empty in the order in which they were filled. Dropping a host or a whole window leaves holes; if these add
//      up, older chunks leave early.
//   2. Rows that a query may be reading are not overwritten. Slabs, and the numbers of hosts and schemas, are reused only when every query
//      that started before they were freed has ended.
import { packedLengthMax } from '../../../../core/data/compute/packed-chunk.ts';
import { CHUNK_ROWS, chunkLength } from '../../../../core/data/compute/slab.ts';
import type { Schema } from '../../../../core/data/model/frame.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { HOUR_MS, MINUTE_MS } from '../../../../core/base/text/units.ts';
import type { Work } from '../../../../core/base/work.ts';
import { Chunk, type ChunkOwner, SlabInUse } from './chunk.ts';
import { SchemaIndex } from './schema-index.ts';
import { type ActiveReads, createActiveReads } from '../active-reads.ts';

const SLAB_BYTES = 4 * 1024 * 1024;
/** The number of empty slabs to keep for reuse. */
const SPARE_SLABS = 2;
/** The number of slabs allowed beyond the limit, for the slabs being filled, those being emptied, and unused space at the ends of slabs. */
const SLACK_SLABS = 4;
/** At the limit, older rows are evicted and not packed: few queries ask for them. */
const PACKED_SPAN_MS = 2 * HOUR_MS;
/** This share of the limit stays plain, for the newest rows. Hosts that report rarely need it to fill their chunks. */
const PLAIN_SHARE = 1 / 4;
/** A chunk with few rows is packed only after this time, because they pack badly. */
const FILL_MS = MINUTE_MS;
/** It need not wait while recent chunks had this many rows on average. A host that falls silent leaves a chunk that never fills. */
const USUAL_ROWS_MIN = 12;
const NEWEST_WEIGHT = 0.01;
/** The plain bytes that are packed for one new chunk, in a few milliseconds. If the limit has shrunk by more, chunks are evicted. */
const PACK_BYTES_MAX = 1024 * 1024;
/** The units of work for evicting a chunk. Packing one takes a unit for each of its values. */
const EVICT_UNITS = 200;

/**
 * The heap that a schema takes for each of its series, whose definitions it shares with other schemas. In `bench agents`, the heap grows by
 * about 4 KB for each new schema of 185 series.
 */
const schemaBytesOf = ({ series }: Schema): number => 24 * series.length;

/** The shared memory that one query reads. */
export interface WindowMemory {
  /** Slabs with rows in the requested range, oldest first. */
  readonly slabs: readonly SharedArrayBuffer[];
  /** For each slab, the first header to read and the end of the headers. */
  readonly headers: Int32Array;
  /** The number of series in each schema, by its number. Only the entries of the schemas in these slabs stay as they are. */
  readonly widths: readonly number[];
  /** Ends the read. */
  readonly release: () => void;
}

export interface WindowBudget {
  /** In bytes. */
  readonly used: number;
  /** Allocates a chunk. Packs or evicts older ones if necessary. @param time that of its first row. */
  begin(owner: ChunkOwner, schema: Schema, time: Millis): Chunk;
  /** Evicts the oldest chunks, up to the first one that has a row at or after this time. */
  evictBefore(time: Millis): Work<void>;
  /** Packs the oldest plain chunks, up to the first one that begins in this range. */
  packOutside(startMs: Millis, endMs: Millis): Work<void>;
  /** Frees all chunks of these hosts, and their numbers. */
  drop(hosts: Iterable<{ readonly number: number; readonly chunks: readonly Chunk[] }>): void;
  /** An index for a window. Its memory counts toward the limit until it is closed. */
  createIndex(): SchemaIndex;
  /** Allocates a host number. */
  allocateNumber(): number;
  /** All host numbers are below this number. */
  readonly numbers: number;
  read(startMs: Millis, endMs: Millis): WindowMemory;
}

interface KnownSchema {
  readonly schema: Schema;
  readonly number: number;
  chunks: number;
}

/** The schemas that chunks use, with their numbers. */
class ChunkSchemas {
  readonly widths: number[] = [];
  /** With the indexes of the windows. */
  bytes = 0;
  readonly #byHash = new Map<string, KnownSchema>();
  readonly #freeNumbers: number[] = [];

  use(schema: Schema): KnownSchema {
    let known = this.#byHash.get(schema.hash);
    if (known === undefined) {
      known = { schema, number: this.#freeNumbers.pop() ?? this.widths.length, chunks: 0 };
      this.widths[known.number] = schema.series.length;
      this.#byHash.set(schema.hash, known);
      this.bytes += schemaBytesOf(schema);
    }
    known.chunks++;
    return known;
  }

  release(schema: Schema): void {
    const known = this.#byHash.get(schema.hash);
    if (known === undefined || --known.chunks > 0) return;
    this.#byHash.delete(schema.hash);
    this.#freeNumbers.push(known.number);
    this.bytes -= schemaBytesOf(schema);
  }
}

/** A chunk counts as full once its host has begun another one, as after a change of its series. It seldom gets more rows then. */
const filledRows = (chunk: Chunk): number => (chunk === chunk.owner.chunks.at(-1) ? chunk.rows : CHUNK_ROWS);

/** The plain or the packed chunks. */
class Tier {
  /** Slabs with live chunks, in the order in which they were started. */
  readonly slabs = new Set<SlabInUse>();
  newest: SlabInUse | null = null;
  bytes = 0;
  /** The mean `filledRows` of the chunks that have lately left. */
  usualRows: number = CHUNK_ROWS;
  /** The slots before `#head` are empty. */
  #oldestFirst: (Chunk | undefined)[] = [];
  #head = 0;

  get oldest(): Chunk | undefined {
    return this.#oldestFirst[this.#head];
  }

  push(chunk: Chunk): void {
    this.#oldestFirst.push(chunk);
    this.bytes += chunk.bytes;
  }

  /** Hides the oldest chunk from later reads. */
  shift(chunk: Chunk): void {
    this.usualRows += NEWEST_WEIGHT * (filledRows(chunk) - this.usualRows);
    chunk.slab.head = chunk.header + 1;
    // The reference would keep the slab from being collected.
    this.#oldestFirst[this.#head++] = undefined;
    if (this.#head <= 4096) return;
    this.#oldestFirst.splice(0, this.#head);
    this.#head = 0;
  }

  removeFreed(): void {
    this.#oldestFirst = this.#oldestFirst.filter((chunk) => chunk?.isFreed === false);
    this.#head = 0;
  }
}

const packsWell = (chunk: Chunk, { usualRows }: Tier, time: Millis): boolean =>
  Math.max(filledRows(chunk), usualRows) >= USUAL_ROWS_MIN || Math.abs(time - chunk.time(0)) > FILL_MS;

/** Allocates the slabs of both tiers, and reuses empty ones. */
function createSlabs(slabSize: number, activeReads: ActiveReads) {
  let slabBytes = 0;
  const spare: SlabInUse[] = [];

  function slabFor(tier: Tier, length: number): SlabInUse {
    if (tier.newest?.hasRoom(length)) return tier.newest;
    const bytes = Math.max(slabSize, 8 * (length + 8));
    const slab = (bytes === slabSize ? spare.pop() : undefined) ?? new SlabInUse(new SharedArrayBuffer(bytes));
    tier.slabs.add(slab);
    slabBytes += slab.memory.byteLength;
    tier.newest = slab;
    return slab;
  }

  function leaveSlab(tier: Tier, { slab, bytes }: Pick<Chunk, 'slab' | 'bytes'>): void {
    tier.bytes -= bytes;
    if (--slab.chunks > 0) return;
    tier.slabs.delete(slab);
    slabBytes -= slab.memory.byteLength;
    if (tier.newest === slab) tier.newest = null;
    activeReads.afterCurrentReads(() => {
      slab.clear();
      if (spare.length < SPARE_SLABS && slab.memory.byteLength === slabSize) spare.push(slab);
    });
  }

  return { slabFor, leaveSlab, slabBytes: () => slabBytes };
}

/** @param limit returns the limit in bytes. If the limit shrinks, chunks are evicted as new rows arrive. */
export function createWindowBudget(limit: () => number, slabSize = SLAB_BYTES): WindowBudget {
  const activeReads = createActiveReads();
  const [plain, packed] = [new Tier(), new Tier()];
  const { slabFor, leaveSlab, slabBytes } = createSlabs(slabSize, activeReads);
  const schemas = new ChunkSchemas();
  const freeNumbers: number[] = [];
  let numbers = 0;

  const tierOf = (chunk: Chunk): Tier => (chunk.isPacked ? packed : plain);

  function free(chunk: Chunk): void {
    chunk.isFreed = true;
    if (chunk.captures > 0) chunk.keepCopy();
    const { owner, schema, schemaNumber } = chunk;
    activeReads.afterCurrentReads(() => {
      owner.index.release(schemaNumber);
      schemas.release(schema);
    });
    leaveSlab(tierOf(chunk), chunk);
  }

  function pack(chunk: Chunk): void {
    const { slab, bytes } = chunk;
    plain.shift(chunk);
    chunk.packInto(slabFor(packed, packedLengthMax(chunk.schema.series.length)));
    packed.push(chunk);
    leaveSlab(plain, { slab, bytes });
    chunk.owner.resized(chunk.bytes - bytes);
  }

  function evict(oldest: Chunk): void {
    tierOf(oldest).shift(oldest);
    free(oldest);
    oldest.owner.oldestEvicted();
  }

  /** A smaller limit cannot spare the slabs that packed chunks need. */
  const mayPack = (): boolean => limit() > SLACK_SLABS * slabSize;

  /** The newest chunk always stays, however small the limit. */
  function makeRoom(newest: Chunk, time: Millis): void {
    const limitBytes = limit();
    let toPack = mayPack() ? PACK_BYTES_MAX : 0;
    while (
      plain.bytes + packed.bytes + schemas.bytes > limitBytes ||
      slabBytes() > limitBytes + SLACK_SLABS * slabSize
    ) {
      const next = plain.oldest ?? newest;
      const oldest = packed.oldest ?? next;
      if (oldest === newest) return;
      const isRecent = time - oldest.lastTime() <= PACKED_SPAN_MS;
      const isComplete = next !== newest && packsWell(next, plain, time);
      if (toPack > 0 && isRecent && isComplete && plain.bytes > PLAIN_SHARE * limitBytes) {
        toPack -= next.bytes;
        pack(next);
      } else evict(oldest);
    }
  }

  return {
    get used() {
      return plain.bytes + packed.bytes;
    },
    get numbers() {
      return numbers;
    },
    createIndex: () => new SchemaIndex((bytes) => (schemas.bytes += bytes)),
    allocateNumber: () => freeNumbers.pop() ?? numbers++,
    begin(owner, schema, time) {
      const entry = schemas.use(schema);
      owner.index.hold(entry.schema, entry.number);
      // The caller may have another copy of the schema. Chunks share the one that counts against the limit.
      const chunk = new Chunk(owner, entry.schema, entry.number, slabFor(plain, chunkLength(schema.series.length)));
      plain.push(chunk);
      makeRoom(chunk, time);
      return chunk;
    },
    *evictBefore(time) {
      for (let chunk; (chunk = packed.oldest ?? plain.oldest) !== undefined && chunk.lastTime() < time; ) {
        evict(chunk);
        yield EVICT_UNITS;
      }
    },
    *packOutside(startMs, endMs) {
      for (let chunk; (chunk = plain.oldest) !== undefined && mayPack(); ) {
        if (chunk.time(0) >= startMs && chunk.time(0) <= endMs) return;
        const { bytes } = chunk;
        pack(chunk);
        yield bytes / 8;
      }
    },
    drop(hosts) {
      const dropped = [...hosts];
      for (const { chunks } of dropped) for (const chunk of chunks) free(chunk);
      plain.removeFreed();
      packed.removeFreed();
      activeReads.afterCurrentReads(() => {
        for (const { number, chunks } of dropped) {
          for (const { slab, header } of chunks) slab.abandon(header);
          freeNumbers.push(number);
        }
      });
    },
    read(startMs, endMs) {
      const found = [...packed.slabs, ...plain.slabs].filter(({ from, to }) => from <= endMs && to >= startMs);
      return {
        slabs: found.map(({ memory }) => memory),
        headers: Int32Array.from(found.flatMap(({ head: first, headers }) => [first, headers])),
        widths: schemas.widths,
        release: activeReads.begin(),
      };
    },
  };
}
