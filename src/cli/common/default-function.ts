// The default function of `vedette top` and `vedette query`: the rate of counters, and the average of everything else.
import type { Ask } from '../cluster/ask-cluster.ts';
import type { Flag } from './flags.ts';
import type { Json } from '../../actors/api/table/json.ts';

export const functionFlag: Flag = {
  value: 'FUNCTION',
  help: 'function that combines the samples: avg, max, p99 and others (default rate for counters, and avg for others)',
};

type Column = Pick<Json<'Column'>, 'metric' | 'unit' | 'kind'>;

/** The series of `metrics` in the host's newest row. */
export async function newestColumns(ask: Ask, host: string, metrics: string): Promise<readonly Column[]> {
  const { columns } = await ask('GET /api/v1/hosts/{id}/metrics', { params: { id: host }, query: { metrics } });
  return columns;
}

export const isCounter = ({ kind }: Column): boolean => kind === 'counter';
