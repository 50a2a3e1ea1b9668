// Shows and manages the cluster. Independent of the transport: called by the gRPC server, the HTTP routes and tests.
import type { Json } from './table/json.ts';

/** A call of a session that the caller opened itself. */
export interface SessionCall {
  readonly session: number;
  readonly sequence: number;
}

export type BrokerStatus = Json<'BrokerStatus'>;
export type NodeStatus = Json<'NodeStatus'>;
export type StorageStatus = Json<'StorageStatus'>;
export type LinkStatus = Json<'LinkStatus'>;
export type ShardMove = Json<'ShardMove'>;
export type ClusterStatus = Json<'ClusterStatus'>;
export type ConfigAnswer = Json<'Config'>;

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
  /** Accepts the loss of the history files that a broker lacks. @returns their number. */
  acceptLoss(broker: string): Promise<number>;
  /** Transfers leadership. Resolves when the broker leads the group. */
  transfer(group: string, to: string): Promise<void>;
}
