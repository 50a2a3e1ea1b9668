// The state of a host, as the leader of its shard sees it. Only heartbeats show that a host is alive, and only the leader's clock counts.
//
//   unseen ──beat──▶ online ──1.5 I of silence──▶ suspect ──3.1 I──▶ offline ──forget──▶ retired ──rows──▶ unseen
//                      ▲                             │                  │                   │
//                      └────────────beat─────────────┴───────beat───────┴───────beat────────┘     I: the heartbeat interval
//
//   online, suspect ──beat, but no rows for long──▶ stale ──rows──▶ online        stale ──1.5 I of silence──▶ suspect
//   unseen, removed ──forget──▶ retired        any but retired ──remove──▶ removed ──rows──▶ unseen        removed ──beat──▶ online
//
// Invariants
//   1. Rows do not show that a host is alive, because other programs may send them. A host with rows but without heartbeats is `unseen`, and
//      never becomes offline.
//   2. A host is reported offline between 3 I and 3.5 I after its last heartbeat: after three missed ones, not two or four.
//   3. A new leader starts from the replicated state, with a full timeout. So a change of the leader makes no host offline.
//   4. A host is stale only if it was alive for the whole time without rows.
//   5. Only a host that is offline or removed, or never sent a heartbeat, can be deleted. If it reports again, it returns.
//   6. Time that the brokers lose does not count as silence, or as time without rows (`LostTime`). Invariant 2 holds if they lose none.
//   7. A forwarder knows the hosts that report by remote write or OTLP only from their reports, which may be minutes apart. So if a
//      forwarder is lost, these hosts have as long to report again as it would have waited for them. That ends when their samples say that
//      they are down: the timer's event then has no `forwarderLostAt`.
import { assign, setup } from 'xstate';
import type { HostState } from '../core/data/model/frame.ts';
import type { Millis } from '../core/base/ids.ts';
import { limits } from '../core/base/limits.ts';

/** The time that the brokers have lost by their own trouble. The totals only grow, so their differences give the loss in a period. */
export interface LostTime {
  /** Heartbeats may have waited. Only so much of it is excused that lasting trouble cannot hide a dead host. */
  readonly delayedMs: Millis;
  /** The part of `delayedMs` in which heartbeats could hardly get through. All of it is excused. */
  readonly deafMs: Millis;
  /** The last time at which a forwarder may have been lost. */
  readonly forwarderLostAt: Millis;
}

export interface HostSessionInput {
  readonly isForwarded: boolean;
  readonly lost: LostTime;
  readonly state: HostState;
  readonly intervalMs: Millis;
  readonly at: Millis;
}

export interface HostSessionContext {
  /**
   * The state in which the statechart started. It is reset to `unseen` when a deleted or removed host has rows again, so that the chart
   * does not return to that state at once.
   */
  readonly initial: HostState;
  readonly intervalMs: Millis;
  /** When the last heartbeat reached the broker that the host's agent is connected to. */
  readonly beatAt: Millis;
  /** The host has been alive since this time, without interruption. */
  readonly aliveSince: Millis;
  readonly isForwarded: boolean;
  /** The lost time at the last heartbeat. */
  readonly lostAtBeat: LostTime;
  /** `LostTime.delayedMs` at the last heartbeat that followed rows. */
  readonly delayedAtRows: Millis;
  /** The duration of the running timer. */
  readonly timerDelay: Millis;
}

/** The events of timers have `lost`, too. */
export type HostSessionEvent = { readonly at: Millis; readonly lost: LostTime } & (
  | {
      /** A heartbeat that is `ageMs` old. */
      readonly type: 'beat';
      readonly ageMs: Millis;
      readonly intervalMs: Millis;
      /** The time since the host's last rows were stored. */
      readonly withoutRowsMs: Millis;
      /** The time after which a host without rows is stale. */
      readonly rowsTimeoutMs: Millis;
      readonly isForwarded: boolean;
    }
  /** Rows were stored. Only `stale`, `removed` and `retired` hosts need this event. */
  | { readonly type: 'rows' }
  /** Prometheus has removed the target. */
  | { readonly type: 'remove' }
  /** A user deletes the host. */
  | { readonly type: 'forget' }
);

export type HostSessionEffect = { readonly type: 'announce'; readonly params: { readonly state: HostState } };

