// A shortcut for the frequent steps of a chart. They take no transition, or one without a target, or one from a simple state to itself or to
// a simple state beside it.
//
// xstate searches for the transition at each step, and copies the whole snapshot for each change. Here the transitions for a state and an
// event are looked up once, and a step creates one snapshot. That makes a step of the Raft chart seven times as fast, and the simulator
// twice as fast.
//
// Invariants
//   1. The result equals that of xstate (test/unit/streams/quiet-step.test.ts).
//   2. Everything else is left to xstate: an event for several regions, other targets, `always`, raised events, wildcards, composed guards,
//      enqueued actions that are not in `decisions`, and whatever throws. Steps are pure, so xstate can repeat a step that was begun here.
import type { AnyMachineSnapshot, AnyStateMachine, AnyStateNode, EventObject, StateValue } from 'xstate';
import { cached } from '../../core/base/cached.ts';
import type { SteppedAction } from './stepper.ts';

/** The actions of a chart as functions. The chart's own actions must do the same. */
export interface Decisions {
  readonly byAction: Readonly<Record<string, (context: never, event: never) => Decided>>;
  /** Copies a context. A copy that lists every key takes a fraction of the time of a spread. */
  readonly copyOf: (context: never) => object;
}
interface Decided {
  readonly changes?: object;
  /** Named effects, not built-in actions. */
  readonly effects?: readonly SteppedAction[];
  readonly raise?: object;
}

interface Scope {
  readonly context: object;
  readonly event: EventObject;
}
type Decide = (context: object, event: EventObject) => Decided;
/** Runs an action, adds its effects, and returns the new context. */
type Action = (context: object, event: EventObject, effects: SteppedAction[]) => object;

/** A transition that an event may take. */
interface Candidate {
  readonly guard: ((scope: Scope) => boolean) | null;
  /** Null if xstate must make the transition. */
  readonly actions: readonly Action[] | null;
  /** Null if the state stays the same. */
  readonly next: State | null;
}

type State = Pick<AnyMachineSnapshot, '_nodes' | 'value' | 'tags'>;
/** The candidates of a state by event type. Null if xstate must handle the event. */
type Table = Map<string, readonly Candidate[] | null>;
type Getter = (scope: Scope) => unknown;

/** Returns null if xstate must make the step. */
export type QuietStep = (
  snapshot: AnyMachineSnapshot,
  event: EventObject,
) => { readonly snapshot: AnyMachineSnapshot; readonly actions: SteppedAction[] } | null;

/** Thrown if only xstate can handle something. */
class NeedsXstate extends Error {}

