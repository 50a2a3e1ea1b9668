// Runs a statechart as an actor. All charts run this way.
//
//   send(event) ─▶ inbox ─▶ step (pure) ─┬▶ transitions ─▶ inspector
//   routeBy ───────▲ ▲                   ├▶ effects, in order ─▶ onEffect
//                    └── clock timers ◀──┴─ `after` transitions
//
// Invariants
//   1. Run to completion: an event that arrives while another one is handled, also from its effects, waits until that one is done.
//   2. After stop(), no event is handled, no timer fires and no effect is carried out. The same is true once the chart is in a final state
//      (in xstate itself, a transition at the root would leave that state again).
//   3. Timers belong to the clock. Their events have `at`, like all events.
//   4. If a step or an effect throws, the sender of the event gets the exception (channel.ts).
import type { Observable } from 'rxjs';
import type { AnyEventObject, AnyMachineSnapshot, AnyStateMachine, EventFrom, InputFrom, SnapshotFrom } from 'xstate';
import { AssertionError, assert } from '../../core/base/assert.ts';
import { Channel, consume } from '../channel.ts';
import type { Clock, Timer } from '../time/clock.ts';
import type { Inspector } from './inspector.ts';
import type { Decisions } from './quiet-step.ts';
import { createStepper, type SteppedAction } from './stepper.ts';
import { type ChartStreams, statePaths, Transition } from './transition.ts';

/** An event without its time, which the actor adds. */
export type Untimed<Event> = Event extends unknown ? Omit<Event, 'at'> : never;

/** Each chart defines its own union of effects. */
export interface Effect {
  readonly type: string;
  readonly params?: unknown;
}

/** The events in a routed inbox may have more fields than the chart knows, such as their key. */
type Inbox<Event> = Observable<Event> & Pick<Channel<Event>, 'next' | 'complete'>;

export interface RunOptions<TMachine extends AnyStateMachine, TEffect extends Effect> {
  /** The id of this actor, e.g. `broker-1/raft/control`. */
  readonly id: string;
  /** A word to filter by in the inspector, e.g. `raft`, `host` or `agent`. */
  readonly kind: string;
  readonly input: InputFrom<TMachine>;
  /** The stream that `routeBy` has opened for this chart. By default the chart creates its own. */
  readonly inbox?: Inbox<EventFrom<TMachine>>;
  /** The actions of the chart as functions, which make frequent steps faster (quiet-step.ts). */
  readonly decisions?: Decisions | undefined;
  readonly clock: Clock;
  readonly inspector: Inspector;
  /** Called for each effect, in order. `event` caused it; null for the initial step. May call `send`. */
  readonly onEffect: (effect: TEffect, event: EventFrom<TMachine> | null) => void;
  /** Called after all effects of a step, including the initial one. */
  readonly onStep?: (snapshot: SnapshotFrom<TMachine>, event: EventFrom<TMachine> | null) => void;
  /** Additional fields for timer events, which only the actor knows. */
  readonly timerFields?: () => object;
}

export interface Running<TSnapshot, TEvent> extends ChartStreams<TSnapshot, TEvent> {
  /** Puts an event into the inbox. */
  send(event: TEvent): void;
  readonly snapshot: TSnapshot;
  stop(): void;
}

/** The maximum number of waiting events. If there are more, the machine sends itself events in an endless loop. */
const WAITING_MAX = 100_000;

interface Raise {
  readonly event: { readonly type: string };
  readonly id: string;
  readonly delay: number | undefined;
}

