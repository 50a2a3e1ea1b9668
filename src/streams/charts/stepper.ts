// Steps a chart as a pure function: (snapshot, event) → (snapshot, effects). This uses internals of xstate, as quiet-step.ts does.
//
// xstate's own `transition()` does the same, but creates a temporary actor for each call (14–20 µs, and it calls the context factory
// without input). Here all steps of a machine share one inert scope (2.6 µs). Frequent steps are faster still
// (quiet-step.ts). test/unit/streams/quiet-step.test.ts compares the results with those of `transition()`.
import {
  type AnyActorRef,
  type AnyActorScope,
  type AnyStateMachine,
  createActor,
  type EventFrom,
  type InputFrom,
  type SnapshotFrom,
} from 'xstate';
import { cached } from '../../core/base/cached.ts';
import { createQuietStep, type Decisions, type QuietStep } from './quiet-step.ts';

/** An action that a step returns. Built-in ones are named `xstate.…`. */
export interface SteppedAction {
  readonly type: string;
  readonly params: unknown;
}

export interface Stepper<TMachine extends AnyStateMachine> {
  initial(): { snapshot: SnapshotFrom<TMachine>; actions: SteppedAction[] };
  /** @throws what a guard or an assign throws. */
  step(
    snapshot: SnapshotFrom<TMachine>,
    event: EventFrom<TMachine>,
  ): { snapshot: SnapshotFrom<TMachine>; actions: SteppedAction[] };
}

const nothing = () => {};

/** Shared by all actors of a chart. The key is its root, because mutation tests replace the content of a machine. */
const quietSteps = new WeakMap<object, QuietStep>();

/** A scope needs a `self`. No chart here uses it and it is never started, so all actors of a chart share one. */
const selves = new WeakMap<AnyStateMachine, AnyActorRef>();

export function createStepper<TMachine extends AnyStateMachine>(
  machine: TMachine,
  input: InputFrom<TMachine>,
  decisions?: Decisions,
): Stepper<TMachine> {
  let actions: SteppedAction[] = [];
  const stepQuietly = cached(quietSteps, machine.root, () => createQuietStep(machine, decisions));
  const self = cached(selves, machine, () => createActor(machine, { input } as never));
  const scope: AnyActorScope = {
    self,
    system: self.system,
    id: machine.id,
    sessionId: '',
    logger: nothing,
    defer: nothing,
    emit: nothing,
    stopChild: nothing,
    actionExecutor: (action) => {
      actions.push({ type: action.type, params: action.params });
    },
  };

  function collected(snapshot: SnapshotFrom<TMachine>) {
    const taken = actions;
    actions = [];
    return { snapshot, actions: taken };
  }

  return {
    initial() {
      actions = [];
      // This also collects the entry actions of the initial state.
      const snapshot = machine.getInitialSnapshot(scope, input) as SnapshotFrom<TMachine>;
      return collected(snapshot);
    },
    step(snapshot, event) {
      const quiet = stepQuietly(snapshot, event);
      if (quiet !== null) return { snapshot: quiet.snapshot as SnapshotFrom<TMachine>, actions: quiet.actions };
      actions = [];
      return collected(machine.transition(snapshot, event, scope) as SnapshotFrom<TMachine>);
    },
  };
}
