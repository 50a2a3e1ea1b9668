// Finds the files that may have some of the samples of a new one. The name of a file gives only its first and last time. That says little
// during an import: each file then has live samples, too, and so reaches over all files before it.
//
//   file ─▶ read once ─▶ spans: the times in which it has samples, each with the hashes of the series that have them
import type { DuckDBConnection } from '@duckdb/node-api';
import { cached } from '../../../core/cached.ts';
import { hash32 } from '../../../core/hash.ts';
import { firstAtLeast, type SeriesRun } from '../../../core/history/series-runs.ts';
import type { Millis } from '../../../core/ids.ts';
import { limits } from '../../../core/limits.ts';
import { HOUR_MS } from '../../../core/units.ts';
import { checkedFiles } from './check-files.ts';
import { askInChunks, storable } from './database.ts';
import { Kept } from './kept.ts';
import { marksIn, unpackMarks } from './marks.ts';
import { filesOf } from './selection.ts';

interface Span {
  fromMs: Millis;
  toMs: Millis;
  /** Equal hashes of different series only cause a needless read. */
  readonly series: number[];
}

interface KeptSpan extends Omit<Span, 'series'> {
  readonly series: Uint32Array;
}

const SPAN_BYTES = 250;

const known = new Kept<readonly KeptSpan[]>(() => limits.history.spanBytes);

const bytesOf = (spans: readonly KeptSpan[]): number =>
  spans.reduce((sum, { series }) => sum + SPAN_BYTES + series.byteLength, SPAN_BYTES);

const hashOf = (metric: string, labels: string, host: string): number =>
  hash32(storable(`${metric} ${host} ${labels}`));
const hashOfRun = ({ series, labels, host }: SeriesRun): number => hashOf(series.metric, labels, host);

/** Those of `paths` that may have a row or a mark with the series and the time of a sample in `runs`. */
export async function filesBeside(
  connection: DuckDBConnection,
  runs: readonly SeriesRun[],
  paths: readonly string[],
): Promise<string[]> {
  const timesOf = new Map<number, Float64Array[]>();
  for (const run of runs) cached(timesOf, hashOfRun(run), () => []).push(run.times);
  const isHit = ({ fromMs, toMs, series }: KeptSpan) =>
    series.some((hash) =>
      timesOf.get(hash)?.some((times) => (times[firstAtLeast(times, fromMs)] ?? Number.NaN) <= toMs),
    );
  const found: string[] = [];
  for (const path of paths) if ((await spansOf(connection, path)).some(isHit)) found.push(path);
  return found;
}

async function spansOf(connection: DuckDBConnection, path: string): Promise<readonly KeptSpan[]> {
  const spans = known.get(path) ?? (await readSpans(connection, path));
  known.set(path, spans, bytesOf(spans));
  return spans;
}

/** A span of a series ends at an hour without samples. Series whose spans have the same hours share one. */
async function readSpans(connection: DuckDBConnection, path: string): Promise<KeptSpan[]> {
  await checkedFiles([path], Number.NEGATIVE_INFINITY, Number.POSITIVE_INFINITY);
  const spans = new Map<string, Span>();
  const hourOf = (time = Number.NaN) => Math.floor(time / HOUR_MS);
  /** @param times ascending, with at least the first and the last one of each hour. */
  function add(hash: number, times: Float64Array): void {
    for (let from = 0, to = 0; from < times.length; from = ++to) {
      while (hourOf(times[to + 1]) <= hourOf(times[to]) + 1) to++;
      const [fromMs = 0, toMs = 0] = [times[from], times[to]];
      const span = cached(spans, `${hourOf(fromMs)} ${hourOf(toMs)}`, () => ({ fromMs, toMs, series: [] }));
      span.fromMs = Math.min(span.fromMs, fromMs);
      span.toMs = Math.max(span.toMs, toMs);
      span.series.push(hash);
    }
  }
  const sql = `select metric, labels, host, list(first) || list(last) from
    (select metric, labels, host, epoch_ms(min(time))::double as first, epoch_ms(max(time))::double as last
     from ${filesOf([path])} group by metric, labels, host, epoch_ms(time) // ${HOUR_MS})
    group by all`;
  for await (const rows of askInChunks(connection, sql)) {
    const [metrics, labels, hosts] = [rows.texts(0), rows.texts(1), rows.texts(2)];
    rows
      .lists(3)
      .forEach((times, at) => add(hashOf(metrics[at] ?? '', labels[at] ?? '', hosts[at] ?? ''), times.sort()));
  }
  for (const packed of await marksIn(connection, [path]))
    for (const run of unpackMarks(packed)) add(hashOfRun(run), run.times);
  return Array.from(spans.values(), (span) => ({ ...span, series: Uint32Array.from(span.series) }));
}
