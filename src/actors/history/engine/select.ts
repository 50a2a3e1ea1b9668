// Finds the series that match PromQL matchers, with or without their samples: in the rows of files, in their marks, and in recent blocks.
import type { DuckDBConnection } from '@duckdb/node-api';
import {
  type FoundSamples,
  foundSamples,
  type FoundSeries,
  foundSeries,
  matchDefinitions,
  selectRuns,
  type Selection,
  type TooMany,
  tooMany,
} from '../../../core/history/found-series.ts';
import { type SeriesRun, seriesRuns } from '../../../core/history/series-runs.ts';
import { matchNames } from '../../../core/names.ts';
import { metricsOf } from '../../../core/prometheus/selector.ts';
import { MINUTE_MS } from '../../../core/units.ts';
import type { SamplesInFiles, SeriesInFiles } from '../history-engine.ts';
import { checkedFiles, filesBetween } from './check-files.ts';
import { quoted } from './database.ts';
import { marksIn, unpackMarks } from './marks.ts';
import { metricCondition } from './selection.ts';
import { findStored, readStored, type Scan, type StoredSeries } from './stored-runs.ts';

export async function selectSamples(
  connection: DuckDBConnection,
  query: SamplesInFiles,
  signal: AbortSignal,
): Promise<FoundSamples | TooMany> {
  const scan = scanOf(query, await checkedFiles(query.files.raw, query.startMs, query.endMs + 1));
  const stored = await findMatching(connection, 'raw', scan, query, signal);
  if (!Array.isArray(stored)) return stored;
  const samples = stored.reduce((sum, one) => sum + one.samples, 0);
  if (samples > query.samplesMax) return tooMany('samples', samples);
  const rows = await readStored(connection, scan, stored);
  signal.throwIfAborted();
  const marks = await marksOf(connection, scan.paths, query);
  return foundSamples([...rows, ...marks, ...selectRuns(seriesRuns(query.recent), query)], query);
}

/** Reads rollups, which have the same series as the rows of samples, but are smaller and are kept longer. */
export async function listSeries(
  connection: DuckDBConnection,
  query: SeriesInFiles,
  signal: AbortSignal,
): Promise<FoundSeries | TooMany> {
  const { files, startMs, endMs } = query;
  const scan = scanOf(query, await checkedFiles(files.minute, startMs - MINUTE_MS, endMs + 1));
  const stored = await findMatching(connection, 'minute', scan, query, signal);
  if (!Array.isArray(stored)) return stored;
  // Packed marks have their own checksums, so gigabytes of samples are checked only if one of those fails.
  const marks = await marksOf(connection, filesBetween(files.raw, startMs, endMs + 1), query).catch(
    async (error: unknown) => {
      signal.throwIfAborted();
      await checkedFiles(files.raw, startMs, endMs + 1);
      throw error;
    },
  );
  return foundSeries([...stored, ...marks, ...selectRuns(seriesRuns(query.recent), query)], query.seriesMax);
}

function scanOf(query: Selection, paths: readonly string[]): Scan {
  // PromQL may have another name for a label, but it has the same value, unless it joins several with `;`.
  const values = query.matchers
    .filter(
      ({ label, op, value }) => op === '=' && /^[^;]+$/.test(value) && label !== '__name__' && label !== 'instance',
    )
    .filter(({ value }) => !value.includes(';'))
    .map(({ value }) => `contains(labels, ${quoted(`:${JSON.stringify(value)}`)})`);
  return { ...query, paths, where: [metricCondition(metricsOf(query.matchers)), ...values.slice(0, 8)].join(' and ') };
}

async function findMatching(
  connection: DuckDBConnection,
  level: 'raw' | 'minute',
  scan: Scan,
  { matchers, seriesMax }: SeriesInFiles,
  signal: AbortSignal,
): Promise<StoredSeries[] | TooMany> {
  const matches = matchDefinitions(matchers);
  const found: StoredSeries[] = [];
  // A series whose kind has changed is found twice, so only the result can be held to the limit itself.
  const foundMax = 2 * seriesMax;
  signal.throwIfAborted();
  await findStored(connection, level, scan, ({ series }, ofHosts) => {
    if (matches(series)) for (const one of ofHosts()) found.push(one);
    return found.length <= foundMax;
  });
  signal.throwIfAborted();
  return found.length > foundMax ? tooMany('series', Math.ceil(found.length / 2)) : found;
}

async function marksOf(connection: DuckDBConnection, paths: readonly string[], query: Selection): Promise<SeriesRun[]> {
  const mayMatch = matchNames(metricsOf(query.matchers));
  return (await marksIn(connection, paths)).flatMap((marks) =>
    mayMatch(marks[0]) ? selectRuns(unpackMarks(marks), query) : [],
  );
}
