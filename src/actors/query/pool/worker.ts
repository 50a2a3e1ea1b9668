// Entry point of the pool's worker threads.
import type { Job, Reduced } from '../../../core/data/compute/job.ts';
import { reduce } from '../../../core/data/compute/reduce.ts';
import { nativeReduce } from '../../base/stores/native-functions.ts';

export default (job: Job): Reduced => (nativeReduce ?? reduce)(job);
