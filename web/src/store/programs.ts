// The series of programs.
import {
  CONTAINER_NAME,
  NAMESPACE_NAME,
  PROGRAM_CPU,
  PROGRAM_MEMORY,
  UNIT_NAME,
} from '../../../src/core/data/model/program.ts';
import { bytes, fixed } from '../parts/format.ts';

export { OTHER, placeName, PROGRAM_NAME, workloadName } from '../../../src/core/data/model/program.ts';

export const PROGRAM_METRICS = { cpu: PROGRAM_CPU, memory: PROGRAM_MEMORY } as const;
export type Resource = keyof typeof PROGRAM_METRICS;

export const RESOURCES = [
  ['cpu', 'CPU'],
  ['memory', 'Memory'],
] as const;

export const PLACE_LABELS = [CONTAINER_NAME, NAMESPACE_NAME, UNIT_NAME] as const;

type Value = number | null | undefined;

export const cores = (value: Value): string =>
  value === null || value === undefined || Number.isNaN(value) ? '–' : fixed(value, value < 100 ? 2 : 0);

export const amountOf = (resource: Resource, value: number): string =>
  resource === 'cpu' ? `${cores(value)} cores` : bytes(value);
