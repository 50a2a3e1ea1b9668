// Finds the series that match PromQL matchers, with or without their samples: in files, in their marks, and in recent blocks.
import type { DuckDBConnection } from '@duckdb/node-api';
import { cached } from '../../../core/cached.ts';
import { type CollectedSeries, SampleCollector } from '../../../core/history/collect-samples.ts';
import { eachMinute, minuteOf, type Minutes, touches } from '../../../core/history/detail.ts';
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
import { type CatalogQuery, extentAt, keptMarksIn, type VisitSeries, visitSeries } from './catalog.ts';
import { checkedFiles, fileAt, filesBetween } from './check-files.ts';
import { loadTable, quoted } from './database.ts';
import { addUnpacked, type Places, takePacked } from './kept-answer.ts';
import { createTextFinder } from './label-texts.ts';
import { type PackedMarks, unpackMarks } from './marks.ts';
import { piecesFor } from './pieces.ts';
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
  const kept = await fromPieces(connection, asked, signal);
  if (kept !== null) return kept;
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

/** Answers from the samples that are kept, and reads those that are not kept yet. Null if the query needs rollups, or too many samples. */
async function fromPieces(
  connection: DuckDBConnection,
  query: SamplesInFiles,
  signal: AbortSignal,
): Promise<FoundSamples | TooMany | null> {
  const { startMs, endMs, detail } = query;
  const collector = new SampleCollector(query, query.samplesFromMs);
  if (detail !== undefined && collector.rollupsBeforeMs > startMs) return null;
  const paths = filesBetween(query.files.raw, startMs, endMs + 1);
  const where = `${nameCondition(query)} and ${labelCondition(query)}`;
  const pieces = await piecesFor(connection, { paths, where, hosts: query.hosts.map(({ host }) => host), signal });
  if (pieces === null) return null;
  const wanted = new Map<CollectedSeries, Places>();
  const [isSelected, name] = [selecting(query), nameIn(query)];
  for (const piece of pieces)
    for (const at of name === undefined ? piece.hosts.keys() : (piece.byName.get(name) ?? [])) {
      if (!isSelected(piece, at)) continue;
      const [host, definition] = [piece.hosts[at] as HostId, piece.definitions[at] as RunDefinition];
      cached(wanted, collector.expect(host, definition, extentAt(piece, at)), () => []).push([piece, at]);
    }
  collector.addOthers(await marksOf(connection, paths, query, signal), selectRuns(seriesRuns(query.recent), query));
  const sampled = collector.sampledMinutes();
  const minutes = sampled === null || sampled.length <= 2 ? null : sampled;
  const mayPack = query.mayPack === true && minutes === null && collector.refusal(1, Number.POSITIVE_INFINITY) === null;
  const packed = mayPack ? takePacked(wanted, query) : null;
  const refusal = packed === null ? collector.refusal(1) : null;
  if (refusal !== null) return refusal;
  addUnpacked(collector, wanted, query, minutes);
  const found = collector.finish();
  return packed === null || found.kind === 'tooMany' ? found : { ...found, packed };
}

export async function listSeries(
  connection: DuckDBConnection,
  query: SeriesInFiles,
  signal: AbortSignal,
): Promise<FoundSeries | TooMany> {
  const { files, startMs, endMs, samplesFromMs, label } = query;
  const list = createSeriesList(query);
  const raw = filesBetween(files.raw, startMs, endMs + 1);
  if (label === undefined) {
    const isSelected = selecting(query);
    const add: VisitSeries = (catalog, at) =>
      !isSelected(catalog, at) ||
      list.add(catalog.hosts[at] as HostId, (catalog.definitions[at] as RunDefinition).series);
    for await (const listed of filesToList(query, samplesFromMs, signal)) await visitSeries(connection, listed, add);
    for (const { host, series } of await marksOf(connection, raw, query, signal)) list.add(host, series);
  } else {
    const texts = createTextFinder({ ...query, label }, list.addText);
    for await (const listed of filesToList(texts.selection, samplesFromMs, signal))
      await texts.inRows(connection, listed);
    await texts.inMarks(raw, (paths, visit) => visitMarks(connection, paths, texts.selection, signal, visit));
  }
  for (const { host, series } of selectRuns(seriesRuns(query.recent), query)) list.add(host, series);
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
  const isSelected = selecting(query);
  const add: VisitSeries = (catalog, at) => {
    if (!isSelected(catalog, at)) return true;
    const [host, found] = [catalog.hosts[at] as HostId, catalog.definitions[at] as RunDefinition];
    const definition = cached(shared, found, () => cached(byText, textOf(found), () => found));
    const collected = collector.expect(host, definition, extentAt(catalog, at));
    const own = cached(wanted, collected, () => []);
    if (!own.some(({ series }) => series === definition.series))
      own.push({ series: definition.series, labels: definition.labels, host, collected });
    return !collector.isFull;
  };
  for await (const listed of filesToList(query, collector.exactFromMs, signal))
    await visitSeries(connection, listed, add);
  return [...wanted.values()].flat();
}

