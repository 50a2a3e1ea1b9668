// The metrics of the additional storage.
import type { Metric, MetricType } from '../base/api/metrics-text.ts';
import type { Broker } from './broker.ts';
import type { PoolFigures } from '../storage/redis/pool.ts';

type PoolMetric = readonly [name: string, type: MetricType, help: string, of: (pool: PoolFigures) => number];

const POOL_METRICS: readonly PoolMetric[] = [
  [
    'vedette_storage_connections',
    'gauge',
    'Connections to Redis, open or reconnecting. Label: to.',
    ({ connections }) => connections,
  ],
  ['vedette_storage_connections_open', 'gauge', 'Open connections to Redis. Label: to.', ({ open }) => open],
  [
    'vedette_storage_busy_bytes',
    'gauge',
    'Bytes of commands without a response. Label: to.',
    ({ busyBytes }) => busyBytes,
  ],
  ['vedette_storage_commands_total', 'counter', 'Commands with a response. Label: to.', ({ commands }) => commands],
  ['vedette_storage_command_errors_total', 'counter', 'Commands that failed. Label: to.', ({ errors }) => errors],
  [
    'vedette_storage_command_seconds_total',
    'counter',
    'Total time until the response to commands. Label: to.',
    ({ waitedMs }) => waitedMs / 1000,
  ],
];

/** `vedette_storage_ready` is reported even without Redis. */
export function storageMetrics(broker: Pick<Broker, 'health' | 'storage'>): readonly Metric[] {
  const { kind, state, reason } = broker.health().storage;
  const ready: Metric = [
    'vedette_storage_ready',
    'gauge',
    '1 if the storage is ready, 0 if it is degraded. Labels: kind, reason.',
    [[{ kind, reason }, state === 'ready' ? 1 : 0]],
  ];
  const figures = broker.storage();
  if (figures === null) return [ready];
  const { pools, rowsWritten, lagMs, memoryShare } = figures;
  return [
    ready,
    ['vedette_storage_rows_written_total', 'counter', 'Rows written to Redis.', rowsWritten],
    [
      'vedette_storage_lag_seconds',
      'gauge',
      'Age of the oldest log entry that is not in Redis yet, or NaN if unknown.',
      lagMs / 1000,
    ],
    [
      'vedette_storage_memory_ratio',
      'gauge',
      'Memory usage of Redis as a fraction of maxmemory, or of the memory of its host.',
      memoryShare,
    ],
    ...POOL_METRICS.map(([name, type, help, of]): Metric => {
      const values = Object.entries(pools).flatMap(([to, pool]) =>
        pool === null ? [] : [[{ to }, of(pool)] as const],
      );
      return [name, type, help, values];
    }),
  ];
}
