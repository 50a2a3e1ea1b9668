// The brokers of the cluster, as the control group agreed on them (control-state.ts).
//
// Invariants
//   1. Only the first founding entry counts. Later ones, from leaders that had not seen it yet, change nothing.
//   2. A removed broker does not become a member again by announcing itself. It must be added again.
//   3. The membership version changes whenever the set of brokers that hold shards changes, and is the same on every broker.
//   4. The last broker cannot leave.
//   5. A recovered cluster has a new id, so that cursors from before are not valid in it.
import { type ControlResult, doneResult, refusedResult } from './control-sessions.ts';
import type { BrokerId, ClusterId, LogIndex } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import type { vedette } from '../../data/proto/proto.ts';

/** The data that a broker announces about itself. */
export interface BrokerFacts {
  readonly id: BrokerId;
  /** A random id of the broker's data directory; '' until the broker has announced itself. */
  readonly incarnation: string;
  readonly grpcAddress: string;
  readonly httpAddress: string;
  readonly zone: string;
}

export interface AgreedBroker extends BrokerFacts {
  /** The broker is being removed. */
  readonly leaving: boolean;
  /** The broker could not be reached for a long time. Others hold its replicas until it returns. */
  readonly replaced: boolean;
}

export interface AgreedFounding {
  readonly shards: number;
  readonly replicas: number;
  /** The gRPC addresses of the founders, by broker id. */
  readonly members: Readonly<Record<string, string>>;
}

/** The part of a snapshot that has the members. */
type SavedMembers = Pick<vedette.v1.IControlSnapshot, 'founded' | 'brokers' | 'membershipVersion' | 'membersAt'>;

export interface AgreedMembers {
  readonly cluster: ClusterId | null;
  readonly brokers: ReadonlyMap<BrokerId, AgreedBroker>;
  /** Increases whenever the set of brokers that hold shards changes. 0 until the cluster is founded. */
  readonly membershipVersion: number;
  /** The index of the entry that last changed the members or their gRPC addresses. A higher index means a newer member list. */
  readonly membersIndex: LogIndex;
  /** The settings that the cluster was founded with; null until it is founded. */
  readonly founding: AgreedFounding | null;
  /** Applies the change of an entry. Returns null if the entry is not about the members. */
  change(index: LogIndex, entry: vedette.v1.IControlEntry): ControlResult | null;
  /** Replaces the members with those of a snapshot. */
  restore(saved: SavedMembers): void;
  encode(): SavedMembers;
}