const SUSPECT_AFTER = 1.5;
const OFFLINE_AFTER = 3.1;
/** While time is being lost, a deadline keeps moving. It is checked at most this often, because the brokers are busy enough. */
const CHECKS_PER_INTERVAL = 2;
const { excusedMaxMs, excusedIntervalsMax } = limits.overload;
const NEVER: Millis = Number.NEGATIVE_INFINITY;

type Scope = { readonly context: HostSessionContext; readonly event: HostSessionEvent };
const announce = (state: HostState) => ({ type: 'announce', params: { state } }) as const;
const isNewer = ({ context, event }: Scope) => event.type === 'beat' && event.at - event.ageMs > context.beatAt;
const followsRows = ({ context, event }: Scope) =>
  event.type === 'beat' && event.at - event.withoutRowsMs > context.beatAt;

function lacksRows(scope: Scope): boolean {
  const { context, event } = scope;
  if (event.type !== 'beat') return false;
  const lostMs = event.lost.delayedMs - (followsRows(scope) ? context.lostAtBeat.delayedMs : context.delayedAtRows);
  const withoutRowsMs = Math.min(event.withoutRowsMs, event.at - context.aliveSince);
  return withoutRowsMs - Math.min(lostMs, excusedMaxMs) >= event.rowsTimeoutMs;
}

const isForgotten = ({ context, event }: Scope): boolean =>
  context.isForwarded && event.lost.forwarderLostAt > context.lostAtBeat.forwarderLostAt;

/** The part of the time since the last heartbeat that is not the host's fault. */
function excusedMs(scope: Scope): Millis {
  const [{ lostAtBeat, intervalMs }, { lost }] = [scope.context, scope.event];
  const mostMs = Math.max(excusedMaxMs, excusedIntervalsMax * intervalMs) + lost.deafMs - lostAtBeat.deafMs;
  const forgottenMs = isForgotten(scope) ? limits.protocols.blockIdleMs : 0;
  return Math.min(mostMs, lost.delayedMs - lostAtBeat.delayedMs) + forgottenMs;
}

/** The time until the host has been silent for this many intervals. */
const leftMs = (scope: Scope, intervals: number): Millis =>
  scope.context.beatAt + intervals * scope.context.intervalMs + excusedMs(scope) - scope.event.at;

function waitFor(scope: Scope, intervals: number): Millis {
  const [untilDueMs, { intervalMs }] = [leftMs(scope, intervals), scope.context];
  if (isForgotten(scope) && untilDueMs > 2 * intervalMs) return intervalMs;
  return excusedMs(scope) > 0 ? Math.max(untilDueMs, intervalMs / CHECKS_PER_INTERVAL) : untilDueMs;
}

function noteBeat(scope: Scope): HostSessionContext {
  const { context, event } = scope;
  if (event.type !== 'beat') return context;
  const { at, ageMs, intervalMs, isForwarded, lost } = event;
  // A broker forwards heartbeats once in each round. An older heartbeat has waited there, and so may the next one.
  const waitedMs = Math.max(0, ageMs - limits.peers.beatMs - limits.overload.stallMs);
  return {
    ...context,
    beatAt: at - ageMs,
    intervalMs,
    isForwarded,
    lostAtBeat: { ...lost, delayedMs: lost.delayedMs - waitedMs },
    delayedAtRows: followsRows(scope) ? context.lostAtBeat.delayedMs : context.delayedAtRows,
    timerDelay: SUSPECT_AFTER * intervalMs - ageMs + waitedMs,
  };
}

/** The timer was set by an earlier heartbeat. If another one has arrived since then, or time was lost, the timer starts again. */
const untilSuspect = (state: 'online' | 'stale') =>
  [
    { guard: 'notYetSuspect', target: state, reenter: true, actions: 'waitForSuspect' },
    { target: 'suspect', actions: ['waitForOffline', announce('suspect')] },
  ] as const;
const comesBack = {
  guard: 'newer',
  target: 'online',
  actions: ['noteReturn', 'noteBeat', announce('online')],
} as const;
const remove = { target: 'removed', actions: announce('removed') } as const;
const forget = { target: 'retired', actions: announce('retired') } as const;
const beginsAnew = { target: 'unseen', actions: ['beginAnew', announce('unseen')] } as const;