/** Returns a test for the series in the list of a file. */
function selecting(query: Selection): VisitSeries {
  const { startMs, endMs } = query;
  const selected = new Map(query.hosts.map((one) => [one.host, one]));
  const matches = matchDefinitions(query.matchers);
  return ({ hosts, definitions, extents }, at) => {
    const { series } = definitions[at] as RunDefinition;
    const host = (extents[3 * at + 1] ?? 0) <= endMs && matches(series) ? selected.get(hosts[at] as HostId) : undefined;
    return (
      host !== undefined && (extents[3 * at + 2] ?? 0) >= Math.max(startMs, host.sinceMs) && isInSlice(host, series)
    );
  };
}

/** The files of each level whose series may be selected. @param samplesFromMs before this time, only files of rollups may be used. */
async function* filesToList(
  query: Selection & KeptFiles,
  samplesFromMs: Millis,
  signal: AbortSignal,
): AsyncIterable<CatalogQuery> {
  const { files, startMs, endMs, hasAllRollups } = query;
  const spanOf = (paths: readonly string[]) =>
    paths.map((path) => timesOf([path])).reduce((sum, [from, to]) => sum + to - from, 0);
  const needsRollups = samplesFromMs > Math.max(0, startMs);
  const usesRollups = needsRollups || (hasAllRollups && spanOf(files.minute) <= ROLLUP_GAIN * spanOf(files.raw));
  for (const level of ['minute', 'raw'] as const) {
    if (level === 'minute' ? !usesRollups : usesRollups && hasAllRollups) continue;
    const paths = await checkedFiles(
      files[level],
      level === 'raw' ? Math.max(startMs, samplesFromMs) : startMs,
      endMs + 1,
    );
    signal.throwIfAborted();
    const where = `${nameCondition(query)} and ${labelCondition(query)}`;
    yield { level, paths, where, hosts: query.hosts.map(({ host }) => host) };
  }
  signal.throwIfAborted();
}

/** The times of the first and the last sample in some files. */
function timesOf(paths: readonly string[]): [fromMs: Millis, toMs: Millis] {
  const files = paths.flatMap((path) => fileAt(path) ?? []);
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

async function marksOf(
  connection: DuckDBConnection,
  paths: readonly string[],
  query: Selection,
  signal: AbortSignal,
): Promise<SeriesRun[]> {
  const runs: SeriesRun[][] = [];
  await visitMarks(connection, paths, query, signal, (_, some) => runs.push(some));
  return selectRuns(runs.flat(), query);
}

/**
 * Visits the marks of each file that may be selected, in the order of the log. Packed marks have their own checksums, so gigabytes of samples
 * are checked only if one of those fails.
 */
async function visitMarks(
  connection: DuckDBConnection,
  paths: readonly string[],
  query: Selection,
  signal: AbortSignal,
  visit: (path: string, runs: SeriesRun[]) => void,
): Promise<void> {
  const name = nameIn(query);
  const stem = name === undefined ? null : stemOf(name);
  const mayMatch = ([metric]: PackedMarks) => stem?.startsWith(stemOf(metric)) ?? true;
  try {
    for (const [path, packed] of await keptMarksIn(connection, paths))
      visit(path, packed.filter(mayMatch).flatMap(unpackMarks));
  } catch (error) {
    signal.throwIfAborted();
    await checkedFiles(paths, query.startMs, query.endMs + 1);
    throw error;
  }
}
