// One outage of a host: the time in which its sites or checks fail (core/alerts/inhibitions/outage.ts). It decides what is worse than what
// the receivers know.
//
//              a harm fires             a share is much larger
//   suspected ─────────────▶ lasting ◀──────────────────────────▶ worsening
//                             │   ▲    it falls, or stays: worse
//                             └───┘
//                      a further harm: worse             from any state, without harms ──▶ served
//
// Each round of the evaluator sends the harms as they are.
import { assign, type SnapshotFrom, setup } from 'xstate';
import type { Millis } from '../core/base/ids.ts';
import { limits } from '../core/base/limits.ts';

export interface Harm {
  /** The id of its alert. */
  readonly key: string;
  /** The same for the alerts of one check or site that follow each other. */
  readonly subject: string;
  readonly isCheck: boolean;
  /** How its requests fail, such as `502`; '' if that is not known. */
  readonly failure: string;
  /** The most urgent has the lowest. */
  readonly rank: number;
  /** The share of the requests that suffer; 1 for a check. */
  readonly share: number;
  /** 0 while it is pending or silenced. */
  readonly firedMs: Millis;
  /** True if it may have begun with the outage, and was only noticed late. */
  readonly isLate: boolean;
}

interface OutageContext {
  /** The harms that have fired, as the last message had them. */
  readonly known: ReadonlyMap<string, Harm>;
  /** The last time at which each harm has made the outage worse. */
  readonly worse: ReadonlyMap<string, Millis>;
  /** The time at which `worsening` began. */
  readonly since: Millis;
}

export interface OutageEvent {
  readonly type: 'seen';
  readonly at: Millis;
  readonly nowMs: Millis;
  readonly harms: readonly Harm[];
}

export type OutageSnapshot = SnapshotFrom<typeof outageMachine>;
type Scope = { readonly context: OutageContext; readonly event: OutageEvent };

const { beginningMs, worseningMs, leastRise, ampleRise } = limits.alerts.inhibitions.outages;

/** If this share of a site's requests fails, a check that has passed so far asks something else. */
const NEARLY_ALL = 0.97;

const newIn = ({ context, event }: Scope): Harm[] =>
  event.harms.filter(({ key, firedMs }) => firedMs > 0 && !context.known.has(key));

/** A milder harm makes the outage worse only if far more requests suffer from it. */
const isUrgent = ({ rank, share }: Harm, { known }: OutageContext): boolean =>
  [...known.values()].every((other) => rank <= other.rank || share >= other.share + ampleRise);

/** While a site fails for some of its visitors, its check fails or passes by chance. Only the share says whether that gets worse. */
function isChance(harm: Harm, { context, event }: Scope): boolean {
  const lasting = event.harms.filter(({ key, rank }) => context.known.has(key) && rank <= harm.rank);
  const earlier = [...context.known.values()].find(({ subject }) => subject === harm.subject);
  const failsAlike = ({ isCheck, failure, share }: Harm) => !isCheck && failure === harm.failure && share < NEARLY_ALL;
  // Nobody was told that this check had recovered, because that message waits for the other harm.
  const keptEnd = ({ firedMs }: Harm) => earlier !== undefined && firedMs <= earlier.firedMs + beginningMs;
  return harm.isCheck && lasting.some((other) => keptEnd(other) || (harm.failure !== '' && failsAlike(other)));
}

function grownIn({ context, event }: Scope): Harm[] {
  return event.harms.filter((harm) => {
    const before = context.known.get(harm.key)?.share;
    if (before === undefined || harm.firedMs === 0) return false;
    return harm.share - before >= Math.min(Math.max(before, leastRise), ampleRise) && isUrgent(harm, context);
  });
}

/** A share is measured over a minute, so it follows a check that has failed. Whoever was told of that one since needs no further message. */
function worseSince({ share }: Harm, { context, event }: Scope): Millis {
  const isSameNews = ([key, atMs]: [string, Millis]): boolean =>
    event.nowMs - atMs < beginningMs && (context.known.get(key)?.share ?? 0) >= share;
  return [...context.worse].find(isSameNews)?.[1] ?? event.nowMs;
}

const withKnown = ({ known }: OutageContext, harms: readonly Harm[]): OutageContext['known'] =>
  new Map([...known, ...harms.map((harm) => [harm.key, harm] as const)]);

const TO_SERVED = { guard: 'hasNoHarm', target: 'served' } as const;

export const outageMachine = setup({
  types: { context: {} as OutageContext, events: {} as OutageEvent },
  guards: {
    hasNoHarm: ({ event }: Scope) => event.harms.length === 0,
    hasNewHarm: (scope: Scope) => newIn(scope).length > 0,
    hasGrown: (scope: Scope) => grownIn(scope).length > 0,
    hasFallen: (scope: Scope) => grownIn(scope).length === 0,
    longEnough: ({ context, event }: Scope) => event.at - context.since >= worseningMs,
  },
  actions: {
    noteHarms: assign({ known: (scope: Scope) => withKnown(scope.context, newIn(scope)) }),
    noteTime: assign({ since: ({ event }: Scope) => event.at }),
    // A message that leaves after a harm has fired names it, and need not be repeated.
    worseByHarm: assign({
      worse(scope: Scope) {
        const { context } = scope;
        const further = newIn(scope).filter(
          (harm) => !harm.isLate && !isChance(harm, scope) && isUrgent(harm, context),
        );
        return new Map([...context.worse, ...further.map(({ key, firedMs }) => [key, firedMs] as const)]);
      },
    }),
    worseByShare: assign((scope: Scope) => {
      const grown = grownIn(scope);
      const times = grown.map((harm) => [harm.key, worseSince(harm, scope)] as const);
      return { known: withKnown(scope.context, grown), worse: new Map([...scope.context.worse, ...times]) };
    }),
  },
}).createMachine({
  id: 'outage',
  description: 'The time in which the sites or checks of one host fail. Other alerts of the host join it.',
  context: { known: new Map(), worse: new Map(), since: 0 },
  initial: 'suspected',
  states: {
    suspected: {
      description: 'An alert about a site or a check is pending.',
      on: { seen: [TO_SERVED, { guard: 'hasNewHarm', target: 'lasting', actions: 'noteHarms' }] },
    },
    lasting: {
      description: 'The receivers know how bad it is. The ends of its alerts wait.',
      on: {
        seen: [
          TO_SERVED,
          { guard: 'hasNewHarm', actions: ['worseByHarm', 'noteHarms'] },
          { guard: 'hasGrown', target: 'worsening', actions: 'noteTime' },
        ],
      },
    },
    worsening: {
      description: 'A much larger share of the requests fails. If that lasts, the receivers are told again.',
      on: {
        seen: [
          TO_SERVED,
          { guard: 'hasNewHarm', actions: ['worseByHarm', 'noteHarms'] },
          { guard: 'hasFallen', target: 'lasting' },
          { guard: 'longEnough', target: 'lasting', actions: 'worseByShare' },
        ],
      },
    },
    served: { description: 'Visitors are served again, so the ends wait no longer.', type: 'final' },
  },
});
