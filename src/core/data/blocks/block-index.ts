// Parses the index of a block (format.ts): its directory and its pages. Every number is checked here, so readers may trust the results.
import type { SeriesKind } from '../model/frame.ts';
import type { HostId } from '../../base/ids.ts';
import { isObject } from '../../base/is-object.ts';
import { Malformed, uint32At } from './bytes.ts';
import { COLUMN_MAX } from './column.ts';
import {
  type BlockTools,
  CHECKSUM_BYTES,
  checkPiece,
  MAGIC,
  PAGE_ROWS_MAX,
  type Piece,
  PieceReader,
} from './format.ts';
import { ROLLUPS, type Timeline, TRAILER_BYTES } from './format.ts';

export type MetricJson = readonly [metric: string, unit: string, kind: SeriesKind, isVerbatim: boolean];

export interface DirectoryJson {
  /** The offsets of the first timeline and the first page. */
  readonly timelines: number;
  readonly pages: number;
  readonly pageList: readonly (readonly [length: number, firstMetric: number, lastMetric: number])[];
  readonly hosts: readonly HostId[];
  readonly metrics: readonly MetricJson[];
}

export interface PagePlace extends Piece {
  /** The numbers of its metrics are in this range. */
  readonly firstMetric: number;
  readonly lastMetric: number;
}

export interface Directory<Metric = MetricJson> {
  readonly timelinesAt: number;
  readonly pagesAt: number;
  readonly pages: readonly PagePlace[];
  readonly hosts: readonly HostId[];
  readonly metrics: readonly Metric[];
}

export interface Page {
  /** These four have a number for each chunk. */
  readonly definitions: Uint16Array;
  readonly hosts: Uint32Array;
  readonly kinds: Uint8Array;
  readonly timelineNumbers: Uint16Array;
  /** Chunk n is from `offsets[n]` to before `offsets[n + 1]`. */
  readonly offsets: Float64Array;
  /** For each definition, the number of its metric. */
  readonly metrics: Uint32Array;
  readonly timelines: readonly Timeline[];
  /** For `labelsIn`. */
  readonly packedLabels: Uint8Array;
}

/** A million names of metrics fit. */
const DIRECTORY_BYTES_MAX = 256 * 1024 * 1024;
/** A writer ends a page long before this, and the limits for labels keep one series far below it. */
const LABELS_BYTES_MAX = 16 * 1024 * 1024;

function check(isRight: boolean, what: string): asserts isRight {
  if (!isRight) throw new Malformed(`${what} is malformed`);
}

const isBetween = (value: unknown, least: number, most: number): value is number =>
  Number.isInteger(value) && (value as number) >= least && (value as number) <= most;

function textOf(bytes: Uint8Array, bytesMax: number, { inflate }: BlockTools): string {
  try {
    return new TextDecoder().decode(inflate(bytes, bytesMax));
  } catch {
    throw new Malformed('a text cannot be unpacked');
  }
}

export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    throw new Malformed('a text is not JSON');
  }
}

/** @param tail the last bytes of a file that has `size` bytes. @throws Malformed, like all functions here. */
export function directoryPlace(tail: Uint8Array, size: number): Piece {
  const length = uint32At(tail, tail.length - TRAILER_BYTES);
  check(uint32At(tail, tail.length - 4) === MAGIC && length + TRAILER_BYTES <= size, 'the end');
  return { offset: size - TRAILER_BYTES - length, length };
}

const isMetric = (value: unknown): value is MetricJson =>
  Array.isArray(value) &&
  typeof value[0] === 'string' &&
  typeof value[1] === 'string' &&
  (value[2] === 'gauge' || value[2] === 'counter') &&
  typeof value[3] === 'boolean';

