// The messages between brokers. The gRPC transport encodes them as proto/vedette/v1/peer.proto; in memory and in the simulator they are
// passed as objects, so a receiver must not change them.
import type { ErrorCode } from '../core/base/errors.ts';
import type { BrokerId, ClusterId, GroupId, HostId, LogIndex, Millis, ShardId, Term } from '../core/base/ids.ts';
import type { ControlResult } from '../core/features/control/control-sessions.ts';
import type { BrokerFeatures } from '../core/features/control/features.ts';
import type { AgentAddress } from '../core/data/model/frame.ts';
import type { HistoryGaps } from '../core/data/history/gaps.ts';
import type { Outcome } from '../core/data/cluster/outcome.ts';
import type { ServiceList } from '../core/data/model/host-service.ts';
import type { Refused } from '../core/data/protocols/refusals.ts';
import type { PlacedConfiguration } from '../machines/raft/membership.ts';
import type { RaftMessage } from '../machines/raft/messages.ts';

/** The part of an entry that the Raft chart does not need. */
export interface CarriedEntry {
  readonly kind: 'noop' | 'data' | 'configuration';
  readonly payload: Uint8Array;
}

/** A Raft message of one group. `entries` has the entries of an `append`, in order, and is empty otherwise. */
export interface RaftEnvelope {
  readonly group: GroupId;
  readonly message: RaftMessage;
  readonly entries: readonly CarriedEntry[];
}

/** How far a broker's log has come (actors/base/stores/log/runs.ts). */
export interface LogMark {
  /** The number and the random id of a run of the log. */
  readonly run: number;
  readonly id: number;
  /** The number of batches that were durable in that run. */
  readonly batches: number;
  /** The groups in which the log was intact. */
  readonly groups: readonly GroupId[];
}

/** The first message in each direction. */
export interface PeerHello {
  readonly kind: 'hello';
  readonly protocol: number;
  readonly broker: BrokerId;
  /** Created once for each data directory. Two directories with the same broker id are two different brokers. */
  readonly incarnation: string;
  /** Empty until the first control leader has created it. */
  readonly cluster: ClusterId | '';
  /** A digest of the founding settings: peer list, shards and replicas. */
  readonly founding: string;
  readonly grpcAddress: string;
  readonly httpAddress: string;
  readonly zone: string;
  /** The index of the control entry with the newest member list that the sender knows; 0 if it knows only the founders. */
  readonly membersIndex: LogIndex;
  /** A random id of the process. */
  readonly runId: string;
  /** What the sender remembers of the receiver's log (actors/cluster/peers/old-copies.ts). */
  readonly marks?: readonly LogMark[];
  /** A broker without them is too old, and is refused. */
  readonly features?: BrokerFeatures;
}

/** The last message on a connection: why the sender rejects the peer. */
export interface PeerRefusal {
  readonly kind: 'refusal';
  readonly code: ErrorCode;
  readonly reason: string;
}

export interface RaftBatch {
  readonly kind: 'raft';
  readonly envelopes: readonly RaftEnvelope[];
}

/** One host's liveness, known to the broker that holds its session. The fields of `ServiceList` are missing if the heartbeat did not have them. */
export interface HostHeartbeat extends ServiceList {
  readonly host: HostId;
  readonly agent: string;
  /** The address from which the agent connects. */
  readonly address: string;
  /** The time since its last heartbeat, by the sending broker's monotonic clock. */
  readonly ageMs: Millis;
  readonly intervalMs: Millis;
  /** The agent's clock minus the broker's. */
  readonly clockSkewMs: Millis;
  /** The interval of rows, as reported by the agent; 0 if unknown. */
  readonly rowsEveryMs: Millis;
  /** The reason why rows were rejected since its last heartbeat, if any were. */
  readonly rejection?: string;
  /** Missing if the host has no agent of its own. */
  readonly agentVersion?: string;
}
export interface HostHeartbeats {
  readonly kind: 'hostHeartbeats';
  readonly hosts: readonly HostHeartbeat[];
  /** True if the sender cannot reach the leaders of these hosts' shards. The receiver forwards the heartbeats, once. */
  readonly relay: boolean;
  readonly load?: LoadReport;
}

/** How well a broker keeps up (actors/broker/overload-watch.ts). */
export interface LoadReport {
  /** The state of its statechart (machines/overload.ts). */
  readonly state: string;
  /** True if heartbeats of hosts have just waited there. */
  readonly delaysHeartbeats: boolean;
  /** True if agents have just left it, or have waited long enough to give up. */
  readonly losesAgents: boolean;
  /** True if a session with samples from remote write or OTLP has just ended or fallen silent. */
  readonly lostForwarder: boolean;
  /** True while it tells the receivers of the overload by itself. */
  readonly isAnnouncing: boolean;
  /** True while it warns of its own clock (actors/broker/checked-clock.ts). */
  readonly doubtsClock: boolean;
  /** The time by its own count; 0 if it is new. */
  readonly countedMs: Millis;
  /** The reason why its storage is degraded; '' if it is ready. */
  readonly storageProblem: string;
  /** Missing if it has all its history. */
  readonly historyGaps?: HistoryGaps;
  /** The samples that it has refused lately. Missing if there are none. */
  readonly refusals?: readonly Refused[];
}

/** Agents that report under one host's id at the same time. */
export interface HostDuplicate {
  readonly host: HostId;
  readonly agents: readonly AgentAddress[];
}
/** The response of a leader if several agents report one host. The receiving broker notifies the agents that are connected to it. */
export interface HostDuplicates {
  readonly kind: 'duplicates';
  readonly hosts: readonly HostDuplicate[];
}

