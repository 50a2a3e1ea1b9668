// The containers that a host has at the end of the visible range.
import type { Column, Table } from '../../store/host-rows.ts';
import { columnsOf, newest } from '../../store/points.ts';

/** A host of the Collector may not report it. Then 100 % is one core. */
export const CORES = 'system.cpu.logical.count';

export interface Container {
  readonly name: string;
  /** The share of the whole host, 0 to 1. Empty if it does not run. */
  readonly cpu: readonly number[];
  readonly memory: number | null;
  /** Only Docker and Podman tell these. The texts are '' otherwise. */
  readonly project: string;
  readonly image: string;
  readonly state: string;
  readonly tone: 'ok' | 'warn' | 'bad' | undefined;
  readonly restarts: number | null;
}

/** Swarm adds the id of a task, which only the series of the resources have. */
const nameOf = ({ series }: Column) => (series.labels['container.name'] ?? '?').replace(/\.[0-9a-z]{25}$/, '');
const byName = (columns: readonly Column[]) => new Map(columns.map((column) => [nameOf(column), column]));
const lastRowOf = ({ values }: Column) => values.findLastIndex((value) => !Number.isNaN(value));
const mean = (values: readonly number[]) => {
  const present = values.filter((value) => !Number.isNaN(value));
  return present.reduce((sum, value) => sum + value, 0) / Math.max(1, present.length);
};

function stateOf(
  info: Column | undefined,
  problem: Column | undefined,
  exitCode: number | null,
): Pick<Container, 'state' | 'tone'> {
  const { 'container.state': state = '', 'container.health': health } = info?.series.labels ?? {};
  const { 'container.problem': kind, reason } = problem?.series.labels ?? {};
  if (kind !== undefined)
    return { state: reason ? `${kind}: ${reason}` : kind, tone: kind === 'paused' ? 'warn' : 'bad' };
  if (state === 'running') return { state: health ?? state, tone: health === 'unhealthy' ? 'warn' : 'ok' };
  return { state: exitCode === null ? state : `${state} (${exitCode})`, tone: undefined };
}

/** Those with a problem come first, then the busiest. */
export function containersIn(table: Table): Container[] {
  const ofCores = table.columns.get(CORES);
  const cores = newest(ofCores?.values ?? []) ?? 1;
  // A host also has rows of other series, such as scraped ones.
  const row = ofCores === undefined ? table.times.length - 1 : lastRowOf(ofCores);
  const current = (metric: string, least = Number.NEGATIVE_INFINITY) =>
    byName(columnsOf(table, metric).filter(({ values }) => (values[row] ?? Number.NaN) >= least));
  const recent = (metric: string) =>
    byName(columnsOf(table, metric).filter((column) => lastRowOf(column) >= Math.max(0, row - 2)));
  const infos = current('container.info');
  const problems = current('container.problem', 0.5);
  const restarts = current('container.restarts');
  const exitCodes = current('container.exit_code');
  const cpus = recent('container.cpu.usage');
  const memory = new Map([...recent('container.memory.usage'), ...recent('container.memory.in_use')]);
  // A row of the past is an average.
  const whole = (column: Column | undefined) => (column === undefined ? null : Math.round(column.values[row] ?? 0));
  const rankOf = ({ tone, cpu }: Container) =>
    tone === 'bad' || tone === 'warn' ? 3 : tone === 'ok' || cpu.length > 0 ? 1 + mean(cpu) : 0;
  return Array.from(new Set([...infos.keys(), ...problems.keys(), ...cpus.keys()]), (name): Container => {
    const labels = (infos.get(name) ?? problems.get(name))?.series.labels ?? {};
    return {
      name,
      cpu: cpus.get(name)?.values.map((used) => used / cores) ?? [],
      memory: newest(memory.get(name)?.values ?? []),
      project: labels['container.project'] ?? '',
      image: labels['container.image.name'] ?? '',
      restarts: whole(restarts.get(name)),
      ...stateOf(infos.get(name), problems.get(name), whole(exitCodes.get(name))),
    };
  }).sort((a, b) => rankOf(b) - rankOf(a) || a.name.localeCompare(b.name));
}
