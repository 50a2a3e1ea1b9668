// A browser's subscription at the dashboard. Its rows come from a stream to one broker at a time.
//
//   opening ──first answer──▶ live ⇄ lagging (the browser's socket is full or its acks are behind, so the broker's stream is paused)
//      │                        │        │
//      └───────── lost ─────────┴────────┴──▶ resuming: waiting ──retry.due──▶ asking ──answer──▶ live
//                                                          ▲                      │
//                                                          └──────── lost ────────┘ tries the next broker; no answer in time counts as lost
//   live ⇄ unfed: the stream is open, but its broker reaches no majority. A subscription that reads from a shared stream is also unfed
//                 while that stream is not live.
//   changed: live, unfed ──▶ opening; lagging ──▶ changedWhileLagging, until the broker answers or the browser has room
//   refused · unsubscribed, in any state ──▶ closed
//
// Invariants
//   1. At most one stream to a broker is open. A new one starts at the cursor of the last message sent to the browser. So with
//      `every`, each row arrives once, even if brokers die.
//   2. While the browser cannot take more, nothing is read from the broker. The rows wait in the broker's log (`every`), or the
//      broker keeps only the newest ones (`latest`). They never pile up here.
//   3. If a broker does not answer in time, the dashboard tries the next one. The broker may be paused, and the browser should not wait.
//   4. When the browser changes its request, the current stream ends and a new one starts. In `waiting`, the next attempt uses the new request.
import { assign, setup } from 'xstate';
import type { Millis } from '../core/base/ids.ts';
import { backOff, type EffectOf, effectWith, noEffect } from './effects.ts';

export type ViewerEvent = { readonly at: Millis } & (
  | { readonly type: 'upstream.lost' }
  /** The broker answered on the newest stream. */
  | { readonly type: 'upstream.answered' }
  /** No rows can reach the stream for now. Opening another one would not help. */
  | { readonly type: 'feed.lost' }
  | { readonly type: 'feed.back' }
  /** The request is invalid or not supported, so no other broker would accept it. */
  | { readonly type: 'refused' }
  | { readonly type: 'viewer.full' }
  | { readonly type: 'viewer.drained' }
  | { readonly type: 'retry.due' }
  /** The browser changed its request: continue from the cursor with the new one. */
  | { readonly type: 'changed' }
  | { readonly type: 'unsubscribed' }
);

const effects = {
  openUpstream: noEffect,
  closeUpstream: noEffect,
  holdUpstream: noEffect,
  releaseUpstream: noEffect,
  scheduleRetry: effectWith<{ failures: number }>(),
};

export type ViewerEffect = EffectOf<typeof effects>;

export interface ViewerInput {
  readonly answerTimeoutMs: Millis;
}

export interface ViewerContext extends ViewerInput {
  /** Consecutive streams that were lost without an answer. */
  readonly failures: number;
}

type Scope = { context: ViewerContext };

/** The transitions of every state except closed. */
const commonTransitions = {
  refused: 'closed',
  unsubscribed: 'closed',
  'upstream.lost': { target: 'resuming', reenter: true },
} as const;

export const viewerSubscriptionMachine = setup({
  types: { context: {} as ViewerContext, events: {} as ViewerEvent, input: {} as ViewerInput },
  delays: { answerTimeout: ({ context }: Scope) => context.answerTimeoutMs },
  actions: {
    ...effects,
    countFailure: assign({ failures: ({ context }) => context.failures + 1 }),
    forgetFailures: assign({ failures: 0 }),
  },
}).createMachine({
  id: 'subscription',
  description: "A browser's subscription at the dashboard.",
  context: ({ input }) => ({ ...input, failures: 0 }),
  initial: 'opening',
  states: {
    opening: {
      description: 'Waits for the first answer from a broker.',
      entry: 'openUpstream',
      after: { answerTimeout: { target: 'resuming', actions: 'closeUpstream' } },
      on: {
        ...commonTransitions,
        'upstream.answered': 'live',
        changed: { target: 'opening', reenter: true, actions: 'closeUpstream' },
      },
    },
    live: {
      description: 'Sends rows to the browser as they arrive.',
      entry: 'forgetFailures',
      on: {
        ...commonTransitions,
        'feed.lost': 'unfed',
        'viewer.full': 'lagging',
        changed: { target: 'opening', actions: 'closeUpstream' },
      },
    },
    unfed: {
      description: 'Its stream is open, but no broker that reaches a majority feeds it.',
      on: {
        ...commonTransitions,
        'feed.back': 'live',
        'viewer.full': 'lagging',
        changed: { target: 'opening', actions: 'closeUpstream' },
      },
    },
    lagging: {
      description: 'The browser cannot take more for the moment, so the stream is paused.',
      entry: 'holdUpstream',
      on: {
        ...commonTransitions,
        'viewer.drained': { target: 'live', actions: 'releaseUpstream' },
        changed: { target: 'changedWhileLagging', actions: 'closeUpstream' },
      },
    },
    changedWhileLagging: {
      description: 'The stream for the new request is paused, so its first answer may be late.',
      entry: ['openUpstream', 'holdUpstream'],
      on: {
        ...commonTransitions,
        'upstream.answered': 'lagging',
        'viewer.drained': { target: 'opening', actions: 'closeUpstream' },
        changed: { target: 'changedWhileLagging', reenter: true, actions: 'closeUpstream' },
      },
    },
    resuming: {
      description: 'The stream was lost. Continues from the last cursor with another broker.',
      entry: ['countFailure', backOff],
      initial: 'waiting',
      on: commonTransitions,
      states: {
        waiting: {
          description: 'Waits for the next attempt: not at all for the next broker, longer after all have failed.',
          on: { 'retry.due': 'asking' },
        },
        asking: {
          description: "Waits for the broker's first answer.",
          entry: 'openUpstream',
          after: { answerTimeout: { target: '#subscription.resuming', reenter: true, actions: 'closeUpstream' } },
          on: {
            'upstream.answered': '#subscription.live',
            changed: { target: 'asking', reenter: true, actions: 'closeUpstream' },
          },
        },
      },
    },
    closed: {
      description: 'Final.',
      type: 'final',
      entry: 'closeUpstream',
    },
  },
});
