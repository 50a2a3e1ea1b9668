// The two streams of a running statechart, and the names of its states.
import type { Observable } from 'rxjs';
import type { AnyEventObject, AnyMachineSnapshot } from 'xstate';
import { cached } from '../../core/base/cached.ts';

/** Both streams are hot, and complete when the chart is stopped. */
export interface ChartStreams<Snapshot = AnyMachineSnapshot, Event = AnyEventObject> {
  /** The messages for the chart as they arrive, including those of its timers. The chart gets them only through this stream. */
  readonly inbox: Observable<Event>;
  /** Emits once for each message that the chart has handled, before its effects are carried out. */
  readonly transitions: Observable<Transition<Snapshot, Event>>;
}

/** One step of a chart. Most steps stay in the same state. Its getters cost nothing unless somebody reads them. */
export class Transition<Snapshot = AnyMachineSnapshot, Event = AnyEventObject> {
  readonly event: Event;
  readonly before: Snapshot;
  readonly after: Snapshot;
  /** In order. Those that start and cancel timers are named `xstate.…`. */
  readonly effects: readonly { readonly type: string }[];

  constructor(event: Event, before: Snapshot, after: Snapshot, effects: Transition['effects']) {
    this.event = event;
    this.before = before;
    this.after = after;
    this.effects = effects;
  }

  /** The state before the step, as in `statePaths`. */
  get from(): string {
    return statePaths(stateOf(this.before));
  }

  get to(): string {
    return statePaths(stateOf(this.after));
  }

  get changesState(): boolean {
    return !sameValue(stateOf(this.before), stateOf(this.after));
  }
}

const stateOf = (snapshot: unknown): unknown => (snapshot as AnyMachineSnapshot).value;

/** If the state has not changed, xstate returns the same value object or an equal one. */
function sameValue(a: unknown, b: unknown): boolean {
  if (a === b) return true;
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return false;
  const [before, after] = [a as Readonly<Record<string, unknown>>, b as Readonly<Record<string, unknown>>];
  // Avoids allocating a list of the regions, because this runs at every step.
  for (const region in after) if (!(region in before)) return false;
  for (const region in before) if (!(region in after) || !sameValue(before[region], after[region])) return false;
  return true;
}

const pathsOf = new WeakMap<object, string>();

/** `{a: {b: 'c', d: 'e'}}` → `a.b.c,a.d.e`. */
export function statePaths(value: unknown): string {
  if (typeof value === 'string') return value;
  if (typeof value !== 'object' || value === null) return '';
  return cached(pathsOf, value, () => leaves(value).join(','));
}

function leaves(value: object): string[] {
  return Object.entries(value).flatMap(([name, inner]: [string, unknown]) => {
    if (typeof inner === 'string') return [`${name}.${inner}`];
    const below = typeof inner === 'object' && inner !== null ? leaves(inner) : [];
    return below.length === 0 ? [name] : below.map((path) => `${name}.${path}`);
  });
}
