// Lists the running statecharts of this process. It subscribes to the transitions of each, and reports them in the inspection stream. While
// nobody watches, this costs very little: a step increments a counter, and a change of state adds a small record to a list of limited length.
import { concat, defer, filter, mergeMap, Observable, Subject } from 'rxjs';
import type { AnyMachineSnapshot, AnyStateMachine } from 'xstate';
import { cached } from '../../core/base/cached.ts';
import type { Millis } from '../../core/base/ids.ts';
import { consume } from '../channel.ts';
import type { Clock } from '../time/clock.ts';
import type { Inspection } from './inspection.ts';
import { createMessageLog, type MessageLog } from './message-log.ts';
import { type ChartStreams, statePaths, type Transition } from './transition.ts';
import type { MachineSummary } from '../../core/data/cluster/machine-past.ts';

export type { MachineSummary };

export interface MachineTransition {
  readonly at: Millis;
  readonly event: string;
  readonly from: string;
  readonly to: string;
  readonly term?: number;
}

export interface RecordedTransition extends MachineTransition {
  readonly id: string;
}

export interface MachineDetail extends MachineSummary {
  /** The chart as JSON, which Stately's editor can open. */
  readonly definition: unknown;
  readonly context: unknown;
  readonly startedAt: Millis;
  /** The most recent changes of state, oldest first. */
  readonly transitions: readonly MachineTransition[];
  /** The number of events handled so far. */
  readonly events: number;
}

export interface MachineFilter {
  readonly kind?: string;
  /** The name of a state. It also matches machines in a substate of it. */
  readonly state?: string;
  /** Part of an id or of a state. */
  readonly q?: string;
}

export interface InspectedChart extends ChartStreams {
  readonly snapshot: AnyMachineSnapshot;
}

export interface Inspector {
  /** Sorted by id. */
  machines(filter?: MachineFilter): MachineSummary[];
  machine(id: string): MachineDetail | undefined;
  /**
   * Changes of state since a moment, as far back as they are kept: oldest first for each machine. If a machine was started since then, its
   * first change is the event `started`, from ''.
   */
  transitionsSince(moment: Millis): RecordedTransition[];
  /** The chart with this name, if a machine runs it. */
  definition(name: string): AnyStateMachine | undefined;
  /** A hot stream that begins with all definitions and running actors. */
  readonly stream: Observable<Inspection>;
  readonly messages: MessageLog;
  /** The streams of the chart with this id. They wait for it if it does not run yet, and continue when it is started again. */
  follow(id: string): ChartStreams;
  /** The process has stood still until now. Its charts cannot show that, and a dashboard that saw it may restart. */
  notePause(ms: Millis): void;
  /** For runMachine() only. The chart is listed until its transitions complete. */
  register(id: string, kind: string, machine: AnyStateMachine, chart: InspectedChart): void;
}

export const TRANSITIONS_KEPT = 32;
const PAUSES_KEPT = 10;
/** A dashboard waits this long for an answer. */
const PAUSE_MIN_MS = 2_000;

interface Live {
  readonly id: string;
  readonly kind: string;
  readonly machine: AnyStateMachine;
  readonly chart: InspectedChart;
  /** The time at which it was started, and its first state. */
  readonly start: { readonly at: Millis; readonly value: unknown };
  value: unknown;
  since: Millis;
  events: number;
  transitions: KeptTransition[];
}

/** A transition with xstate's state values. They are converted to paths only on request. */
interface KeptTransition {
  readonly at: Millis;
  readonly event: string;
  readonly from: unknown;
  readonly to: unknown;
  readonly term: unknown;
}

export const withTerm = ({ term }: { readonly term?: unknown } = {}) => (typeof term === 'number' ? { term } : {});

const withPaths = ({ at, event, from, to, term }: KeptTransition): MachineTransition => ({
  at,
  event,
  from: statePaths(from),
  to: statePaths(to),
  ...withTerm({ term }),
});

type Unnumbered<T> = T extends unknown ? Omit<T, 'seq'> : never;

interface Report {
  readonly actor: Live;
  readonly inspection: Unnumbered<Inspection>;
}