export function createAgreedMembers(): AgreedMembers {
  const brokers = new Map<BrokerId, AgreedBroker>();
  let founded: vedette.v1.IClusterFounded | null = null;
  let membershipVersion = 0;
  let membersIndex: LogIndex = 0;

  function foundCluster(index: LogIndex, founding: vedette.v1.IClusterFounded): ControlResult {
    if (founded !== null) return doneResult();
    founded = founding;
    membershipVersion = 1;
    membersIndex = index;
    for (const [id, grpcAddress] of foundersOf(founding)) {
      const facts = { id, incarnation: '', grpcAddress, httpAddress: '', zone: '' };
      brokers.set(id, { ...facts, leaving: false, replaced: false });
    }
    return doneResult();
  }

  function announce(index: LogIndex, announced: vedette.v1.IBrokerAnnounced): ControlResult {
    const facts = factsFrom(announced);
    const member = brokers.get(facts.id);
    if (member === undefined) return refusedResult('NOT_FOUND', `${facts.id} is not a member of the cluster`, 'id');
    brokers.set(facts.id, { ...facts, leaving: member.leaving, replaced: member.replaced });
    if (member.grpcAddress !== facts.grpcAddress) membersIndex = index;
    return doneResult();
  }

  function add(index: LogIndex, { brokerId, grpcAddress, httpAddress, zone }: vedette.v1.IBrokerAdded): ControlResult {
    if (founded === null) return refusedResult('FAILED_PRECONDITION', 'the cluster is not founded yet');
    const facts = factsFrom({
      brokerId: brokerId ?? '',
      grpcAddress: grpcAddress ?? '',
      httpAddress: httpAddress ?? '',
      zone: zone ?? '',
    });
    const member = brokers.get(facts.id);
    const problem = member === undefined ? whyNotAdd(facts) : whyNotAddAgain(member, facts);
    if (problem !== null) return problem;
    if (member === undefined) {
      brokers.set(facts.id, { ...facts, leaving: false, replaced: false });
      membershipVersion++;
      membersIndex = index;
    }
    return doneResult();
  }

  function whyNotAdd({ id, grpcAddress }: BrokerFacts): ControlResult | null {
    const owner = [...brokers.values()].find((broker) => broker.grpcAddress === grpcAddress);
    if (owner !== undefined)
      return refusedResult('ALREADY_EXISTS', `${grpcAddress} is the address of ${owner.id}, not of ${id}`, 'grpc');
    if (brokers.size < limits.peers.brokersMax) return null;
    return refusedResult('RESOURCE_EXHAUSTED', `the cluster has ${brokers.size} brokers, which is the maximum`, 'id');
  }

  /** Adding a member again with the same address succeeds and changes nothing. */
  function whyNotAddAgain(member: AgreedBroker, { id, grpcAddress }: BrokerFacts): ControlResult | null {
    if (member.leaving)
      return refusedResult('FAILED_PRECONDITION', `${id} is leaving the cluster: add it again when it has left`, 'id');
    if (member.grpcAddress === grpcAddress) return null;
    return refusedResult('ALREADY_EXISTS', `${id} is a member already, at ${member.grpcAddress}`, 'id');
  }

  function leave(id: BrokerId): ControlResult {
    const member = brokers.get(id);
    if (member === undefined) return refusedResult('NOT_FOUND', `there is no broker ${JSON.stringify(id)}`, 'id');
    if (member.leaving) return doneResult();
    const hasOthers = [...brokers.values()].some((broker) => broker.id !== id && !broker.leaving);
    if (!hasOthers) return refusedResult('FAILED_PRECONDITION', `${id} is the last broker and cannot be removed`, 'id');
    membershipVersion++;
    brokers.set(id, { ...member, leaving: true });
    return doneResult();
  }

  function replace({ brokerId, replaced }: vedette.v1.IBrokerReplaced): ControlResult {
    const member = brokers.get((brokerId ?? '') as BrokerId);
    if (member === undefined || member.replaced === (replaced ?? false)) return doneResult();
    membershipVersion++;
    brokers.set(member.id, { ...member, replaced: replaced ?? false });
    return doneResult();
  }

  function remove(index: LogIndex, id: BrokerId): ControlResult {
    if (brokers.get(id)?.leaving !== true) return doneResult();
    brokers.delete(id);
    membersIndex = index;
    return doneResult();
  }

  /** Makes the broker in the entry the only member, because all others are lost. Applying it twice is harmless. */
  function recover(index: LogIndex, recovered: vedette.v1.IClusterRecovered): ControlResult {
    if (founded === null) return refusedResult('FAILED_PRECONDITION', 'the cluster is not founded yet');
    const { clusterId, brokerId, grpcAddress } = recovered;
    const facts = factsFrom({ brokerId: brokerId ?? '', grpcAddress: grpcAddress ?? '' });
    const member = brokers.get(facts.id) ?? facts;
    founded = { ...founded, clusterId: clusterId ?? '' };
    brokers.clear();
    brokers.set(facts.id, { ...member, leaving: false, replaced: false });
    membershipVersion++;
    membersIndex = index;
    return doneResult();
  }

  return {
    brokers,
    get cluster() {
      return founded === null ? null : ((founded.clusterId ?? '') as ClusterId);
    },
    get membersIndex() {
      return membersIndex;
    },
    get founding() {
      if (founded === null) return null;
      const { shards, replicas } = founded;
      return { shards: shards ?? 0, replicas: replicas ?? 0, members: Object.fromEntries(foundersOf(founded)) };
    },
    get membershipVersion() {
      return membershipVersion;
    },
    change(index, entry) {
      if (entry.founded) return foundCluster(index, entry.founded);
      if (entry.announced) return announce(index, entry.announced);
      if (entry.brokerAdded) return add(index, entry.brokerAdded);
      if (entry.brokerLeaving) return leave((entry.brokerLeaving.brokerId ?? '') as BrokerId);
      if (entry.brokerRemoved) return remove(index, (entry.brokerRemoved.brokerId ?? '') as BrokerId);
      if (entry.brokerReplaced) return replace(entry.brokerReplaced);
      if (entry.recovered) return recover(index, entry.recovered);
      return null;
    },
    restore(saved) {
      brokers.clear();
      for (const { facts, leaving, replaced } of saved.brokers ?? []) {
        const broker = factsFrom(facts ?? {});
        brokers.set(broker.id, { ...broker, leaving: leaving ?? false, replaced: replaced ?? false });
      }
      founded = saved.founded ?? null;
      membershipVersion = saved.membershipVersion ?? 0;
      membersIndex = saved.membersAt ?? 0;
    },
    encode: () => ({
      ...(founded === null ? {} : { founded }),
      brokers: [...brokers.values()].map(({ leaving, replaced, ...facts }) => ({
        facts: factsToProto(facts),
        leaving,
        replaced,
      })),
      membershipVersion,
      membersAt: membersIndex,
    }),
  };
}

function foundersOf({ brokerIds, grpcAddresses }: vedette.v1.IClusterFounded): [BrokerId, string][] {
  return (brokerIds ?? []).map((id, at) => [id as BrokerId, grpcAddresses?.[at] ?? '']);
}

function factsFrom(announced: vedette.v1.IBrokerAnnounced): BrokerFacts {
  const { brokerId, incarnation, grpcAddress, httpAddress, zone } = announced;
  return {
    id: (brokerId ?? '') as BrokerId,
    incarnation: incarnation ?? '',
    grpcAddress: grpcAddress ?? '',
    httpAddress: httpAddress ?? '',
    zone: zone ?? '',
  };
}

export function factsToProto({ id, ...facts }: BrokerFacts): vedette.v1.IBrokerAnnounced {
  return { brokerId: id, ...facts };
}
