// Reads pieces of blocks from the disk, and keeps their indexes. Samples are not kept: the page cache has them, and unpacking is quick.
//
// A key begins with the path of its file. The path has the checksum, and so names the contents: nothing that is kept can become wrong. What
// belongs to a merged or removed file is not asked for again, and leaves first.
import {
  type Directory,
  directoryPlace,
  type Page,
  type PagePlace,
  parseDirectory,
  parsePage,
} from '../../../../core/data/blocks/block-index.ts';
import {
  type BlockFile,
  type BlockTools,
  checkPiece,
  damaged,
  type Piece,
} from '../../../../core/data/blocks/format.ts';
import { StoredDefinitions, type StoredMetric } from '../../../../core/data/blocks/stored-definitions.ts';
import { describeError } from '../../../../core/base/errors.ts';
import { limits } from '../../../../core/base/limits.ts';
import { mapped } from '../../../../core/base/work.ts';
import { createQueryQueue } from '../../../../streams/concurrency.ts';
import { type Pace, runPaced } from '../../../../streams/run-work.ts';
import type { Disk, DiskFile } from '../../../base/stores/disk/disk.ts';
import { Kept } from './kept.ts';

export interface OpenBlock extends Directory<StoredMetric> {
  /** The bytes from `pagesAt` on, if they were read with the directory. A small block then needs no further read for its index. */
  readonly pageBytes: Uint8Array | null;
}

/** Most directories fit into the first read. */
const TAIL_BYTES = 8192;
/** Pieces that are closer than this are read together. A read costs as much as copying this much does. */
const GAP_BYTES = 32 * 1024;

/** A longer read leaves the event loop even if its bytes are in the page cache. Copying this much takes about 0.1 ms. */
const AT_ONCE_BYTES = 512 * 1024;
/** The units of work for a read, and for parsing an index in it. */
const READ_UNITS = 3_000;

/** Joins neighbouring pieces. @param pieces ascending by their offsets. */
export function rangesOf(pieces: readonly Piece[]): Piece[] {
  const ranges: { offset: number; length: number }[] = [];
  for (const { offset, length } of pieces) {
    const last = ranges.at(-1);
    const isNear = last !== undefined && offset <= last.offset + last.length + GAP_BYTES;
    if (isNear && last.length < limits.history.loadBytes)
      last.length = Math.max(last.length, offset + length - last.offset);
    else ranges.push({ offset, length });
  }
  return ranges;
}

/** The methods throw `Malformed`, or VedetteError DATA_LOSS, if a file is damaged or lost. */
export class BlockCache {
  readonly tools: BlockTools;
  readonly definitions = new StoredDefinitions(() => limits.history.definitionBytes);
  /** The names or values of labels that a list has found in whole blocks (list-series.ts). */
  readonly texts = new Kept<readonly string[]>(() => limits.history.indexBytes / 8);
  readonly #directories = new Kept<OpenBlock>(() => limits.history.indexBytes / 4);
  readonly #pages = new Kept<Page>(() => (5 * limits.history.indexBytes) / 8);
  readonly #disk: Disk;
  readonly #inTurn = createQueryQueue({ atOnce: limits.history.readsAtOnce, waitingMax: Number.POSITIVE_INFINITY });

  constructor(disk: Disk, tools: BlockTools) {
    this.#disk = disk;
    this.tools = tools;
  }