export function createInspector({ clock }: { readonly clock: Clock }): Inspector {
  const live = new Map<string, Live>();
  const watchers = new Subject<Report>();
  const started = new Subject<Live>();
  let pauses: MachineSummary['pauses'];

  function summary({ id, kind, machine, value, since, chart }: Live): MachineSummary {
    const own = { id, kind, machine: machine.id, state: statePaths(value), since, ...withTerm(chart.snapshot.context) };
    return kind === 'raft' && pauses ? { ...own, pauses } : own;
  }

  const stream = new Observable<Inspection>((subscriber) => {
    const sent = new Set<AnyStateMachine>();
    let seq = 0;
    const send = ({ actor, inspection }: Report) => {
      if (!sent.has(actor.machine)) {
        sent.add(actor.machine);
        const { id } = actor.machine;
        subscriber.next({
          type: '@vedette.definition',
          id,
          definition: definitionOf(actor.machine),
          at: inspection.at,
          seq: seq++,
        });
      }
      subscriber.next({ ...inspection, seq: seq++ });
    };
    for (const actor of live.values()) send({ actor, inspection: presence(actor, clock.now()) });
    return watchers.subscribe(send);
  });

  function presence(actor: Live, at: Millis): Unnumbered<Inspection> {
    const { machine, id, kind, value } = actor;
    return { type: '@xstate.actor', id, kind, machine: machine.id, state: statePaths(value), at };
  }

  function noteTransition(actor: Live, { event, after, effects, changesState }: Transition): void {
    actor.events++;
    const from = actor.value;
    const watched = watchers.observed;
    actor.value = after.value;
    if (!changesState && !watched) return;
    const at = clock.now();
    const transition = { at, event: event.type, from, to: actor.value, term: after.context?.term };
    if (changesState) {
      actor.since = at;
      actor.transitions.push(transition);
      if (actor.transitions.length > TRANSITIONS_KEPT) actor.transitions.shift();
    }
    if (watched) {
      const inspection = {
        type: '@xstate.transition',
        id: actor.id,
        ...withPaths(transition),
        effects: effects.map(({ type }) => type),
      } as const;
      watchers.next({ actor, inspection });
    }
  }

  function noteEnd(actor: Live): void {
    const { id } = actor;
    // If the actor was restarted, the new one has the same id, and stays in the list.
    if (live.get(id) === actor) live.delete(id);
    if (watchers.observed) watchers.next({ actor, inspection: { type: '@vedette.stopped', id, at: clock.now() } });
  }

  return {
    stream,
    messages: createMessageLog(clock),
    machines(wanted = {}) {
      const found = [...live.values()].filter((actor) => matches(actor, wanted)).map(summary);
      return found.sort((a, b) => (a.id < b.id ? -1 : 1));
    },
    machine(id) {
      const actor = live.get(id);
      if (actor === undefined) return undefined;
      return {
        ...summary(actor),
        definition: definitionOf(actor.machine),
        context: toJson(actor.chart.snapshot.context),
        startedAt: actor.start.at,
        transitions: actor.transitions.map(withPaths),
        events: actor.events,
      };
    },
    transitionsSince(moment) {
      const changed = [...live.values()].filter(({ since }) => since >= moment);
      return changed.flatMap(({ id, start, transitions }) => [
        ...(start.at < moment ? [] : [{ id, at: start.at, event: 'started', from: '', to: statePaths(start.value) }]),
        ...transitions.filter(({ at }) => at >= moment).map((transition) => ({ id, ...withPaths(transition) })),
      ]);
    },
    definition(name) {
      for (const { machine } of live.values()) if (machine.id === name) return machine;
      return undefined;
    },
    follow(id) {
      const running = defer(() => [live.get(id)].filter((actor) => actor !== undefined));
      const runs = concat(running, started.pipe(filter((actor) => actor.id === id)));
      return {
        inbox: runs.pipe(mergeMap(({ chart }) => chart.inbox)),
        transitions: runs.pipe(mergeMap(({ chart }) => chart.transitions)),
      };
    },
    notePause(ms) {
      const to = clock.now();
      if (ms >= PAUSE_MIN_MS) pauses = [...(pauses ?? []), { from: to - Math.round(ms), to }].slice(-PAUSES_KEPT);
    },
    register(id, kind, machine, chart) {
      const at = clock.now();
      const value: unknown = chart.snapshot.value;
      const start = { at, value };
      const actor: Live = { id, kind, machine, chart, start, value, since: at, events: 0, transitions: [] };
      live.set(id, actor);
      consume(chart.transitions, {
        next: (transition) => noteTransition(actor, transition),
        complete: () => noteEnd(actor),
      });
      if (watchers.observed) watchers.next({ actor, inspection: presence(actor, at) });
      started.next(actor);
    },
  };
}

function matches(actor: Live, { kind, state, q }: MachineFilter): boolean {
  if (kind !== undefined && actor.kind !== kind) return false;
  const paths = statePaths(actor.value);
  if (state !== undefined && !paths.split(',').some((path) => isWithin(path, state))) return false;
  return q === undefined || actor.id.includes(q) || paths.includes(q);
}

/** True if `state` is the leaf of the path or one of its ancestors, given by name or by path. */
function isWithin(path: string, state: string): boolean {
  return path === state || path.startsWith(`${state}.`) || path.split('.').includes(state);
}

const definitions = new WeakMap<AnyStateMachine, unknown>();

/** The chart as plain JSON; cached, because it is large and never changes. */
function definitionOf(machine: AnyStateMachine): unknown {
  return cached(definitions, machine, () => toJson(machine.toJSON()));
}

/** Converts a context to JSON: maps become objects, sets become arrays, and typed arrays become their size in bytes. */
function toJson(value: unknown): unknown {
  return JSON.parse(
    JSON.stringify(value, (_key, inner: unknown) => {
      if (inner instanceof Map) return Object.fromEntries(inner);
      if (inner instanceof Set) return [...inner];
      if (ArrayBuffer.isView(inner)) return `${inner.byteLength} bytes`;
      return typeof inner === 'bigint' ? String(inner) : inner;
    }) ?? 'null',
  );
}
