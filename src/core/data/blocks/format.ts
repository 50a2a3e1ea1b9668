// A block is a file with samples of one shard, and its own index. It never changes. docs/reference/blocks.md has the format.
//
//   | chunks | timelines | pages | directory | its length | VDB1 |
//
//   chunk      up to 8,192 values or rollups of one series. The chunks of a metric are together, and within them those of a host
//   timeline   the times of a chunk. Equal ones are stored once, so the series of a host share theirs
//   page       describes up to 1,024 chunks, and has the labels of their series
//   directory  the hosts, the metrics, and which pages have them
//
// Each of these is a piece: it ends with its CRC-32C, so a query checks exactly what it reads.
import { VedetteError } from '../../base/errors.ts';
import type { HostId, Millis } from '../../base/ids.ts';
import { keptFromMs, type WithDeletions } from '../model/deletions.ts';
import type { Crc32c } from '../raft-log/log-format.ts';
import { ByteReader, Malformed, uint32At } from './bytes.ts';
import type { Unpack } from './column.ts';

export const MAGIC = 0x31424456;
export const TRAILER_BYTES = 8;
export const CHECKSUM_BYTES = 4;
export const PAGE_ROWS_MAX = 1024;

/** The kinds of chunks. */
export const SAMPLES = 0;
/** The samples that only PromQL sees: NaN, stale markers, and values that replace one of an earlier file. */
export const MARKS = 1;
export const ROLLUPS = 2;
export type ChunkKind = typeof SAMPLES | typeof MARKS | typeof ROLLUPS;

/** The functions that have a native form, or need Node.js. */
export interface BlockTools {
  readonly crc32c: Crc32c;
  readonly unpack: Unpack;
  /** Raw DEFLATE. `inflate` throws if the bytes are malformed, or give more than `bytesMax`. */
  readonly deflate: (bytes: Uint8Array) => Uint8Array;
  readonly inflate: (bytes: Uint8Array, bytesMax: number) => Uint8Array;
}

export interface BlockFile extends WithDeletions {
  readonly path: string;
  readonly bytes: number;
  /** True if it stays as long as rollups do. Its samples have no rollups. */
  readonly isLasting: boolean;
  /** True if it is known to be damaged. Its intact pieces are still read. */
  readonly isDamaged?: boolean;
}

/** The length includes the checksum. */
export interface Piece {
  readonly offset: number;
  readonly length: number;
}

/** Evenly spaced times have no piece: their length is 0. */
export interface Timeline extends Piece {
  readonly count: number;
  readonly firstMs: Millis;
  readonly lastMs: Millis;
}

export interface Chunk extends Piece {
  readonly block: BlockFile;
  readonly kind: ChunkKind;
  readonly timeline: Timeline;
  /** Its samples before this time are deleted, and so are the rollups that begin before it. `Unpacker` leaves them out. */
  readonly keptFromMs?: Millis;
}

/** The chunk without the deleted samples of its host. */
export function keptPart(chunk: Chunk, host: HostId): Chunk {
  const fromMs = keptFromMs(chunk.block, host);
  return fromMs > chunk.timeline.firstMs ? { keptFromMs: fromMs, ...chunk } : chunk;
}

export const countOf = (chunks: readonly Chunk[]): number =>
  chunks.reduce((sum, { timeline }) => sum + timeline.count, 0);

export const damaged = ({ path }: Pick<BlockFile, 'path'>, problem: string): VedetteError =>
  new VedetteError('DATA_LOSS', `${path} ${problem}`, { field: path });

/** @throws Malformed */
export function checkPiece(bytes: Uint8Array, at: number, length: number, crc32c: Crc32c): void {
  const end = at + length - CHECKSUM_BYTES;
  const isWithin = at >= 0 && end >= at && at + length <= bytes.length;
  if (!isWithin || crc32c(bytes, 0, at, end) >>> 0 !== uint32At(bytes, end))
    throw new Malformed('a piece has the wrong checksum');
}

/** Reads the contents of a piece that was checked. */
export class PieceReader extends ByteReader {
  readonly #unpack: Unpack;

  constructor(bytes: Uint8Array, at: number, length: number, unpack: Unpack) {
    super(bytes, at, at + length - CHECKSUM_BYTES);
    this.#unpack = unpack;
  }

  /** Reads the first `to - from` values of the next column, and moves past all of it. */
  column(into: Float64Array, from: number, to: number): void {
    this.at = this.#unpack(this.bytes, this.at, this.end, into, from, to);
    if (this.at < 0) throw new Malformed('a column is malformed');
  }
}
