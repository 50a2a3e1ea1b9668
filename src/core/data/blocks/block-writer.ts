// Writes a block (format.ts). Chunks go to the sink as they come, so only the index and the timelines stay in memory.
import { cached } from '../../base/cached.ts';
import type { RunDefinition } from '../history/series-runs.ts';
import type { HostId } from '../../base/ids.ts';
import { isVerbatim, VERBATIM } from '../model/names.ts';
import type { TimesAndValues } from '../series/sorted-samples.ts';
import type { DirectoryJson, MetricJson } from './block-index.ts';
import { ByteWriter, uint32At } from './bytes.ts';
import { COLUMN_MAX } from './column.ts';
import {
  type BlockTools,
  type Chunk,
  type ChunkKind,
  type Piece,
  MAGIC,
  type MARKS,
  PAGE_ROWS_MAX,
  ROLLUPS,
  type SAMPLES,
  type Timeline,
} from './format.ts';
import { packColumn } from './pack-column.ts';
import { packRollups, type Rollups, TIMELINE_FIELDS } from './rollup-chunk.ts';
import type { LoadedChunks } from './unpacker.ts';

export interface WrittenFile {
  readonly checksum: number;
  readonly bytes: number;
}

/** A page ends early when its labels have this many characters, so that a reader unpacks it in about a millisecond. */
const PAGE_TEXT = 128 * 1024;
/** Further timelines with one key are not shared, so that no input makes the search long. */
const CANDIDATES_MAX = 16;
const FLUSH_BYTES = 1024 * 1024;

const createPage = (offset: number) => ({
  offset,
  rows: [] as { definition: number; host: number; kind: ChunkKind; timeline: number; length: number }[],
  /** The key is the number of the metric, and the labels. */
  definitions: new Map<string, number>(),
  metrics: [] as number[],
  labels: [] as string[],
  characters: 0,
  timelines: new Map<Timeline, number>(),
});

/** Equal counts give equal chunks, so series with equal times share all their timelines. */
function* chunksOf(count: number): Iterable<readonly [from: number, to: number]> {
  const size = Math.ceil(count / Math.ceil(count / COLUMN_MAX));
  for (let from = 0; from < count; from += size) yield [from, Math.min(count, from + size)];
}

function isEven(times: Float64Array, from: number, to: number): boolean {
  const first = times[from] ?? 0;
  const step = to - from === 1 ? 0 : (times[from + 1] ?? 0) - first;
  if (!Number.isSafeInteger(first) || !Number.isSafeInteger(step)) return false;
  for (let at = from + 2; at < to; at++) if (times[at] !== first + (at - from) * step) return false;
  return true;
}

/** Add the series in the order of their metrics, and within a metric in that of their hosts. Queries then read few places. */
export class BlockWriter {
  readonly #tools: BlockTools;
  readonly #sink: (bytes: Uint8Array) => void;
  readonly #out = new ByteWriter();
  readonly #times = new ByteWriter();
  readonly #pages = new ByteWriter();
  readonly #pageList: [length: number, firstMetric: number, lastMetric: number][] = [];
  readonly #hosts = new Map<HostId, number>();
  readonly #metrics = new Map<string, number>();
  readonly #metricList: MetricJson[] = [];
  /** By their checksums, or their first times and counts. */
  readonly #timelines = new Map<number, Timeline[]>();
  #page = createPage(0);
  #flushed: WrittenFile = { checksum: 0, bytes: 0 };

  /** @param sink must not keep the bytes. */
  constructor(tools: BlockTools, sink: (bytes: Uint8Array) => void) {
    this.#tools = tools;
    this.#sink = sink;
  }

