// Encodes requests between brokers and their responses (PeerRequest and PeerResponse in proto/vedette/v1/peer.proto).
import { unreachable } from '../../../core/base/assert.ts';
import { resultFromProto } from '../../../core/features/control/control-sessions.ts';
import type { ErrorCode } from '../../../core/base/errors.ts';
import { type BrokerId, groupFromNumber, groupNumber, type HostId, shardGroup } from '../../../core/base/ids.ts';
import { notDone } from '../../../core/data/cluster/outcome.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import type { RequestMessage, ResponseMessage, RpcBatch, RpcOutcome, RpcRequest } from '../../../streams/envelope.ts';

/** The position is the number on the wire. */
const OUTCOMES = ['unknown', 'done', 'notDone'] as const satisfies RpcOutcome['outcome'][];

export function encodeRpc({ messages }: RpcBatch): vedette.v1.IPeerFrame {
  return {
    requests: messages.flatMap((message) => (message.kind === 'request' ? encodeRequest(message) : [])),
    responses: messages.flatMap((message) => (message.kind === 'response' ? encodeResponse(message) : [])),
  };
}

export function decodeRpc(
  requests: readonly vedette.v1.IPeerRequest[],
  responses: readonly vedette.v1.IPeerResponse[],
): RpcBatch {
  const messages = [...responses.map(decodeResponse), ...requests.flatMap((request) => decodeRequest(request) ?? [])];
  return { kind: 'rpc', messages };
}

function encodeRequest({ id, timeoutMs, relay, request }: RequestMessage): vedette.v1.IPeerRequest {
  return { id, timeoutMs: Math.ceil(timeoutMs), relay, ...encodeBody(request) };
}

function encodeBody(request: RpcRequest): vedette.v1.IPeerRequest {
  switch (request.what) {
    case 'rows':
      return { group: groupNumber(shardGroup(request.shard)), rows: request.proposal };
    case 'propose':
      return { controlEntry: request.entry };
    case 'read':
      return { readIndex: {} };
    case 'ping':
      return { ping: {} };
    case 'transfer':
      return { group: groupNumber(request.group), transferTo: request.to };
    case 'snapshot':
      return { group: groupNumber(request.group), snapshot: {} };
    case 'acceptLoss':
      return { acceptLossOf: request.broker };
    case 'forget':
      return { group: groupNumber(request.group), forgetHost: request.host };
    default:
      return unreachable(request);
  }
}

/** Undefined if this version does not know the request. Such a request gets no response, and times out. */
function decodeRequest(message: vedette.v1.IPeerRequest): RequestMessage | undefined {
  const request = decodeBody(message);
  if (request === undefined) return undefined;
  const { id, timeoutMs, relay } = message;
  return { kind: 'request', id: id ?? 0, timeoutMs: timeoutMs ?? 0, relay: relay ?? false, request };
}

function decodeBody(message: vedette.v1.IPeerRequest): RpcRequest | undefined {
  const { rows, controlEntry, readIndex, snapshot, transferTo, forgetHost, ping, acceptLossOf } = message;
  const group = groupFromNumber(message.group ?? 0);
  if (rows) return { what: 'rows', shard: (message.group ?? 0) - 1, proposal: rows };
  if (controlEntry) return { what: 'propose', entry: controlEntry };
  if (readIndex) return { what: 'read' };
  if (ping) return { what: 'ping' };
  if (acceptLossOf) return { what: 'acceptLoss', broker: acceptLossOf as BrokerId };
  if (snapshot) return { what: 'snapshot', group };
  if (forgetHost) return { what: 'forget', group, host: forgetHost as HostId };
  return transferTo ? { what: 'transfer', group, to: transferTo as BrokerId } : undefined;
}

function encodeResponse({ id, outcome }: ResponseMessage): vedette.v1.IPeerResponse {
  const number = OUTCOMES.indexOf(outcome.outcome);
  if (outcome.outcome === 'done') return { id, outcome: number, ...outcome.value };
  if (outcome.outcome === 'unknown') return { id, outcome: number, message: outcome.message };
  const { code, message, leader, field = '' } = outcome;
  return { id, outcome: number, code, message, leader: leader ?? '', field };
}

function decodeResponse(response: vedette.v1.IPeerResponse): ResponseMessage {
  return { kind: 'response', id: response.id ?? 0, outcome: decodeOutcome(response) };
}

function decodeOutcome(response: vedette.v1.IPeerResponse): RpcOutcome {
  const { code, message, leader, field, histograms, isLate } = response;
  const outcome = OUTCOMES[response.outcome ?? 0] ?? 'unknown';
  if (outcome === 'done')
    return {
      outcome,
      value: { ...resultFromProto(response), ...(histograms ? { histograms } : {}), ...(isLate && { isLate }) },
    };
  if (outcome === 'unknown') return { outcome, message: message ?? '' };
  return notDone((code || 'UNAVAILABLE') as ErrorCode, message ?? '', (leader || null) as BrokerId | null, field ?? '');
}
