// Reads the pages and chunks of blocks by their numbers, for SQL and the export. DuckDB waits in a call, so these reads are synchronous.
//
//   a page    its position among the pages of all blocks
//   a chunk   page × PAGE_ROWS_MAX + its row in the page
//
// Invariant: memory holds the directories, and a limited cache of pages.
import { labelsIn, type Page, type PagePlace, parsePage } from '../../../../core/data/blocks/block-index.ts';
import { Malformed } from '../../../../core/data/blocks/bytes.ts';
import {
  type BlockFile,
  checkPiece,
  type Chunk,
  type ChunkKind,
  damaged,
  keptPart,
  PAGE_ROWS_MAX,
  type Piece,
  PieceReader,
  type Timeline,
} from '../../../../core/data/blocks/format.ts';
import type { StoredMetric } from '../../../../core/data/blocks/stored-definitions.ts';
import type { LoadedChunks } from '../../../../core/data/blocks/unpacker.ts';
import { definitionOf } from '../../../../core/data/history/definitions.ts';
import type { RunDefinition } from '../../../../core/data/history/series-runs.ts';
import type { HostId } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { strictRead } from '../blocks/all-series.ts';
import { BlockCache, type OpenBlock } from '../blocks/block-cache.ts';
import { Kept } from '../blocks/kept.ts';
import type { TimedBlock } from '../blocks/shard-blocks.ts';
import type { BlockPorts } from '../engine/write-block.ts';

export interface PagedBlock {
  readonly block: TimedBlock;
  readonly directory: OpenBlock;
  /** The number of its first page. */
  readonly firstPage: number;
}

interface PageOfBlock extends PagedBlock {
  readonly place: PagePlace;
}

export interface OpenPage extends PageOfBlock {
  readonly page: Page;
  labels?: readonly string[];
}

/** The series of a chunk. Its definition needs the labels, so it is made only on demand. */
export interface SeriesName {
  readonly host: HostId;
  readonly metric: string;
  definition(): RunDefinition;
}

export const pageOf = (chunk: number): number => Math.floor(chunk / PAGE_ROWS_MAX);

export const metricAt = (page: Page, row: number): number => page.metrics[page.definitions[row] ?? 0] ?? 0;

/** @param blocks for each shard as in `ShardBlocks`. @throws VedetteError DATA_LOSS */
export async function openPages(ports: BlockPorts, blocks: readonly TimedBlock[]): Promise<BlockPages> {
  const read = strictRead(new BlockCache(ports.disk, ports.tools));
  const paged: PagedBlock[] = [];
  let firstPage = 0;
  for (const block of blocks) {
    const directory = (await read.directory(block)) as OpenBlock;
    paged.push({ block, directory, firstPage });
    firstPage += directory.pages.length;
  }
  return new BlockPages(ports, paged);
}

/** All methods throw VedetteError DATA_LOSS if a block is damaged. */
export class BlockPages {
  readonly blocks: readonly PagedBlock[];
  readonly places: readonly PageOfBlock[];
  readonly loaded: LoadedChunks = { has: () => true, open: (block, piece) => this.#reader(block, piece) };
  readonly #ports: BlockPorts;
  readonly #pages = new Kept<OpenPage>(() => limits.history.indexBytes);
  #last: { readonly number: number; readonly open: OpenPage } | undefined;

  constructor(ports: BlockPorts, blocks: readonly PagedBlock[]) {
    this.#ports = ports;
    this.blocks = blocks;
    this.places = blocks.flatMap((paged) => paged.directory.pages.map((place) => ({ ...paged, place })));
  }

  labelsOf(chunk: number): string {
    const open = this.open(pageOf(chunk));
    open.labels ??= checked(open.block, () => labelsIn(open.page, this.#ports.tools)).split('\n');
    return open.labels[open.page.definitions[chunk % PAGE_ROWS_MAX] ?? 0] ?? '';
  }

  nameOf(chunk: number): SeriesName {
    const { page, directory } = this.open(pageOf(chunk));
    const row = chunk % PAGE_ROWS_MAX;
    const { metric, unit, kind } = directory.metrics[metricAt(page, row)] as StoredMetric;
    const host = directory.hosts[page.hosts[row] ?? 0] as HostId;
    return { host, metric, definition: () => definitionOf(metric, this.labelsOf(chunk), unit, kind) };
  }

  chunk(number: number): Chunk {
    const { block, page, directory } = this.open(pageOf(number));
    const row = number % PAGE_ROWS_MAX;
    const offset = page.offsets[row] ?? 0;
    const timeline = page.timelines[page.timelineNumbers[row] ?? 0] as Timeline;
    const length = (page.offsets[row + 1] ?? 0) - offset;
    const host = directory.hosts[page.hosts[row] ?? 0] as HostId;
    return keptPart({ block, kind: page.kinds[row] as ChunkKind, offset, length, timeline }, host);
  }

  open(number: number): OpenPage {
    if (this.#last?.number !== number)
      this.#last = { number, open: this.#pages.get(String(number)) ?? this.#readPage(number) };
    return this.#last.open;
  }

  #readPage(number: number): OpenPage {
    const found = this.places[number] as PageOfBlock;
    const { block, directory, place } = found;
    const page = checked(block, () => parsePage(this.#read(block, place), place, directory, this.#ports.tools));
    const open = { ...found, page };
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

/** Names the block in the error if `read` finds it malformed. */
function checked<T>(block: BlockFile, read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw error instanceof Malformed ? damaged(block, `is damaged: ${error.message}`) : error;
  }
}
