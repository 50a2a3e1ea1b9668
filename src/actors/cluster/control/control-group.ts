// The control group on this broker, with its replicated state (core/features/control/control-state.ts). Its first leader creates the id of the cluster.
// After that, the leader proposes the addresses and zones that brokers announce, so that they are known even for brokers that are down.
// It also turns on new formats (feature-switch.ts).
//
// Invariants
//   1. Without a request, only the leader proposes: one entry at a time, and only if it changes something.
//   2. The outcome of a proposal includes its result, because the state may refuse a change whose entry was committed.
import { BehaviorSubject, merge, type Observable, Subject } from 'rxjs';
import { type ControlResult, doneResult } from '../../../core/features/control/control-sessions.ts';
import { type AgreedBroker, type BrokerFacts, factsToProto } from '../../../core/features/control/agreed-members.ts';
import {
  type ControlChange,
  type ControlState,
  createControlState,
  encodeControlEntry,
  isControlEntry,
} from '../../../core/features/control/control-state.ts';
import type { Feature } from '../../../core/features/control/features.ts';
import type { BrokerId, ClusterId, LogIndex, Millis } from '../../../core/base/ids.ts';
import { consume } from '../../../streams/channel.ts';
import type { Clock, Timer } from '../../../streams/time/clock.ts';
import { notDone } from '../../../core/data/cluster/outcome.ts';
import type { RpcOutcome } from '../../../streams/envelope.ts';
import type { RaftGroup, Restoring, StateMachine } from '../raft/raft-group.ts';
import { type ClusterConfig, configFrom, defaultConfig } from './cluster-config.ts';
import type { FeatureSwitch } from './feature-switch.ts';
import { createLeaderWork, type LeaderWork } from './leader-work.ts';
import type { Founding } from '../../base/stores/identity.ts';
import type { LogEntry } from '../../base/stores/log/log-store.ts';

const PROPOSAL_TIMEOUT: Millis = 2_000;
const RETRY_AFTER: Millis = 100;

export interface ControlGroup {
  readonly raft: RaftGroup;
  readonly state: ControlState;
  /** Finish it before the leadership is given away. */
  readonly work: LeaderWork;
  /** The configuration as of the last applied entry. */
  readonly config: ClusterConfig;
  /** The formats that this broker may write, because all members can read them. The set only grows. */
  readonly features: ReadonlySet<Feature>;
  /** The index of the last applied entry. */
  readonly applied: Observable<LogIndex>;
  /** Emits when the state has changed. */
  readonly changes: Observable<void>;
  /** The id of the cluster; null until the group has agreed on it. */
  readonly cluster: Observable<ClusterId | null> & { readonly value: ClusterId | null };
  /** Notes what a broker has said about itself in its hello, the first message of a connection. If this broker leads, it proposes changes. */
  noteHello(facts: BrokerFacts): void;
  /** Call it when the connection has closed. The broker may return at another address, and a later leader must not propose the old one. */
  forgetHello(id: BrokerId): void;
  /** Proposes an entry. Works only on the leader. */
  propose(entry: Uint8Array, timeoutMs: Millis, done: (outcome: RpcOutcome) => void): void;
  /** Asks for the index that a replica must have applied to include everything acknowledged before. */
  confirm(done: (outcome: RpcOutcome) => void): void;
  stop(): void;
}

export interface ControlGroupPorts {
  readonly raft: (machine: StateMachine) => RaftGroup;
  readonly founding: Founding;
  readonly features: FeatureSwitch;
  readonly clock: Clock;
  /** Creates a random id for a new cluster. */
  readonly newClusterId: () => ClusterId;
}