export const hostSessionMachine = setup({
  types: { context: {} as HostSessionContext, events: {} as HostSessionEvent, input: {} as HostSessionInput },
  guards: {
    newer: isNewer,
    newerWithoutRows: (scope: Scope) => isNewer(scope) && lacksRows(scope),
    notYetSuspect: (scope: Scope) => leftMs(scope, SUSPECT_AFTER) > 0,
    notYetOffline: (scope: Scope) => leftMs(scope, OFFLINE_AFTER) > 0,
    wasOnline: ({ context }: Scope) => context.initial === 'online',
    wasStale: ({ context }: Scope) => context.initial === 'stale',
    wasSuspect: ({ context }: Scope) => context.initial === 'suspect',
    wasOffline: ({ context }: Scope) => context.initial === 'offline',
    wasRemoved: ({ context }: Scope) => context.initial === 'removed',
    wasRetired: ({ context }: Scope) => context.initial === 'retired',
  },
  delays: { timer: ({ context }: Scope) => context.timerDelay },
  actions: {
    announce: (_, _params: { state: HostState }) => {},
    noteBeat: assign(noteBeat),
    beginAnew: assign({ initial: 'unseen' }),
    noteReturn: assign(({ event: { at, lost } }: Scope) => ({
      aliveSince: at,
      lostAtBeat: lost,
      delayedAtRows: lost.delayedMs,
    })),
    waitForSuspect: assign({ timerDelay: (scope: Scope) => waitFor(scope, SUSPECT_AFTER) }),
    waitForOffline: assign({ timerDelay: (scope: Scope) => waitFor(scope, OFFLINE_AFTER) }),
  },
}).createMachine({
  id: 'host-session',
  description: 'The life of one host, by its heartbeats.',
  context: ({ input }) => ({
    initial: input.state,
    intervalMs: input.intervalMs,
    beatAt: input.at,
    aliveSince: input.at,
    isForwarded: input.isForwarded,
    // The forwarder may have been lost with the previous leader.
    lostAtBeat: { ...input.lost, forwarderLostAt: NEVER },
    delayedAtRows: input.lost.delayedMs,
    timerDelay: (input.state === 'suspect' ? OFFLINE_AFTER : SUSPECT_AFTER) * input.intervalMs,
  }),
  initial: 'unseen',
  states: {
    unseen: {
      description: 'No heartbeat has arrived yet. There may be rows.',
      // A new leader's chart goes on to the replicated state. xstate's `resolveState` would not start the timer of that state.
      always: [
        { guard: 'wasOnline', target: 'online' },
        { guard: 'wasStale', target: 'stale' },
        { guard: 'wasSuspect', target: 'suspect' },
        { guard: 'wasOffline', target: 'offline' },
        { guard: 'wasRemoved', target: 'removed' },
        { guard: 'wasRetired', target: 'retired' },
      ],
      on: {
        beat: { target: 'online', actions: ['noteReturn', 'noteBeat', announce('online')] },
        forget,
        remove,
      },
    },
    online: {
      description: 'Heartbeats arrive.',
      after: { timer: untilSuspect('online') },
      on: {
        beat: [
          { guard: 'newerWithoutRows', target: 'stale', actions: ['noteBeat', announce('stale')] },
          { guard: 'newer', actions: 'noteBeat' },
        ],
        remove,
      },
    },
    stale: {
      description: 'Heartbeats arrive, but no rows.',
      after: { timer: untilSuspect('stale') },
      on: {
        beat: { guard: 'newer', actions: 'noteBeat' },
        rows: { target: 'online', actions: ['waitForSuspect', announce('online')] },
        remove,
      },
    },
    suspect: {
      description: 'One heartbeat is overdue.',
      after: {
        timer: [
          { guard: 'notYetOffline', target: 'suspect', reenter: true, actions: 'waitForOffline' },
          { target: 'offline', actions: announce('offline') },
        ],
      },
      on: {
        beat: [
          { guard: 'newerWithoutRows', target: 'stale', actions: ['noteBeat', announce('stale')] },
          { guard: 'newer', target: 'online', actions: ['noteBeat', announce('online')] },
        ],
        remove,
      },
    },
    offline: {
      description: 'Three heartbeats were missed.',
      on: { beat: comesBack, forget, remove },
    },
    removed: {
      description: 'Prometheus has removed the target. If it reports again, it returns.',
      on: { beat: comesBack, rows: beginsAnew, forget },
    },
    retired: {
      description: 'Deleted by a user. If it reports again, it returns.',
      on: { beat: comesBack, rows: beginsAnew },
    },
  },
});
