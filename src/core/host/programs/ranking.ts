// Ranks the programs of many hosts by their mean use in a range.
//
// A program has samples only while it is in its host's list. So its mean is the sum of its samples divided by the rows of its host, which
// are as many as the samples of `other`. The mean of its own samples would rank a short job above a steady service.
//
// Invariant: no mean is above the program's highest sample, even if `other` lacks samples. So most hosts need not be read for the first k.
import { cached } from '../../base/cached.ts';
import { each, mapped, sorted, type Work } from '../../base/work.ts';
import {
  CONTAINER_NAME,
  isOther,
  NAMESPACE_NAME,
  PROGRAM_NAME,
  UNIT_NAME,
  WORKLOAD_NAME,
  workloadName,
} from '../../data/model/program.ts';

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
export function* meansOf(sums: readonly ProgramSum[]): Work<RankedProgram[]> {
  const rows = new Map<string, number>();
  const programs: RankedProgram[] = [];
  yield* each(sums, 20, ({ hostId, labels, samples }) => isOther(labels) && rows.set(hostId, samples));
  yield* each(sums, 100, ({ hostId, labels, sum, samples }) => {
    const { [PROGRAM_NAME]: name, [UNIT_NAME]: unit = '', [CONTAINER_NAME]: container = '' } = labels;
    const { [NAMESPACE_NAME]: namespace = '', [WORKLOAD_NAME]: workload } = labels;
    const value = sum / Math.max(rows.get(hostId) ?? Number.NaN, samples);
    const isRanked = name !== undefined && !isOther(labels) && Number.isFinite(value) && value > 0;
    if (isRanked)
      programs.push({ name, unit, container, ...(workload && { namespace, workload }), hostId, hosts: 1, value });
  });
  return programs;
}

const workloadIn = ({ namespace, workload }: RankedProgram): string => workloadName(namespace, workload);

export const totalsOf = (programs: readonly RankedProgram[]): Work<RankedProgram[]> =>
  addUp(programs, ({ name }) => name);

export function* workloadsOf(programs: readonly RankedProgram[]): Work<RankedProgram[]> {
  const inWorkloads: RankedProgram[] = [];
  yield* each(programs, 20, (program) => workloadIn(program) && inWorkloads.push(program));
  return yield* addUp(inWorkloads, workloadIn);
}

/** A total has the name and the host of its largest part. It has a unit, container or workload if all parts agree. */
function* addUp(programs: readonly RankedProgram[], keyOf: (program: RankedProgram) => string): Work<RankedProgram[]> {
  const byKey = new Map<string, RankedProgram[]>();
  yield* each(programs, 20, (program) => cached(byKey, keyOf(program), () => []).push(program));
  const unitsOf = (parts: readonly RankedProgram[]): number => 100 + 50 * parts.length;
  return yield* mapped(byKey.values(), unitsOf, (parts) => {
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

const byRank = (a: RankedProgram, b: RankedProgram): number =>
  b.value - a.value || compare(a.name, b.name) || compare(a.hostId, b.hostId);

export function* highest(programs: readonly RankedProgram[], k: number): Work<RankedProgram[]> {
  return (yield* sorted(programs, 5, byRank)).slice(0, k);
}
