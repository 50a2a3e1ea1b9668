// Reads single rows of blocks by their numbers, for the views in block-views.ts. DuckDB waits in a call, so these reads are synchronous.
//
//   a page    its position among the pages of all blocks
//   a chunk   page × PAGE_ROWS_MAX + its row in the page
//
// Invariant: memory holds the directories, and a limited cache of pages and unpacked chunks.
import { minuteOf } from '../../../../core/data/history/detail.ts';
import { labelsIn, type Page, type PagePlace, parsePage } from '../../../../core/data/blocks/block-index.ts';
import { Malformed } from '../../../../core/data/blocks/bytes.ts';
import {
  type BlockFile,
  checkPiece,
  type Chunk,
  type ChunkKind,
  damaged,
  MARKS,
  PAGE_ROWS_MAX,
  type Piece,
  PieceReader,
  ROLLUPS,
  SAMPLES,
  type Timeline,
} from '../../../../core/data/blocks/format.ts';
import { ROLLUP_COLUMNS, type Rollups } from '../../../../core/data/blocks/rollup-chunk.ts';
import { type LoadedChunks, Unpacker } from '../../../../core/data/blocks/unpacker.ts';
import { cached } from '../../../../core/base/cached.ts';
import { rollUp } from '../../../../core/data/history/rollup.ts';
import { firstAtLeast, joined } from '../../../../core/data/history/series-runs.ts';
import { limits } from '../../../../core/base/limits.ts';
import type { TimesAndValues } from '../../../../core/data/series/sorted-samples.ts';
import { MINUTE_MS } from '../../../../core/base/text/units.ts';
import { finish } from '../../../../core/base/work.ts';
import type { OpenBlock } from '../blocks/block-cache.ts';
import { Kept } from '../blocks/kept.ts';
import type { BlockPorts } from '../engine/write-block.ts';

export type Table = 'samples' | 'minutes';

export interface PageOfBlock {
  readonly block: BlockFile;
  readonly directory: OpenBlock;
  readonly place: PagePlace;
}

interface OpenPage extends PageOfBlock {
  readonly page: Page;
  /** For each table, the chunks by the numbers of their metric and host. */
  readonly chunks: Record<Table, Map<number, number[]>>;
  labels?: readonly string[];
}

const pageOf = (chunk: number): number => Math.floor(chunk / PAGE_ROWS_MAX);

/** All methods throw VedetteError DATA_LOSS if a block is damaged. */
export class BlockRows {
  readonly #ports: BlockPorts;
  readonly #places: readonly PageOfBlock[];
  readonly #pages = new Kept<OpenPage>(() => limits.history.indexBytes);
  readonly #unpacked = new Kept<readonly Float64Array[]>(() => limits.history.indexBytes);
  readonly #unpacker = new Unpacker();
  readonly #loaded: LoadedChunks = { has: () => true, open: (block, piece) => this.#reader(block, piece) };
  #last: { readonly number: number; readonly open: OpenPage } | undefined;

  constructor(ports: BlockPorts, places: readonly PageOfBlock[]) {
    this.#ports = ports;
    this.#places = places;
  }

  /** @param metric and `host` are numbers in the directory of the block. */
  chunksOf(table: Table, page: number, metric: number, host: number): readonly number[] {
    const { chunks, directory } = this.#open(page);
    return chunks[table].get(metric * directory.hosts.length + host) ?? [];
  }

