// Records the states of all statecharts during a run.
import { cached } from '../../../src/core/base/cached.ts';
import type { Millis } from '../../../src/core/base/ids.ts';
import type { Clock } from '../../../src/streams/time/clock.ts';
import { type Inspector, withTerm } from '../../../src/streams/charts/inspector.ts';
import type { MachineChange } from './stage.ts';

export interface Timeline {
  note(change: MachineChange): void;
  /** All changes, ordered by time. Real brokers report some of them late. */
  readonly changes: readonly MachineChange[];
  /** True if `changes` has reached its limit, so that later changes are missing. */
  isFull(): boolean;
  /** The latest state by machine; those that are gone are left out. */
  readonly states: ReadonlyMap<string, MachineChange>;
}

/** The number of changes that are kept, which is enough for hours. Later changes are not kept, but still count as the latest state. */
const CHANGES_MAX = 200_000;

export function createTimeline(): Timeline {
  const changes: MachineChange[] = [];
  const states = new Map<string, MachineChange>();

  function note(change: MachineChange): void {
    const { id, at, state } = change;
    if (id.endsWith('/*')) {
      for (const machineId of [...states.keys()])
        if (machineId.startsWith(id.slice(0, -1))) note({ id: machineId, at, state });
      return;
    }
    if (states.get(id)?.state === state) return;
    if (state === null) states.delete(id);
    else states.set(id, change);
    if (changes.length >= CHANGES_MAX) return;
    const before = changes.findLastIndex((other) => other.at <= at);
    changes.splice(before + 1, 0, change);
  }

  return { note, changes, states, isFull: () => changes.length >= CHANGES_MAX };
}

/** Reports the changes of statecharts that run in this process. */
export function followInspector(inspector: Inspector, clock: Clock, changed: (change: MachineChange) => void): void {
  inspector.stream.subscribe((inspection) => {
    const { id } = inspection;
    const at = clock.monotonic();
    if (inspection.type === '@vedette.stopped') changed({ at, id, state: null });
    if (inspection.type === '@xstate.actor') changed({ at, id, state: inspection.state });
    if (inspection.type !== '@xstate.transition' || inspection.from === inspection.to) return;
    const isElected = inspection.to.startsWith('leader') && !inspection.from.startsWith('leader');
    changed({ at, id, state: inspection.to, ...(isElected && withTerm(inspection)) });
  });
}

/** True if one of the paths is `state`, or a state within it. `state` is a path from the top, or the name of a state at any depth. */
export function isIn(paths: string | null, state: string): boolean {
  if (paths === null) return false;
  return paths
    .split(',')
    .some((path) => path === state || path.startsWith(`${state}.`) || path.split('.').includes(state));
}

export interface Span {
  readonly from: Millis;
  readonly to: Millis;
}

export const overlapMs = (one: Span, other: Span): Millis =>
  Math.max(0, Math.min(one.to, other.to) - Math.max(one.from, other.from));

/** For each Raft group, the times after its first election in which no member was its leader. The last one may end at `end`. */
export function leaderlessSpans({ changes }: Timeline, end: Millis): Map<string, Span[]> {
  const leaders = new Map<string, Set<string>>();
  const spans = new Map<string, { from: Millis; to: Millis }[]>();
  for (const { id, at, state } of changes) {
    const [, kind, group = ''] = id.split('/');
    if (kind !== 'raft') continue;
    const leading = cached(leaders, group, () => new Set());
    const own = cached(spans, group, () => []);
    const last = own.at(-1);
    if (isIn(state, 'leader')) {
      if (leading.size === 0 && last !== undefined) last.to = at;
      leading.add(id);
    } else if (leading.delete(id) && leading.size === 0) own.push({ from: at, to: end });
  }
  return spans;
}

export const brokerOf = (machine: string): string => machine.split('/')[0] ?? '';

/** The leader of a Raft group, if it is known. If several brokers say that they lead, the latest one counts. */
export function leaderOf({ states }: Timeline, group: string): string | null {
  let latest: MachineChange | null = null;
  for (const change of states.values()) {
    if (!change.id.endsWith(`/raft/${group}`) || !isIn(change.state, 'leader')) continue;
    if (latest === null || change.at >= latest.at) latest = change;
  }
  return latest === null ? null : brokerOf(latest.id);
}