export function createQuietStep(machine: AnyStateMachine, decisions?: Decisions): QuietStep {
  const guards: Readonly<Record<string, unknown>> = machine.implementations.guards;
  const delays: Readonly<Record<string, unknown>> = machine.implementations.delays;
  const named: Readonly<Record<string, object | undefined>> = machine.implementations.actions;
  const copyOf = decisions?.copyOf ?? ((context: object) => ({ ...context }));
  const tablesByValue = new Map<string, Table>();
  /** xstate reuses the array of active nodes while the state does not change. */
  const tablesByNodes = new WeakMap<readonly AnyStateNode[], Table>();

  /** The transitions for an event, from the innermost state up to the root. The first one whose guard passes is taken. */
  function candidatesFor(snapshot: AnyMachineSnapshot, type: string): readonly Candidate[] | null {
    const nodes: readonly AnyStateNode[] = snapshot._nodes;
    if (nodes.some(needsXstate) || (type.startsWith('xstate.') && !type.startsWith('xstate.after.'))) return null;
    const sources = nodes.filter((node) => node.transitions.has(type)).sort((a, b) => b.path.length - a.path.length);
    if (!sources.every(({ path }) => path.every((key, depth) => key === sources[0]?.path[depth]))) return null;
    const candidates: Candidate[] = [];
    for (const source of sources) {
      for (const { guard, target, actions, reenter } of source.transitions.get(type) ?? []) {
        const check = guard === undefined ? null : guardOf(guard);
        if (check === undefined) return null;
        const to = target?.length === 1 ? target[0] : undefined;
        if (to === undefined || !isSimpleMove(source, to, reenter)) {
          candidates.push({ guard: check, actions: target === undefined ? compiled(actions) : null, next: null });
          continue;
        }
        const value = movedValue(snapshot.value, to.path);
        const next = to === source ? null : machine.resolveState({ value, context: undefined });
        candidates.push({ guard: check, actions: compiled([...source.exit, ...actions, ...to.entry]), next });
      }
    }
    return candidates;
  }

  /** Undefined if the guard is inline, composed, or has params. */
  function guardOf(guard: unknown): Candidate['guard'] | undefined {
    const found = typeof guard === 'string' ? guards[guard] : undefined;
    // Guards that xstate composes with and(), or() and not() have the property `check`.
    return typeof found === 'function' && !('check' in found) ? (found as (scope: Scope) => boolean) : undefined;
  }

  function compiled(actions: readonly unknown[]): readonly Action[] | null {
    const found = actions.map((action) => (typeof action === 'function' ? timerOf(action) : namedAction(action)));
    return found.includes(null) ? null : (found as Action[]);
  }

  function namedAction(action: unknown): Action | null {
    const { type, params } = (typeof action === 'string' ? { type: action } : action) as SteppedAction;
    const [decide, implementation] = [decisions?.byAction[type] as Decide | undefined, named[type]];
    if (decide !== undefined) return decisionOf(decide);
    if (implementation === undefined) return null;
    if ('assignment' in implementation) return params === undefined ? assignmentOf(implementation.assignment) : null;
    // xstate's own actions have `resolve`. The others are effects.
    if ('resolve' in implementation) return null;
    return (context, event, effects) => {
      effects.push({ type, params: valueOf(params, { context, event }) });
      return context;
    };
  }

  function assignmentOf(assignment: unknown): Action {
    if (typeof assignment === 'function')
      return (context, event) => changed(context, (assignment as Getter)({ context, event }) as object);
    const entries = Object.entries(assignment as object);
    return (context, event) => {
      const copy = copyOf(context as never) as Record<string, unknown>;
      for (const [key, value] of entries) copy[key] = valueOf(value, { context, event });
      return copy;
    };
  }

  function decisionOf(decide: Decide): Action {
    return (context, event, effects) => {
      const { changes, effects: decided, raise } = decide(context, event);
      if (raise !== undefined) throw new NeedsXstate();
      if (decided !== undefined) for (const effect of decided) effects.push(effect);
      return changes === undefined ? context : changed(context, changes);
    };
  }

  function changed(context: object, changes: object): object {
    const copy = copyOf(context as never) as Record<string, unknown>;
    for (const key in changes) copy[key] = changes[key as keyof typeof changes];
    return copy;
  }

  /** The actions that `after` adds to the entry and exit of a state. */
  function timerOf(action: object): Action | null {
    // Only xstate's cancel action has `sendId`.
    if ('sendId' in action) {
      const { sendId } = action;
      return (context, _event, effects) => {
        effects.push({ type: 'xstate.cancel', params: { sendId } });
        return context;
      };
    }
    if (!('delay' in action && 'event' in action && 'id' in action)) return null;
    const { event: raised, id } = action;
    const delayOrGetter = typeof action.delay === 'string' ? delays[action.delay] : action.delay;
    return (context, event, effects) => {
      const delay = valueOf(delayOrGetter, { context, event });
      // An event without a delay would be handled within this step.
      if (typeof delay !== 'number') throw new NeedsXstate();
      effects.push({ type: 'xstate.raise', params: { event: raised, id, delay } });
      return context;
    };
  }

  function step(snapshot: AnyMachineSnapshot, event: EventObject): ReturnType<QuietStep> {
    if (snapshot.status !== 'active') return null;
    let table = tablesByNodes.get(snapshot._nodes);
    if (table === undefined) {
      table = cached(tablesByValue, JSON.stringify(snapshot.value), (): Table => new Map());
      tablesByNodes.set(snapshot._nodes, table);
    }
    let candidates = table.get(event.type);
    if (candidates === undefined) table.set(event.type, (candidates = candidatesFor(snapshot, event.type)));
    if (candidates === null) return null;
    let context: object = snapshot.context;
    const scope = { context, event };
    for (const { guard, actions, next } of candidates) {
      if (guard !== null && !guard(scope)) continue;
      if (actions === null) return null;
      const effects: SteppedAction[] = [];
      for (const action of actions) context = action(context, event, effects);
      const isSame = next === null && context === snapshot.context;
      return { snapshot: isSame ? snapshot : snapshotWith(snapshot, next ?? snapshot, context), actions: effects };
    }
    return { snapshot, actions: [] };
  }

  return (snapshot, event) => {
    try {
      return step(snapshot, event);
    } catch {
      // xstate repeats the step, and reports the error if it is a real one.
      return null;
    }
  };
}

const valueOf = (valueOrGetter: unknown, scope: Scope): unknown =>
  typeof valueOrGetter === 'function' ? (valueOrGetter as Getter)(scope) : valueOrGetter;

/** True if the transition leaves only its source, and enters only its target. */
function isSimpleMove(source: AnyStateNode, target: AnyStateNode, reenter: boolean): boolean {
  const isBeside = target.parent === source.parent && source.parent?.type === 'compound';
  return isBeside && (target !== source || reenter) && isPlain(source) && isPlain(target) && !needsXstate(target);
}

/** The value of a chart after the simple state at the end of this path has replaced the one beside it. */
function movedValue(value: StateValue | undefined, [key = '', ...rest]: readonly string[]): StateValue {
  return typeof value === 'object' && rest.length > 0 ? { ...value, [key]: movedValue(value[key], rest) } : key;
}

/** True if leaving and entering the state only runs its actions: it is not final and invokes no actors. */
function isPlain({ type, invoke }: AnyStateNode): boolean {
  return type === 'atomic' && invoke.length === 0;
}

/** True if the state has `always` or wildcard transitions. */
function needsXstate({ always, transitions }: AnyStateNode): boolean {
  return (always?.length ?? 0) > 0 || [...transitions.keys()].some((type) => type.includes('*'));
}

/** A spread would take longer than the rest of the step. */
function snapshotWith(
  snapshot: AnyMachineSnapshot,
  { _nodes, value, tags }: State,
  context: object,
): AnyMachineSnapshot {
  return {
    status: snapshot.status,
    output: snapshot.output,
    error: snapshot.error,
    machine: snapshot.machine,
    context,
    _nodes,
    value,
    tags,
    children: snapshot.children,
    historyValue: snapshot.historyValue,
    matches: snapshot.matches,
    hasTag: snapshot.hasTag,
    can: snapshot.can,
    getMeta: snapshot.getMeta,
    toJSON: snapshot.toJSON,
  } as AnyMachineSnapshot;
}
