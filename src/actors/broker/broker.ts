// A broker, and the ports that it needs.
import type { Observable } from 'rxjs';
import type { Feature } from '../../core/features/control/features.ts';
import type { VedetteError } from '../../core/base/errors.ts';
import type { Histogram } from '../../core/data/model/histogram.ts';
import type { Alerts } from '../alerts/alerts.ts';
import type { Upkeep } from '../features/upkeep/upkeep.ts';
import type { Checks } from '../features/checks/checks.ts';
import type { ClusterAccess } from '../cluster/access/cluster-access.ts';
import type { SendMessage } from '../alerts/send/send-message.ts';
import type { AlarmTwin } from '../alerts/send/alarm-twin.ts';
import type { BrokerId, HostId, ClusterId, Millis, ShardId } from '../../core/base/ids.ts';
import type { AdminService, StorageStatus } from '../base/api/admin-service.ts';
import type { PeerTransport } from '../cluster/peers/peers.ts';
import type { BrokerFigures } from './broker-figures.ts';
import type { Health } from './broker-health.ts';
import type { BrokerSnapshotPorts } from '../cluster/raft/snapshots/broker-snapshots.ts';
import type { ClusterView } from '../cluster/control/cluster-view.ts';
import type { DocumentPorts } from '../cluster/control/document-store.ts';
import type { MonitorClient } from '../base/api/monitor-client.ts';
import type { MonitorService } from '../base/api/monitor-service.ts';
import type { ReducePool } from '../query/pool/reduce-pool.ts';
import type { Json } from '../base/api/table/json.ts';
import type { OtherProcess } from '../base/inspector/machine-questions.ts';
import type { SearchLogs } from '../features/logs/log-search.ts';
import type { ForgetService } from '../features/services/forget.ts';
import type { RemoteWriteFigures, RemoteWriteTarget } from '../features/remote-write/remote-writers.ts';
import type { RecordingRules } from '../query/promql/recording-rules.ts';
import type { RaftGroup } from '../cluster/raft/raft-group.ts';
import type { HistoryStore } from '../storage/history/history-store.ts';
import type { RaftGroupOptions } from '../cluster/raft/options.ts';
import type { StorageFigures } from '../storage/redis/broker-storage.ts';
import type { Redis } from '../storage/redis/open-redis.ts';
import type { Shard } from '../cluster/shard/shard.ts';
import type { IdentityStore } from '../base/stores/identity.ts';
import type { BrokerLog } from '../base/stores/log/log-store.ts';
import type { OpenNoteFile } from '../base/stores/note-file.ts';
import type { ActorPorts } from '../../streams/actor-ports.ts';

export interface BrokerPorts extends ActorPorts {
  readonly id: BrokerId;
  readonly grpcAddress: string;
  readonly httpAddress: string;
  readonly log: BrokerLog;
  readonly identity: IdentityStore;
  readonly noteFile: OpenNoteFile;
  readonly peers: PeerTransport;
  readonly snapshots: BrokerSnapshotPorts;
  readonly clients: (address: string) => MonitorClient;
  readonly newClusterId: () => ClusterId;
  /** Creates random text for tokens. Nobody must be able to guess it. */
  readonly newSecret: () => string;
  /** The memory for the rows of all shards, unless the cluster's setting `memory.windowBytes` overrides it. */
  readonly memoryBytes: number;
  /** The limit of this process's heap, if it is known. */
  readonly heapBytes?: number;
  /** The number of bytes that this process can still allocate. */
  readonly freeMemory: () => number;
  /** The threads that compute aggregates. */
  readonly compute: ReducePool;
  /** The failure domain, such as a rack; may be ''. */
  readonly zone: string;
  readonly raft: RaftGroupOptions;
  /** An additional store for rows, such as Redis. */
  readonly redis?: Redis;
  /** Another system that gets all rows by remote write. */
  readonly remoteWrite?: RemoteWriteTarget;
  /** The store for rows that have left memory. */
  readonly history?: HistoryStore;
  /** The time at which the broker's certificate expires; null if it has none. */
  readonly certificateExpiresMs?: () => Millis | null;
  /** If true, the cluster turns on no new formats while this broker is a member. */
  readonly holdsFormats?: boolean;
  /** The formats that the broker says it can read; default: all. Simulations use it to stand in for an older release. */
  readonly readsFormats?: readonly Feature[] | undefined;
  /** True if the monotonic clock goes on while the host sleeps, as on macOS and Windows. */
  readonly hostSleeps?: boolean;
  /** Sends alert notifications. */
  readonly sendMessage: SendMessage;
  /** The thread that sends `no-writes` while this one is blocked. */
  readonly alarmTwin?: AlarmTwin | undefined;
  /** Logs at the info level. */
  readonly say: (message: string) => void;
  /** Logs a problem that an operator may have to fix. */
  readonly warn: (message: string) => void;
}

export interface BrokerHealth extends Health {
  /** The state of the additional storage. It does not affect `ready`. */
  readonly storage: StorageStatus;
}

export interface Broker {
  readonly service: MonitorService;
  readonly view: ClusterView;
  readonly admin: AdminService;
  readonly alerts: Alerts;
  readonly checks: Checks;
  readonly upkeep: Upkeep;
  readonly access: ClusterAccess;
  health(): BrokerHealth;
  /** The health, but ready only after the leaders have confirmed that this broker has caught up. */
  readiness(): Promise<BrokerHealth>;
  /** The figures of the additional storage; null if there is none. */
  storage(): StorageFigures | null;
  /** The figures of the remote write; null if there is none. */
  remoteWrite(): RemoteWriteFigures | null;
  readonly recordingRules: RecordingRules;
  /** `applied` emits whenever they may have changed. */
  readonly documents: DocumentPorts & { readonly applied: Observable<unknown> };
  figures(): BrokerFigures;
  /** For each cause, the samples that it has refused. */
  readonly refused: ReadonlyMap<string, number>;
  /** The durations of agents' batches and clients' queries. */
  readonly durations: { readonly writes: Histogram; readonly queries: Histogram };
  /** Returns the agents that report to this broker, to ask them for their statecharts. */
  agents(): readonly OtherProcess[];
  /** Returns the recent steps of the host's rows, and notes them for some more seconds. */
  stepsOf(host: HostId): Json<'ProcessSteps'>;
  readonly searchLogs: SearchLogs;
  readonly forgetService: ForgetService;
  readonly groups: readonly RaftGroup[];
  /** The shards that this broker serves. */
  readonly shards: ReadonlyMap<ShardId, Shard>;
  /** Emits whether the broker is ready, beginning with the current value. */
  readonly ready: Observable<boolean>;
  /** Emits after a fatal error. The process must end with this message. */
  readonly failed: Observable<VedetteError>;
  /** Emits when the broker was removed from the cluster and has left it. The process must end. */
  readonly left: Observable<void>;
  /** Reports a fatal error of the log store. Nothing is acknowledged afterwards. */
  fail(error: VedetteError): void;
  /** Transfers leadership to other brokers, then stops. Calls `done` when the log is durable; after a failure, without waiting for it. */
  stop(done: () => void): void;
}