/** A shard that the sender leads. If two brokers claim to lead a shard, the one with the higher term is right. */
export interface ShardLead {
  readonly shard: ShardId;
  readonly term: Term;
  readonly configuration: PlacedConfiguration;
  /** True if this configuration is committed, so a broker that it does not name is not a member. */
  readonly settled: boolean;
  /** No later entry was committed when this was sent. */
  readonly commit: LogIndex;
  /** The recent rate of samples per second. */
  readonly load: number;
}
/** All shards that the sender leads. Sent when that changes, and periodically. */
export interface ShardLeads {
  readonly kind: 'leads';
  readonly shards: readonly ShardLead[];
  /** Identifies the layout that the sender has computed. */
  readonly layout: { readonly version: number; readonly hash: number };
}

/** A group that the sender of a heartbeat leads in this term. */
export interface LedGroup {
  readonly group: GroupId;
  readonly term: Term;
}
/** One heartbeat for all groups that two brokers have in common (actors/cluster/peers/broker-heartbeats.ts). */
export interface BrokerHeartbeat {
  readonly kind: 'brokerHeartbeat';
  /** A random id of the sending process. */
  readonly runId: number;
  /** Increases by one with each heartbeat. */
  readonly seq: number;
  /** The version of `ledGroups`. */
  readonly version: number;
  /** The groups that the sender leads and the receiver is a member of. Null if the receiver has acknowledged this version of the list. */
  readonly ledGroups: readonly LedGroup[] | null;
  /** For each group in `ledGroups`, the commit index that the sender has told the receiver. */
  readonly commits: readonly LogIndex[];
  /** True if the sender's disk has no space for proposals, so it should not lead. */
  readonly isFull?: boolean | undefined;
  /** True if the sender has lately paused much, so it should be given no group. */
  readonly isUnfit?: boolean | undefined;
  /** The sender's next heartbeat or pulse may come this much later than usual. */
  readonly restMs?: Millis | undefined;
  /** The mark of the sender's log, if it has changed. */
  readonly mark?: LogMark | undefined;
  /**
   * The newest heartbeat from the receiver; null if there was none. `refused` has the groups in which the sender does not follow the
   * receiver.
   */
  readonly ack: {
    readonly runId: number;
    readonly seq: number;
    /** 0 if the sender does not know the list. */
    readonly version: number;
    readonly refused: readonly GroupId[];
    /** After a rest: the time since that heartbeat arrived. */
    readonly heldMs?: Millis | undefined;
  } | null;
}

/** The groups in which the sender may have lost acknowledged entries, and so does not vote. Sent at the start and when it changes. */
export interface UncertainGroups {
  readonly kind: 'uncertainGroups';
  readonly uncertain: readonly GroupId[];
}

/** The number of agents that report to the sender. Sent every second. */
export interface SessionCount {
  readonly kind: 'sessions';
  readonly count: number;
}

/** A request to another broker, usually the leader of a group. */
export type RpcRequest =
  /** `proposal`: an encoded ShardProposal (actors/cluster/shard/row-proposal.ts). */
  | { readonly what: 'rows'; readonly shard: ShardId; readonly proposal: Uint8Array }
  /** `entry`: an encoded ControlEntry. */
  | { readonly what: 'propose'; readonly entry: Uint8Array }
  /** Returns at once. Used to measure the latency. */
  | { readonly what: 'ping' }
  /** Asks for the index up to which the control group must be applied to include everything acknowledged. */
  | { readonly what: 'read' }
  | { readonly what: 'transfer'; readonly group: GroupId; readonly to: BrokerId }
  /** Only `broker` carries this out. */
  | { readonly what: 'acceptLoss'; readonly broker: BrokerId }
  | { readonly what: 'snapshot'; readonly group: GroupId }
  | { readonly what: 'forget'; readonly group: GroupId; readonly host: HostId };

/** The further fields belong to rows, as in `RefusedSamples` (actors/cluster/shard/row-proposal.ts). */
export type RpcOutcome = Outcome<ControlResult & { readonly histograms?: number; readonly isLate?: boolean }>;

export interface RequestMessage {
  readonly kind: 'request';
  /** Unique on this stream, for each sender. */
  readonly id: number;
  readonly request: RpcRequest;
  readonly timeoutMs: Millis;
  /** True if the sender cannot reach the leader. The receiver forwards the request, once, if another broker leads. */
  readonly relay: boolean;
}
export interface ResponseMessage {
  readonly kind: 'response';
  readonly id: number;
  readonly outcome: RpcOutcome;
}
export type RpcMessage = RequestMessage | ResponseMessage;

/** All messages for a peer from one turn of the event loop. */
export interface RpcBatch {
  readonly kind: 'rpc';
  readonly messages: readonly RpcMessage[];
}

export type PeerMessage =
  | PeerHello
  | PeerRefusal
  | RaftBatch
  | HostHeartbeats
  | HostDuplicates
  | ShardLeads
  | BrokerHeartbeat
  | RpcBatch
  | UncertainGroups
  | SessionCount;

/** The payload size of a message. The rest is small. */
export const entryBytes = ({ message }: RaftEnvelope): number => (message.type === 'append' ? message.bytes : 0);
export const rowBytes = (message: RpcMessage): number =>
  message.kind === 'request' && message.request.what === 'rows' ? message.request.proposal.length : 0;
