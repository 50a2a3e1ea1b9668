// An agent follows Docker or Podman. The three regions run side by side.
//
//   events:   closed ──engine runs──▶ afterGap ──listed──▶ complete            both return to closed when the events end
//   round:    idle ──due──▶ pinging ──engine runs──▶ listing, if that is due ──▶ inspecting ──▶ idle
//   changes:  none ──changed──▶ gathering ──a second later, when idle: due──▶ none
//
// Invariants
//   1. One question is asked at a time.
//   2. The events are opened before the list that follows a gap, so no change falls between the two.
import { assign, not, raise, setup, stateIn } from 'xstate';
import type { Millis } from '../core/base/ids.ts';
import { limits } from '../core/base/limits.ts';

export interface ContainerEngineContext {
  readonly openedAt: Millis;
  /** The time at which the next list is due. */
  readonly listAt: Millis;
}

export type ContainerEngineEvent = { readonly at: Millis } & (
  | { readonly type: 'due' }
  | { readonly type: 'engine.runs' }
  | { readonly type: 'engine.stopped' }
  | { readonly type: 'listed'; readonly count: number }
  | { readonly type: 'inspected' }
  | { readonly type: 'failed'; readonly problem: string }
  /** Some container may need an inspection. */
  | { readonly type: 'changed' }
  | { readonly type: 'events.ended' }
);

export type ContainerEngineEffect =
  | { readonly type: 'ping' | 'openEvents' | 'inspect' }
  | { readonly type: 'list'; readonly params: { readonly isAfterGap: boolean } }
  | { readonly type: 'report'; readonly params: EngineAnswer };

export interface EngineAnswer {
  readonly status: 'running' | 'stopped' | 'failing';
  /** The reason for `failing`, or ''. */
  readonly problem: string;
}

type Scope = { readonly context: ContainerEngineContext; readonly event: ContainerEngineEvent };

const { askEveryMs, gatherMs, listEveryMs, listPerContainerMs } = limits.containers;

function answerOf({ event }: Scope): EngineAnswer {
  if (event.type === 'failed') return { status: 'failing', problem: event.problem };
  return { status: event.type === 'inspected' ? 'running' : 'stopped', problem: '' };
}

export const containerEngineMachine = setup({
  types: { context: {} as ContainerEngineContext, events: {} as ContainerEngineEvent },
  delays: { gather: gatherMs },
  guards: {
    isIdle: stateIn({ round: 'idle' }),
    hasGap: not(stateIn({ events: 'complete' })),
    isListDue: ({ context, event }: Scope) => event.at >= context.listAt,
    wereOpenLong: ({ context, event }: Scope) => event.at - context.openedAt > askEveryMs,
  },
  actions: {
    ping: () => {},
    openEvents: () => {},
    list: (_, _params: { readonly isAfterGap: boolean }) => {},
    inspect: () => {},
    report: (_, _params: EngineAnswer) => {},
    beginRound: raise(({ event }: Scope) => ({ type: 'due' as const, at: event.at })),
    noteOpening: assign({ openedAt: ({ event }: Scope) => event.at }),
    planList: assign({
      listAt: ({ event }: Scope) =>
        event.at + Math.max(listEveryMs, event.type === 'listed' ? event.count * listPerContainerMs : 0),
    }),
  },
}).createMachine({
  id: 'container-engine',
  description: 'An agent follows the containers of Docker or Podman.',
  context: { openedAt: 0, listAt: 0 },
  type: 'parallel',
  states: {
    // This region comes first, so that its effects do (invariant 2).
    events: {
      initial: 'closed',
      on: { 'events.ended': '.closed' },
      states: {
        closed: {
          description: 'The agent gets no events.',
          on: { 'engine.runs': { target: 'afterGap', actions: ['noteOpening', 'openEvents'] } },
        },
        afterGap: { description: 'Events arrive, but earlier ones may be lost.', on: { listed: 'complete' } },
        complete: { description: 'No event is missing since the last list.' },
      },
    },
    round: {
      initial: 'pinging',
      on: { failed: '.idle.failing' },
      states: {
        pinging: {
          description: 'Asks whether the engine runs.',
          entry: 'ping',
          on: {
            'engine.runs': [
              { guard: 'hasGap', target: 'listing', actions: { type: 'list', params: { isAfterGap: true } } },
              { guard: 'isListDue', target: 'listing', actions: { type: 'list', params: { isAfterGap: false } } },
              { target: 'inspecting' },
            ],
            'engine.stopped': 'idle.stopped',
          },
        },
        listing: {
          description: 'Asks for all containers.',
          on: { listed: { target: 'inspecting', actions: 'planList' } },
        },
        inspecting: {
          description: 'Asks about the containers that have changed.',
          entry: 'inspect',
          on: { inspected: 'idle' },
        },
        idle: {
          initial: 'running',
          entry: { type: 'report', params: answerOf },
          on: { due: 'pinging' },
          states: {
            running: { description: 'The engine has answered.' },
            stopped: { description: 'The engine is stopped, or on its way down or up.' },
            failing: { description: 'The engine has crashed, hangs, or refuses the agent.' },
          },
        },
      },
    },
    changes: {
      initial: 'none',
      states: {
        none: {
          description: 'No change waits for a round.',
          on: {
            changed: 'gathering',
            // systemd restarts a crashed engine before the next round. Events that cannot be opened must not cause more rounds.
            'events.ended': { guard: 'wereOpenLong', target: 'gathering' },
          },
        },
        gathering: {
          description: 'Waits for further changes, and for the end of the present round.',
          after: {
            gather: [
              { guard: 'isIdle', target: 'none', actions: 'beginRound' },
              { target: 'gathering', reenter: true },
            ],
          },
        },
      },
    },
  },
});
