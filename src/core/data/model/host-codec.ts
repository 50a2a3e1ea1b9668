// Converts host records to and from protobuf.
import { assert } from '../../base/assert.ts';
import type { Deletion } from './deletions.ts';
import type { AgentAddress, HostChange, HostState } from './frame.ts';
import { jobsFromProto, jobsToProto } from './host-jobs.ts';
import type { HostId } from '../../base/ids.ts';
import type { vedette } from '../proto/proto.ts';
import { listFromProto, listToProto } from './host-service.ts';

const STATES: ReadonlySet<string> = new Set<HostState>([
  'unseen',
  'online',
  'suspect',
  'offline',
  'stale',
  'removed',
  'retired',
]);

function isHostState(text: string): text is HostState {
  return STATES.has(text);
}

const deletionFromProto = ({ index, beforeMs }: vedette.v1.IHostDeletion): Deletion => ({
  index: index ?? 0,
  ...(beforeMs ? { beforeMs } : {}),
});

export function hostFromProto(change: vedette.v1.IHostChange): HostChange {
  const state = change.state ?? '';
  assert(isHostState(state), () => `${JSON.stringify(state)} is not a host state`);
  const { services, ...found } = listFromProto(change);
  return {
    host: (change.hostId ?? '') as HostId,
    state,
    labels: change.labels ?? {},
    firstSeenMs: change.firstSeenMs ?? 0,
    lastSeenMs: change.lastSeenMs ?? 0,
    clockSkewMs: change.clockSkewMs ?? 0,
    ...(change.stateKept === true ? { stateKept: true } : {}),
    ...(change.jobs?.length ? { jobs: jobsFromProto(change.jobs) } : {}),
    ...(services.length > 0 ? { services } : {}),
    ...found,
    ...(change.agentVersion ? { agentVersion: change.agentVersion } : {}),
    ...(change.duplicates?.length ? { duplicates: agentsFromProto(change.duplicates) } : {}),
    ...(change.rejection ? { rejection: change.rejection } : {}),
    ...(change.isForwarded === true ? { isForwarded: true } : {}),
    ...(change.kind === 'host' || change.kind === 'target' ? { kind: change.kind } : {}),
    ...(change.isKept === true ? { isKept: true } : {}),
    ...(change.isDropped === true ? { isDropped: true } : {}),
    ...(change.stateSinceMs ? { stateSinceMs: change.stateSinceMs } : {}),
    ...(change.forgottenAt ? { forgottenIndex: change.forgottenAt } : {}),
    ...(change.deletions?.length ? { deletions: change.deletions.map(deletionFromProto) } : {}),
    ...(change.isDeleted === true ? { isDeleted: true } : {}),
  };
}

export function hostToProto(change: HostChange): vedette.v1.IHostChange {
  const { host, labels, duplicates = [], jobs = [], services = [], addresses = [], forgottenIndex, ...rest } = change;
  return {
    ...rest,
    ...(forgottenIndex === undefined ? {} : { forgottenAt: forgottenIndex }),
    deletions: [...(change.deletions ?? [])],
    hostId: host,
    labels: { ...labels },
    jobs: jobsToProto(jobs),
    services: listToProto({ services }).services ?? [],
    addresses: [...addresses],
    duplicates: agentsToProto(duplicates),
  };
}

export const agentsFromProto = (agents: readonly vedette.v1.IHostAgent[]): AgentAddress[] =>
  agents.map(({ agentId, address }) => ({ agent: agentId ?? '', address: address ?? '' }));

export const agentsToProto = (agents: readonly AgentAddress[]): vedette.v1.IHostAgent[] =>
  agents.map(({ agent, address }) => ({ agentId: agent, address }));
