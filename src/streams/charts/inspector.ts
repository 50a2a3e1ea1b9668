// Lists the running statecharts of this process. It subscribes to the transitions of each, and reports them in the inspection stream. While
// nobody watches, this costs very little: a step increments a counter, and a change of state adds a small record to a list of limited length.
import { concat, defer, filter, mergeMap, Observable, Subject } from 'rxjs';
import type { AnyMachineSnapshot, AnyStateMachine } from 'xstate';
import { cached } from '../../core/base/cached.ts';
import type { Millis } from '../../core/base/ids.ts';
import { consume } from '../channel.ts';
import type { Clock } from '../time/clock.ts';
import { runnableConfig } from './chart-config.ts';
import {
  type ChartPast,
  createEndedCharts,
  type KeptTransitions,
  keepTransition,
  type MachineTransition,
  transitionsOf,
  withPaths,
  withTerm,
} from './chart-past.ts';
import type { Inspection } from './inspection.ts';
import { createMessageLog, type MessageLog } from './message-log.ts';
import { type ChartStreams, statePaths, type Transition } from './transition.ts';
import type { MachineSummary } from '../../core/data/cluster/machine-past.ts';

export type { MachineSummary };
export { type RecordedTransition, TRANSITIONS_KEPT, withTerm } from './chart-past.ts';

export interface MachineDetail extends MachineSummary {
  /** The chart as a config for xstate's `createMachine`. */
  readonly definition: unknown;
  readonly context: unknown;
  readonly startedAt: Millis;
  readonly endedAt?: Millis;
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
  /** The newest machine with this id that has ended, as long as it is kept. */
  endedMachine(id: string): MachineDetail | undefined;
  /**
   * Changes of state since a moment, also of machines that have ended. The first change of a machine is the event `started`, from ''. Its last
   * leads to a final state; or it is `ended`, to '', if the machine was stopped in another state.
   */
  transitionsSince(moment: Millis, isWanted: (id: string) => boolean): KeptTransitions;
  /** The chart with this name, if a machine runs it or is kept after its end. */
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

const PAUSES_KEPT = 10;
/** A dashboard waits this long for an answer. */
const PAUSE_MIN_MS = 2_000;

interface Known extends ChartPast {
  readonly kind: string;
  readonly machine: AnyStateMachine;
  readonly chart: Pick<InspectedChart, 'snapshot'>;
  value: unknown;
  since: Millis;
  events: number;
}

interface Live extends Known {
  readonly chart: InspectedChart;
}

interface Ended extends Known {
  readonly endedAt: Millis;
}

type Unnumbered<T> = T extends unknown ? Omit<T, 'seq'> : never;

interface Report {
  readonly actor: Live;
  readonly inspection: Unnumbered<Inspection>;
}

function summaryOf(
  { id, kind, machine, value, since, chart }: Known,
  pauses?: MachineSummary['pauses'],
): MachineSummary {
  const own = { id, kind, machine: machine.id, state: statePaths(value), since, ...withTerm(chart.snapshot.context) };
  return kind === 'raft' && pauses ? { ...own, pauses } : own;
}

const detailOf = (actor: Known, pauses?: MachineSummary['pauses']): MachineDetail => ({
  ...summaryOf(actor, pauses),
  definition: definitionOf(actor.machine),
  context: toJson(actor.chart.snapshot.context),
  startedAt: actor.start.at,
  transitions: actor.transitions.map(withPaths),
  events: actor.events,
});

function presence({ machine, id, kind, value }: Live, at: Millis): Unnumbered<Inspection> {
  return { type: '@xstate.actor', id, kind, machine: machine.id, state: statePaths(value), at };
}

export function createInspector({ clock }: { readonly clock: Clock }): Inspector {
  const live = new Map<string, Live>();
  const ended = createEndedCharts<Ended>(clock);
  const watchers = new Subject<Report>();
  const started = new Subject<Live>();
  let pauses: MachineSummary['pauses'];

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
      keepTransition(actor, transition);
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
    const { id, value } = actor;
    const { snapshot } = actor.chart;
    const at = clock.now();
    // If the actor was restarted, the new one has the same id. It stays in the list, and its past must not show an end.
    if (live.get(id) === actor) {
      live.delete(id);
      if (snapshot.status === 'active') keepTransition(actor, { at, event: 'ended', from: value, to: '', term: null });
    }
    // The streams of the chart would keep its whole actor in memory.
    ended.add({ ...actor, chart: { snapshot }, endedAt: at });
    if (watchers.observed) watchers.next({ actor, inspection: { type: '@vedette.stopped', id, at } });
  }

  return {
    stream,
    messages: createMessageLog(clock),
    machines(wanted = {}) {
      const found = [...live.values()].filter((actor) => matches(actor, wanted));
      return found.map((actor) => summaryOf(actor, pauses)).sort((a, b) => (a.id < b.id ? -1 : 1));
    },
    machine(id) {
      const actor = live.get(id);
      return actor && detailOf(actor, pauses);
    },
    endedMachine(id) {
      const actor = ended.list().findLast((one) => one.id === id);
      return actor && { ...detailOf(actor), endedAt: actor.endedAt };
    },
    transitionsSince(moment, isWanted) {
      const gone = ended.list().filter(({ endedAt }) => endedAt >= moment);
      const changed = [...live.values()].filter(({ since }) => since >= moment);
      const wanted = [...gone, ...changed].filter(({ id }) => isWanted(id));
      return transitionsOf(wanted, moment, ended.forgottenAt());
    },
    definition: (name) => [...live.values(), ...ended.list()].find(({ machine }) => machine.id === name)?.machine,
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
      const past = { id, start, transitions: [], forgottenUntil: Number.NEGATIVE_INFINITY };
      const actor: Live = { kind, machine, chart, value, since: at, events: 0, ...past };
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

/** Cached, because it is large and never changes. */
function definitionOf(machine: AnyStateMachine): unknown {
  return cached(definitions, machine, () => runnableConfig(machine));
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