  labelsOf(chunk: number): string {
    const open = this.#open(pageOf(chunk));
    open.labels ??= checked(open.block, () => labelsIn(open.page, this.#ports.tools)).split('\n');
    return open.labels[open.page.definitions[chunk % PAGE_ROWS_MAX] ?? 0] ?? '';
  }

  countOf(table: Table, number: number): number {
    const { kind, timeline } = this.#chunk(number);
    return table === 'minutes' && kind === SAMPLES ? (this.columnsOf(table, number)[0]?.length ?? 0) : timeline.count;
  }

  /** Times and values, or `ROLLUP_COLUMNS`. */
  columnsOf(table: Table, number: number): readonly Float64Array[] {
    const key = `${table} ${number}`;
    const known = this.#unpacked.get(key);
    if (known !== undefined) return known;
    const columns = this.#unpack(table, number);
    this.#unpacked.set(key, columns, columns.length * (200 + (columns[0]?.byteLength ?? 0)));
    return columns;
  }

  #unpack(table: Table, number: number): Float64Array[] {
    const chunk = this.#chunk(number);
    this.#unpacker.reuse();
    if (table === 'samples') {
      const { times, values } = finish(this.#unpacker.samples(this.#loaded, [chunk]));
      return [times, values.slice()];
    }
    const rollups: Rollups =
      chunk.kind === ROLLUPS
        ? finish(this.#unpacker.rollups(this.#loaded, [chunk], ROLLUP_COLUMNS))
        : rollUp(this.#wholeMinutes(number), MINUTE_MS);
    return ROLLUP_COLUMNS.map((field) => (chunk.kind === ROLLUPS ? rollups[field].slice() : rollups[field]));
  }

  /** The samples of the minutes that begin in a chunk. The next chunks of its series may have the rest of the last one. */
  #wholeMinutes(number: number): TimesAndValues {
    const before = this.#neighbour(number, -1);
    const fromMs =
      before === null ? Number.NEGATIVE_INFINITY : minuteOf(this.#chunk(before).timeline.lastMs) + MINUTE_MS;
    const beforeMs = minuteOf(this.#chunk(number).timeline.lastMs) + MINUTE_MS;
    const pieces: (readonly Float64Array[])[] = [];
    for (let at: number | null = number; at !== null; at = this.#neighbour(at, 1)) {
      if (this.#chunk(at).timeline.firstMs >= beforeMs) break;
      pieces.push(this.columnsOf('samples', at));
    }
    const times = joined(pieces.map((columns) => columns[0] as Float64Array));
    const values = joined(pieces.map((columns) => columns[1] as Float64Array));
    const from = firstAtLeast(times, fromMs);
    const to = firstAtLeast(times, beforeMs);
    return { times: times.subarray(from, to), values: values.subarray(from, to) };
  }

  /** The chunk before or after this one, if it has samples of the same series. */
  #neighbour(number: number, step: 1 | -1): number | null {
    const own = this.#open(pageOf(number));
    const ownRow = number % PAGE_ROWS_MAX;
    const isInPage = ownRow + step >= 0 && ownRow + step < own.page.kinds.length;
    const pageNumber = pageOf(number) + (isInPage ? 0 : step);
    if (this.#places[pageNumber]?.block !== own.block) return null;
    const { page } = this.#open(pageNumber);
    const row = isInPage ? ownRow + step : step === 1 ? 0 : page.kinds.length - 1;
    const other = pageNumber * PAGE_ROWS_MAX + row;
    const isSame =
      page.kinds[row] === SAMPLES &&
      page.hosts[row] === own.page.hosts[ownRow] &&
      metricAt(page, row) === metricAt(own.page, ownRow) &&
      this.labelsOf(other) === this.labelsOf(number);
    return isSame ? other : null;
  }

  #chunk(number: number): Chunk {
    const { block, page } = this.#open(pageOf(number));
    const row = number % PAGE_ROWS_MAX;
    const offset = page.offsets[row] ?? 0;
    const timeline = page.timelines[page.timelineNumbers[row] ?? 0] as Timeline;
    return {
      block,
      kind: page.kinds[row] as ChunkKind,
      offset,
      length: (page.offsets[row + 1] ?? 0) - offset,
      timeline,
    };
  }

  #open(number: number): OpenPage {
    if (this.#last?.number !== number)
      this.#last = { number, open: this.#pages.get(String(number)) ?? this.#readPage(number) };
    return this.#last.open;
  }

  #readPage(number: number): OpenPage {
    const { block, directory, place } = this.#places[number] as PageOfBlock;
    const page = checked(block, () => parsePage(this.#read(block, place), place, directory, this.#ports.tools));
    const open: OpenPage = { block, directory, place, page, chunks: { samples: new Map(), minutes: new Map() } };
    for (const [row, kind] of page.kinds.entries()) {
      const key = metricAt(page, row) * directory.hosts.length + (page.hosts[row] ?? 0);
      const add = (table: Table) => cached(open.chunks[table], key, () => []).push(number * PAGE_ROWS_MAX + row);
      if (kind === SAMPLES) add('samples');
      if (kind !== MARKS && block.isLasting) add('minutes');
    }
    // The labels take about ten times their packed size.
    this.#pages.set(String(number), open, 10 * place.length + 150 * page.kinds.length);
    return open;
  }

  #reader(block: BlockFile, piece: Piece): PieceReader {
    const bytes = this.#read(block, piece);
    checkPiece(bytes, 0, piece.length, this.#ports.tools.crc32c);
    return new PieceReader(bytes, 0, piece.length, this.#ports.tools.unpack);
  }

  #read({ path }: BlockFile, { offset, length }: Piece): Uint8Array {
    const file = this.#ports.disk.open(path, 'read');
    try {
      return file.readSync(offset, length);
    } finally {
      file.close();
    }
  }
}

const metricAt = (page: Page, row: number): number => page.metrics[page.definitions[row] ?? 0] ?? 0;

/** Names the block in the error if `read` finds it malformed. */
function checked<T>(block: BlockFile, read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw error instanceof Malformed ? damaged(block, `is damaged: ${error.message}`) : error;
  }
}
