// The default function of `vedette top` and `vedette query`: the rate of counters, and the average of everything else.
import type { Ask } from './ask-cluster.ts';
import type { Flag } from './flags.ts';
import type { Period } from './time-range.ts';
import type { Json } from '../../actors/base/api/table/json.ts';

export const functionFlag: Flag = {
  value: 'FUNCTION',
  help: 'function that combines the samples: avg, max, p99 and others (default rate for counters, and avg for others)',
};

type Column = Pick<Json<'Column'>, 'metric' | 'unit' | 'kind'>;

/** The series of `metrics` in the host's newest row; for a period in the past, those that it had then. */
export async function newestColumns(
  ask: Ask,
  host: string,
  metrics: string,
  { untilMs, range }: Period,
): Promise<readonly Column[]> {
  const query = untilMs === null ? { metrics } : { metrics, fn: 'last', ...range };
  const { columns } = await ask('GET /api/v1/hosts/{id}/metrics', { params: { id: host }, query });
  return columns;
}

export const isCounter = ({ kind }: Column): boolean => kind === 'counter';
