// Aggregates over files. See reduce-sql.ts for the computation itself.
import type { DuckDBConnection } from '@duckdb/node-api';
import { CELL, momentsOf } from '../../../core/compute/cells.ts';
import type { ReduceFunction } from '../../../core/compute/functions.ts';
import { type PartialResult, widened } from '../../../core/compute/partial.ts';
import { checkCells, firstStepOf, stepsOf } from '../../../core/compute/request.ts';
import { invalidArgument } from '../../../core/errors.ts';
import type { SeriesDefinition } from '../../../core/frame.ts';
import { clipRun, measuredRuns } from '../../../core/history/series-runs.ts';
import type { Millis } from '../../../core/ids.ts';
import { limits } from '../../../core/limits.ts';
import { matchSeries } from '../../../core/names.ts';
import { MINUTE_MS } from '../../../core/units.ts';
import { Groups, hostKey, joinedKey, selectLabels, seriesGroupKey } from '../../../core/compute/groups.ts';
import { finish } from '../../../core/work.ts';
import type { ReduceFiles } from '../history-engine.ts';
import { checkedFiles } from './check-files.ts';
import { ask, loadTable, type Result } from './database.ts';
import { withoutStored } from './late-rows.ts';
import { loadRuns } from './load.ts';
import { countBuckets, minuteRollups, sampleRollups, reduceSpans } from './reduce-sql.ts';
import { filesOf, inCondition, metricCondition } from './selection.ts';

const NOTHING: PartialResult = { groups: [], groupsWithValue: 0, missingThroughMs: null };

/** @throws VedetteError INVALID_ARGUMENT if the result would be too large, or a quantile needs expired samples; DATA_LOSS like `checkFile`. */
export async function reduceFiles(connection: DuckDBConnection, query: ReduceFiles): Promise<PartialResult> {
  checkSamplesKept(query);
  const selection = selectLabels(query.request);
  const { groups } = await reduceGroups(connection, { ...query, request: selection?.request ?? query.request });
  const selected = selection === null ? groups : finish(selection.select(groups)).groups;
  const keptFromMs = query.keptFromMs[usesMinutes(query) ? 'minute' : 'raw'];
  const isCut = (time: Millis) => time % MINUTE_MS !== 0 && time > keptFromMs && time < query.keptFromMs.raw;
  return {
    groups: selected,
    groupsWithValue: selected.length,
    missingThroughMs: query.request.startMs < keptFromMs ? Math.min(keptFromMs - 1, query.request.endMs) : null,
    ...widened(selected.length > 0 && usesMinutes(query) && (isCut(query.request.startMs) || isCut(endOf(query)))),
  };
}

async function reduceGroups(connection: DuckDBConnection, query: ReduceFiles): Promise<PartialResult> {
  const { request, files, hosts } = query;
  const { fn, by, startMs, stepMs } = request;
  const isWanted = matchSeries(request.metrics, 'metric');
  const untilMs = endOf(query);
  const runs = measuredRuns(query.recent)
    .filter(({ series }) => isWanted(series))
    .map((run) => clipRun(run, startMs, untilMs - 1))
    .filter(({ times }) => times.length > 0);
  const recent = await withoutStored(connection, runs, files.raw);
  const next = measuredRuns(query.next).filter(({ series }) => isWanted(series));

  const condition = metricCondition(request.metrics);
  const inLog = recent.map(({ series, labels }) => ({ ...series, text: labels }));
  async function groupSeries(selected: string) {
    const definitions = [...(await seriesIn(connection, query, selected)), ...inLog].filter((one) => isWanted(one));
    const series = [...new Map(definitions.map((one) => [`${one.metric} ${one.text}`, one])).values()];
    const groups = new Groups();
    return { series, groups, numbers: series.map((one) => groups.numberOf(seriesGroupKey(by, one))) };
  }
  const host = hosts.map((one) => one.host);
  const where = `${condition} and ${inCondition('host', host)}`;
  const hostGroups = new Groups();
  const hostNumbers = hosts.map((one) => hostGroups.numberOf(hostKey(by, one.host, one.labels)));
  const steps = stepsOf(request);
  const cellsFor = ({ keys }: Groups) => keys.length * hostGroups.keys.length * steps;
  // The list of all hosts serves more queries from the cache. But it has the programs of all of them, which may be too many.
  const ofAll = await groupSeries(condition);
  const grouped = cellsFor(ofAll.groups) > limits.compute.cellsMax ? await groupSeries(where) : ofAll;
  const { series, groups: seriesGroups, numbers: seriesNumbers } = grouped;
  if (series.length === 0 || hosts.length === 0) return NOTHING;
  checkCells(cellsFor(seriesGroups));
  const seriesGroupCount = seriesGroups.keys.length;
  const seriesTexts = { metric: series.map(({ metric }) => metric), labels: series.map(({ text }) => text) };
  await loadTable(connection, 'series', seriesTexts, { s: seriesNumbers.map((number) => number * steps) });
  const h = hostNumbers.map((number) => number * seriesGroupCount * steps);
  await loadTable(connection, 'hosts', { host }, { h, since: hosts.map(({ sinceMs }) => sinceMs) });

  const step = (time: string) =>
    stepMs === null ? '0' : `(epoch_ms(${time}) // ${stepMs} - ${firstStepOf(request) / stepMs})`;
  const cells: Cells = {
    groups: seriesGroupCount * hostGroups.keys.length,
    steps,
    keyOf: (group) =>
      joinedKey(seriesGroups.keys[group % seriesGroupCount], hostGroups.keys[Math.floor(group / seriesGroupCount)]),
  };
  if (fn.kind === 'quantile') {
    if (recent.length > 0) await loadRuns(connection, { recent: null }, [recent]);
    const source = { paths: await checkedFiles(files.raw, startMs, untilMs), fromMs: startMs, beforeMs: untilMs };
    if (source.paths.length + recent.length === 0) return NOTHING;
    const sql = countBuckets(source, recent.length > 0 ? 'recent' : null, where, step('time'));
    return sketchesOf(await ask(connection, sql), cells);
  }

  const every = usesMinutes(query) ? MINUTE_MS : stepMs;
  const spans = await spansOf(query, where, every);
  if (recent.length > 0) {
    await loadRuns(connection, { recent: every ?? Number.MAX_SAFE_INTEGER }, [recent]);
    spans.push(`select ${RECENT_COLUMNS} from recent`);
  }
  if (next.length > 0) {
    const first = next.map((run) => ({ ...run, times: run.times.subarray(0, 1), values: run.values.subarray(0, 1) }));
    await loadRuns(connection, { next: every ?? Number.MAX_SAFE_INTEGER }, [first]);
    spans.push(`select ${RECENT_COLUMNS.replace('count', '0 as count')} from next`);
  }
  if (spans.length === 0) return NOTHING;
  const sql = reduceSpans(fn.kind, spans.join(' union all '), step('first_time'));
  return cellsOf(fn, await ask(connection, sql), cells);
}