export function runMachine<TMachine extends AnyStateMachine, TEffect extends Effect>(
  machine: TMachine,
  options: RunOptions<TMachine, TEffect>,
): Running<SnapshotFrom<TMachine>, EventFrom<TMachine>> {
  const { id, clock, onEffect, onStep } = options;
  const inbox = options.inbox ?? new Channel<EventFrom<TMachine>>();
  const transitions = new Channel<Transition<SnapshotFrom<TMachine>, EventFrom<TMachine>>>();
  const stepper = createStepper(machine, options.input, options.decisions);
  const timers = new Map<string, Timer>();
  let waiting: EventFrom<TMachine>[] = [];
  let busy = true;
  let stopped = false;

  const first = stepper.initial();
  // No accessors: V8 makes an object literal with a getter slow, and this one is read at every step.
  const running = { inbox, transitions, send, snapshot: first.snapshot, stop };
  /** The snapshot, with the type that all charts have in common. */
  const current = (): AnyMachineSnapshot => running.snapshot;
  consume(inbox, accept);
  options.inspector.register(id, options.kind, machine, running);

  function carryOut(action: SteppedAction, event: EventFrom<TMachine> | null): void {
    if (!action.type.startsWith('xstate.')) {
      assert(
        Object.hasOwn(machine.implementations.actions, action.type),
        () =>
          `${id}: the chart has an inline action (${action.type}); name effects in setup() and pass their data in params`,
      );
      // setup() has checked the names and params against the chart's union of effects.
      onEffect(action as TEffect, event);
      return;
    }
    if (action.type === 'xstate.raise') {
      const raised = action.params as Raise;
      // An event without a delay was handled within the step.
      if (raised.delay !== undefined) startTimer(raised);
      return;
    }
    if (action.type === 'xstate.cancel') {
      const { sendId } = action.params as { sendId: string };
      timers.get(sendId)?.cancel();
      timers.delete(sendId);
      return;
    }
    throw new AssertionError(`${id}: the chart uses ${action.type}, which needs a live actor`);
  }

  function startTimer({ event, id: timerId, delay = 0 }: Raise): void {
    timers.get(timerId)?.cancel();
    const timer = clock.after(delay, () => {
      timers.delete(timerId);
      send({ ...event, at: clock.monotonic(), ...options.timerFields?.() } as EventFrom<TMachine>);
    });
    timers.set(timerId, timer);
  }

  function perform(actions: readonly SteppedAction[], event: EventFrom<TMachine> | null): void {
    for (const action of actions) {
      if (stopped) return;
      carryOut(action, event);
    }
    if (!stopped) onStep?.(running.snapshot, event);
  }

  function handle(event: EventFrom<TMachine>): void {
    if (current().status !== 'active') return;
    const before = running.snapshot;
    const { type }: AnyEventObject = event;
    let stepped: ReturnType<typeof stepper.step>;
    try {
      stepped = stepper.step(before, event);
    } catch (error) {
      const reason = error instanceof Error ? error.message : String(error);
      throw new AssertionError(`${id} in ${statePaths(current().value)}, on ${type}: ${reason}`, { cause: error });
    }
    running.snapshot = stepped.snapshot;
    transitions.next(new Transition(event, before, stepped.snapshot, stepped.actions));
    perform(stepped.actions, event);
  }

  function drain(): void {
    try {
      for (let at = 0; at < waiting.length && !stopped; at++) {
        const event = waiting[at];
        if (event !== undefined) handle(event);
      }
    } finally {
      waiting = [];
      busy = false;
    }
  }

  function send(event: EventFrom<TMachine>): void {
    inbox.next(event);
  }

  function accept(event: EventFrom<TMachine>): void {
    if (busy) {
      assert(
        waiting.length < WAITING_MAX,
        () => `${id}: ${WAITING_MAX} events are waiting: the machine sends itself events in an endless loop`,
      );
      waiting.push(event);
      return;
    }
    busy = true;
    try {
      handle(event);
    } catch (error) {
      waiting = [];
      busy = false;
      throw error;
    }
    if (waiting.length === 0) busy = false;
    else drain();
  }

  function stop(): void {
    if (stopped) return;
    stopped = true;
    for (const timer of timers.values()) timer.cancel();
    timers.clear();
    waiting = [];
    inbox.complete();
    transitions.complete();
  }

  perform(first.actions, null);
  drain();

  return running;
}
