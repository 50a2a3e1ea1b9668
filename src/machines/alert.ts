// One alert: a rule, and the host or broker that it watches.
//
//             breached             breached, for long enough             normal
//   inactive ──────────▶ pending ────────────────────────────▶ firing ◀──────▶ recovering ──▶ inactive
//      ▲                    │ near, normal                       ▲ │   breached,   normal, for long enough
//      └────────────────────┘                                    │ │   near
//                                                      unsilenced│ ▼silenced
//                                                              silenced ──▶ recovering, when it is normal
//
//   firing ──acknowledged──▶ acknowledged ──▶ recovering, silenced or inactive, as from firing
//          ◀─unacknowledged─
//
// The control group keeps an acknowledgement until the alert ends or somebody undoes it. So an alert that comes back from
// `recovering` or `silenced` is acknowledged again in the same evaluation, and so is one that a new leader takes over.
//
// A rule has one threshold for the start of an alert, and another one for its end. A value between them is `near`: it neither starts nor
// ends an alert. While there is no value, the alert does not change. If its host or series is deleted, it ends.
import { assign, setup } from 'xstate';
import type { Millis } from '../core/ids.ts';

export type AlertPhase = 'inactive' | 'pending' | 'firing' | 'recovering' | 'silenced';

/** The control group and the API know an acknowledged alert as `firing`, because programs expect one of these states. */
export const phaseOf = (state: AlertPhase | 'acknowledged'): AlertPhase =>
  state === 'acknowledged' ? 'firing' : state;

export interface AlertInput {
  /** The state of the alert on the broker that evaluated it before. */
  readonly state: AlertPhase;
  /** The time since it entered that state. */
  readonly heldMs: Millis;
  readonly at: Millis;
}

export interface AlertContext {
  /** The recorded state to start in. Reset to `inactive` after it was entered. */
  readonly restored: AlertPhase;
  /** The time at which the condition was first met in `pending`, or no longer met in `recovering`, plus the unobserved time. */
  readonly since: Millis;
}

export type AlertEvent = { readonly at: Millis } & (
  | {
      readonly type: 'breached' | 'normal';
      /** The time for which the condition must be met, or no longer be met, before the alert fires or ends. With 0, it does so at once. */
      readonly forMs: Millis;
    }
  | { readonly type: 'near' }
  /** Nothing was observed for this time, so it does not count toward `forMs`. */
  | { readonly type: 'unobserved'; readonly ms: Millis }
  /** The host, its series or the rule was deleted, or the rule was switched off. */
  | { readonly type: 'gone' }
  /** Whether a user has switched off the notifications for this alert. Sent after each evaluation. */
  | { readonly type: 'silenced' | 'unsilenced' }
  /** Whether somebody has said that they take care of the alert. Sent after each evaluation, once somebody has. */
  | { readonly type: 'acknowledged' | 'unacknowledged' }
);

type Scope = { readonly context: AlertContext; readonly event: AlertEvent };

const requiredMs = (event: AlertEvent): Millis => ('forMs' in event ? event.forMs : 0);
const was =
  (state: AlertPhase) =>
  ({ context }: Scope) =>
    context.restored === state;

export const alertMachine = setup({
  types: { context: {} as AlertContext, events: {} as AlertEvent, input: {} as AlertInput },
  guards: {
    atOnce: ({ event }: Scope) => requiredMs(event) === 0,
    longEnough: ({ context, event }: Scope) => event.at - context.since >= requiredMs(event),
    wasPending: was('pending'),
    wasFiring: was('firing'),
    wasRecovering: was('recovering'),
    wasSilenced: was('silenced'),
  },
  actions: {
    noteTime: assign({ since: ({ event }: Scope) => event.at }),
    skipTime: assign({ since: ({ context, event }: Scope) => context.since + ('ms' in event ? event.ms : 0) }),
    continued: assign({ restored: 'inactive' }),
  },
}).createMachine({
  id: 'alert',
  description: 'One rule, and one host or broker that it watches.',
  context: ({ input }) => ({ restored: input.state, since: input.at - input.heldMs }),
  initial: 'inactive',
  states: {
    inactive: {
      description: 'The condition is not met.',
      always: [
        { guard: 'wasPending', target: 'pending', actions: 'continued' },
        { guard: 'wasFiring', target: 'firing', actions: 'continued' },
        { guard: 'wasRecovering', target: 'recovering', actions: 'continued' },
        { guard: 'wasSilenced', target: 'silenced', actions: 'continued' },
      ],
      on: {
        breached: [
          { guard: 'atOnce', target: 'firing' },
          { target: 'pending', actions: 'noteTime' },
        ],
      },
    },
    pending: {
      description: 'The condition is met, but not yet for long enough.',
      on: {
        breached: { guard: 'longEnough', target: 'firing' },
        unobserved: { actions: 'skipTime' },
        near: 'inactive',
        normal: 'inactive',
        gone: 'inactive',
      },
    },
    firing: {
      description: 'The receivers are notified. Some get the alert later, or again, until somebody acknowledges it.',
      on: {
        normal: [
          { guard: 'atOnce', target: 'inactive' },
          { target: 'recovering', actions: 'noteTime' },
        ],
        acknowledged: 'acknowledged',
        silenced: 'silenced',
        gone: 'inactive',
      },
    },
    acknowledged: {
      description: 'The condition is met, and somebody takes care of it. There are no escalations and no reminders.',
      on: {
        normal: [
          { guard: 'atOnce', target: 'inactive' },
          { target: 'recovering', actions: 'noteTime' },
        ],
        unacknowledged: 'firing',
        silenced: 'silenced',
        gone: 'inactive',
      },
    },
    recovering: {
      description: 'The condition is no longer met, but not yet for long enough.',
      on: {
        normal: { guard: 'longEnough', target: 'inactive' },
        unobserved: { actions: 'skipTime' },
        near: 'firing',
        breached: 'firing',
        gone: 'inactive',
      },
    },
    silenced: {
      description: 'The condition is met, but notifications are switched off.',
      on: {
        normal: [
          { guard: 'atOnce', target: 'inactive' },
          { target: 'recovering', actions: 'noteTime' },
        ],
        unsilenced: 'firing',
        gone: 'inactive',
      },
    },
  },
});