const RECENT_COLUMNS =
  'metric, labels, host, count, sum, squares, min, max, first, last, first_time, last_time, increase';

/** The first moment after the requested range. */
const endOf = ({ request, beforeMs }: ReduceFiles): Millis => Math.min(beforeMs, request.endMs + 1);

/** True if whole minutes are read from rollups: for steps of whole minutes, or without steps if the range is long or samples have expired. */
function usesMinutes(query: ReduceFiles): boolean {
  const { startMs, stepMs } = query.request;
  if (query.request.fn.kind === 'quantile') return false;
  if (stepMs !== null) return stepMs % MINUTE_MS === 0;
  return startMs < query.keptFromMs.raw || endOf(query) - startMs >= limits.history.minutesFromMs;
}

/** Returns queries that read samples. If `usesMinutes`, they read whole minutes from rollups, and only the rest at both ends from samples. */
async function spansOf(query: ReduceFiles, where: string, every: Millis | null): Promise<string[]> {
  const { files, request } = query;
  const [startMs, untilMs] = [request.startMs, endOf(query)];
  const samples = async (fromMs: Millis, beforeMs: Millis) => {
    const paths = await checkedFiles(files.raw, fromMs, beforeMs);
    return paths.length === 0 ? [] : [sampleRollups({ paths, fromMs, beforeMs }, where, request.fn.kind, every)];
  };
  // If the samples at either end have expired, the whole minute at that end is included.
  const { raw } = query.keptFromMs;
  const first = (raw > startMs ? Math.floor : Math.ceil)(startMs / MINUTE_MS) * MINUTE_MS;
  const last = (raw >= untilMs ? Math.ceil : Math.floor)(untilMs / MINUTE_MS) * MINUTE_MS;
  if (!usesMinutes(query) || first >= last) return samples(startMs, untilMs);
  const paths = await checkedFiles(files.minute, first, last);
  const minutes = paths.length === 0 ? [] : [minuteRollups({ paths, fromMs: first, beforeMs: last }, where)];
  return [...(await samples(startMs, first)), ...minutes, ...(await samples(last, untilMs))];
}

interface StoredSeries extends SeriesDefinition {
  /** The labels as JSON, as they are stored in the files. */
  readonly text: string;
}

/** A cache: files never change, and a page repeats its requests every few seconds. */
const seriesOfFiles = new Map<string, readonly StoredSeries[]>();
const CACHE_ENTRIES_MAX = 100;

