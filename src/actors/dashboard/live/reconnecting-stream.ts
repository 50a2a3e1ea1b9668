// A stream that continues when its source breaks or ends, or the first message does not come in time: it opens another source, at the last
// position. The chart (machines/viewer-subscription.ts) decides when.
import { BehaviorSubject, of, type Subscription } from 'rxjs';
import { hasCode, VedetteError } from '../../../core/base/errors.ts';
import { limits } from '../../../core/base/limits.ts';
import {
  type ViewerEffect,
  type ViewerEvent,
  viewerSubscriptionMachine,
} from '../../../machines/viewer-subscription.ts';
import { nextTargetDelay } from '../../../streams/time/backoff.ts';
import type { Timer } from '../../../streams/time/clock.ts';
import { runMachine } from '../../../streams/charts/run-machine.ts';
import type { Source } from '../../../streams/sink.ts';
import type { ActorPorts } from '../../../streams/actor-ports.ts';
import { callerError } from '../../../streams/caller-error.ts';

export interface ReconnectingStreamPorts<T> extends ActorPorts {
  readonly machineId: string;
  /** The number of brokers that can be tried. */
  readonly brokers: () => number;
  /** Opens a source that begins after the last message that was passed on. */
  readonly open: () => Source<T>;
  readonly pass: (message: T) => void;
  /** Called when the stream has ended because the request is invalid or not supported. */
  readonly refused: (error: VedetteError) => void;
}

export interface ReconnectingStream {
  /** Follows the chart: true while it is in the state `live`, and its source is fed. */
  readonly isLive: BehaviorSubject<boolean>;
  /** Stops reading until `resume` is called. */
  pause(): void;
  resume(): void;
  /** Opens another source, because the request has changed. */
  reopen(): void;
  close(): void;
}

/** True if every broker would refuse the request. */
export const isWrongRequest = (error: unknown): error is VedetteError =>
  hasCode(error, 'INVALID_ARGUMENT', 'UNIMPLEMENTED');

function retryDelay<T>(attempt: number, { brokers, random }: ReconnectingStreamPorts<T>): number {
  const { backoffBaseMs: baseMs, backoffMaxMs: maxMs } = limits.dashboard;
  return nextTargetDelay(attempt, brokers(), { baseMs, maxMs }, random);
}

export function openReconnectingStream<T>(ports: ReconnectingStreamPorts<T>): ReconnectingStream {
  const { clock } = ports;
  let upstream: { source: Source<T>; subscription: Subscription } | null = null;
  let retry: Timer | null = null;
  let isFed = true;
  const isLive = new BehaviorSubject(false);

  const machine = runMachine<typeof viewerSubscriptionMachine, ViewerEffect>(viewerSubscriptionMachine, {
    id: ports.machineId,
    kind: 'subscription',
    input: { answerTimeoutMs: limits.dashboard.answerTimeoutMs },
    clock,
    inspector: ports.inspector,
    onEffect: carryOut,
    onStep({ value }) {
      // The other states ignore the loss of the feed.
      if (value === 'live' && !isFed) sendEvent('feed.lost');
      else if (isLive.value !== (value === 'live')) isLive.next(value === 'live');
    },
  });
  const sendEvent = (type: ViewerEvent['type']) => machine.send({ type, at: clock.monotonic() });

  function carryOut(effect: ViewerEffect): void {
    switch (effect.type) {
      case 'openUpstream':
        return open();
      case 'closeUpstream':
        return close();
      case 'holdUpstream':
        return upstream?.source.pause();
      case 'releaseUpstream':
        return upstream?.source.resume();
      case 'scheduleRetry':
        retry?.cancel();
        retry = clock.after(retryDelay(effect.params.failures, ports), () => sendEvent('retry.due'));
        return;
    }
  }

  function open(): void {
    close();
    const source = ports.open();
    const isCurrent = () => upstream?.source === source;
    let hasAnswered = false;
    const subscription = source.inbox.subscribe({
      next: (message) => {
        if (!isCurrent()) return;
        // Only the first message is reported to the chart: thousands may follow.
        if (!hasAnswered) sendEvent('upstream.answered');
        hasAnswered = true;
        try {
          ports.pass(message);
        } catch (error) {
          // Other viewers get this message, too.
          refuse(callerError(error));
        }
      },
      error: (error: unknown) => isCurrent() && lost(error),
      complete: () => isCurrent() && sendEvent('upstream.lost'),
    });
    const feed = (source.isFed ?? of(true)).subscribe((value) => {
      isFed = value;
      if (hasAnswered) sendEvent(isFed ? 'feed.back' : 'feed.lost');
    });
    subscription.add(feed);
    upstream = { source, subscription };
  }

  function close(): void {
    const ending = upstream;
    upstream = null;
    ending?.subscription.unsubscribe();
    ending?.source.close();
  }

  function lost(error: unknown): void {
    if (isWrongRequest(error)) return refuse(error);
    close();
    sendEvent('upstream.lost');
  }

  function refuse(error: VedetteError): void {
    close();
    sendEvent('refused');
    ports.refused(error);
  }

  return {
    isLive,
    pause: () => sendEvent('viewer.full'),
    resume: () => sendEvent('viewer.drained'),
    reopen: () => sendEvent('changed'),
    close() {
      retry?.cancel();
      sendEvent('unsubscribed');
      machine.stop();
    },
  };
}
