// Everything that a layer of the broker may ask of the layers above it (../create-broker.ts).
//
// Invariant: a layer makes these calls only when it handles a timer, a message or a request. While it is created, those above do not exist.
import type { TokenHosts } from '../../../core/data/cluster/spare-room.ts';
import type { Alerts } from '../../alerts/alerts.ts';
import type { CONTROL_CALLS, LEADER_CALLS } from '../../base/api/grpc-methods.ts';
import type { Handlers } from '../../base/api/monitor-service.ts';
import type { Checks } from '../../features/checks/checks.ts';
import type { Names } from '../../features/names/names.ts';
import type { Targets } from '../../features/targets/targets.ts';
import type { Upkeep } from '../../features/upkeep/upkeep.ts';
import type { RuleSources } from '../../query/promql/prometheus-rules.ts';
import type { Reader } from '../../query/reader/reader.ts';
import type { BrokerHistory } from '../../storage/history/broker-history.ts';
import type { Pacing } from '../../storage/ingest/pacing.ts';
import type { ClusterUpkeep } from '../cluster-upkeep.ts';
import { type Later, later } from '../later.ts';
import type { OverloadWatch } from '../overload-watch.ts';

export type ControlHandlers = Handlers<keyof typeof CONTROL_CALLS | keyof typeof LEADER_CALLS>;

export interface Upcalls {
  readonly storage: () => {
    /** Raft waits longer for heartbeats while the broker slows its agents. */
    readonly pacing: Pick<Pacing, 'patienceMs'>;
    /** Memory keeps the rows that are not in files yet, a shard asks for the hosts in its files, and a peer may accept a loss of files. */
    readonly history: Pick<BrokerHistory, 'unstoredFromMs' | 'allHosts' | 'acceptLoss'> | null;
  };
  readonly query: () => {
    /** A shard reads the last counters of a host from files, when they have left memory. */
    readonly reader: Reader;
  };
  readonly status: () => {
    /** Shards and sessions do not blame a host for the broker's own delays, and pacing slows the agents while brokers are strained. */
    readonly overload: Pick<OverloadWatch, 'lostTime' | 'recentWaitMs' | 'isStrained'>;
  };
  /** Prometheus's API lists the rules of this layer (`RuleSources`). */
  readonly alerts: () => RuleSources & {
    /** The public API passes these calls on. */
    readonly handlers: ControlHandlers;
    /** A report of the broker's load says whether it tells the receivers of an overload by itself. */
    readonly alerts: Pick<Alerts, 'isAnnouncingOverload'>;
    /** The hosts of one token must leave room for the series of others. */
    readonly tokenHosts: TokenHosts;
    /** A session reports that its agent runs no checks. */
    readonly checks: Pick<Checks, 'votes'>;
    /** An intake asks whose samples a local name has. */
    readonly names: Pick<Names, 'place'>;
    /** Prometheus's API lists the targets. */
    readonly targets: Pick<Targets, 'list'>;
    /** The answer to a query names what a restore has lost. While a restored cluster is held, its status says so, and it leaves Redis alone. */
    readonly upkeep: Pick<Upkeep, 'losses' | 'isHeld'>;
  };
  /** A peer may refuse a connection because this broker was removed from the cluster. */
  readonly membership: () => ClusterUpkeep;
}

/** The caller sets each layer as soon as it is finished. */
export function createUpcalls(): { readonly [Name in keyof Upcalls]: Later<ReturnType<Upcalls[Name]>> } {
  return {
    storage: later('the storage layer'),
    query: later('the query layer'),
    status: later('the status layer'),
    alerts: later('the alerts layer'),
    membership: later('its membership'),
  };
}
