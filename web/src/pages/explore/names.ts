// The real names of metrics and labels, and the values of labels, for the builder and the editor.
import { askOnce } from '../../answers/read.ts';
import type { TimeView } from '../../charts/time-view.ts';
import { request } from '../../parts/api.ts';

export interface Names {
  /** These never reject: without a list, users can still type. @param metric a selector, or '' for all series. */
  labels(metric: string): Promise<string[]>;
  values(label: string, metric: string): Promise<string[]>;
}

const KEPT_MS = 30_000;
export const LISTED_MAX = 20_000;
/** Lists of a long range would be read from many files. */
const HOUR = 3600;

/** Lists what has a sample in the last hour of the range. */
export function createNames(view: TimeView): Names {
  function list(name: string | null, metric: string): Promise<string[]> {
    const end = Math.ceil(view.range()[1]);
    const query = {
      limit: `${LISTED_MAX}`,
      ...(metric !== '' && { 'match[]': metric }),
      ...(!view.isLive() && { start: `${end - HOUR}`, end: `${end}` }),
    };
    const ask = (signal: AbortSignal): Promise<{ readonly data: readonly string[] }> =>
      name === null
        ? request('GET /prometheus/api/v1/labels', { query, signal })
        : request('GET /prometheus/api/v1/label/{name}/values', { params: { name }, query, signal });
    return askOnce(['names', name, query], KEPT_MS, ask).then(
      ({ data }) => [...data],
      () => [],
    );
  }
  return { labels: (metric) => list(null, metric), values: list };
}
