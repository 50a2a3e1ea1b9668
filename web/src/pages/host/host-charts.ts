// The charts of a host, and the series in each. Names are OpenTelemetry's host metrics.
import type { Labels } from '../../../../src/core/data/model/labels.ts';
import type { Band } from '../../charts/line-marks.ts';
import type { Form, Line } from '../../charts/line-chart.tsx';
import { COLOURS } from '../../charts/strokes.ts';
import {
  byteRateScale,
  byteScale,
  numberScale,
  shareScale,
  temperatureScale,
  type ValueScale,
} from '../../charts/value-scale.ts';
import type { PanelSpec } from '../../panels/panel-spec.ts';
import { equals, like } from '../../panels/write-query.ts';
import { devicesOf, totalOf, TRAFFIC, type Traffic } from '../../store/agent-series.ts';
import type { Column, Table } from '../../store/host-rows.ts';
import { columnsOf, gauge, newest, type Points, rateOf, sum, trafficOf, withinSteps } from '../../store/points.ts';
import type { WriteQuery } from './host-queries.ts';
import type { Extremes } from './past.ts';

export interface HostChart {
  readonly title: string;
  readonly form: Form;
  readonly scale: ValueScale;
  readonly top?: (table: Table) => number;
  /** The metric that an alert rule for this chart watches: an id of `mainMetrics` (store/metrics.ts), or a selector. */
  readonly watch?: string;
  /** Converts a value of the `watch` metric to the unit of this chart's axis. */
  readonly onAxis?: (value: number, table: Table) => number;
  /** Empty if the host does not report these series. Then there is no chart. */
  readonly lines: (table: Table) => readonly Line[];
  /** The query that draws the line with this name in Explore. */
  readonly query: (write: WriteQuery, name: string, table: Table) => string;
}

const has = (key: string, value: string) => (labels: Labels) => labels[key] === value;

/** Gives each line the next colour. Lines without any value are left out. */
export function coloured(lines: readonly (readonly [name: string, points: Points])[]): Line[] {
  return lines
    .filter(([, points]) => points.some((value) => value !== null))
    .map(([name, points], at) => ({ name, points, colour: COLOURS[at % COLOURS.length] ?? '' }));
}

export const rates = ({ times }: Table, columns: readonly Column[]): Points =>
  sum(columns.map((column) => rateOf(times, column)));
export const gauges = (columns: readonly Column[]): Points => sum(columns.map(({ values }) => gauge(values)));
const newestOf = (table: Table, metric: string) => newest(table.columns.get(metric)?.values ?? []);

/** The modes in each line of the chart of the CPU. */
const MODES = new Map(
  Object.entries({
    user: ['user', 'nice'],
    system: ['system'],
    'I/O wait': ['iowait'],
    interrupts: ['interrupt', 'softirq'],
    stolen: ['steal'],
  }),
);

function cpuQuery(write: WriteQuery, name: string): string {
  const modes = MODES.get(name);
  const time = (matcher: string) => `sum by (instance) (${write('rate', 'system.cpu.time', matcher)})`;
  if (modes === undefined) return write('avg', 'system.cpu.utilization');
  return `${time(like('cpu_mode', modes))} / ${time('')}`;
}

function cpu(table: Table): Line[] {
  // The share of the time that the processor counted, not of the time between two samples. So all modes together are 100 %.
  const total = rates(table, columnsOf(table, 'system.cpu.time'));
  const share = (modes: readonly string[]): Points => {
    const columns = columnsOf(table, 'system.cpu.time', (labels) => modes.includes(labels['cpu.mode'] ?? ''));
    return rates(table, columns).map((value, at) => (value === null || !total[at] ? null : value / total[at]));
  };
  const lines = coloured([...MODES].map(([name, modes]) => [name, share(modes)]));
  return lines.length > 0 ? lines : coloured([['in use', gauges(columnsOf(table, 'system.cpu.utilization'))]]);
}

function memory(table: Table): Line[] {
  const state = (name: string) => gauges(columnsOf(table, 'system.memory.usage', has('system.memory.state', name)));
  return coloured([
    ['used', state('used')],
    ['buffers', state('buffers')],
    ['cached', state('cached')],
  ]);
}

/** A line for each direction, by its name. A `mirrored` chart draws the first above zero, and the second below. */
const traffic = (kind: Traffic, directions: Readonly<Record<string, string>>): Pick<HostChart, 'lines' | 'query'> => ({
  lines: (table) =>
    coloured(Object.entries(directions).map(([name, direction]) => [name, trafficOf(table, kind, direction)])),
  query(write, name, table) {
    if (columnsOf(table, `system.${kind}.host.io`).length > 0) return write('rate', totalOf(kind, directions[name]));
    return `sum by (instance) (${devicesOf(kind, directions[name])
      .map((devices) => write('rate', devices))
      .join(' or ')})`;
  },
});