  addSamples(
    host: HostId,
    definition: RunDefinition,
    kind: typeof SAMPLES | typeof MARKS,
    samples: TimesAndValues,
  ): void {
    const { times, values } = samples;
    for (const [from, to] of chunksOf(times.length)) {
      const columns = isEven(times, from, to) ? [] : [times];
      const timeline = this.#timelineOf(columns, from, to, times[from] ?? 0, times[to - 1] ?? 0);
      const start = this.#out.length;
      packColumn(this.#out, values, from, to);
      this.#addRow(host, definition, kind, timeline, this.#endPiece(this.#out, start));
    }
  }

  addRollups(host: HostId, definition: RunDefinition, rollups: Rollups): void {
    const columns = TIMELINE_FIELDS.map((field) => rollups[field]);
    for (const [from, to] of chunksOf(rollups.counts.length)) {
      const lastMs = rollups.lastTimes.subarray(from, to).reduce((latest, time) => Math.max(latest, time));
      const timeline = this.#timelineOf(columns, from, to, rollups.firstTimes[from] ?? 0, lastMs);
      const start = this.#out.length;
      packRollups(this.#out, rollups, from, to);
      this.#addRow(host, definition, ROLLUPS, timeline, this.#endPiece(this.#out, start));
    }
  }

  /** Copies a chunk of another block. */
  addChunk(host: HostId, definition: RunDefinition, chunk: Chunk, loaded: LoadedChunks): void {
    const { block, kind, timeline } = chunk;
    function append(out: ByteWriter, piece: Piece): void {
      const { bytes, at } = loaded.open(block, piece);
      out.append(bytes.subarray(at, at + piece.length));
    }
    const offset = this.#times.length;
    if (timeline.length > 0) append(this.#times, timeline);
    append(this.#out, chunk);
    this.#addRow(host, definition, kind, this.#shared({ ...timeline, offset }), chunk.length);
  }

  finish(): WrittenFile {
    const out = this.#out;
    if (this.#page.rows.length > 0) this.#endPage();
    const directory: DirectoryJson = {
      timelines: this.#position,
      pages: this.#position + this.#times.length,
      pageList: this.#pageList,
      hosts: [...this.#hosts.keys()],
      metrics: this.#metricList,
    };
    out.append(this.#times.written());
    out.append(this.#pages.written());
    const start = out.length;
    out.append(this.#deflated(JSON.stringify(directory)));
    out.uint32(this.#endPiece(out, start));
    out.uint32(MAGIC);
    this.#flush();
    return this.#flushed;
  }

  get #position(): number {
    return this.#flushed.bytes + this.#out.length;
  }

  #deflated(text: string): Uint8Array {
    return this.#tools.deflate(new TextEncoder().encode(text));
  }

  /** Returns the length of the piece. */
  #endPiece(out: ByteWriter, start: number): number {
    out.uint32(this.#tools.crc32c(out.bytes, 0, start, out.length));
    return out.length - start;
  }

  #timelineOf(columns: readonly Float64Array[], from: number, to: number, firstMs: number, lastMs: number): Timeline {
    const out = this.#times;
    const offset = out.length;
    for (const column of columns) packColumn(out, column, from, to);
    const length = columns.length === 0 ? 0 : this.#endPiece(out, offset);
    return this.#shared({ offset, length, count: to - from, firstMs, lastMs });
  }

  /** Returns an equal timeline if there is one. @param added its piece is the last one. */
  #shared(added: Timeline): Timeline {
    const out = this.#times;
    const { offset, length, count, firstMs, lastMs } = added;
    const candidates = cached(
      this.#timelines,
      length === 0 ? firstMs + count : uint32At(out.bytes, out.length - 4),
      () => [],
    );
    const isEqual = (one: Timeline) =>
      one.length === length &&
      one.count === count &&
      one.firstMs === firstMs &&
      one.lastMs === lastMs &&
      this.#repeats(one, offset);
    const known = candidates.find(isEqual);
    if (known !== undefined) {
      out.length = offset;
      return known;
    }
    const timeline = length === 0 ? { ...added, offset: 0 } : added;
    if (candidates.length < CANDIDATES_MAX) candidates.push(timeline);
    return timeline;
  }

  #repeats(known: Timeline, offset: number): boolean {
    const { bytes } = this.#times;
    for (let at = 0; at < known.length; at++) if (bytes[known.offset + at] !== bytes[offset + at]) return false;
    return true;
  }

  #metricOf({ series, labels }: RunDefinition): number {
    // The labels of a part are texts until somebody asks for them.
    const isKept = labels.includes(VERBATIM) && isVerbatim(series.labels);
    const { metric, unit, kind } = series;
    const last = this.#metricList.at(-1);
    if (last?.[0] === metric && last[1] === unit && last[2] === kind && last[3] === isKept)
      return this.#metricList.length - 1;
    const json: MetricJson = [metric, unit, kind, isKept];
    return cached(this.#metrics, JSON.stringify(json), () => this.#metricList.push(json) - 1);
  }

  #addRow(host: HostId, definition: RunDefinition, kind: ChunkKind, timeline: Timeline, length: number): void {
    const page = this.#page;
    const metric = this.#metricOf(definition);
    const addDefinition = () => {
      page.characters += definition.labels.length;
      page.labels.push(definition.labels);
      return page.metrics.push(metric) - 1;
    };
    page.rows.push({
      definition: cached(page.definitions, `${metric} ${definition.labels}`, addDefinition),
      host: cached(this.#hosts, host, () => this.#hosts.size),
      kind,
      timeline: cached(page.timelines, timeline, () => page.timelines.size),
      length,
    });
    if (page.rows.length === PAGE_ROWS_MAX || page.characters >= PAGE_TEXT) this.#endPage();
    if (this.#out.length >= FLUSH_BYTES) this.#flush();
  }

  #endPage(): void {
    const { offset, rows, metrics, labels } = this.#page;
    const timelines = [...this.#page.timelines.keys()];
    const out = this.#pages;
    const start = out.length;
    for (const number of [rows.length, metrics.length, timelines.length, offset]) out.varint(number);
    for (const field of ['definition', 'host', 'kind', 'timeline', 'length'] as const)
      packColumn(out, new Float64Array(rows.map((row) => row[field])));
    packColumn(out, new Float64Array(metrics));
    for (const field of ['offset', 'length', 'count', 'firstMs', 'lastMs'] as const)
      packColumn(out, new Float64Array(timelines.map((timeline) => timeline[field])));
    out.append(this.#deflated(labels.join('\n')));
    this.#pageList.push([this.#endPiece(out, start), Math.min(...metrics), Math.max(...metrics)]);
    this.#page = createPage(this.#position);
  }

  #flush(): void {
    const bytes = this.#out.written();
    const checksum = this.#tools.crc32c(bytes, this.#flushed.checksum) >>> 0;
    this.#sink(bytes);
    this.#flushed = { checksum, bytes: this.#flushed.bytes + bytes.length };
    this.#out.length = 0;
  }
}
