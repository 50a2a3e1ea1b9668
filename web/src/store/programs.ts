// The series of programs. src/core/programs/program.ts has the same names for agents and brokers.
import { bytes } from '../parts/format.ts';

export const PROGRAM_METRICS = { cpu: 'process.cpu.usage', memory: 'process.memory.usage' } as const;
export type Resource = keyof typeof PROGRAM_METRICS;

export const RESOURCES = [
  ['cpu', 'CPU'],
  ['memory', 'Memory'],
] as const;

export const PROGRAM_NAME = 'process.executable.name';
export const PLACE_LABELS = ['container.name', 'systemd.unit'] as const;
/** The rest of a host. It has no place. */
export const OTHER = 'other';

type Value = number | null | undefined;

export const cores = (value: Value): string =>
  value === null || value === undefined || Number.isNaN(value) ? '–' : value.toFixed(value < 100 ? 2 : 0);

export const amountOf = (resource: Resource, value: number): string =>
  resource === 'cpu' ? `${cores(value)} cores` : bytes(value);
