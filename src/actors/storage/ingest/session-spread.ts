// Spreads the sessions of agents over the brokers. Agents stay with a broker that works, so a broker that has just returned would get none.
//
//   brokers tell each other how many sessions they have ─▶ one with too many asks a few agents to go to the one with the fewest
//
// Invariants
//   1. A broker gives away only the sessions that it has above the mean. So all of them together never ask too many agents to move.
//   2. By the numbers that this broker knows, a move never makes the other broker fuller than this one. That keeps agents from being sent back.
import type { BrokerId, Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { repeat } from '../../../streams/time/repeat.ts';
import type { Peers } from '../../cluster/peers/peers.ts';
import { isLinked } from '../../cluster/peers/relay.ts';
import { inTurn } from '../../cluster/peers/rests.ts';
import type { Ingest } from './ingest.ts';

export interface SessionSpread {
  /** Call this when another broker reports its number of sessions. */
  receive(from: BrokerId, sessions: number): void;
  /** Call this when the connection to a peer has ended. */
  lost(peer: BrokerId): void;
  stop(): void;
}

export interface SessionSpreadPorts {
  readonly peers: Pick<Peers, 'views' | 'send'>;
  readonly ingest: Pick<Ingest, 'sessions' | 'moveSessions'>;
  /** True while this broker accepts sessions. */
  readonly isOpen: () => boolean;
  readonly clock: Clock;
}

const { spreadEveryMs, spreadAfterMs, spreadShare } = limits.ingest;

export function createSessionSpread({ peers, ingest, isOpen, clock }: SessionSpreadPorts): SessionSpread {
  const sessionsOfOthers = new Map<BrokerId, { sessions: number; readonly since: Millis }>();
  let sentCount: number | null = null;
  let round = 0;

  function broadcastCount(): void {
    if (!isOpen()) return;
    const count = ingest.sessions;
    const receivers = count === sentCount ? inTurn(peers.views, round++) : peers.views;
    sentCount = count;
    for (const { id } of receivers) peers.send(id, { kind: 'sessions', count });
  }

  function moveSurplus(): void {
    const ownSessions = ingest.sessions;
    const at = clock.monotonic();
    const others = [...sessionsOfOthers].filter(
      ([id, { since }]) => at - since >= spreadAfterMs && isLinked(peers.views, id),
    );
    const mean = others.reduce((sum, [, { sessions }]) => sum + sessions, ownSessions) / (others.length + 1);
    const surplus = ownSessions - Math.ceil(mean);
    const [target] = others.sort(([, a], [, b]) => a.sessions - b.sessions);
    if (target === undefined || surplus < 1 || ownSessions - target[1].sessions < Math.max(2, spreadShare * mean))
      return;
    const address = peers.views.find(({ id }) => id === target[0])?.grpcAddress ?? '';
    const count = Math.ceil(spreadShare * surplus);
    // An estimate, until the broker sends its new number.
    target[1].sessions += count;
    if (address !== '') ingest.moveSessions(count, address);
  }

  const rounds = repeat(clock, spreadEveryMs, () => {
    broadcastCount();
    moveSurplus();
  });
  return {
    receive(from, sessions) {
      const entry = sessionsOfOthers.get(from);
      if (entry === undefined) sessionsOfOthers.set(from, { sessions, since: clock.monotonic() });
      else entry.sessions = sessions;
    },
    lost: (peer) => void sessionsOfOthers.delete(peer),
    stop: () => rounds.cancel(),
  };
}
