// The main figures of a host, for cards and the table.
import { devicesOf, totalOf } from '../../store/agent-series.ts';
import type { HostRows, Table } from '../../store/host-rows.ts';
import { gauge, newest, type Points, trafficOf, writableDisks } from '../../store/points.ts';

export interface Figures {
  readonly cpu: number | null;
  readonly memory: number | null;
  /** The use of the fullest file system that can be written to. */
  readonly disk: number | null;
  readonly in: number | null;
  readonly out: number | null;
  readonly load: number | null;
}

export const FIGURE_METRICS = [
  'system.cpu.utilization',
  'system.memory.utilization',
  'system.filesystem.utilization',
  'system.filesystem.readonly',
  totalOf('network'),
  ...devicesOf('network'),
  'system.cpu.load_average.1m',
];

const pointsOf = (table: Table, metric: string): Points => gauge(table.columns.get(metric)?.values ?? []);

function fullest(table: Table): number | null {
  const disks = writableDisks(table).flatMap(({ values }) => newest(values) ?? []);
  return disks.length === 0 ? null : Math.max(...disks);
}

const POINTS: Readonly<Record<Exclude<keyof Figures, 'disk'>, (table: Table) => Points>> = {
  cpu: (table) => pointsOf(table, 'system.cpu.utilization'),
  memory: (table) => pointsOf(table, 'system.memory.utilization'),
  in: (table) => trafficOf(table, 'network', 'receive'),
  out: (table) => trafficOf(table, 'network', 'transmit'),
  load: (table) => pointsOf(table, 'system.cpu.load_average.1m'),
};

export function figuresOf(rows: HostRows): Figures {
  // A rate needs two samples, which most hosts have among their last few rows.
  const recent = rows.between(rows.times.at(-3) ?? 0, Number.POSITIVE_INFINITY);
  const of = (key: keyof typeof POINTS) => newest(POINTS[key](recent)) ?? newest(POINTS[key](rows));
  return { cpu: of('cpu'), memory: of('memory'), disk: fullest(rows), in: of('in'), out: of('out'), load: of('load') };
}
