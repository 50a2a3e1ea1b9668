// Shows and manages the cluster. Independent of the transport: called by the gRPC server, the HTTP routes and tests.

/** A call of a session that the caller opened itself. */
export interface SessionCall {
  readonly session: number;
  readonly sequence: number;
}

export interface BrokerStatus {
  readonly id: string;
  /** The state of the link to the broker. */
  readonly state: string;
  readonly grpc: string;
  readonly http: string;
  /** The role in the control group. */
  readonly role: string;
  readonly zone: string;
  /** `joining`: it has not announced itself yet. `away`: it was unreachable for so long that its shards are placed elsewhere. */
  readonly membership: 'joining' | 'member' | 'away' | 'leaving';
  /** The groups in which the broker may have lost acknowledged data, and does not vote until it is repaired. */
  readonly storageUncertain: readonly string[];
}

/** The storage of the broker that responds. */
export interface StorageStatus {
  /** `embedded`, or `redis` if rows are also written there. */
  readonly kind: string;
  readonly state: 'ready' | 'degraded';
  /** The reason why the storage is degraded; '' if it is not. */
  readonly reason: string;
  /** The URL of the Redis that it writes to, without user and password. */
  readonly url?: string;
}

export interface NodeStatus extends BrokerStatus {
  /** The shards that it leads, and those that it has replicas of. */
  readonly leads: readonly number[];
  readonly replicas: readonly number[];
}

/** One broker's link to another. */
export interface LinkStatus {
  readonly from: string;
  readonly to: string;
  readonly state: string;
  readonly since: number;
  /** The round-trip time; null if unknown. */
  readonly latencyMs: number | null;
}

export interface ShardMove {
  /** The brokers that will get a replica. */
  readonly to: readonly string[];
  /** The brokers whose replica will be removed. */
  readonly from: readonly string[];
  /** The brokers in `to` that are fetching the data. */
  readonly fetching: readonly string[];
}

export interface ClusterStatus {
  readonly clusterId: string | null;
  /** The term and the leader of the control group. */
  readonly term: number;
  readonly leader: string | null;
  readonly brokers: readonly BrokerStatus[];
  readonly shards: readonly {
    readonly id: number;
    readonly leader: string | null;
    readonly replicas: readonly string[];
    readonly state: 'active' | 'leaderless';
    /** Averaged over the last few seconds. */
    readonly samplesPerSecond: number;
    /** Set while replicas of the shard have to move. */
    readonly moving?: ShardMove;
  }[];
  readonly storage: StorageStatus;
  /** Recent events of the brokers, oldest first. */
  readonly events: readonly {
    readonly atMs: number;
    readonly subject: string;
    readonly state: string;
    readonly message: string;
  }[];
  /** The version of the layout: which broker has which shards. */
  readonly ringVersion: number;
  /** How long the responding broker keeps samples and one-minute rollups. Missing if it has no limit, or no history. */
  readonly retention?: {
    readonly samplesMs: number;
    readonly minutesMs: number;
    /** The disk space for both; 0 if there is no limit. */
    readonly bytesMax: number;
  };
  /** The time at which the certificate of the responding broker expires. Missing if it has none. */
  readonly certificateExpiresMs?: number;
}

export interface ConfigAnswer {
  readonly version: number;
  /** The values of all keys. */
  readonly config: Readonly<Record<string, number>>;
}

/** A broker to add to the cluster. */
export interface NewBroker {
  readonly id: string;
  readonly grpc: string;
  /** May be ''. Then the broker reports it when it starts. */
  readonly http: string;
  readonly zone: string;
}

/** The data that a broker needs to join a cluster. */
export interface Admission {
  readonly clusterId: string;
  readonly shards: number;
  readonly replicas: number;
  readonly founders: readonly MemberAddress[];
  /** All current brokers, including the new one. */
  readonly brokers: readonly MemberAddress[];
  /** The version of that list. */
  readonly membersIndex: number;
}

export interface MemberAddress {
  readonly id: string;
  readonly grpc: string;
}

/** Promises reject only with a VedetteError. */
export interface AdminService {
  /** The status as this broker knows it. Works without a quorum. */
  status(): ClusterStatus;
  nodes(): readonly NodeStatus[];
  config(): Promise<ConfigAnswer>;
  /** Opens a session for `SessionCall`, so that a change that is sent twice is made once. */
  openSession(): Promise<number>;
  /** @param config the whole configuration; missing keys get their defaults. Rejects with ABORTED if the version has changed. */
  setConfig(version: number, config: unknown, call?: SessionCall): Promise<ConfigAnswer>;
  /** Adds a member. Does nothing if the broker is already a member with the same address. */
  addBroker(broker: NewBroker, call?: SessionCall): Promise<Admission>;
  /** Starts to remove a broker. It disappears from the status when it has left. */
  removeBroker(id: string, call?: SessionCall): Promise<void>;
  /** Deletes an offline host and its rows. The host is listed again if it reports. Rejects if it still sends heartbeats, or is suspect. */
  forgetHost(host: string): Promise<void>;
  /** Takes a snapshot on the leader of the group. @returns the last entry in it. */
  snapshot(group: string): Promise<number>;
  /** Transfers leadership. Resolves when the broker leads the group. */
  transfer(group: string, to: string): Promise<void>;
}
