// The series of a service that exist only while it has a trouble. A new agent writes no stale markers for the series of the last one. So if
// a trouble ended with a reboot, its last sample would keep its alert firing for five more minutes.

const TROUBLE =
  /^((?:vedette_)?[a-z]+_(?:refusing_\w+|upstream_down|replication_stopped|(?:lock_wait|prepared_xact_age|archiver_stalled)_seconds)(?:\{.*\})?) \S+$/gm;

/** Returns their names with their labels, as the page has them. */
export const troublesIn = (page: string): string[] => Array.from(page.matchAll(TROUBLE), ([, series = '']) => series);

/** Lines for the troubles that are over. No rule fires for NaN, and the next scrape marks them as stale. */
export const endsOf = (before: readonly string[], now: readonly string[]): string =>
  before.flatMap((series) => (now.includes(series) ? [] : `${series} NaN\n`)).join('');
