// What an alert waits for. This chart gets the same verdicts as alert.ts. As a region there, it would change the names of the states, which
// programs and scenario files rely on.
//
//   failing ──unknown──▶ unobserved, without a value ──▶ unconfirmed, until there is evidence for the value ──▶ normal, or failing
import { assign, type SnapshotFrom, setup } from 'xstate';
import type { Verdict } from '../core/alerts/judge/verdict.ts';
import type { Millis } from '../core/base/ids.ts';

export type EvidenceEvent = Verdict & { readonly at: Millis };
export type EvidenceSnapshot = SnapshotFrom<typeof evidenceMachine>;

interface EvidenceContext {
  /** In `unobserved` and `unconfirmed`: the time at which the wait began. */
  readonly waitsSince: Millis;
  /** In `unconfirmed` and `normal`: the time since which the problem seems to be over. */
  readonly overSince: Millis;
}

type Scope = { readonly event: EvidenceEvent };

const TO_FAILING = { breached: 'failing', near: 'failing' } as const;
const TO_UNOBSERVED = { guard: 'lacksValue', target: 'unobserved' } as const;

export const evidenceMachine = setup({
  types: { context: {} as EvidenceContext, events: {} as EvidenceEvent },
  guards: {
    lacksValue: ({ event }: Scope) => event.type === 'unknown' && event.awaits === 'value',
  },
  actions: {
    noteWait: assign({ waitsSince: ({ event }: Scope) => event.at }),
    noteOver: assign({ overSince: ({ event }: Scope) => event.at }),
  },
}).createMachine({
  id: 'evidence',
  description: 'What the last verdict about an alert rests on.',
  context: { waitsSince: 0, overSince: 0 },
  initial: 'failing',
  states: {
    failing: {
      description: 'The rule has seen the problem.',
      exit: 'noteOver',
      on: { normal: 'normal', unknown: [TO_UNOBSERVED, { target: 'unconfirmed' }] },
    },
    unobserved: {
      description: 'The rule has no value that counts, for example because the host is offline.',
      entry: 'noteWait',
      exit: 'noteOver',
      on: { ...TO_FAILING, normal: 'normal', unknown: [{ guard: 'lacksValue' }, { target: 'unconfirmed' }] },
    },
    unconfirmed: {
      description: 'Missing rows could explain what the rule sees, so the alert waits for evidence.',
      entry: 'noteWait',
      on: { ...TO_FAILING, normal: 'normal', unknown: TO_UNOBSERVED },
    },
    normal: {
      description: 'The rule has seen that the problem is over.',
      on: { ...TO_FAILING, unknown: [TO_UNOBSERVED, { target: 'unconfirmed' }] },
    },
  },
});
