// Reads single rows of blocks by their numbers (block-pages.ts), for the views in block-views.ts.
import { minuteOf } from '../../../../core/data/history/detail.ts';
import { MARKS, PAGE_ROWS_MAX, ROLLUPS, SAMPLES } from '../../../../core/data/blocks/format.ts';
import { ROLLUP_COLUMNS, type Rollups } from '../../../../core/data/blocks/rollup-chunk.ts';
import { Unpacker } from '../../../../core/data/blocks/unpacker.ts';
import { cached } from '../../../../core/base/cached.ts';
import { rollUp } from '../../../../core/data/history/rollup.ts';
import { firstAtLeast, joined } from '../../../../core/data/history/series-runs.ts';
import { limits } from '../../../../core/base/limits.ts';
import type { TimesAndValues } from '../../../../core/data/series/sorted-samples.ts';
import { MINUTE_MS } from '../../../../core/base/text/units.ts';
import { finish } from '../../../../core/base/work.ts';
import { Kept } from '../blocks/kept.ts';
import { type BlockPages, metricAt, type OpenPage, pageOf } from './block-pages.ts';
import { Corrections } from './corrections.ts';

export type Table = 'samples' | 'minutes';

/** For each table, the chunks of a page by the numbers of their metric and host. */
type PageChunks = Record<Table, Map<number, number[]>>;

/** All methods throw VedetteError DATA_LOSS if a block is damaged. */
export class BlockRows {
  readonly #pages: BlockPages;
  readonly #corrections: Corrections;
  readonly #chunks = new WeakMap<OpenPage, PageChunks>();
  readonly #unpacked = new Kept<readonly Float64Array[]>(() => limits.history.indexBytes);
  readonly #unpacker = new Unpacker();

  constructor(pages: BlockPages) {
    this.#pages = pages;
    this.#corrections = new Corrections(pages);
  }

  /** @param metric and `host` are numbers in the directory of the block. */
  chunksOf(table: Table, page: number, metric: number, host: number): readonly number[] {
    const open = this.#pages.open(page);
    const chunks = cached(this.#chunks, open, () => chunksIn(open, page));
    return chunks[table].get(metric * open.directory.hosts.length + host) ?? [];
  }

  countOf(table: Table, number: number): number {
    const { kind, timeline, keptFromMs } = this.#pages.chunk(number);
    if (keptFromMs !== undefined && keptFromMs > timeline.lastMs) return 0;
    const isAsStored =
      keptFromMs === undefined &&
      (table === 'samples' || kind === ROLLUPS) &&
      !this.#corrections.hasMarks(this.#pages.nameOf(number), timeline);
    return isAsStored ? timeline.count : (this.columnsOf(table, number)[0]?.length ?? 0);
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
    const chunk = this.#pages.chunk(number);
    const name = this.#pages.nameOf(number);
    this.#unpacker.reuse();
    if (table === 'samples') {
      const { times, values } = this.#corrections.samples(
        name,
        finish(this.#unpacker.samples(this.#pages.loaded, [chunk])),
      );
      return [times, values.slice()];
    }
    const rollups: Rollups =
      chunk.kind === ROLLUPS
        ? this.#corrections.rollups(name, finish(this.#unpacker.rollups(this.#pages.loaded, [chunk], ROLLUP_COLUMNS)))
        : rollUp(this.#wholeMinutes(number), MINUTE_MS);
    return ROLLUP_COLUMNS.map((field) => (chunk.kind === ROLLUPS ? rollups[field].slice() : rollups[field]));
  }

  /** The samples of the minutes that begin in a chunk. The next chunks of its series may have the rest of the last one. */
  #wholeMinutes(number: number): TimesAndValues {
    const before = this.#neighbour(number, -1);
    const fromMs =
      before === null ? Number.NEGATIVE_INFINITY : minuteOf(this.#pages.chunk(before).timeline.lastMs) + MINUTE_MS;
    const beforeMs = minuteOf(this.#pages.chunk(number).timeline.lastMs) + MINUTE_MS;
    const pieces: (readonly Float64Array[])[] = [];
    for (let at: number | null = number; at !== null; at = this.#neighbour(at, 1)) {
      if (this.#pages.chunk(at).timeline.firstMs >= beforeMs) break;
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
    const own = this.#pages.open(pageOf(number));
    const ownRow = number % PAGE_ROWS_MAX;
    const isInPage = ownRow + step >= 0 && ownRow + step < own.page.kinds.length;
    const pageNumber = pageOf(number) + (isInPage ? 0 : step);
    if (this.#pages.places[pageNumber]?.block !== own.block) return null;
    const { page } = this.#pages.open(pageNumber);
    const row = isInPage ? ownRow + step : step === 1 ? 0 : page.kinds.length - 1;
    const other = pageNumber * PAGE_ROWS_MAX + row;
    const isSame =
      page.kinds[row] === SAMPLES &&
      page.hosts[row] === own.page.hosts[ownRow] &&
      metricAt(page, row) === metricAt(own.page, ownRow) &&
      this.#pages.labelsOf(other) === this.#pages.labelsOf(number);
    return isSame ? other : null;
  }
}

function chunksIn({ block, directory, page }: OpenPage, number: number): PageChunks {
  const chunks: PageChunks = { samples: new Map(), minutes: new Map() };
  for (const [row, kind] of page.kinds.entries()) {
    const key = metricAt(page, row) * directory.hosts.length + (page.hosts[row] ?? 0);
    const add = (table: Table) => cached(chunks[table], key, () => []).push(number * PAGE_ROWS_MAX + row);
    if (kind === SAMPLES) add('samples');
    if (kind !== MARKS && block.isLasting) add('minutes');
  }
  return chunks;
}
