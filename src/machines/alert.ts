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
// The events are the verdicts of core/alerts/judge/verdict.ts. While the verdict is `unknown`, the state does not change, and
// alert-evidence.ts says what the alert waits for.
import { assign, type SnapshotFrom, setup } from 'xstate';
import type { Standing, Verdict } from '../core/alerts/judge/verdict.ts';
import type { Millis } from '../core/base/ids.ts';

export type AlertPhase = Standing['phase'];
export type AlertSnapshot = SnapshotFrom<typeof alertMachine>;

/** The control group and the API know an acknowledged alert as `firing`, because programs expect one of these states. */
export const phaseOf = ({ value }: AlertSnapshot): AlertPhase => (value === 'acknowledged' ? 'firing' : value);

export interface AlertInput {
  /** The state of the alert on the broker that evaluated it before. */
  readonly state: AlertPhase;
  /** The time since it entered that state. */
  readonly heldMs: Millis;
  readonly at: Millis;
}

interface AlertContext {
  /** The recorded state to start in. Reset to `inactive` after it was entered. */
  readonly restored: AlertPhase;
  /** The time at which the condition was first met in `pending`, or no longer met in `recovering`, plus the unobserved time. */
  readonly since: Millis;
}

export type AlertEvent = { readonly at: Millis } & (
  | Verdict
  /** Nothing was observed for this time, so it does not count toward `forMs`. */
  | { readonly type: 'unobserved'; readonly ms: Millis }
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

/** The ways out of each state in which an alert has fired, and its condition is met. */
const TO_END = {
  normal: [
    { guard: 'atOnce', target: 'inactive' },
    { target: 'recovering', actions: 'noteTime' },
  ],
  gone: 'inactive',
} as const;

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
      on: { ...TO_END, acknowledged: 'acknowledged', silenced: 'silenced' },
    },
    acknowledged: {
      description: 'The condition is met, and somebody takes care of it. There are no escalations and no reminders.',
      on: { ...TO_END, unacknowledged: 'firing', silenced: 'silenced' },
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
      on: { ...TO_END, unsilenced: 'firing' },
    },
  },
});
