// Brings the requests of one session into the row queue. A Hello and heartbeats go before the rows of all sessions: if they waited, agents
// would leave, and hosts would become suspect.
import { VedetteError } from '../../../core/base/errors.ts';
import { limits } from '../../../core/base/limits.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import type { RowQueue } from './row-queue.ts';

type Request = vedette.v1.ReportRequest;

export interface Arrivals {
  /** @returns an error if the agent is turned away. */
  add(request: Request): VedetteError | null;
  /** Calls `work` after the requests that have arrived. */
  afterAll(work: () => void): void;
  /** The requests that have arrived, but wait for their turn. */
  queued(): number;
}

const { urgentMax, comeBackMs } = limits.pacing;

export function createArrivals(
  queue: Pick<RowQueue, 'add' | 'addUrgent' | 'urgent'>,
  receive: (request: Request) => void,
): Arrivals {
  let first: Request['body'] | null = null;
  let queued = 0;
  /** A session has one urgent request at a time, so that it cannot crowd out the rows of others. */
  let urgent: Request | null = null;

  function take(request: Request): void {
    queued--;
    receive(request);
  }

  function takeUrgent(): void {
    const request = urgent;
    urgent = null;
    if (request !== null) take(request);
  }

  /** Work counts as 0 bytes in the queue, because each session has limits of its own. It must not pass the Hello. */
  function afterAll(work: () => void): void {
    queue.add(0, () => {
      takeUrgent();
      work();
    });
  }

  return {
    queued: () => queued,
    afterAll,
    add(request) {
      const isHello = first === null && request.body === 'hello';
      first ??= request.body ?? 'batch';
      if (isHello && queue.urgent() >= urgentMax)
        return new VedetteError('RESOURCE_EXHAUSTED', 'too many agents are connecting to this broker at once', {
          retryAfterMs: comeBackMs,
        });
      queued++;
      if (urgent === null && (isHello || (first === 'hello' && request.body === 'heartbeat'))) {
        urgent = request;
        queue.addUrgent(takeUrgent);
      } else afterAll(() => take(request));
      return null;
    },
  };
}
