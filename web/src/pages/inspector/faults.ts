// The names of faults, and their places on the timeline.
import { shortList } from '../../../../src/core/base/text/units.ts';
import { AGENTS, REDIS } from '../../../../src/core/data/cluster/map-faults.ts';
import type { Fault } from './source.ts';

const NAMES: Readonly<Record<string, string>> = {
  crash: 'crashed',
  crashing: 'crashed',
  backingOff: 'crashed',
  'power-off': 'power off',
  pause: 'frozen',
  cut: 'cut off',
  isolate: 'cut off',
  slow: 'slow disk',
  memory: 'low memory',
  empty: 'emptied',
};

export const faultName = ({ kind }: Fault): string => NAMES[kind] ?? kind;

/** `broker-1 cut off` */
export function faultText(fault: Fault): string {
  const { kind, on } = fault;
  if (on.includes(REDIS) && kind !== REDIS) return `Redis ${kind === 'empty' ? faultName(fault) : 'stopped'}`;
  if (kind === REDIS) return 'Redis fails';
  if (on.length === 0 || on.includes(AGENTS)) return faultName(fault);
  return `${shortList(on, 3)} ${faultName(fault)}`;
}

export const faultsAt = (faults: readonly Fault[], at: number): Fault[] =>
  faults.filter(({ from, to }) => from === at || (from < at && at < (to ?? Infinity)));

/** Puts the faults that concern more than the processes with a lane into rows of their own, as few as show them apart. */
export function otherFaultRows(faults: readonly Fault[], hasLane: (process: string) => boolean): Fault[][] {
  const rows: Fault[][] = [];
  for (const fault of faults.toSorted((a, b) => a.from - b.from)) {
    const on = fault.on.filter((process) => !hasLane(process));
    if (on.length === 0 && fault.on.length > 0) continue;
    const row = rows.find((one) => (one.at(-1)?.to ?? Infinity) <= fault.from);
    if (row === undefined) rows.push([{ ...fault, on }]);
    else row.push({ ...fault, on });
  }
  return rows;
}
