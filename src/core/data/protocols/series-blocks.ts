// The series that other programs have sent lately, and the place of each in a block. A block is a list of series of one host, and becomes the
// schema of their records.
//
// Programs send the series of a host in parts that differ each time. A schema for each part would put all labels into the log again and again.
//
//   bytes of the labels ─▶ label cache ─▶ series ─▶ block and column
//   shape of a request ──▶ all its series (request-shape.ts)
//
// Invariants
//   1. A block only grows, and not after it has its schema. So a block and a column stay valid in a request that has paused, even if the
//      series has moved to another block or was forgotten.
//   2. The parts of a native histogram are in one block when they get a sample. So one record, and one entry of the log, has all of them.
//   3. Nothing here must agree between brokers, or survive a restart. The shards join the schemas of a series.
import { BoundedMap } from '../../base/bounded-map.ts';
import { cached } from '../../base/cached.ts';
import type { Schema, SeriesDefinition } from '../model/frame.ts';
import type { InternSchema } from '../model/frame-check.ts';
import type { HostId } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import { labelOf } from '../model/names.ts';
import { definitionOfPart, partOf } from '../histograms/parts.ts';
import { DefinitionMap, definitionHash } from '../series/definition-map.ts';
import { definitionHeapMax, DefinitionPool, type PooledDefinition } from '../series/definition-pool.ts';
import type { Work } from '../../base/work.ts';
import { hashOf, LabelCache } from './label-cache.ts';

export interface Block {
  readonly host: HostId;
  readonly members: KnownSeries[];
  /** The size of its definitions in the log. */
  bytes: number;
  schema: Schema | null;
}

export interface KnownSeries {
  /** Hosts with the same exporter have the same definitions, so they share them. */
  readonly shared: PooledDefinition;
  /** The label `job` if the metric is `up`; otherwise null. */
  readonly upOfJob: string | null;
  block: Block;
  column: number;
  /** The last round in which it was sent, or `FORGOTTEN`. A round is the time between two sweeps. */
  round: number;
}

interface HostBlocks {
  readonly id: HostId;
  /** A series keeps its first unit and kind until it is forgotten. */
  readonly series: DefinitionMap<KnownSeries>;
  readonly blocks: Set<Block>;
  /** The block that takes new series. */
  open: Block | null;
}

const { blockSeries, blockBytes, histogramPartsMax, blockIdleMs, sweepEveryMs, cacheBytesMax } = limits.protocols;
const IDLE_ROUNDS = Math.ceil(blockIdleMs / sweepEveryMs);
/** A series, and its places in a map and a block. */
const SERIES_BYTES = 120;
/** Small blocks are joined once a host has this many. Joining fewer would write their labels to the log too often. */
const SMALL_BLOCKS = 4;
/** Shapes take at most this share of the memory. */
const SHAPES_SHARE = 1 / 4;
const SEEN_SHAPES_MAX = 50_000;
const FORGOTTEN = Number.NEGATIVE_INFINITY;

/** The label of a part takes at most this much of its definition. */
const PART_BYTES = 48;
/** The parts of a histogram move together while they are no more than this, or than twice those of its new sample. */
const MOVED_PARTS = 256;

/** All parts of a histogram must fit into one record, and their definitions into one proposal. @param bytes those of its definition. */
export const partsMaxOf = (bytes: number): number =>
  Math.min(histogramPartsMax, Math.floor(limits.frames.seriesBytesMax / (bytes + PART_BYTES)));

const isSmall = ({ members, bytes }: Block): boolean => members.length < blockSeries / 16 && bytes < blockBytes / 16;

/** After this call, the block takes no more series. */
export function sealBlock(block: Block, intern: InternSchema): Schema {
  if (block.schema !== null) return block.schema;
  const schema = intern(block.members.map(({ shared }) => shared.definition));
  // With a pool of its own, the intake may have a second copy of a definition.
  block.members.forEach(({ shared }, column) => (shared.definition = schema.series[column] ?? shared.definition));
  return (block.schema = schema);
}

