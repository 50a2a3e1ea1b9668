// The charts of a broker, which reports itself as the host `vedette/ID`. The names are those of its /metrics.

import { byteScale, countScale, shareScale, timeScale, type ValueScale } from '../../charts/value-scale.ts';
import { equals } from '../../panels/write-query.ts';
import { shortDuration } from '../../parts/format.ts';
import { columnsOf } from '../../store/points.ts';
import { coloured, gauges, type HostChart, rates } from './host-charts.ts';

type Pairs = readonly (readonly [metric: string, name: string])[];

type Lines = Pick<HostChart, 'lines' | 'query'>;

const linesOf = (fn: 'avg' | 'rate', pairs: Pairs): Lines => ({
  lines: (table) =>
    coloured(
      pairs.map(([metric, name]) => [
        name,
        fn === 'avg' ? gauges(columnsOf(table, metric)) : rates(table, columnsOf(table, metric)),
      ]),
    ),
  query: (write, line) => write(fn, pairs.find(([, name]) => name === line)?.[0] ?? ''),
});
const gaugesOf = (pairs: Pairs) => linesOf('avg', pairs);
const ratesOf = (pairs: Pairs) => linesOf('rate', pairs);

const QUANTILES = new Map(Object.entries({ 'half of them': '0.5', '99 %': '0.99' }));

const quantilesOf = (metric: string): Lines => ({
  lines: (table) =>
    coloured(
      [...QUANTILES].map(([name, quantile]) => [
        name,
        gauges(columnsOf(table, metric, (labels) => labels['quantile'] === quantile)),
      ]),
    ),
  query: (write, name) => write('avg', `${metric}{quantile=${QUANTILES.get(name)}}`),
});

const PAUSED = 'vedette_pause_seconds_total';
/** The causes of pauses that have a line of their own. */
const CAUSES = ['no_core', 'blocked', 'garbage_collection'];
const OWN_WORK = 'own work';

const pauses: Lines = {
  lines(table) {
    const lineOf = (cause = '') => (CAUSES.includes(cause) ? cause : OWN_WORK);
    const columns = (name: string) => columnsOf(table, PAUSED, (labels) => lineOf(labels['cause']) === name);
    return coloured([...CAUSES, OWN_WORK].map((name) => [name, rates(table, columns(name))]));
  },
  query(write, name) {
    const matcher = name === OWN_WORK ? `cause!~"${CAUSES.join('|')}"` : equals('cause', name);
    return `sum by (instance) (${write('rate', PAUSED, matcher)})`;
  },
};

const shortTimes: ValueScale = {
  ...timeScale,
  format: (seconds) => (seconds === null || seconds === undefined ? '–' : shortDuration(seconds * 1000)),
  least: 0.01,
};

export const brokerCharts: readonly HostChart[] = [
  {
    title: 'Rows a second',
    form: 'lines',
    scale: countScale,
    ...ratesOf([
      ['vedette_acked_rows_total', 'from agents here'],
      ['vedette_rows_applied_total', 'applied to replicas'],
    ]),
  },
  {
    title: 'Until rows are acknowledged',
    watch: 'vedette_write_duration_seconds{quantile=0.5}',
    form: 'lines',
    scale: shortTimes,
    ...quantilesOf('vedette_write_duration_seconds'),
  },
  {
    title: 'Queries a second',
    form: 'lines',
    scale: countScale,
    ...ratesOf([
      ['vedette_queries_total', 'all'],
      ['vedette_queries_failed_total', 'failed'],
    ]),
  },
  {
    title: 'Until queries are answered',
    watch: 'vedette_query_duration_seconds{quantile=0.5}',
    form: 'lines',
    scale: shortTimes,
    ...quantilesOf('vedette_query_duration_seconds'),
  },
  {
    title: 'Processor time of the broker',
    form: 'lines',
    scale: shareScale,
    ...ratesOf([['process_cpu_seconds_total', 'of one core']]),
  },
  {
    title: 'Memory of the broker',
    watch: 'process_resident_memory_bytes',
    form: 'lines',
    scale: byteScale,
    ...gaugesOf([
      ['process_resident_memory_bytes', 'process'],
      ['vedette_heap_bytes', 'objects'],
      ['vedette_window_bytes', 'recent rows'],
      ['vedette_series_bytes', 'series'],
    ]),
  },
  {
    title: 'Series of other programs',
    watch: 'vedette_series_active',
    form: 'lines',
    scale: countScale,
    ...gaugesOf([
      ['vedette_series_active', 'active'],
      ['vedette_series_in_memory', 'in memory'],
    ]),
  },
  {
    title: 'Event loop delay',
    watch: 'vedette_event_loop_delay_p99_seconds',
    form: 'lines',
    scale: shortTimes,
    ...gaugesOf([
      ['vedette_event_loop_delay_p99_seconds', '99 %'],
      ['vedette_event_loop_delay_max_seconds', 'longest'],
    ]),
  },
  {
    title: 'Time in pauses',
    form: 'lines',
    scale: shareScale,
    ...pauses,
  },
  {
    title: 'Connections',
    form: 'lines',
    scale: countScale,
    ...gaugesOf([
      ['vedette_sessions', 'agents'],
      ['vedette_subscriptions', 'subscriptions'],
      ['vedette_peers_up', 'brokers'],
    ]),
  },
  {
    title: 'Raft groups',
    form: 'lines',
    scale: countScale,
    ...gaugesOf([
      ['vedette_raft_groups_led', 'led here'],
      ['vedette_raft_leaderless_groups', 'without a leader'],
    ]),
  },
  {
    title: 'Free disk space',
    watch: 'vedette_disk_free_bytes',
    form: 'lines',
    scale: byteScale,
    ...gaugesOf([['vedette_disk_free_bytes', 'free']]),
  },
  {
    title: 'Redis is behind by',
    watch: 'vedette_storage_lag_seconds',
    form: 'lines',
    scale: shortTimes,
    ...gaugesOf([['vedette_storage_lag_seconds', 'oldest row']]),
  },
];