  /** Returns the bytes of each range. */
  read(block: BlockFile, ranges: readonly Piece[], pace: Pace): Promise<Uint8Array[]> {
    return this.#inTurn(async () => {
      const file = this.#open(block);
      try {
        const all: Uint8Array[] = [];
        for (const range of ranges) {
          const cached = range.length > AT_ONCE_BYTES ? null : file.readCached?.(range.offset, range.length);
          all.push(cached ?? (await readRange(block, file, range)));
          await pace(READ_UNITS + range.length / 64);
        }
        return all;
      } finally {
        file.close();
      }
    });
  }

  directory(block: BlockFile, pace: Pace): OpenBlock | Promise<OpenBlock> {
    return this.#directories.get(block.path) ?? this.#readDirectory(block, pace);
  }

  /** @param places ascending, and few enough to be held at once. */
  pages(block: BlockFile, directory: OpenBlock, places: readonly PagePlace[], pace: Pace): Page[] | Promise<Page[]> {
    const known = places.map(({ offset }) => this.#pages.get(`${offset} ${block.path}`));
    return known.every((page) => page !== undefined) ? known : this.#readPages(block, directory, places, known, pace);
  }

  #open(block: BlockFile): DiskFile {
    try {
      return this.#disk.open(block.path, 'read');
    } catch (error) {
      // Too many open files are no damage.
      if (this.#disk.exists(block.path)) throw error;
      // The block may be set aside at any moment (missing-files.ts).
      if (!this.#disk.exists(`${block.path}.damaged`)) throw damaged(block, 'is missing');
      return this.#disk.open(`${block.path}.damaged`, 'read');
    }
  }

  async #readDirectory(block: BlockFile, pace: Pace): Promise<OpenBlock> {
    const tailAt = Math.max(0, block.bytes - TAIL_BYTES);
    const [tail = new Uint8Array(0)] = await this.read(block, [{ offset: tailAt, length: block.bytes - tailAt }], pace);
    const place = directoryPlace(tail, block.bytes);
    const from = place.offset - tailAt;
    const [bytes = tail] =
      from >= 0 ? [tail.subarray(from, from + place.length)] : await this.read(block, [place], pace);
    const parsed = parseDirectory(bytes, place.offset, this.tools);
    const metrics = await runPaced(
      mapped(parsed.metrics, 50, (metric) => this.definitions.metric(metric)),
      pace,
    );
    // Damaged bytes must not be kept, because an intact copy will have the same path.
    const hasPages = parsed.pagesAt >= tailAt && parsed.pages.every((page) => this.#isIntact(tail, tailAt, page));
    const pageBytes = hasPages ? tail.slice(parsed.pagesAt - tailAt, from) : null;
    const directory = { ...parsed, metrics, pageBytes };
    const hostBytes = parsed.hosts.reduce((sum, { length }) => sum + 32 + length, 0);
    const indexBytes = 8 * metrics.length + 64 * parsed.pages.length + (pageBytes?.length ?? 0);
    this.#directories.set(block.path, directory, hostBytes + indexBytes);
    return directory;
  }

  #isIntact(bytes: Uint8Array, bytesAt: number, { offset, length }: Piece): boolean {
    try {
      checkPiece(bytes, offset - bytesAt, length, this.tools.crc32c);
      return true;
    } catch {
      return false;
    }
  }

  async #readPages(
    block: BlockFile,
    directory: OpenBlock,
    places: readonly PagePlace[],
    known: readonly (Page | undefined)[],
    pace: Pace,
  ) {
    const { pageBytes, pagesAt } = directory;
    const ranges =
      pageBytes === null
        ? rangesOf(places.filter((_, at) => known[at] === undefined))
        : [{ offset: pagesAt, length: pageBytes.length }];
    const contents = pageBytes === null ? await this.read(block, ranges, pace) : [pageBytes];
    await pace(READ_UNITS * places.length);
    return places.map((place, at) => {
      if (known[at] !== undefined) return known[at];
      const number = ranges.findLastIndex(({ offset }) => offset <= place.offset);
      const from = place.offset - (ranges[number]?.offset ?? 0);
      const page = parsePage(
        (contents[number] as Uint8Array).subarray(from, from + place.length),
        place,
        directory,
        this.tools,
      );
      const bytes =
        1_000 + place.length + 17 * page.kinds.length + 12 * page.metrics.length + 100 * page.timelines.length;
      this.#pages.set(`${place.offset} ${block.path}`, page, bytes);
      return page;
    });
  }
}

const readRange = (block: BlockFile, file: DiskFile, { offset, length }: Piece): Promise<Uint8Array> =>
  new Promise((resolve, reject) => {
    file.read(offset, length, (error, bytes) => {
      if (error !== null) reject(damaged(block, `cannot be read: ${describeError(error)}`));
      else if (bytes.length < length) reject(damaged(block, 'is too short'));
      else resolve(bytes);
    });
  });
