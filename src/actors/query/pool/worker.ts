// Entry point of the pool's worker threads.
import type { Job, Reduced } from '../../core/compute/job.ts';
import { reduce } from '../../core/compute/reduce.ts';
import { nativeReduce } from '../stores/native-functions.ts';

export default (job: Job): Reduced => (nativeReduce ?? reduce)(job);
