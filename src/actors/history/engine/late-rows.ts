// A sample may have the time of one in a file: a sender that gets no answer sends again, perhaps much later, and perhaps with another value.
// Brokers drop the duplicates that they still have in memory. This file finds the others, so that no series has two rows with one time.
import type { DuckDBConnection } from '@duckdb/node-api';
import {
  ascending,
  bySeries,
  filterRuns,
  firstAtLeast,
  joinRuns,
  type SeriesRun,
} from '../../../core/history/series-runs.ts';
import type { HostId, Millis } from '../../../core/ids.ts';
import { isMeasured, STALE } from '../../../core/series/sample-record.ts';
import { checkedFiles, filesBetween } from './check-files.ts';
import { filesBeside } from './file-spans.ts';
import { marksIn, unpackMarks } from './marks.ts';
import { inCondition } from './selection.ts';
import { findStored, SAMPLE_COLUMNS, type Scan, scanRows, type StoredSeries } from './stored-runs.ts';

/** Live samples overlap with the last file or two. Looking at these costs less than learning their spans. */
const FEW_FILES = 2;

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
  const scan = await scanFor(runs, paths, (near) =>
    near.length > FEW_FILES ? filesBeside(connection, runs, near) : near,
  );
  const rows = await rowsBeside(connection, runs, scan);
  const metrics = new Set(runs.map(({ series }) => series.metric));
  const marks = (await marksIn(connection, scan.paths))
    .filter(([metric]) => metrics.has(metric))
    .flatMap((packed) => unpackMarks(packed).filter(({ times }) => (times.at(-1) ?? 0) >= scan.startMs));
  const isAllNew = rows.length === 0 && marks.length === 0;
  if (isAllNew) {
    const odd = new Set(runs.filter(({ values }) => values.includes(Number.NaN) || values.includes(STALE)));
    if (odd.size === 0) return { rows: runs, marks: [] };
    return {
      rows: runs.flatMap((run) => (odd.has(run) ? filterRuns([run], isMeasured) : run)),
      marks: filterRuns([...odd], (value) => !isMeasured(value)),
    };
  }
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

/**
 * Selects the rows of each host from the time of its oldest sample in `runs` on. Usually there are none.
 * @param choose picks among the files whose times overlap with the runs.
 */
async function scanFor(
  runs: readonly SeriesRun[],
  paths: readonly string[],
  choose = (near: string[]): string[] | Promise<string[]> => near,
): Promise<Scan> {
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
  const chosen = await choose(filesBetween(paths, startMs, endMs + 1));
  return { paths: await checkedFiles(chosen, startMs, endMs + 1), hosts, startMs, endMs, where };
}

/** The stored rows with the series and the time of a sample in `runs`. The rows between these may be far too many to keep. */
async function rowsBeside(connection: DuckDBConnection, runs: readonly SeriesRun[], scan: Scan): Promise<SeriesRun[]> {
  const found: StoredSeries[] = [];
  await findStored(connection, scan, (one) => found.push(one));
  const series = pairs(runs, found).flatMap(([{ times: wanted }, stored]) =>
    stored
      .filter(({ newestMs }) => newestMs >= (wanted[0] ?? 0))
      .map((one) => ({ ...one, wanted, times: [] as number[], values: [] as number[] })),
  );
  await scanRows(connection, scan, {
    ...{ level: 'raw', series, columns: SAMPLE_COLUMNS },
    visit({ wanted, ...kept }, [times, values], from, to) {
      for (let row = from; row < to; row++) {
        const time = times?.[row] ?? 0;
        if (wanted[firstAtLeast(wanted, time)] !== time) continue;
        kept.times.push(time);
        kept.values.push(values?.[row] ?? 0);
      }
      return true;
    },
  });
  return series
    .filter(({ times }) => times.length > 0)
    .map((one) => ascending({ ...one, times: Float64Array.from(one.times), values: Float64Array.from(one.values) }));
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