/** If there are more sensors than colours, those of single cores are left out, because the whole processor has a sensor. */
function temperatures(table: Table): Line[] {
  const sensors = columnsOf(table, 'hw.temperature');
  const isOfCore = ({ series }: Column) => /core \d+$/i.test(series.labels['hw.id'] ?? '');
  const shown = sensors.length > COLOURS.length ? sensors.filter((sensor) => !isOfCore(sensor)) : sensors;
  return coloured(
    shown.slice(0, COLOURS.length).map(({ series, values }) => [series.labels['hw.id'] ?? '?', gauge(values)]),
  );
}

const swapSize = (table: Table): number =>
  columnsOf(table, 'system.paging.usage').reduce((size, { values }) => size + (newest(values) ?? 0), 0);

/** The series of the live charts, of the table of containers, and of the header. */
export const CHARTED: readonly string[] = [
  ...['utilization', 'core.utilization', 'time', 'logical.count'].map((part) => `system.cpu.${part}`),
  ...[1, 5, 15].map((minutes) => `system.cpu.load_average.${minutes}m`),
  ...['system.memory.usage', 'system.memory.limit', 'system.memory.utilization', 'system.paging.usage'],
  ...[
    'system.uptime',
    'hw.temperature',
    'container.cpu.usage',
    'container.memory.usage',
    'container.memory.in_use',
    ...TRAFFIC,
  ],
  ...['info', 'restarts', 'exit_code', 'problem'].map((part) => `container.${part}`),
];

export const hostCharts: readonly HostChart[] = [
  { title: 'CPU', watch: 'cpu', form: 'stacked', scale: shareScale, top: () => 1, lines: cpu, query: cpuQuery },
  {
    title: 'Memory',
    watch: 'memory',
    onAxis: (value, table) => value * (newestOf(table, 'system.memory.limit') ?? 0),
    form: 'stacked',
    scale: byteScale,
    top: (table) => byteScale.roundUp(newestOf(table, 'system.memory.limit') ?? 1),
    lines: memory,
    query: (write, name) => write('avg', 'system.memory.usage', equals('system_memory_state', name)),
  },
  {
    // The Collector may send only shares.
    title: 'Memory in use',
    watch: 'memory',
    form: 'stacked',
    scale: shareScale,
    top: () => 1,
    lines: (table) =>
      columnsOf(table, 'system.memory.usage').length > 0
        ? []
        : coloured([['used', gauges(columnsOf(table, 'system.memory.utilization'))]]),
    query: (write) => write('avg', 'system.memory.utilization'),
  },
  {
    title: 'Network',
    watch: 'in',
    form: 'mirrored',
    scale: byteRateScale,
    ...traffic('network', { in: 'receive', out: 'transmit' }),
  },
  {
    title: 'Disk',
    watch: 'read',
    form: 'mirrored',
    scale: byteRateScale,
    ...traffic('disk', { read: 'read', write: 'write' }),
  },
  {
    title: 'Load',
    watch: 'load',
    form: 'lines',
    scale: numberScale,
    lines: (table) =>
      coloured(
        (['1', '5', '15'] as const).map((minutes) => [
          `${minutes} min`,
          gauges(columnsOf(table, `system.cpu.load_average.${minutes}m`)),
        ]),
      ),
    query: (write, name) => write('avg', `system.cpu.load_average.${Number.parseInt(name, 10)}m`),
  },
  {
    title: 'Temperature',
    watch: 'hw.temperature',
    form: 'lines',
    scale: temperatureScale,
    lines: temperatures,
    query: (write, name) => write('avg', 'hw.temperature', equals('hw_id', name)),
  },
  {
    title: 'Swap',
    watch: 'system.paging.utilization',
    onAxis: (value, table) => value * swapSize(table),
    form: 'stacked',
    scale: byteScale,
    top: (table) => byteScale.roundUp(Math.max(byteScale.least, swapSize(table))),
    lines: (table) =>
      swapSize(table) === 0
        ? []
        : coloured([['used', gauges(columnsOf(table, 'system.paging.usage', has('system.paging.state', 'used')))]]),
    query: (write) => write('avg', 'system.paging.usage{system.paging.state=used}'),
  },
];

export const specOf = (
  { form, query }: HostChart,
  lines: readonly Line[],
  write: WriteQuery,
  table: Table,
): PanelSpec => ({
  kind: form === 'stacked' ? 'stack' : 'chart',
  queries: lines.map(({ name }) => ({ name, promql: query(write, name, table) })),
});

/** The ranges of the values within each step. A stack has one only for its first line, because the peaks of the others do not add up. */
export function bandsOf({ form, lines }: HostChart, { times }: Table, extremes: Extremes): Band[] {
  return extremes.flatMap(([low, high]) => {
    const highest = lines(high);
    const bands = lines(low).map(({ name, colour, points }, at) => ({
      name,
      colour: form === 'stacked' ? '--text' : colour,
      low: withinSteps(times, low.times, points, Math.min),
      high: withinSteps(times, high.times, highest[at]?.points ?? [], Math.max),
    }));
    return form === 'stacked' ? bands.slice(0, 1) : bands;
  });
}
