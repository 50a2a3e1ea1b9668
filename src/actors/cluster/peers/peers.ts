// The connections to all other brokers.
import type { Observable, Subject } from 'rxjs';
import type { BrokerFeatures } from '../../../core/features/control/features.ts';
import type { VedetteError } from '../../../core/base/errors.ts';
import type { BrokerId, ClusterId } from '../../../core/base/ids.ts';
import type { PeerHello, PeerMessage, RaftEnvelope, RpcMessage } from '../../../streams/envelope.ts';
import type { Wire } from '../../../streams/wire.ts';
import type { ActorPorts } from '../../../streams/actor-ports.ts';
import type { OldCopies } from './old-copies.ts';

export interface PeerView {
  readonly id: BrokerId;
  /** The state of the link's statechart. */
  readonly state: string;
  readonly grpcAddress: string;
  /** '' until the broker has sent its hello. */
  readonly httpAddress: string;
  /** The id of the peer's data directory. */
  readonly incarnation: string;
  readonly zone: string;
  /** The cluster in the peer's last hello; '' for none, null if no hello has arrived. */
  readonly cluster: ClusterId | '' | null;
  /** As in the peer's last hello. */
  readonly features?: BrokerFeatures;
  /** True if the peer answers, but one of the two brokers has recently refused the other's hello. */
  readonly refuses: boolean;
}

export interface Peers {
  readonly views: readonly PeerView[];
  /** Messages may be lost, and are dropped if there is no stream. Callers that need delivery use acknowledgements. */
  send(to: BrokerId, message: PeerMessage): void;
  sendRaft(to: BrokerId, envelope: RaftEnvelope): void;
  sendRpc(to: BrokerId, message: RpcMessage): void;
  /** Messages after the handshake, without hellos and refusals. */
  readonly messages: Subject<{ readonly from: BrokerId; readonly message: PeerMessage }>;
  /** Emits when the stream to a broker was opened. */
  readonly opened: Subject<BrokerId>;
  /** Emits when the stream to a broker has ended. */
  readonly closed: Subject<BrokerId>;
  /** Emits the hello of a member that calls from a new address, while it is down at the known one. */
  readonly moved: Subject<PeerHello>;
  /** Emits when `views` may have changed. */
  readonly changes: Subject<void>;
  /** The number of Raft messages and requests that were dropped because the send queue was full (outbox.ts). */
  readonly dropped: number;
  /** Sets the members with their gRPC addresses, including this broker. Opens and ends links accordingly. */
  setMembers(members: ReadonlyMap<BrokerId, string>): void;
  /** Sends a new hello to all connected brokers, because this broker's own data has changed. Ends the links that no longer fit. */
  repeatHello(): void;
  stop(): void;
}

export interface PeersPorts extends ActorPorts {
  readonly self: BrokerId;
  /** The initial members with their gRPC addresses. */
  readonly members: ReadonlyMap<BrokerId, string>;
  readonly hello: () => Omit<PeerHello, 'kind' | 'protocol'>;
  readonly transport: PeerTransport;
  readonly warn: (message: string) => void;
  /** Called with the features that an accepted hello names as on, before any later message of that peer. */
  readonly heardOfFeatures?: (enabled: readonly string[]) => void;
  readonly oldCopies?: Pick<OldCopies, 'marksOf' | 'check'>;
  /** The others refuse this broker (refusals.ts): it was removed, or it never belonged to this cluster. */
  readonly refused: (error: VedetteError, isRemoved: boolean) => void;
}

export interface AcceptedPeer {
  /** For log messages. */
  readonly remoteAddress: string;
  readonly wire: Wire<PeerMessage>;
}

export interface PeerTransport {
  /** Starts to connect. The wire's inbox fails if that fails or the connection breaks. The link's statechart decides when to retry. */
  dial(address: string): Wire<PeerMessage>;
  /** Streams that other brokers opened. */
  readonly accepted: Observable<AcceptedPeer>;
  /** Emits a broker whose process lives, although its heartbeats may be held up. Simulated processes have no second thread to say so. */
  readonly pulses?: Observable<BrokerId>;
}
