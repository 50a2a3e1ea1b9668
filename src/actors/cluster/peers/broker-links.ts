// The state and latency of this broker's links to the others, for the HTTP API.
import type { BrokerId, Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { consume } from '../../../streams/channel.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { repeat } from '../../../streams/time/repeat.ts';
import type { LinkStatus } from '../../base/api/admin-service.ts';
import type { Peers } from './peers.ts';
import { isLinked } from './relay.ts';
import { inTurn } from './rests.ts';
import type { Rpc } from './rpc.ts';

export interface BrokerLinks {
  status(): LinkStatus[];
  stop(): void;
}

export interface BrokerLinksPorts {
  readonly self: BrokerId;
  readonly peers: Pick<Peers, 'views' | 'changes'>;
  readonly ask: Rpc['ask'];
  readonly clock: Clock;
}

interface Link {
  state: string;
  /** Wall-clock time. */
  since: Millis;
  /** A moving average; null until it is measured. */
  latencyMs: Millis | null;
}

const { pingEveryMs } = limits.peers;
/** The weight of a new measurement in the moving average. */
const NEWEST_WEIGHT = 0.3;

export function createBrokerLinks({ self, peers, ask, clock }: BrokerLinksPorts): BrokerLinks {
  const links = new Map<BrokerId, Link>();
  let round = 0;

  function updateLinks(): void {
    const { views } = peers;
    for (const id of links.keys()) if (!views.some((view) => view.id === id)) links.delete(id);
    for (const { id, state } of views) {
      const link = links.get(id);
      if (link?.state === state) continue;
      const latencyMs = isLinked(views, id) ? (link?.latencyMs ?? null) : null;
      links.set(id, { state, since: clock.now(), latencyMs });
      if (state === 'up' && latencyMs === null) ping(id);
    }
  }

  function ping(id: BrokerId): void {
    const sentAt = clock.monotonic();
    ask(id, { what: 'ping' }, pingEveryMs, ({ outcome }) => {
      const link = links.get(id);
      if (outcome !== 'done' || link === undefined || !isLinked(peers.views, id)) return;
      const tookMs = clock.monotonic() - sentAt;
      link.latencyMs = link.latencyMs === null ? tookMs : link.latencyMs * (1 - NEWEST_WEIGHT) + tookMs * NEWEST_WEIGHT;
    });
  }

  const subscription = consume(peers.changes, updateLinks);
  const timer = repeat(clock, pingEveryMs, () => {
    for (const { id } of inTurn(peers.views, round++)) if (isLinked(peers.views, id)) ping(id);
  });

  return {
    status() {
      updateLinks();
      return [...links].map(([to, { state, since, latencyMs }]) => ({
        from: self,
        to,
        state,
        since,
        latencyMs: latencyMs === null ? null : Math.round(latencyMs * 100) / 100,
      }));
    },
    stop() {
      subscription.unsubscribe();
      timer.cancel();
    },
  };
}
