// Finds the series that match PromQL matchers, with or without their samples: in files, in their marks, and in recent blocks.
import { basename } from 'node:path';
import type { DuckDBConnection } from '@duckdb/node-api';
import { cached } from '../../../core/cached.ts';
import { type CollectedSeries, SampleCollector } from '../../../core/history/collect-samples.ts';
import { eachMinute, minuteOf, type Minutes, touches } from '../../../core/history/detail.ts';
import { parseHistoryFile } from '../../../core/history/files.ts';
import {
  createSeriesList,
  type FoundSamples,
  type FoundSeries,
  isInSlice,
  matchDefinitions,
  selectRuns,
  type Selection,
  type TooMany,
} from '../../../core/history/found-series.ts';
import { type RunDefinition, type SeriesRun, seriesRuns } from '../../../core/history/series-runs.ts';
import { ROLLUP_FIELDS } from '../../../core/history/summaries.ts';
import type { HostId, Millis } from '../../../core/ids.ts';
import { OUTSIDE_STEM, stemOf } from '../../../core/prometheus/names.ts';
import { isBoundLabel } from '../../../core/promql/bound-labels.ts';
import type { KeptFiles, SamplesInFiles, SeriesInFiles } from '../history-engine.ts';
import { keptMarksIn, type VisitExtent, visitSeries } from './catalog.ts';
import { checkedFiles, filesBetween } from './check-files.ts';
import { loadTable, quoted } from './database.ts';
import { unpackMarks } from './marks.ts';
import { SAMPLE_COLUMNS, scanRows } from './stored-runs.ts';

const ROLLUP_COLUMNS = {
  ...{ lastTimes: 'epoch_ms(last_time)::double', firstTimes: 'epoch_ms(first_time)::double', counts: 'count::double' },
  ...{ mins: 'min', maxs: 'max', sums: 'sum', firsts: 'first', lasts: 'last', increases: 'increase' },
};

/** Files of rollups have the same series as those of samples in fewer rows, unless they cover this many times as long. */
const ROLLUP_GAIN = 8;

/** A series whose unit or kind has changed is stored under several definitions. */
interface Wanted extends RunDefinition {
  readonly host: HostId;
  readonly collected: CollectedSeries;
}

export async function selectSamples(
  connection: DuckDBConnection,
  asked: SamplesInFiles,
  signal: AbortSignal,
): Promise<FoundSamples | TooMany> {
  const lacksRollups = asked.detail?.rollups === 'uncut' && !asked.hasAllRollups;
  const query = lacksRollups ? { ...asked, detail: { ...asked.detail, rollups: 'expired' } as const } : asked;
  const { files, startMs, endMs, detail } = query;
  const collector = new SampleCollector(query, query.samplesFromMs);
  const { exactFromMs, rollupsBeforeMs } = collector;
  const wanted = await findWanted(connection, query, collector, signal);
  const raw = filesBetween(files.raw, exactFromMs, endMs + 1);
  collector.addOthers(await marksOf(connection, raw, query, signal), selectRuns(seriesRuns(query.recent), query));
  const sampled = collector.sampledMinutes();
  const scanned = raw.filter((path) => sampled === null || touches(sampled, ...timesOf([path])));
  const refusal = collector.refusal(scanned.length / Math.max(1, raw.length));
  if (refusal !== null) return refusal;

  const scan = { ...query, where: labelCondition(query) };
  if (detail !== undefined && rollupsBeforeMs > startMs) {
    const paths = await checkedFiles(files.minute, startMs, rollupsBeforeMs);
    signal.throwIfAborted();
    await scanRows(
      connection,
      { ...scan, paths, startMs: minuteOf(startMs), endMs: rollupsBeforeMs - 1 },
      {
        ...{ level: 'minute', series: wanted },
        columns: ROLLUP_FIELDS[detail.keep].map((field) => ROLLUP_COLUMNS[field]),
        visit({ collected }, columns, from, to) {
          collector.addRollups(collected, columns, from, to);
          return !collector.isFull;
        },
      },
    );
  }
  const paths = collector.isFull || wanted.length === 0 ? [] : await checkedFiles(scanned, exactFromMs, endMs + 1);
  const where = `${scan.where} and ${await minuteCondition(connection, sampled, paths)}`;
  signal.throwIfAborted();
  await scanRows(
    connection,
    { ...scan, paths, startMs: exactFromMs, where },
    {
      ...{ level: 'raw', series: wanted, columns: SAMPLE_COLUMNS, expected: collector.expected },
      visit({ collected }, [times, values], from, to) {
        if (times && values) collector.addRows(collected, times.subarray(from, to), values.subarray(from, to));
        return !collector.isFull;
      },
    },
  );
  signal.throwIfAborted();
  return collector.finish();
}

export async function listSeries(
  connection: DuckDBConnection,
  query: SeriesInFiles,
  signal: AbortSignal,
): Promise<FoundSeries | TooMany> {
  const { files, startMs, endMs, samplesFromMs } = query;
  const list = createSeriesList(query);
  await visitMatching(connection, query, samplesFromMs, signal, (host, { series }) => list.add(host, series));
  const marks = await marksOf(connection, filesBetween(files.raw, startMs, endMs + 1), query, signal);
  for (const { host, series } of [...marks, ...selectRuns(seriesRuns(query.recent), query)]) list.add(host, series);
  return list.finish();
}

