// Encodes the messages between brokers as frames of proto/vedette/v1/peer.proto.
import { gapsFrom } from '../../../core/data/history/gaps.ts';
import { assert, unreachable } from '../../../core/base/assert.ts';
import type { ErrorCode } from '../../../core/base/errors.ts';
import { agentsFromProto, agentsToProto } from '../../../core/data/model/host-codec.ts';
import { type BrokerId, type ClusterId, groupFromNumber, groupNumber, type HostId } from '../../../core/base/ids.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import { listFromProto, listToProto } from '../../../core/data/model/host-service.ts';
import { refusedFromProto } from '../../../core/data/protocols/refusals.ts';
import type { RaftMessage, TermRun } from '../../../machines/raft/messages.ts';
import type { HostHeartbeat, CarriedEntry, PeerMessage, RaftEnvelope } from '../../../streams/envelope.ts';
import { decodeLeads, encodeLeads } from './leads-codec.ts';
import { decodeBrokerHeartbeat, decodeMark, encodeBrokerHeartbeat, encodeMark } from './broker-heartbeat-codec.ts';
import { decodeRpc, encodeRpc } from './rpc-codec.ts';

type Frame = vedette.v1.IPeerFrame;
type Message = vedette.v1.IRaftMessage;

/** The kinds of log entries. The position is the number on the wire. */
const KINDS = ['noop', 'data', 'configuration'] as const;

export function encodePeerMessage(message: PeerMessage): Frame {
  switch (message.kind) {
    case 'hello': {
      const { kind: _, broker, cluster, membersIndex, features: own, marks: seen = [], ...rest } = message;
      const features = own === undefined ? null : { ...own, readable: [...own.readable], enabled: [...own.enabled] };
      const marks = seen.map(encodeMark);
      return { hello: { ...rest, features, marks, brokerId: broker, clusterId: cluster, membersAt: membersIndex } };
    }
    case 'refusal':
      return { refusal: { code: message.code, reason: message.reason } };
    case 'raft':
      return { raft: { messages: message.envelopes.map(encodeRaft) } };
    case 'rpc':
      return encodeRpc(message);
    case 'hostHeartbeats':
      return {
        hostHeartbeats: {
          hosts: message.hosts.map(
            ({ host, agent, address, ageMs, intervalMs, clockSkewMs, rowsEveryMs, rejection, ...found }) => ({
              hostId: host,
              agentId: agent,
              address,
              ageMs: Math.round(ageMs),
              intervalMs,
              clockSkewMs: Math.round(clockSkewMs),
              rowsEveryMs,
              rejection: rejection ?? null,
              services: found.services ? listToProto(found) : null,
              agentVersion: found.agentVersion ?? null,
            }),
          ),
          relay: message.relay,
          load: message.load ? { ...message.load, refusals: [...(message.load.refusals ?? [])] } : null,
        },
      };
    case 'duplicates':
      return {
        duplicates: {
          hosts: message.hosts.map(({ host, agents }) => ({ hostId: host, agents: agentsToProto(agents) })),
        },
      };
    case 'leads':
      return { leads: encodeLeads(message) };
    case 'brokerHeartbeat':
      return { brokerHeartbeat: encodeBrokerHeartbeat(message) };
    case 'uncertainGroups':
      return { uncertainGroups: { uncertain: message.uncertain.map(groupNumber) } };
    case 'sessions':
      return { sessions: { count: message.count } };
    default:
      return unreachable(message);
  }
}

/** Decodes a frame. Frames do not name their sender and receiver, so the caller passes them.
 * @param from the broker at the other end; '' before its hello. @param to this broker.
 * @returns undefined if this version does not know the kind of the frame.
 */
