// Reads the stream of one agent's session. Its requests wait for their turn (arrivals.ts), and the session is told when too many wait.
import { Subscription } from 'rxjs';
import type { VedetteError } from '../../../core/base/errors.ts';
import { limits } from '../../../core/base/limits.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import { callerError } from '../../../streams/caller-error.ts';
import { consume } from '../../../streams/channel.ts';
import type { ReportCall } from '../../base/api/monitor-service.ts';
import { createArrivals } from './arrivals.ts';
import type { RowQueue } from './row-queue.ts';

interface SessionStream {
  /** Subscribes to the stream. The listener may be called at once. */
  start(): void;
  /** True if the waiting requests are below half of their limit. */
  isDrained(): boolean;
  /** Requests that still wait are dropped. */
  stop(): void;
}

export interface SessionStreamPorts {
  readonly call: ReportCall;
  readonly queue: Pick<RowQueue, 'add' | 'addUrgent' | 'urgent'>;
}

interface StreamListener {
  /** A batch has arrived, and is about to wait for its turn. */
  batchArrived(): void;
  /** It is the turn of this request. What this throws goes to `failed`. */
  request(request: vedette.v1.ReportRequest): void;
  /** The waiting requests have reached their limit. */
  full(): void;
  /** They have fallen below half of it. */
  drained(): void;
  /** The agent has closed its side, and all its requests have had their turn. */
  completed(): void;
  /** @param error is missing if the stream broke. */
  failed(error?: VedetteError): void;
}

const { arrivedMax } = limits.ingest;

export function createSessionStream({ call, queue }: SessionStreamPorts, listener: StreamListener): SessionStream {
  const arrivals = createArrivals(queue, receiveInTurn);
  const reading = new Subscription();

  function arrive(request: vedette.v1.ReportRequest): void {
    if (request.body === 'batch') listener.batchArrived();
    const refusal = arrivals.add(request);
    if (refusal !== null) listener.failed(refusal);
    else if (arrivals.queued() >= arrivedMax) listener.full();
  }

  function receiveInTurn(request: vedette.v1.ReportRequest): void {
    if (reading.closed) return;
    if (arrivals.queued() === arrivedMax / 2 - 1) listener.drained();
    try {
      listener.request(request);
    } catch (error) {
      listener.failed(callerError(error));
    }
  }

  function complete(): void {
    arrivals.afterAll(() => {
      if (!reading.closed) listener.completed();
    });
  }

  return {
    start: () => reading.add(consume(call.requests, { next: arrive, error: () => listener.failed(), complete })),
    isDrained: () => arrivals.queued() < arrivedMax / 2,
    stop: () => reading.unsubscribe(),
  };
}