export class SeriesBlocks {
  readonly #labels: LabelCache<KnownSeries>;
  readonly #shapes: LabelCache<readonly KnownSeries[]>;
  /** The hashes of shapes that have come once. Many never come again. */
  readonly #seenShapes = new BoundedMap<number, true>(SEEN_SHAPES_MAX);
  readonly #seed: number;
  readonly #hosts = new Map<HostId, HostBlocks>();
  /** The parts of each series that has had native histograms, by their names. Some may be forgotten. */
  readonly #parts = new WeakMap<KnownSeries, Map<string, KnownSeries>>();
  readonly #definitions: DefinitionPool;
  readonly #bytesMax: number;
  #bytes = 0;
  #round = 0;

  /** @param seed a random number that senders do not know. @param definitions no other intake may use them. */
  constructor(seed: number, bytesMax: number = cacheBytesMax, definitions = new DefinitionPool()) {
    this.#definitions = definitions;
    this.#labels = new LabelCache(seed);
    this.#shapes = new LabelCache(seed);
    this.#seed = seed;
    this.#bytesMax = bytesMax;
  }

  /** The approximate memory. */
  get bytes(): number {
    return this.#bytes + this.definitionBytes + this.#labels.bytes + this.#shapeBytes;
  }

  /** The lists of series take about as much as their keys. */
  get #shapeBytes(): number {
    return 2 * this.#shapes.bytes;
  }

  /** The part of `bytes` that is shared with the shards of this broker, if they have the same series. */
  get definitionBytes(): number {
    const { bytes, count } = this.#definitions.held.intake;
    return definitionHeapMax(bytes, count);
  }

  get isFull(): boolean {
    return this.bytes >= this.#bytesMax;
  }

  findByLabels(view: DataView, from: number, to: number): KnownSeries | undefined {
    return this.#used(this.#labels.find(view, from, to, this.#round));
  }

  /** @param series one that `find` or `add` has just returned. */
  noteLabels(view: DataView, from: number, to: number, series: KnownSeries): void {
    if (!this.isFull) this.#labels.add(view, from, to, this.#round, series);
  }

  findByShape(shape: DataView): readonly KnownSeries[] | undefined {
    const all = this.#shapes.find(shape, 0, shape.byteLength, this.#round);
    for (const series of all ?? []) series.round = this.#round;
    return all;
  }

  /** Keeps a shape that has come before, or whose series are all new. @param all series that this cache has. */
  noteShape(shape: DataView, all: readonly KnownSeries[], areNew: boolean): void {
    if (this.isFull || this.#shapeBytes > SHAPES_SHARE * this.#bytesMax) return;
    const hash = hashOf(this.#seed, shape, 0, shape.byteLength);
    if (!areNew && !this.#seenShapes.delete(hash)) return void this.#seenShapes.set(hash, true);
    for (const series of all) series.round = this.#round;
    this.#shapes.add(shape, 0, shape.byteLength, this.#round, all.slice());
  }

  /** @param hash the `definitionHash`. */
  find(host: HostId, definition: SeriesDefinition, hash: number): KnownSeries | undefined {
    return this.#used(this.#hosts.get(host)?.series.get(definition, hash));
  }

  /** Adds a series that `find` does not know. */
  add(id: HostId, definition: SeriesDefinition, hash: number): KnownSeries {
    const host = cached(this.#hosts, id, newHost);
    const shared = this.#definitions.hold('intake', definition, hash);
    const block = blockWithRoom(host, 1, shared.bytes);
    const upOfJob =
      definition.metric === 'up' && partOf(definition) === undefined ? (labelOf(definition.labels, 'job') ?? '') : null;
    const series = { shared, upOfJob, block, column: 0, round: this.#round };
    place(series, block);
    host.series.add(series, hash);
    this.#bytes += SERIES_BYTES;
    return series;
  }

  /** The parts that the histograms of a series have had lately, by their names. */
  knownParts(whole: KnownSeries): ReadonlyMap<string, KnownSeries> | undefined {
    const parts = this.#parts.get(whole);
    parts?.forEach((part, name) => part.round === FORGOTTEN && parts.delete(name));
    return parts;
  }

  /** The series of these parts of a histogram, all in one block. Those that are new are added. */
  partsInOneBlock(whole: KnownSeries, names: readonly string[]): KnownSeries[] {
    const { host } = whole.block;
    const known = cached(this.#parts, whole, () => new Map<string, KnownSeries>());
    const parts = names.map((name) => {
      let part = known.get(name);
      if (part === undefined || part.round === FORGOTTEN) {
        const definition = definitionOfPart(whole.shared.definition, name);
        const hash = definitionHash(definition);
        known.set(name, (part = this.find(host, definition, hash) ?? this.add(host, definition, hash)));
      }
      part.round = this.#round;
      return part;
    });
    if (parts.every(({ block }) => block === parts[0]?.block)) return parts;
    // Its other parts move, too. Otherwise a histogram whose buckets come and go would move with each sample. But each move logs
    // their labels again, so small samples must not take thousands along.
    const all = [...(this.knownParts(whole)?.values() ?? [])];
    const movedMax = Math.min(partsMaxOf(whole.shared.bytes), Math.max(MOVED_PARTS, 2 * parts.length));
    const moved = all.length <= movedMax ? all : parts;
    const block = blockWithRoom(cached(this.#hosts, host, newHost), moved.length, bytesOf(moved));
    for (const part of moved) if (part.block !== block) place(part, block);
    return parts;
  }

  /** Forgets idle series, and forms small or mostly ended blocks anew. Call it every `sweepEveryMs`, and not while it runs. */
  *sweep(): Work<void> {
    const oldest = this.#round++ - IDLE_ROUNDS + 1;
    // Shapes and labels go first, so that none leads to a forgotten series.
    yield* this.#shapes.forgetBefore(oldest);
    yield* this.#labels.forgetBefore(oldest);
    for (const host of this.#hosts.values()) {
      const [ended, small]: [Block[], Block[]] = [[], []];
      for (const block of host.blocks) {
        let live = 0;
        for (const series of block.members) {
          if (series.block !== block) continue;
          if (series.round >= oldest) live++;
          else this.#forget(host, series);
        }
        if (2 * live < block.members.length) ended.push(block);
        else if (isSmall(block)) small.push(block);
        yield 10 * block.members.length;
      }
      yield* formAnew(host, small.length < SMALL_BLOCKS ? ended : [...ended, ...small], oldest);
      if (host.series.size === 0) this.#hosts.delete(host.id);
    }
  }

  #used(series: KnownSeries | undefined): KnownSeries | undefined {
    if (series !== undefined) series.round = this.#round;
    return series;
  }

  #forget(host: HostBlocks, series: KnownSeries): void {
    // An earlier sweep may have forgotten it.
    if (!host.series.delete(series, series.shared.hash)) return;
    series.round = FORGOTTEN;
    this.#bytes -= SERIES_BYTES;
    this.#definitions.release('intake', series.shared);
  }
}

const newHost = (id: HostId): HostBlocks => ({
  id,
  series: new DefinitionMap(({ shared }) => shared.definition),
  blocks: new Set(),
  open: null,
});

function* formAnew(host: HostBlocks, blocks: readonly Block[], oldest: number): Work<void> {
  host.open = null;
  for (const block of blocks) {
    host.blocks.delete(block);
    for (const series of block.members)
      if (series.block === block && series.round >= oldest) place(series, blockWithRoom(host, 1, series.shared.bytes));
    yield 5 * block.members.length;
  }
}

const bytesOf = (all: readonly KnownSeries[]): number => all.reduce((sum, { shared }) => sum + shared.bytes, 0);

function blockWithRoom(host: HostBlocks, series: number, bytes: number): Block {
  const { open } = host;
  if (open?.schema === null && open.members.length + series <= blockSeries && open.bytes + bytes <= blockBytes)
    return open;
  host.open = { host: host.id, members: [], bytes: 0, schema: null };
  host.blocks.add(host.open);
  return host.open;
}

function place(series: KnownSeries, block: Block): void {
  series.block = block;
  series.column = block.members.length;
  block.members.push(series);
  block.bytes += series.shared.bytes;
}