/** Tells the collector what the files have. */
async function findWanted(
  connection: DuckDBConnection,
  query: SamplesInFiles,
  collector: SampleCollector,
  signal: AbortSignal,
): Promise<Wanted[]> {
  const wanted = new Map<CollectedSeries, Wanted[]>();
  // The catalog may give one definition as several objects.
  const byText = new Map<string, RunDefinition>();
  const shared = new Map<RunDefinition, RunDefinition>();
  const textOf = ({ series, labels }: RunDefinition) =>
    JSON.stringify([series.metric, series.unit, series.kind, labels]);
  await visitMatching(connection, query, collector.exactFromMs, signal, (host, found, extent) => {
    const definition = cached(shared, found, () => cached(byText, textOf(found), () => found));
    const collected = collector.expect(host, definition, extent);
    const own = cached(wanted, collected, () => []);
    if (!own.some(({ series }) => series === definition.series))
      own.push({ series: definition.series, labels: definition.labels, host, collected });
    return !collector.isFull;
  });
  return [...wanted.values()].flat();
}

/** Visits the selected series of each file. @param samplesFromMs before this time, only files of rollups may be used. */
async function visitMatching(
  connection: DuckDBConnection,
  query: Selection & KeptFiles,
  samplesFromMs: Millis,
  signal: AbortSignal,
  visit: VisitExtent,
): Promise<void> {
  const { files, startMs, endMs, hasAllRollups } = query;
  const spanOf = (paths: readonly string[]) =>
    paths.map((path) => timesOf([path])).reduce((sum, [from, to]) => sum + to - from, 0);
  const needsRollups = samplesFromMs > Math.max(0, startMs);
  const usesRollups = needsRollups || (hasAllRollups && spanOf(files.minute) <= ROLLUP_GAIN * spanOf(files.raw));
  const hosts = new Map(query.hosts.map((one) => [one.host, one]));
  const matches = matchDefinitions(query.matchers);
  for (const level of ['minute', 'raw'] as const) {
    if (level === 'minute' ? !usesRollups : usesRollups && hasAllRollups) continue;
    const paths = await checkedFiles(
      files[level],
      level === 'raw' ? Math.max(startMs, samplesFromMs) : startMs,
      endMs + 1,
    );
    signal.throwIfAborted();
    const where = `${nameCondition(query)} and ${labelCondition(query)}`;
    const asked = { level, paths, where, hosts: [...hosts.keys()] };
    await visitSeries(connection, asked, (host, definition, extent) => {
      const selected = hosts.get(host);
      if (selected === undefined || extent.newestMs < Math.max(startMs, selected.sinceMs) || extent.oldestMs > endMs)
        return true;
      return !matches(definition.series) || !isInSlice(selected, definition.series) || visit(host, definition, extent);
    });
  }
  signal.throwIfAborted();
}

/** The times of the first and the last sample in some files. */
function timesOf(paths: readonly string[]): [fromMs: Millis, toMs: Millis] {
  const files = paths.flatMap((path) => parseHistoryFile(basename(path)) ?? []);
  return [Math.min(...files.map(({ fromMs }) => fromMs)), Math.max(...files.map(({ toMs }) => toMs))];
}

/** Selects the samples of some minutes. */
async function minuteCondition(connection: DuckDBConnection, minutes: Minutes | null, paths: readonly string[]) {
  if (minutes === null || minutes.length <= 2 || paths.length === 0) return 'true';
  await loadTable(connection, 'minutes', {}, { minute: eachMinute(minutes, ...timesOf(paths)) });
  return 'epoch_ms(time) // 60000 in (select (minute / 60000)::bigint from minutes)';
}

/** Undefined if the matchers allow several names. */
const nameIn = ({ matchers }: Selection): string | undefined =>
  matchers.find(({ label, op }) => label === '__name__' && op === '=')?.value;

/** This condition and the next one may select more than the matchers do. */
function nameCondition(query: Selection): string {
  const name = nameIn(query);
  if (name === undefined) return 'true';
  // Other names are not translated. This test is much faster than the regular expression.
  const isTranslated = `contains(metric, '.') or contains(metric, '-') or contains(metric, '/')`;
  const stem = `regexp_replace(metric, ${quoted(OUTSIDE_STEM)}, '', 'g')`;
  return `(metric = ${quoted(name)} or (${isTranslated}) and starts_with(${quoted(stemOf(name))}, ${stem}))`;
}

function labelCondition({ matchers }: Selection): string {
  // PromQL may have another name for a label, but it has the same value, unless it joins several with `;`.
  const values = matchers
    .filter(
      ({ label, op, value }) => op === '=' && /^[^;]+$/.test(value) && label !== '__name__' && label !== 'instance',
    )
    .filter(({ label }) => !isBoundLabel(label))
    .map(({ value }) => `contains(labels, ${quoted(`:${JSON.stringify(value)}`)})`);
  return ['true', ...values.slice(0, 8)].join(' and ');
}

/** Packed marks have their own checksums, so gigabytes of samples are checked only if one of those fails. */
async function marksOf(
  connection: DuckDBConnection,
  paths: readonly string[],
  query: Selection,
  signal: AbortSignal,
): Promise<SeriesRun[]> {
  const name = nameIn(query);
  const stem = name === undefined ? null : stemOf(name);
  try {
    const packed = (await keptMarksIn(connection, paths)).filter(
      ([metric]) => stem?.startsWith(stemOf(metric)) ?? true,
    );
    return selectRuns(packed.flatMap(unpackMarks), query);
  } catch (error) {
    signal.throwIfAborted();
    await checkedFiles(paths, query.startMs, query.endMs + 1);
    throw error;
  }
}
