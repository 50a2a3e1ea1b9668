// Collects the figures of a broker for the status page and for Prometheus (broker-metrics.ts).
import { isOwnHost } from '../../core/data/model/own-hosts.ts';
import type { QueryFigures } from './measured-service.ts';
import type { ControlState } from '../../core/features/control/control-state.ts';
import type { Aggregates } from '../query/queries/aggregates.ts';
import type { ReducePool } from '../query/pool/reduce-pool.ts';
import type { BrokerId } from '../../core/base/ids.ts';
import { type BrokerHistory, NO_HISTORY } from '../storage/history/broker-history.ts';
import type { Peers } from '../cluster/peers/peers.ts';
import { isLinked } from '../cluster/peers/relay.ts';
import type { Promql } from '../query/promql/promql.ts';
import type { RaftGroups } from '../cluster/peers/raft-groups.ts';
import type { Reader } from '../query/reader/reader.ts';
import type { ShardReplicas } from '../cluster/shard/placement/shard-replicas.ts';
import type { Ingest } from '../storage/ingest/ingest.ts';
import type { Pacing } from '../storage/ingest/pacing.ts';
import type { WindowBudget } from '../cluster/shard/window/window-budget.ts';
import type { SeriesLimits } from '../cluster/shard/series/series-limits.ts';
import type { SeriesMemory } from '../cluster/shard/series/series-memory.ts';
import type { Shard } from '../cluster/shard/shard.ts';
import type { BrokerLog } from '../base/stores/log/log-store.ts';
import type { Subscriptions } from '../query/subscriptions/subscriptions.ts';

export interface FigurePorts {
  readonly ingest: Pick<Ingest, 'sessions' | 'ackedRows'>;
  readonly pacing: Pick<Pacing, 'paceMs' | 'waiting'>;
  readonly subscriptions: Pick<Subscriptions, 'count'>;
  readonly shards: Pick<ShardReplicas, 'counters' | 'replicas'>;
  readonly budget: Pick<WindowBudget, 'used'>;
  readonly seriesMemory: Pick<SeriesMemory, 'heads' | 'series' | 'bytes'>;
  readonly seriesLimits: () => SeriesLimits;
  readonly compute: Pick<ReducePool, 'figures'>;
  readonly aggregates: Pick<Aggregates, 'shared'>;
  readonly promql: Pick<Promql, 'stepCache'>;
  readonly reader: Pick<Reader, 'figures'>;
  readonly log: Pick<BrokerLog, 'pendingBytes'>;
  readonly raft: Pick<RaftGroups, 'groups' | 'fitness'>;
  readonly peers: Pick<Peers, 'views' | 'dropped'>;
  readonly state: Pick<ControlState, 'brokers' | 'events'>;
  readonly queries: QueryFigures;
  readonly history: Pick<BrokerHistory, 'figures'> | null;
}

export type BrokerFigures = ReturnType<typeof figuresOf>;

export function figuresOf({ ingest, shards, log, raft, peers, state, ...ports }: FigurePorts) {
  return {
    sessions: ingest.sessions,
    paceMs: ports.pacing.paceMs(),
    patienceMs: raft.fitness.patienceMs(),
    sessionsWaiting: ports.pacing.waiting(),
    subscriptions: ports.subscriptions.count,
    ackedRows: ingest.ackedRows,
    ...shards.counters,
    hosts: [...shards.replicas.values()].reduce((sum, { hosts }) => sum + countHosts(hosts), 0),
    windowBytes: ports.budget.used,
    /** The series of other programs. */
    series: {
      active: ports.seriesMemory.heads,
      activeMax: ports.seriesLimits().perBroker,
      inMemory: ports.seriesMemory.series,
      bytes: ports.seriesMemory.bytes,
    },
    compute: ports.compute.figures,
    /** Aggregate queries that shared the result of an equal query (`hits`), and the others (`misses`). */
    sharedResults: ports.aggregates.shared,
    stepCache: ports.promql.stepCache.figures(),
    read: ports.reader.figures,
    logPendingBytes: log.pendingBytes,
    groups: raft.groups.size,
    groupsLed: [...raft.groups.values()].filter(({ status }) => status.role === 'leader').length,
    peersUp: peers.views.filter((view) => view.state === 'up').length,
    /** Brokers that the leader reaches, but this one does not. */
    peersLost: peers.views.filter(({ id }) => !isLinked(peers.views, id) && isUp(state, id)).length,
    history: ports.history?.figures() ?? NO_HISTORY,
    queriesFailed: ports.queries.failed,
    /** Raft messages that were dropped because the send queue was full. They are sent again. */
    raftDropped: peers.dropped,
  };
}

/** True if the leader of the control group can reach the broker. */
function isUp({ brokers, events }: FigurePorts['state'], id: BrokerId): boolean {
  return (brokers.get(id)?.incarnation ?? '') !== '' && events.observed?.away.includes(id) === false;
}

/** The number of hosts, without deleted ones and the brokers themselves. */
function countHosts(hosts: Shard['hosts']): number {
  let count = 0;
  for (const { host, state } of hosts.values())
    if (state !== 'retired' && state !== 'removed' && !isOwnHost(host)) count++;
  return count;
}
