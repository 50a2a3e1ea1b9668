// A reduce function for worker threads that throws, exits or blocks on request. The `steps` of the job selects the fault.
import { type Job, type Reduced } from '../../src/core/data/compute/job.ts';
import { reduce } from '../../src/core/data/compute/reduce.ts';

export const THROWS = -1;
export const EXITS = -2;
export const WAITS = -3;

export default function run(job: Job): Reduced {
  if (job.steps === THROWS) throw new Error('out of order');
  if (job.steps === EXITS) process.exit(3);
  if (job.steps === WAITS) Atomics.wait(new Int32Array(job.slabs[0] ?? new SharedArrayBuffer(4)), 0, 0);
  return reduce({ ...job, steps: 1, slabs: [] });
}
