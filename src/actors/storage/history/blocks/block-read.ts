// One read of blocks: finds the chunks of some series in their indexes, and loads them a few megabytes at a time.
//
//   directory ─ hosts and metrics ─▶ pages ─ labels and times ─▶ chunks ─▶ loaded and checked ─▶ core/data/blocks/unpacker.ts
//
// Invariant: a piece that fails is read once more, alone. If it fails again, it is left out, and the owner of the read hears of it.
import { labelsIn, type Page, type PagePlace } from '../../../../core/data/blocks/block-index.ts';
import { Malformed } from '../../../../core/data/blocks/bytes.ts';
import {
  type BlockFile,
  checkPiece,
  type Chunk,
  type ChunkKind,
  damaged,
  keptPart,
  type Piece,
  PieceReader,
  type Timeline,
} from '../../../../core/data/blocks/format.ts';
import type { StoredDefinition, StoredMetric } from '../../../../core/data/blocks/stored-definitions.ts';
import type { LoadedChunks } from '../../../../core/data/blocks/unpacker.ts';
import { cached } from '../../../../core/base/cached.ts';
import { hasCode, VedetteError } from '../../../../core/base/errors.ts';
import type { SeriesChunks } from '../../../../core/data/history/found-series.ts';
import { firstAtLeast, type RunDefinition } from '../../../../core/data/history/series-runs.ts';
import type { HostId, Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { keptFromMs } from '../../../../core/data/model/deletions.ts';
import { identityOf } from '../../../../core/data/prometheus/selector.ts';
import { NO_SAMPLES } from '../../../../core/data/series/sorted-samples.ts';
import { SLICE, type Work } from '../../../../core/base/work.ts';
import { type Pace, runPaced } from '../../../../streams/run-work.ts';
import { type BlockCache, type OpenBlock, rangesOf } from './block-cache.ts';

/** The tests are called for every block, so slow ones should remember their answers. */
export interface SeriesFilter {
  /** The time from which the samples of a host are wanted; undefined if none are. */
  sinceOf(host: HostId): Millis | undefined;
  /** Both inclusive. */
  readonly startMs: Millis;
  readonly endMs: Millis;
  metric(metric: StoredMetric): boolean | Work<boolean>;
  series(definition: RunDefinition): boolean | Work<boolean>;
  /** The labels of every wanted series have these texts in their JSON. Looking for them is quicker than parsing it. */
  readonly needles?: readonly string[];
}

/** Gets a row of a page: a chunk of a wanted series. */
export type VisitRow = (host: HostId, definition: StoredDefinition, page: Page, row: number) => void;

/** The pages that are parsed without a pause, in about two milliseconds. */
const PAGES_AT_ONCE = 16;
const NO_HOST = Number.POSITIVE_INFINITY;

/** Series by host and definition. */
export class SeriesTable {
  readonly all: SeriesChunks[] = [];
  readonly #byKey = new Map<string, Map<HostId, SeriesChunks>>();
  readonly #keyOf: (definition: RunDefinition) => string;

  /** @param keyOf is equal for the definitions of one series. */
  constructor(keyOf = ({ series }: RunDefinition) => identityOf(series)) {
    this.#keyOf = keyOf;
  }

  get(host: HostId, definition: RunDefinition): SeriesChunks | undefined {
    return this.#byKey.get(this.#keyOf(definition))?.get(host);
  }

  add(host: HostId, definition: RunDefinition): SeriesChunks {
    const byHost = cached(this.#byKey, this.#keyOf(definition), () => new Map());
    const known = byHost.get(host);
    if (known !== undefined) return known;
    const added = { host, definition, chunks: [], recent: NO_SAMPLES };
    byHost.set(host, added);
    this.all.push(added);
    return added;
  }
}

interface Damage {
  /** The last time of the samples that were left out. It is infinite if a part of the index is lost. */
  throughMs: Millis;
  /** The number of pieces that the disk could not read. */
  unreadable: number;
}

export class BlockRead {
  readonly cache: BlockCache;
  readonly pace: Pace;
  readonly #onDamage: (error: VedetteError, block: BlockFile) => void;
  readonly #damaged = new Map<BlockFile, Damage>();

  /** @param onDamage gets DATA_LOSS with the path as its field. If it throws, the read ends. */
  constructor(cache: BlockCache, pace: Pace, onDamage: (error: VedetteError, block: BlockFile) => void) {
    this.cache = cache;
    this.pace = pace;
    this.#onDamage = onDamage;
  }

  isDamaged(block: BlockFile): boolean {
    return this.#damaged.has(block);
  }

  /** The last time of what this read has left out of a block; -Infinity if it has found no damage. */
  lostThroughMs(block: BlockFile): Millis {
    return this.#damaged.get(block)?.throughMs ?? Number.NEGATIVE_INFINITY;
  }

  /** Returns null if the directory is damaged. */
  async directory(block: BlockFile): Promise<OpenBlock | null> {
    try {
      return await this.cache.directory(block, this.pace);
    } catch (error) {
      return this.#again(block, error, () => this.cache.directory(block, this.pace));
    }
  }

  /** Visits the chunks that have a time in the range, or times on both sides of it. It skips those that are deleted. */
  async scan(block: BlockFile, filter: SeriesFilter, visit: VisitRow): Promise<void> {
    const directory = await this.directory(block);
    if (directory === null) return;
    const sinces = directory.hosts.map((host) =>
      Math.max(filter.sinceOf(host) ?? NO_HOST, filter.startMs, keptFromMs(block, host)),
    );
    if (sinces.every((sinceMs) => sinceMs === NO_HOST)) return;
    const wanted = await runPaced(wantedMetrics(directory, filter), this.pace);
    const hasWanted = ({ firstMetric, lastMetric }: PagePlace) =>
      wanted.subarray(firstMetric, lastMetric + 1).includes(1);
    const places = directory.pages.filter(hasWanted);
    let chunksEnd = 0;
    const scan = { directory, filter, sinces, wanted, visit };
    try {
      for (let at = 0; at < places.length; at += PAGES_AT_ONCE)
        for (const page of await this.#pages(block, directory, places.slice(at, at + PAGES_AT_ONCE))) {
          // Otherwise a small file could claim any number of samples.
          if ((page.offsets[0] ?? 0) < chunksEnd) throw new Malformed('two pages have the same chunks');
          chunksEnd = page.offsets.at(-1) ?? 0;
          await runPaced(scanPage(this.cache, page, scan), this.pace);
        }
    } catch (error) {
      this.#failed(block, error);
    }
  }

  async #pages(block: BlockFile, directory: OpenBlock, places: readonly PagePlace[]): Promise<Page[]> {
    try {
      return await this.cache.pages(block, directory, places, this.pace);
    } catch (error) {
      const pages: Page[] = [];
      for (const place of places) {
        const alone = await this.#again(block, error, () => this.cache.pages(block, directory, [place], this.pace));
        pages.push(...(alone ?? []));
      }
      return pages;
    }
  }

  /** Adds the wanted series to the table. It stops after a block with which they are more than `seriesMax`. */
  async find(
    blocks: readonly BlockFile[],
    filter: SeriesFilter,
    table = new SeriesTable(),
    seriesMax = Number.POSITIVE_INFINITY,
  ): Promise<SeriesTable> {
    for (const block of blocks) {
      if (table.all.length > seriesMax) break;
      await this.scan(block, filter, (host, definition, page, row) => {
        const series = table.add(host, definition);
        const timeline = page.timelines[page.timelineNumbers[row] ?? 0] as Timeline;
        const offset = page.offsets[row] ?? 0;
        if (timeline.lastMs >= (series.chunks.at(-1)?.timeline.lastMs ?? 0)) series.definition = definition;
        const length = (page.offsets[row + 1] ?? 0) - offset;
        series.chunks.push(keptPart({ block, kind: page.kinds[row] as ChunkKind, offset, length, timeline }, host));
      });
    }
    return table;
  }

  /** Gives the items in order, some at a time, with their chunks. */
  async *load<Item extends { readonly chunks: readonly Chunk[] }>(
    items: readonly Item[],
  ): AsyncIterable<readonly [readonly Item[], LoadedChunks]> {
    for (let from = 0, to = 0; from < items.length; from = to) {
      const byBlock = new Map<BlockFile, Map<number, Chunk | Timeline>>();
      for (let bytes = 0; to < items.length && bytes < limits.history.loadBytes; to++)
        for (const chunk of items[to]?.chunks ?? []) {
          const pieces = cached(byBlock, chunk.block, () => new Map()).set(chunk.offset, chunk);
          const { timeline } = chunk;
          // Small chunks count for more, because each takes time.
          bytes += 200 + chunk.length + (pieces.has(timeline.offset) ? 0 : timeline.length);
          if (timeline.length > 0) pieces.set(timeline.offset, timeline);
        }
      const loaded = new Loaded(this.cache);
      await Promise.all(Array.from(byBlock, ([block, pieces]) => this.#loadFrom(block, [...pieces.values()], loaded)));
      yield [items.slice(from, to), loaded];
    }
  }

  async #loadFrom(block: BlockFile, pieces: (Chunk | Timeline)[], loaded: Loaded): Promise<void> {
    const starts: number[] = [];
    const contents: Uint8Array[] = [];
    let next = 0;
    for (const range of rangesOf(pieces.sort((a, b) => a.offset - b.offset))) {
      const from = next;
      while ((pieces[next]?.offset ?? Number.POSITIVE_INFINITY) < range.offset + range.length) next++;
      const own = pieces.slice(from, next);
      try {
        const bytes = await this.#checked(block, range, own);
        // The chunks of one host among many lie far apart. What is between them must not stay in memory.
        const isMostlyGaps = range.length > 4 * own.reduce((sum, { length }) => sum + length, 0);
        for (const { offset, length } of isMostlyGaps ? own : [range]) {
          starts.push(offset);
          contents.push(isMostlyGaps ? bytes.slice(offset - range.offset, offset - range.offset + length) : bytes);
        }
      } catch (error) {
        for (const piece of own) {
          const { lastMs } = 'timeline' in piece ? piece.timeline : piece;
          const bytes = await this.#again(block, error, () => this.#checked(block, piece, [piece]), lastMs);
          if (bytes === null) cached(loaded.lost, block, () => new Set()).add(piece.offset);
          else {
            starts.push(piece.offset);
            contents.push(bytes);
          }
        }
      }
      await this.pace(20 * own.length + range.length / 16);
    }
    loaded.files.set(block, { starts: Float64Array.from(starts), contents });
  }

  async #checked(block: BlockFile, range: Piece, pieces: readonly Piece[]): Promise<Uint8Array> {
    const [bytes = new Uint8Array(0)] = await this.cache.read(block, [range], this.pace);
    for (const { offset, length } of pieces) checkPiece(bytes, offset - range.offset, length, this.cache.tools.crc32c);
    return bytes;
  }

  /** The second attempt at a piece. @param cause ended the first one. @param lastMs the time of its last sample. */
  async #again<T>(block: BlockFile, cause: unknown, read: () => T | Promise<T>, lastMs?: Millis): Promise<T | null> {
    const isHopeless = (this.#damaged.get(block)?.unreadable ?? 0) >= limits.history.unreadablePiecesMax;
    if (isHopeless || !isDamage(cause)) return this.#failed(block, cause, lastMs);
    try {
      return await read();
    } catch (error) {
      return this.#failed(block, error, lastMs);
    }
  }

  #failed(block: BlockFile, cause: unknown, lastMs = Number.POSITIVE_INFINITY): null {
    if (!isDamage(cause)) throw cause;
    const damage = cached(this.#damaged, block, () => ({ throughMs: lastMs, unreadable: 0 }));
    damage.throughMs = Math.max(damage.throughMs, lastMs);
    if (cause instanceof VedetteError) damage.unreadable++;
    this.#onDamage(cause instanceof VedetteError ? cause : damaged(block, `is damaged: ${cause.message}`), block);
    return null;
  }
}

const isDamage = (error: unknown): error is Error => error instanceof Malformed || hasCode(error, 'DATA_LOSS');

class Loaded implements LoadedChunks {
  readonly files = new Map<BlockFile, { readonly starts: Float64Array; readonly contents: readonly Uint8Array[] }>();
  /** The offsets of the damaged pieces. */
  readonly lost = new Map<BlockFile, Set<number>>();
  readonly #cache: BlockCache;

  constructor(cache: BlockCache) {
    this.#cache = cache;
  }

  has({ block, offset, timeline }: Chunk): boolean {
    const lost = this.lost.get(block);
    return lost === undefined || !(lost.has(offset) || (timeline.length > 0 && lost.has(timeline.offset)));
  }

  open(block: BlockFile, { offset, length }: Piece): PieceReader {
    const file = this.files.get(block);
    const number = file === undefined ? -1 : firstAtLeast(file.starts, offset + 1) - 1;
    const bytes = file?.contents[number];
    if (bytes === undefined || length === 0) throw new Malformed('a piece is missing');
    return new PieceReader(bytes, offset - (file?.starts[number] ?? 0), length, this.#cache.tools.unpack);
  }
}

function* wantedMetrics({ metrics }: OpenBlock, filter: SeriesFilter): Work<Uint8Array> {
  const wanted = new Uint8Array(metrics.length);
  for (let at = 0; at < metrics.length; at++) {
    const answer = filter.metric(metrics[at] as StoredMetric);
    if (typeof answer === 'boolean' ? answer : yield* answer) wanted[at] = 1;
    if (at % 1024 === 1023) yield SLICE;
  }
  yield 200 + 2 * (metrics.length % 1024);
  return wanted;
}

interface Scan {
  readonly directory: OpenBlock;
  readonly filter: SeriesFilter;
  /** By the numbers of hosts and metrics. */
  readonly sinces: readonly Millis[];
  readonly wanted: Uint8Array;
  readonly visit: VisitRow;
}

function* scanPage(cache: BlockCache, page: Page, { directory, filter, sinces, wanted, visit }: Scan): Work<void> {
  const { needles = [], endMs } = filter;
  const definitions = cache.definitions.ofPage(page, directory.metrics);
  const hasNeedles = (text: string) => needles.every((needle) => text.includes(needle));
  /** For each definition: 0 until it is tested, then 1 if it is wanted, and otherwise 2. */
  const answers = new Uint8Array(definitions.length);
  let lines: readonly string[] | undefined;
  let units = 0;
  for (let row = 0; row < page.kinds.length; row++) {
    const number = page.definitions[row] ?? 0;
    const metric = page.metrics[number] ?? 0;
    if (wanted[metric] === 0 || answers[number] === 2) continue;
    const host = page.hosts[row] ?? 0;
    const { firstMs, lastMs } = page.timelines[page.timelineNumbers[row] ?? 0] as Timeline;
    if (lastMs < (sinces[host] ?? NO_HOST) || firstMs > endMs) continue;
    if (definitions[number] === undefined) {
      if (lines === undefined) {
        const text = labelsIn(page, cache.tools);
        units += text.length / 2;
        if (!hasNeedles(text)) break;
        lines = text.split('\n', definitions.length);
      }
      definitions[number] = cache.definitions.definition(
        directory.metrics[metric] as StoredMetric,
        lines[number] ?? '',
      );
      units += 300;
    }
    const definition = definitions[number];
    if (answers[number] === 0) {
      const answer = hasNeedles(definition.labels) && filter.series(definition);
      answers[number] = (typeof answer === 'boolean' ? answer : yield* answer) ? 1 : 2;
    }
    if (answers[number] === 1) visit(directory.hosts[host] as HostId, definition, page, row);
    units += 20;
  }
  yield 100 + page.kinds.length + units;
}