/** @param bytes the piece, which is at `offset` in its file. */
export function parseDirectory(bytes: Uint8Array, offset: number, tools: BlockTools): Directory {
  checkPiece(bytes, 0, bytes.length, tools.crc32c);
  const found = parseJson(textOf(bytes.subarray(0, -CHECKSUM_BYTES), DIRECTORY_BYTES_MAX, tools));
  const { timelines, pages: pagesAt, pageList, hosts, metrics } = isObject(found) ? found : {};
  check(isBetween(pagesAt, 0, offset) && isBetween(timelines, 0, pagesAt), 'the directory');
  check(Array.isArray(hosts) && hosts.every((host) => typeof host === 'string'), 'the list of hosts');
  check(Array.isArray(metrics) && metrics.every(isMetric), 'the list of metrics');
  check(Array.isArray(pageList) && pageList.every(Array.isArray), 'the list of pages');
  let end = pagesAt;
  const pages = pageList.map(([length, firstMetric, lastMetric]): PagePlace => {
    check(isBetween(length, CHECKSUM_BYTES, offset - end), 'the length of a page');
    check(isBetween(lastMetric, 0, metrics.length - 1) && isBetween(firstMetric, 0, lastMetric), 'the range of a page');
    end += length;
    return { offset: end - length, length, firstMetric, lastMetric };
  });
  return { timelinesAt: timelines, pagesAt, pages, hosts: hosts as HostId[], metrics };
}

const scratch = new Float64Array(PAGE_ROWS_MAX);

/** @param bytes the piece. */
export function parsePage(bytes: Uint8Array, place: PagePlace, directory: Directory<unknown>, tools: BlockTools): Page {
  const { timelinesAt, pagesAt } = directory;
  checkPiece(bytes, 0, bytes.length, tools.crc32c);
  const input = new PieceReader(bytes, 0, bytes.length, tools.unpack);
  const rows = input.varint();
  const definitionCount = input.varint();
  const timelineCount = input.varint();
  check(rows <= PAGE_ROWS_MAX && isBetween(definitionCount, 1, rows) && isBetween(timelineCount, 1, rows), 'a page');
  const offsets = new Float64Array(rows + 1);
  offsets[0] = input.varint();

  /** The result is valid until the next call. */
  function integers(count: number, least: number, most: number): Float64Array {
    input.column(scratch, 0, count);
    for (let at = 0; at < count; at++) check(isBetween(scratch[at], least, most), 'a column of a page');
    return scratch.subarray(0, count);
  }
  const definitions = new Uint16Array(integers(rows, 0, definitionCount - 1));
  const hosts = new Uint32Array(integers(rows, 0, directory.hosts.length - 1));
  const kinds = new Uint8Array(integers(rows, 0, ROLLUPS));
  const timelineNumbers = new Uint16Array(integers(rows, 0, timelineCount - 1));
  const lengths = integers(rows, CHECKSUM_BYTES, timelinesAt);
  for (let row = 0; row < rows; row++) offsets[row + 1] = (offsets[row] ?? 0) + (lengths[row] ?? 0);
  check((offsets[rows] ?? 0) <= timelinesAt, 'the place of a chunk');
  const metrics = new Uint32Array(integers(definitionCount, place.firstMetric, place.lastMetric));
  const starts = [...integers(timelineCount, 0, pagesAt - timelinesAt)];
  const sizes = [...integers(timelineCount, 0, pagesAt - timelinesAt)];
  const counts = [...integers(timelineCount, 1, COLUMN_MAX)];
  input.column(scratch, 0, timelineCount);
  const firsts = [...scratch.subarray(0, timelineCount)];
  input.column(scratch, 0, timelineCount);
  const timelines = starts.map((start, at): Timeline => {
    const timeline = {
      offset: timelinesAt + start,
      length: sizes[at] ?? 0,
      count: counts[at] ?? 0,
      firstMs: firsts[at] ?? 0,
      lastMs: scratch[at] ?? 0,
    };
    const spanMs = timeline.lastMs - timeline.firstMs;
    check(timeline.offset + timeline.length <= pagesAt && spanMs >= 0 && Number.isFinite(spanMs), 'a timeline');
    return timeline;
  });
  // A copy, so that the page does not keep the bytes that were read with it.
  const packedLabels = new Uint8Array(bytes.subarray(input.at, input.end));
  return { definitions, hosts, kinds, timelineNumbers, offsets, metrics, timelines, packedLabels };
}

/** A line for each definition of the page: its labels as JSON. */
export const labelsIn = (page: Page, tools: BlockTools): string => textOf(page.packedLabels, LABELS_BYTES_MAX, tools);
