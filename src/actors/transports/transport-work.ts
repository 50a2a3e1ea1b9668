// Runs the encoding and decoding of large messages in turns (streams/run-work.ts). Transports have no Clock, and always use real time.
import type { Work } from '../../core/base/work.ts';
import { runWork } from '../../streams/run-work.ts';

const realTime = { monotonic: () => performance.now(), defer: (run: () => void) => void setImmediate(run) };

export const runTransportWork = <T>(work: Work<T>, signal?: AbortSignal): Promise<T> => runWork(work, realTime, signal);
