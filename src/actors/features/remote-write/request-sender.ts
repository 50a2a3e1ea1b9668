// Sends the requests of one draft to the receiver of remote write, one at a time. After a failure, the same request is sent again.
import { VedetteError } from '../../../core/base/errors.ts';
import type { WriteRequest } from '../../../core/data/protocols/encode-write-request.ts';
import { createProblemLog } from '../../../streams/problem-log.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import type { RunningRowWriter } from '../../cluster/shard/run-row-writer.ts';
import type { Shard } from '../../cluster/shard/shard.ts';

/**
 * Sends an encoded WriteRequest. Rejects with INVALID_ARGUMENT if the receiver will never accept it. After other errors it is sent again, but not
 * before their `retryAfterMs`. Resolves with a text if the receiver may accept native histograms without storing them as they are.
 */
export type SendWriteRequest = (body: Uint8Array) => Promise<string | void>;

/** A draft that is complete. */
export interface FinishedDraft {
  readonly requests: Iterator<WriteRequest, void>;
  /** Called when the receiver has accepted or refused each request. */
  readonly sent: () => void;
}

interface RequestSender {
  /** True while the draft has requests left. */
  isBusy(): boolean;
  begin(draft: FinishedDraft): void;
  /** Sends the next request of the draft, and then tells the chart `written` or `failed`. */
  sendNext(): void;
  /** The number of rows that the receiver has accepted. */
  rows(): number;
}

interface RequestSenderPorts {
  readonly shard: Pick<Shard, 'id'>;
  readonly send: SendWriteRequest;
  readonly clock: Clock;
  readonly warn: (message: string) => void;
}

interface Outgoing {
  readonly draft: FinishedDraft;
  /** The request that is being sent, or has failed. */
  current: WriteRequest | null;
}

const ADVICE =
  'Other samples are not affected. If the receiver takes no native histograms, turn them on there, or drop their series with --remote-write-filter';

export function createRequestSender(
  { shard, send, clock, warn }: RequestSenderPorts,
  machine: Pick<RunningRowWriter, 'sendEvent' | 'fail'>,
  signal: AbortSignal,
): RequestSender {
  let outgoing: Outgoing | null = null;
  let rows = 0;
  // A receiver that takes no histograms refuses some every few seconds.
  const warnOfHistograms = createProblemLog('remote write of native histograms', { clock, warn });

  function sendNext(): void {
    const own = outgoing;
    if (own === null) return;
    own.current ??= own.draft.requests.next().value ?? null;
    const request = own.current;
    // The filter may have left nothing to send.
    if (request === null) return clock.defer(() => signal.aborted || moveOn(own));
    send(request.body).then(
      (caveat) => {
        if (caveat && request.histograms > 0) warnOfHistograms(caveat);
        rows += request.rows;
        moveOn(own);
      },
      (error: unknown) => {
        if (!(error instanceof VedetteError) || error.code !== 'INVALID_ARGUMENT') return machine.fail(error);
        const what = request.rows === 0 ? 'samples' : `${request.rows} rows`;
        if (request.histograms === 0) warn(`remote write: ${what} of shard ${shard.id} were refused: ${error.message}`);
        else warnOfHistograms(`${request.histograms} of shard ${shard.id} were refused: ${error.message}. ${ADVICE}`);
        moveOn(own);
      },
    );
  }

  function moveOn(own: Outgoing): void {
    own.current = own.draft.requests.next().value ?? null;
    if (own.current === null) {
      outgoing = null;
      own.draft.sent();
    }
    machine.sendEvent('written');
  }

  return {
    isBusy: () => outgoing !== null,
    begin(draft) {
      outgoing = { draft, current: null };
    },
    sendNext,
    rows: () => rows,
  };
}
