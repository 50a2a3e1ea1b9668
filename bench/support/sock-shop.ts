// Reads the faults of the Sock Shop data set (docs/benchmarks.md). A folder such as `carts-cpu/1` has the rows before a fault in `normal.csv`,
// and those during it in `anomalous.csv`. The two were recorded hours apart, so their rows are joined, one second after another.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { cached } from '../../src/core/base/cached.ts';

/** The columns are called SERVICE_METRIC. Most services have only the first two. */
export const SOCK_SHOP_METRICS = ['cpu', 'mem', 'lod', 'lat_50', 'lat_90', 'lat_99'];

export interface Fault {
  /** The service into which it was injected. */
  readonly service: string;
  readonly rows: number;
  /** The first row with the fault. */
  readonly onset: number;
  /** The values of each metric of each service. */
  readonly services: ReadonlyMap<string, ReadonlyMap<string, readonly number[]>>;
}

const readCsv = (path: string): string[][] =>
  readFileSync(path, 'utf8')
    .trim()
    .split(/\r?\n/)
    .map((line) => line.split(','));

function readFault(folder: string, service: string): Fault {
  const [names = [], ...normal] = readCsv(join(folder, 'normal.csv'));
  const rows = [...normal, ...readCsv(join(folder, 'anomalous.csv')).slice(1)];
  const services = new Map<string, Map<string, number[]>>();
  names.forEach((name, column) => {
    const [, owner, metric] = /^([^_]+)_(.+)$/.exec(name) ?? [];
    if (owner === undefined || metric === undefined) return;
    const values = rows.map((row) => Number.parseFloat(row[column] ?? ''));
    cached(services, owner, () => new Map()).set(metric, values);
  });
  return { service, rows: rows.length, onset: normal.length, services };
}

export function readFaults(folder: string): Fault[] {
  const faults = readdirSync(folder).flatMap((name) => {
    const [, service] = /^(.+)-(?:cpu|mem)$/.exec(name) ?? [];
    if (service === undefined) return [];
    return readdirSync(join(folder, name)).map((run) => readFault(join(folder, name, run), service));
  });
  if (faults.length === 0) throw new Error(`--faults ${folder} has no folder such as carts-cpu: name sock-shop-data`);
  return faults;
}