export function decodePeerMessage(
  frame: vedette.v1.PeerFrame,
  from: BrokerId | '',
  to: BrokerId | '',
): PeerMessage | undefined {
  const {
    hello,
    refusal,
    raft,
    requests,
    responses,
    hostHeartbeats,
    leads,
    brokerHeartbeat,
    uncertainGroups,
    duplicates,
    sessions,
  } = frame;
  if (raft)
    return {
      kind: 'raft',
      envelopes: (raft.messages ?? []).flatMap(
        (message) => decodeRaft(message, from as BrokerId, to as BrokerId) ?? [],
      ),
    };
  if (brokerHeartbeat) return decodeBrokerHeartbeat(brokerHeartbeat);
  if (requests.length + responses.length > 0) return decodeRpc(requests, responses);
  if (hello) {
    return {
      kind: 'hello',
      protocol: hello.protocol ?? 0,
      broker: (hello.brokerId ?? '') as BrokerId,
      incarnation: hello.incarnation ?? '',
      cluster: (hello.clusterId ?? '') as ClusterId | '',
      founding: hello.founding ?? '',
      grpcAddress: hello.grpcAddress ?? '',
      httpAddress: hello.httpAddress ?? '',
      zone: hello.zone ?? '',
      membersIndex: hello.membersAt ?? 0,
      runId: hello.runId ?? '',
      ...(hello.marks?.length ? { marks: hello.marks.map(decodeMark) } : {}),
      ...(hello.features && {
        features: {
          readable: hello.features.readable ?? [],
          enabled: hello.features.enabled ?? [],
          isHeld: hello.features.isHeld === true,
        },
      }),
    };
  }
  if (refusal)
    return { kind: 'refusal', code: (refusal.code ?? 'INTERNAL') as ErrorCode, reason: refusal.reason ?? '' };
  if (hostHeartbeats) {
    const { load } = hostHeartbeats;
    return {
      kind: 'hostHeartbeats',
      hosts: (hostHeartbeats.hosts ?? []).map(beatFromProto),
      relay: hostHeartbeats.relay === true,
      ...(load && {
        load: {
          state: load.state ?? '',
          delaysHeartbeats: load.delaysHeartbeats === true,
          losesAgents: load.losesAgents === true,
          lostForwarder: load.lostForwarder === true,
          isAnnouncing: load.isAnnouncing === true,
          doubtsClock: load.doubtsClock === true,
          countedMs: load.countedMs ?? 0,
          storageProblem: load.storageProblem ?? '',
          ...(load.historyGaps && { historyGaps: gapsFrom(load.historyGaps) }),
          ...(load.refusals?.length ? { refusals: load.refusals.map(refusedFromProto) } : {}),
        },
      }),
    };
  }
  if (leads) return decodeLeads(leads);
  if (duplicates) {
    const hosts = (duplicates.hosts ?? []).map(({ hostId, agents }) => ({
      host: (hostId ?? '') as HostId,
      agents: agentsFromProto(agents ?? []),
    }));
    return { kind: 'duplicates', hosts };
  }
  if (sessions) return { kind: 'sessions', count: sessions.count ?? 0 };
  if (uncertainGroups)
    return { kind: 'uncertainGroups', uncertain: (uncertainGroups.uncertain ?? []).map(groupFromNumber) };
  return undefined;
}

function encodeRaft(envelope: RaftEnvelope): Message {
  const { message, entries } = envelope;
  const { term } = message;
  const group = groupNumber(envelope.group);
  switch (message.type) {
    case 'preVote':
    case 'vote':
      return {
        group,
        term,
        requestVote: {
          pre: message.type === 'preVote',
          lastIndex: message.lastIndex,
          lastTerm: message.lastTerm,
          transfer: message.type === 'vote' && message.transfer === true,
        },
      };
    case 'preVoteReply':
    case 'voteReply':
      return { group, term, requestVoteReply: { pre: message.type === 'preVoteReply', granted: message.granted } };
    case 'append': {
      const { prevIndex, prevTerm, commit, runs } = message;
      assert(entries.length === message.lastIndex - prevIndex, 'an append must have all entries in its range');
      return {
        group,
        term,
        appendEntries: {
          prevIndex,
          prevTerm,
          commit,
          entries: entries.map((entry, at) => encodeEntry(entry, prevIndex + 1 + at, runs)),
        },
      };
    }
    case 'appendReply': {
      const { rejected, index, hintIndex, hintTerm, uncertain = 0 } = message;
      return { group, term, appendEntriesReply: { rejected, index, hintIndex, hintTerm, uncertain } };
    }
    case 'heartbeat':
      return {
        group,
        term,
        heartbeat: { commit: message.commit, round: message.round, ...commitTermIf(message.commitTerm) },
      };
    case 'heartbeatReply':
      return {
        group,
        term,
        heartbeatReply: { round: message.round, uncertain: message.uncertain ?? 0, ...commitIf(message.commit) },
      };
    case 'installSnapshot':
      return { group, term, installSnapshot: { lastIndex: message.index, lastTerm: message.indexTerm } };
    case 'timeoutNow':
      return { group, term, timeoutNow: {} };
    case 'readIndex':
      return { group, term, readIndex: { read: message.read } };
    case 'readIndexReply':
      return {
        group,
        term,
        readIndexReply: { read: message.read, index: message.index ?? 0, refused: message.index === null },
      };
    case 'vouch':
      return { group, term, vouch: { runId: message.runId, index: message.index } };
    case 'vouchReply':
      return { group, term, vouchReply: { runId: message.runId } };
    default:
      return unreachable(message);
  }
}

function encodeEntry({ kind, payload }: CarriedEntry, index: number, runs: readonly TermRun[]): vedette.v1.IRaftEntry {
  return { term: runs.findLast(({ first }) => first <= index)?.term ?? 0, kind: KINDS.indexOf(kind), payload };
}