/** The series that may match. Files of minutes are much smaller than those with samples, and hold the same series. */
async function seriesIn(
  connection: DuckDBConnection,
  query: ReduceFiles,
  condition: string,
): Promise<readonly StoredSeries[]> {
  const paths = query.files.minute.length > 0 ? query.files.minute : query.files.raw;
  if (paths.length === 0) return [];
  const sql = `select distinct metric, labels, unit, kind from ${filesOf(paths)} where ${condition}`;
  const cached = seriesOfFiles.get(sql);
  if (cached !== undefined) return cached;
  await checkedFiles(paths, 0, Number.POSITIVE_INFINITY);
  const rows = await ask(connection, sql);
  const [metrics, labels, units, kinds] = [rows.texts(0), rows.texts(1), rows.texts(2), rows.texts(3)];
  const found = metrics.map((metric, at): StoredSeries => {
    const text = labels[at] ?? '{}';
    const kind = kinds[at] === 'counter' ? 'counter' : 'gauge';
    return { metric, labels: JSON.parse(text) as Record<string, string>, unit: units[at] ?? '', kind, text };
  });
  seriesOfFiles.set(sql, found);
  for (const oldest of seriesOfFiles.keys()) if (seriesOfFiles.size > CACHE_ENTRIES_MAX) seriesOfFiles.delete(oldest);
  return found;
}

/** Refuses a quantile over samples that have expired, because it cannot be computed from rollups. */
function checkSamplesKept({ request: { fn, startMs }, keptFromMs }: ReduceFiles): void {
  if (fn.kind !== 'quantile' || startMs >= keptFromMs.raw) return;
  const since = new Date(keptFromMs.raw).toISOString();
  const message = `${fn.name} needs all samples, and they are complete only since ${since}: start later, or use avg, min or max`;
  throw invalidArgument('start', message);
}

/** Maps the numbers of cells in a result to groups. */
interface Cells {
  readonly groups: number;
  readonly steps: number;
  keyOf(group: number): readonly string[];
}

/** Puts rows of `cell, samples, …` into the cells of their groups. */
function cellsOf({ kind }: ReduceFunction, rows: Result, { groups, steps, keyOf }: Cells): PartialResult {
  const all = new Float64Array(groups * steps * CELL);
  const isFound = new Uint8Array(groups);
  const [cells = NONE, samples = NONE, a = NONE, b = NONE, c = NONE] = rows.columns();
  for (let row = 0; row < cells.length; row++) {
    const cell = cells[row] ?? 0;
    const at = cell * CELL;
    isFound[Math.floor(cell / steps)] = 1;
    if (kind === 'stddev') {
      all.set(momentsOf(samples[row] ?? 0, a[row] ?? 0, b[row] ?? 0), at);
      continue;
    }
    all[at] = samples[row] ?? 0;
    all[at + 1] = a[row] ?? 0;
    all[at + 3] = b[row] ?? 0;
    all[at + 4] = c[row] ?? 0;
  }
  const size = steps * CELL;
  const found = Array.from(isFound.keys())
    .filter((group) => isFound[group] === 1)
    .map((group) => ({
      key: keyOf(group),
      cells: all.subarray(group * size, (group + 1) * size),
      sketches: [],
    }));
  return { groups: found, groupsWithValue: found.length, missingThroughMs: null };
}

const NONE = new Float64Array(0);

/** Like `cellsOf`, for quantiles: each cell has a sketch. The rows are `cell, samples, min, max, bucket`, in ascending order. */
function sketchesOf(rows: Result, { steps, keyOf }: Cells): PartialResult {
  const groups = new Map<number, SketchGroup>();
  const columns = rows.columns();
  for (let row = 0; row < rows.length; row++) {
    const [cell = 0, ...values] = columns.map((column) => column[row] ?? 0);
    const groupNumber = Math.floor(cell / steps);
    let group = groups.get(groupNumber);
    if (group === undefined) {
      const sketches = Array.from({ length: steps }, () => ({ buckets: [], counts: [] }));
      group = { key: keyOf(groupNumber), cells: new Float64Array(steps * CELL), sketches };
      groups.set(groupNumber, group);
    }
    addBucket(group, cell - groupNumber * steps, values);
  }
  const found = [...groups.values()].map(({ key, cells, sketches }) => ({
    key,
    cells,
    sketches: sketches.map(({ buckets, counts }) => ({
      buckets: Int32Array.from(buckets),
      counts: Float64Array.from(counts),
    })),
  }));
  return { groups: found, groupsWithValue: found.length, missingThroughMs: null };
}

interface SketchGroup {
  readonly key: readonly string[];
  readonly cells: Float64Array;
  readonly sketches: readonly { readonly buckets: number[]; readonly counts: number[] }[];
}

function addBucket(
  { cells, sketches }: SketchGroup,
  step: number,
  [count = 0, min = 0, max = 0, bucket = 0]: readonly number[],
) {
  const at = step * CELL;
  const isFirst = cells[at] === 0;
  cells[at] = (cells[at] ?? 0) + count;
  cells[at + 1] = isFirst ? min : Math.min(cells[at + 1] ?? min, min);
  cells[at + 2] = isFirst ? max : Math.max(cells[at + 2] ?? max, max);
  sketches[step]?.buckets.push(bucket);
  sketches[step]?.counts.push(count);
}
