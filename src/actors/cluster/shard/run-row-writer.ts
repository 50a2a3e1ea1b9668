// Runs the statechart of a row writer (machines/row-writer.ts), with a backoff after failures.
import { describeError } from '../../../core/base/errors.ts';
import { type RowWriterEffect, type RowWriterEvent, rowWriterMachine } from '../../../machines/row-writer.ts';
import { type Backoff, backoffDelay } from '../../../streams/time/backoff.ts';
import type { Timer } from '../../../streams/time/clock.ts';
import { runMachine } from '../../../streams/charts/run-machine.ts';
import type { ActorPorts } from '../../../streams/actor-ports.ts';

export interface RowWriterPorts
  extends Record<Exclude<RowWriterEffect['type'], 'scheduleRetry'>, () => void>,
    ActorPorts {
  readonly id: string;
  readonly backoff: Backoff;
}

export interface RunningRowWriter {
  sendEvent(type: Exclude<RowWriterEvent['type'], 'failed'>): void;
  fail(error: unknown): void;
  /** Consecutive failures and refusals. */
  failures(): number;
  /** The reason why the last attempt failed; '' if it succeeded, or if the store refused it. */
  reason(): string;
  stop(): void;
}

export function runRowWriter({ id, backoff, clock, random, inspector, ...ports }: RowWriterPorts): RunningRowWriter {
  let retry: Timer | null = null;
  const machine = runMachine<typeof rowWriterMachine, RowWriterEffect>(rowWriterMachine, {
    id,
    kind: 'writer',
    input: undefined,
    clock,
    inspector,
    onEffect(effect) {
      if (effect.type !== 'scheduleRetry') return ports[effect.type]();
      retry = clock.after(backoffDelay(effect.params.failures, backoff, random), () => sendEvent('retry.due'));
    },
  });
  const sendEvent: RunningRowWriter['sendEvent'] = (type) => machine.send({ type, at: clock.monotonic() });

  return {
    sendEvent,
    fail: (error) => machine.send({ type: 'failed', reason: describeError(error), at: clock.monotonic() }),
    failures: () => machine.snapshot.context.failures,
    reason: () => machine.snapshot.context.reason,
    stop() {
      machine.stop();
      retry?.cancel();
    },
  };
}