function decodeRaft(message: Message, from: BrokerId, to: BrokerId): RaftEnvelope | undefined {
  const group = groupFromNumber(message.group ?? 0);
  const head = { from, to, term: message.term ?? 0 };
  const withoutEntries = (decoded: RaftMessage): RaftEnvelope => ({ group, message: decoded, entries: [] });
  const { requestVote, requestVoteReply, appendEntries, appendEntriesReply, heartbeat, heartbeatReply } = message;
  const { installSnapshot } = message;
  if (heartbeat)
    return withoutEntries({
      type: 'heartbeat',
      ...head,
      commit: heartbeat.commit ?? 0,
      round: heartbeat.round ?? 0,
      ...commitTermIf(heartbeat.commitTerm),
    });
  if (heartbeatReply)
    return withoutEntries({
      type: 'heartbeatReply',
      ...head,
      round: heartbeatReply.round ?? 0,
      ...uncertainIf(heartbeatReply.uncertain),
      ...commitIf(heartbeatReply.commit),
    });
  if (appendEntries) return decodeAppend(appendEntries, group, head);
  if (appendEntriesReply) {
    const { rejected, index, hintIndex, hintTerm, uncertain } = appendEntriesReply;
    return withoutEntries({
      type: 'appendReply',
      ...head,
      rejected: rejected ?? false,
      index: index ?? 0,
      hintIndex: hintIndex ?? 0,
      hintTerm: hintTerm ?? 0,
      ...uncertainIf(uncertain),
    });
  }
  if (requestVote) {
    const { pre, lastIndex, lastTerm, transfer } = requestVote;
    const ends = { ...head, lastIndex: lastIndex ?? 0, lastTerm: lastTerm ?? 0 };
    if (pre) return withoutEntries({ type: 'preVote', ...ends });
    return withoutEntries({ type: 'vote', ...ends, ...(transfer ? { transfer: true } : {}) });
  }
  if (installSnapshot)
    return withoutEntries({
      type: 'installSnapshot',
      ...head,
      index: installSnapshot.lastIndex ?? 0,
      indexTerm: installSnapshot.lastTerm ?? 0,
    });
  if (requestVoteReply)
    return withoutEntries({
      type: requestVoteReply.pre ? 'preVoteReply' : 'voteReply',
      ...head,
      granted: requestVoteReply.granted ?? false,
    });
  return decodeRare(message, head, withoutEntries);
}

/** `uncertain` is set if the sender may have lost entries (machines/raft/repair.ts). On the wire, 0 means that it is not set. */
const uncertainIf = (runId: number | null | undefined) => (runId ? { uncertain: runId } : {});
const commitTermIf = (commitTerm: number | null | undefined) => (commitTerm ? { commitTerm } : {});
const commitIf = (commit: number | null | undefined) => (commit ? { commit } : {});

function decodeRare(
  { timeoutNow, readIndex, readIndexReply, vouch, vouchReply }: Message,
  head: { readonly from: BrokerId; readonly to: BrokerId; readonly term: number },
  plain: (message: RaftMessage) => RaftEnvelope,
): RaftEnvelope | undefined {
  if (readIndex) return plain({ type: 'readIndex', ...head, read: readIndex.read ?? 0 });
  if (readIndexReply) {
    const { read, index, refused } = readIndexReply;
    return plain({ type: 'readIndexReply', ...head, read: read ?? 0, index: refused ? null : (index ?? 0) });
  }
  if (timeoutNow) return plain({ type: 'timeoutNow', ...head });
  if (vouch) return plain({ type: 'vouch', ...head, runId: vouch.runId ?? 0, index: vouch.index ?? 0 });
  if (vouchReply) return plain({ type: 'vouchReply', ...head, runId: vouchReply.runId ?? 0 });
  return undefined;
}

function decodeAppend(
  append: vedette.v1.IAppendEntries,
  group: RaftEnvelope['group'],
  head: { from: BrokerId; to: BrokerId; term: number },
): RaftEnvelope | undefined {
  const prevIndex = append.prevIndex ?? 0;
  const runs: TermRun[] = [];
  const entries: CarriedEntry[] = [];
  let bytes = 0;
  for (const [at, { term, kind, payload }] of (append.entries ?? []).entries()) {
    if (runs.at(-1)?.term !== term) runs.push({ first: prevIndex + 1 + at, term: term ?? 0 });
    const carried = payload ?? new Uint8Array(0);
    bytes += carried.length;
    const kindName = KINDS[kind ?? 0];
    // The kind of the entry is from a newer version. The leader sends it again until this broker has been upgraded.
    if (kindName === undefined) return undefined;
    entries.push({ kind: kindName, payload: carried });
  }
  const message: RaftMessage = {
    type: 'append',
    ...head,
    prevIndex,
    prevTerm: append.prevTerm ?? 0,
    lastIndex: prevIndex + entries.length,
    runs,
    commit: append.commit ?? 0,
    bytes,
  };
  return { group, message, entries };
}

const beatFromProto = (beat: vedette.v1.IHostHeartbeat): HostHeartbeat => ({
  host: (beat.hostId ?? '') as HostId,
  agent: beat.agentId ?? '',
  address: beat.address ?? '',
  ageMs: beat.ageMs ?? 0,
  intervalMs: beat.intervalMs ?? 0,
  clockSkewMs: beat.clockSkewMs ?? 0,
  rowsEveryMs: beat.rowsEveryMs ?? 0,
  ...(beat.rejection ? { rejection: beat.rejection } : {}),
  ...(beat.services && listFromProto(beat.services)),
  ...(beat.agentVersion ? { agentVersion: beat.agentVersion } : {}),
});
