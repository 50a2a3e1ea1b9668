// Ranks the programs of many hosts by their mean use in a range.
//
// A program has samples only while it is in its host's list. So its mean is the sum of its samples divided by the rows of its host, which
// are as many as the samples of `other`. The mean of its own samples would rank a short job above a steady service.
import { cached } from '../cached.ts';
import {
  CONTAINER_NAME,
  isOther,
  NAMESPACE_NAME,
  PROGRAM_NAME,
  UNIT_NAME,
  WORKLOAD_NAME,
  workloadName,
} from './program.ts';

/** The samples of one program on one host. */
export interface ProgramSum {
  readonly hostId: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly sum: number;
  readonly samples: number;
}

export interface RankedProgram {
  readonly name: string;
  readonly unit: string;
  readonly container: string;
  /** Only in Kubernetes. */
  readonly namespace?: string;
  readonly workload?: string;
  readonly hostId: string;
  readonly hosts: number;
  readonly value: number;
}

/** @param sums all programs of some hosts, including `other`. */
export function meansOf(sums: readonly ProgramSum[]): RankedProgram[] {
  const rows = new Map(sums.flatMap(({ hostId, labels, samples }) => (isOther(labels) ? [[hostId, samples]] : [])));
  return sums.flatMap(({ hostId, labels, sum }) => {
    const { [PROGRAM_NAME]: name, [UNIT_NAME]: unit = '', [CONTAINER_NAME]: container = '' } = labels;
    const { [NAMESPACE_NAME]: namespace = '', [WORKLOAD_NAME]: workload } = labels;
    const value = sum / (rows.get(hostId) ?? 0);
    const isRanked = name !== undefined && !isOther(labels) && Number.isFinite(value) && value > 0;
    return isRanked ? { name, unit, container, ...(workload && { namespace, workload }), hostId, hosts: 1, value } : [];
  });
}

const workloadIn = ({ namespace, workload }: RankedProgram): string => workloadName(namespace, workload);

export const totalsOf = (programs: readonly RankedProgram[]): RankedProgram[] => addUp(programs, ({ name }) => name);

export const workloadsOf = (programs: readonly RankedProgram[]): RankedProgram[] =>
  addUp(programs.filter(workloadIn), workloadIn);

/** A total has the name and the host of its largest part. It has a unit, container or workload if all parts agree. */
function addUp(programs: readonly RankedProgram[], keyOf: (program: RankedProgram) => string): RankedProgram[] {
  const byKey = new Map<string, RankedProgram[]>();
  for (const program of programs) cached(byKey, keyOf(program), () => []).push(program);
  return Array.from(byKey.values(), (parts) => {
    const {
      namespace = '',
      workload,
      ...largest
    } = parts.reduce((most, part) => (part.value > most.value ? part : most));
    const isOneWorkload = new Set(parts.map(workloadIn)).size === 1;
    const common = (field: 'unit' | 'container') =>
      parts.every((part) => part[field] === largest[field]) ? largest[field] : '';
    return {
      ...largest,
      unit: common('unit'),
      container: common('container'),
      ...(isOneWorkload && workload && { namespace, workload }),
      hosts: new Set(parts.map(({ hostId }) => hostId)).size,
      value: parts.reduce((sum, { value }) => sum + value, 0),
    };
  });
}

const compare = (a: string, b: string): number => (a === b ? 0 : a < b ? -1 : 1);

export const highest = (programs: readonly RankedProgram[], k: number): RankedProgram[] =>
  programs.toSorted((a, b) => b.value - a.value || compare(a.name, b.name) || compare(a.hostId, b.hostId)).slice(0, k);
