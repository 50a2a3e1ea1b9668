// A sample may have the time of one in a file: a sender that gets no answer sends again, perhaps much later, and perhaps with another value.
// Brokers drop the duplicates that they still have in memory. This file finds the others, so that no series has two rows with one time.
import type { DuckDBConnection } from '@duckdb/node-api';
import { bySeries, filterRuns, firstAtLeast, joinRuns, type SeriesRun } from '../../../core/history/series-runs.ts';
import type { HostId, Millis } from '../../../core/ids.ts';
import { isMeasured } from '../../../core/series/sample-record.ts';
import { checkedFiles } from './check-files.ts';
import { marksIn, unpackMarks } from './marks.ts';
import { inCondition } from './selection.ts';
import { findStored, readStored, type Scan, type StoredSeries } from './stored-runs.ts';

/** Removes the samples whose times have a row in the files already. */
export async function withoutStored(
  connection: DuckDBConnection,
  runs: readonly SeriesRun[],
  paths: readonly string[],
): Promise<readonly SeriesRun[]> {
  const rowAt = lookUp(runs, await rowsBeside(connection, runs, await scanFor(runs, paths)));
  return filterRuns(runs, (_, time, run) => rowAt(run, time) === undefined);
}

/** Divides the samples of a new file into its rows and its marks (marks.ts). A sample that the files have with the same value is in neither. */
export async function rowsAndMarks(
  connection: DuckDBConnection,
  runs: readonly SeriesRun[],
  paths: readonly string[],
): Promise<{ readonly rows: readonly SeriesRun[]; readonly marks: readonly SeriesRun[] }> {
  const scan = await scanFor(runs, paths);
  const rows = await rowsBeside(connection, runs, scan);
  const metrics = new Set(runs.map(({ series }) => series.metric));
  const marks = (await marksIn(connection, scan.paths))
    .filter(([metric]) => metrics.has(metric))
    .flatMap((packed) => unpackMarks(packed).filter(({ times }) => (times.at(-1) ?? 0) >= scan.startMs));
  const isAllNew = rows.length === 0 && marks.length === 0;
  if (isAllNew && runs.every(({ values }) => values.every(isMeasured))) return { rows: runs, marks: [] };
  const [rowAt, markAt] = [lookUp(runs, rows), lookUp(runs, marks)];
  return {
    rows: filterRuns(runs, (value, time, run) => isMeasured(value) && rowAt(run, time) === undefined),
    marks: filterRuns(runs, (value, time, run) => {
      const stored = markAt(run, time) ?? rowAt(run, time);
      // Files do not keep the sign of a zero.
      return stored === undefined ? !isMeasured(value) : stored !== value && !Object.is(stored, value);
    }),
  };
}

/** Selects the rows of each host from the time of its oldest sample in `runs` on. Usually there are none. */
async function scanFor(runs: readonly SeriesRun[], paths: readonly string[]): Promise<Scan> {
  const oldest = new Map<HostId, Millis>();
  const metrics = new Set<string>();
  let [startMs, endMs] = [Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY];
  for (const { host, series, times } of runs) {
    const first = times[0] ?? 0;
    oldest.set(host, Math.min(first, oldest.get(host) ?? first));
    metrics.add(series.metric);
    startMs = Math.min(startMs, first);
    endMs = Math.max(endMs, times.at(-1) ?? 0);
  }
  const hosts = Array.from(oldest, ([host, sinceMs]) => ({ host, sinceMs }));
  const where = inCondition('metric', [...metrics]);
  return { paths: await checkedFiles(paths, startMs, endMs + 1), hosts, startMs, endMs, where };
}

/** The stored rows of the series that have one at or after the beginning of their run. */
async function rowsBeside(connection: DuckDBConnection, runs: readonly SeriesRun[], scan: Scan): Promise<SeriesRun[]> {
  const found: StoredSeries[] = [];
  await findStored(connection, scan, (one) => found.push(one));
  const overlapping = pairs(runs, found).flatMap(([{ times }, stored]) =>
    stored.filter(({ newestMs }) => newestMs >= (times[0] ?? 0)),
  );
  return readStored(connection, scan, overlapping);
}

/** The runs that have the series of some of the `others`, each with those. */
function pairs<Other extends SeriesRun | StoredSeries>(
  runs: readonly SeriesRun[],
  others: readonly Other[],
): (readonly [SeriesRun, Other[]])[] {
  if (others.length === 0) return [];
  const isRun = new Set<unknown>(runs);
  return bySeries<SeriesRun | Other>([...runs, ...others])
    .filter((group) => group.length > 1 && isRun.has(group[0]))
    .map(([run, ...rest]) => [run as SeriesRun, rest as Other[]]);
}

/** Returns a function that gives the stored value for a sample of one of the `runs`. */
function lookUp(runs: readonly SeriesRun[], stored: readonly SeriesRun[]) {
  const storedOf = new Map(pairs(runs, joinRuns(stored)).map(([run, [own]]) => [run, own]));
  return (run: SeriesRun, time: Millis): number | undefined => {
    const own = storedOf.size === 0 ? undefined : storedOf.get(run);
    if (own === undefined) return undefined;
    const at = firstAtLeast(own.times, time);
    return own.times[at] === time ? own.values[at] : undefined;
  };
}