export function createControlGroup(ports: ControlGroupPorts): ControlGroup {
  const { founding, features, clock } = ports;
  const state = createControlState();
  const cluster = new BehaviorSubject<ClusterId | null>(null);
  const changes = new Subject<void>();
  const applied = new BehaviorSubject<LogIndex>(0);
  let config: { readonly version: number; readonly values: ClusterConfig } = { version: 0, values: defaultConfig };
  /** The latest data that each broker has sent about itself. It is deleted when the broker leaves the cluster. */
  const latestFacts = new Map<BrokerId, BrokerFacts>();
  let members = membersIn(state);
  /** The results of the last chunk of applied entries. Their proposers are told before the next chunk. */
  const results = new Map<LogIndex, ControlResult>();
  let isProposing = false;
  let stopped = false;
  let retry: Timer | null = null;

  function apply(entries: readonly LogEntry[]): void {
    results.clear();
    for (const { kind, index, payload } of entries) {
      if (kind !== 'data') continue;
      results.set(index, state.apply(index, payload));
      forgetFormerMembers();
    }
    if (results.size > 0) emitChanges();
    applied.next(entries.at(-1)?.index ?? applied.value);
  }

  function forgetFormerMembers(): void {
    for (const id of leftSince(members, state)) latestFacts.delete(id);
    members = membersIn(state);
  }

  function emitChanges(): void {
    const { version, values } = state.config;
    if (version !== config.version) config = { version, values: configFrom(values) };
    // First, so that a new cluster has its features when it becomes ready.
    features.adopt(state.features);
    if (cluster.value !== state.cluster) cluster.next(state.cluster);
    changes.next();
  }

  /** The state is small, so a snapshot has a single chunk. */
  function restore(): Restoring {
    const chunks: Uint8Array[] = [];
    return {
      take(chunk) {
        // Throws if the chunk cannot be read, while the caller can still choose another snapshot.
        createControlState(chunk);
        chunks.push(chunk);
      },
      finish(position) {
        for (const chunk of chunks) state.restore(chunk);
        forgetFormerMembers();
        emitChanges();
        applied.next(position);
      },
      abandon() {},
    };
  }

  const raft = ports.raft({
    apply,
    saved: {
      replay: (entries) => applied.next(entries.at(-1)?.index ?? applied.value),
      snapshot: () => [state.encode()],
      restore,
    },
  });

  /** The next change for the leader to propose, or null. */
  function nextChange(): ControlChange | null {
    const { members, shards, replicas } = founding;
    if (state.cluster === null) {
      const founded = { clusterId: ports.newClusterId(), shards, replicas, ...foundersOf(members) };
      return { founded, features: [...features.atFounding()] };
    }
    for (const facts of latestFacts.values()) {
      const agreed = state.brokers.get(facts.id);
      if (agreed !== undefined && !hasSameFacts(agreed, facts)) return { announced: factsToProto(facts) };
    }
    return nextFeatures();
  }

  function nextFeatures(): ControlChange | null {
    const [member] = state.brokers.values();
    if (member === undefined) return null;
    // After a recovery, identity.json may have a feature whose entry was lost. It is due, too.
    const due = features.allowedBy(state.brokers.keys()).filter((feature) => !state.features.has(feature));
    // The announcement changes nothing. With it, an older broker that has just been added can apply the entry, too.
    return due.length === 0 ? null : { announced: factsToProto(member), features: due };
  }

  function proposeNext(): void {
    retry?.cancel();
    if (stopped || isProposing || !raft.status.serving) return;
    const change = nextChange();
    if (change === null) return;
    isProposing = true;
    raft.propose(encodeControlEntry({ stampMs: clock.now(), ...change }), PROPOSAL_TIMEOUT, ({ outcome }) => {
      isProposing = false;
      if (outcome === 'done') proposeNext();
      else if (!stopped) retry = clock.after(RETRY_AFTER, proposeNext);
    });
  }

  const subscription = consume(merge(raft.statusChanges, changes), proposeNext);
  return {
    raft,
    state,
    work: createLeaderWork(clock),
    get config() {
      return config.values;
    },
    features: features.enabled,
    applied,
    changes,
    cluster,
    noteHello(facts) {
      latestFacts.set(facts.id, facts);
      proposeNext();
    },
    forgetHello: (id) => void latestFacts.delete(id),
    propose(entry, timeoutMs, done) {
      if (!isControlEntry(entry))
        return clock.defer(() => done(notDone('INVALID_ARGUMENT', 'this is not an entry of the control group')));
      raft.propose(entry, timeoutMs, (outcome) => {
        if (outcome.outcome !== 'done') done(outcome);
        else done({ outcome: 'done', value: results.get(outcome.value) ?? doneResult() });
      });
    },
    confirm(done) {
      raft.read((error) => {
        const { applied: value, leader } = raft.status;
        if (error === null) done({ outcome: 'done', value: doneResult(value) });
        else done(notDone('UNAVAILABLE', error.message, leader));
      });
    },
    stop() {
      stopped = true;
      retry?.cancel();
      subscription.unsubscribe();
      raft.stop();
      changes.complete();
      applied.complete();
    },
  };
}

function foundersOf(members: Readonly<Record<string, string>>): { brokerIds: string[]; grpcAddresses: string[] } {
  const brokerIds = Object.keys(members).sort();
  return { brokerIds, grpcAddresses: brokerIds.map((id) => members[id] ?? '') };
}

interface Members {
  readonly cluster: ClusterId | null;
  readonly ids: readonly BrokerId[];
}

const membersIn = ({ cluster, brokers }: ControlState): Members => ({ cluster, ids: [...brokers.keys()] });

/** A restore removes the brokers, and adds them to a new cluster. They have not left: their hellos are from that cluster, and come only once. */
const leftSince = ({ cluster, ids }: Members, state: ControlState): BrokerId[] =>
  cluster === state.cluster ? ids.filter((id) => !state.brokers.has(id)) : [];

function hasSameFacts(agreed: AgreedBroker, { incarnation, grpcAddress, httpAddress, zone }: BrokerFacts): boolean {
  return (
    agreed.incarnation === incarnation &&
    agreed.grpcAddress === grpcAddress &&
    agreed.httpAddress === httpAddress &&
    agreed.zone === zone
  );
}
