// The broker as an actor. Its chart (machines/broker.ts) decides when the broker is ready, when it drains, and when it halts.
//
//   health checks ──────┐                     ┌▶ announce: ready, or not ready
//   stop ───────────────┼─▶ inbox ─▶ chart ───┼▶ drain: hand over leadership, stop all parts, close the log ──┐
//   a fatal error ──────┘     ▲               └▶ halt: stop all parts at once                                 │
//                             └────────────────────────────── drained ────────────────────────────────────────┘
//
// When the leader of a shard dies, the other brokers with a replica of it report "not ready" to health checks until they have elected a new
// one. They still accept rows from agents, hold them, and pass them on to the new leader. If this broker is the leader and fails, it halts and
// acknowledges nothing more, so its agents send their rows to another broker. If it is only stopped, it first hands its shards over.
//
// Invariants
//   1. Calls are accepted while the broker is joining or serving, once the cluster is founded. Otherwise they are refused with UNAVAILABLE.
//   2. After a failure, nothing is sent, acknowledged or written. `failed` emits the reason once.
import { BehaviorSubject, ReplaySubject, Subject, take } from 'rxjs';
import { describeError, unavailable, VedetteError } from '../../core/base/errors.ts';
import type { BrokerId, ClusterId } from '../../core/base/ids.ts';
import { type BrokerEffect, type BrokerEvent, brokerMachine } from '../../machines/broker.ts';
import { Channel, consume } from '../../streams/channel.ts';
import type { Clock } from '../../streams/time/clock.ts';
import { type EffectTable, fromTable } from '../../streams/charts/effect-table.ts';
import type { Inspector } from '../../streams/charts/inspector.ts';
import { runMachine } from '../../streams/charts/run-machine.ts';

export interface LifecyclePorts {
  readonly id: BrokerId;
  readonly clusterId: () => ClusterId | null;
  readonly clock: Clock;
  readonly inspector: Inspector;
}

/** The calls with which the chart stops the rest of the broker. */
export interface BrokerParts {
  /** Stops all parts at once. */
  halt(): void;
  /** Transfers leadership to other brokers. */
  handOver(done: () => void): void;
  closeLog(done: () => void): void;
}

export type Lifecycle = ReturnType<typeof createLifecycle>;

const asVedetteError = (error: unknown): VedetteError =>
  error instanceof VedetteError ? error : new VedetteError('INTERNAL', describeError(error), { cause: error });

export function createLifecycle({ id, clusterId, clock, inspector }: LifecyclePorts) {
  const ready = new BehaviorSubject(false);
  const failed = new ReplaySubject<VedetteError>(1);
  /** Tells the callers of `stop` that the broker has stopped or failed. */
  const ended = new Subject<void>();
  let failure: VedetteError | null = null;
  /** Null until all parts are created. The chart runs before that, because a part may fail while it is created. */
  let parts: BrokerParts | null = null;

  // The inbox, and what feeds it.
  const inbox = new Channel<BrokerEvent>();
  const tell = (type: BrokerEvent['type']): void => inbox.next({ type, at: clock.monotonic() });

  function noteHealth(isReady: boolean): void {
    tell(isReady ? 'ready' : 'notReady');
  }

  function stop(done: () => void): void {
    consume(ended.pipe(take(1)), () => done());
    tell('stop');
    if (state() === 'stopped' || state() === 'failed') clock.defer(() => ended.next());
  }

  function fail(error: unknown): void {
    if (failure !== null) return;
    failure = asVedetteError(error);
    tell('failed');
    failed.next(failure);
    // Does not wait for the log: after an error it may never close.
    clock.defer(() => ended.next());
  }

  // The chart.
  const chart = runMachine<typeof brokerMachine, BrokerEffect>(brokerMachine, {
    id: `${id}/broker`,
    kind: 'broker',
    input: undefined,
    inbox,
    clock,
    inspector,
    onEffect: fromTable(effects()),
  });
  const state = () => String(chart.snapshot.value);

  // The effects.
  function effects(): EffectTable<BrokerEffect, BrokerEvent> {
    return {
      announceReady: () => ready.next(true),
      announceNotReady: () => ready.next(false),
      drain: () => parts?.handOver(haltAndCloseLog),
      halt: () => parts?.halt(),
    };
  }

  function haltAndCloseLog(): void {
    // The broker may have failed during the handover.
    if (state() !== 'stopping') return;
    parts?.halt();
    parts?.closeLog(() => {
      tell('drained');
      ended.next();
    });
  }

  return {
    ready,
    failed,
    state,
    noteHealth,
    stop,
    fail,
    /** Call this when all parts are created. If one of them has failed meanwhile, they are halted at once. */
    begin(created: BrokerParts): void {
      parts = created;
      if (state() === 'failed') parts.halt();
    },
    /** The error for calls at the moment; null if they are accepted. */
    refusal(): VedetteError | null {
      const isAccepting = state() === 'joining' || state() === 'serving';
      // Nothing may be acknowledged before the cluster is founded, because a founder with an empty disk assumes that there is no data.
      if (isAccepting && clusterId() === null) return unavailable('the cluster is not founded yet');
      if (isAccepting) return null;
      return unavailable(failure === null ? `${id} is stopping` : `${id} has failed: ${failure.message}`);
    },
  };
}
