// Requests between brokers. Each is for the leader of a group, except `ping`. A broker that is not connected to the leader sends its
// request to another broker, which forwards it:
//
//   client ──request──▶ leader                 client ──request (relay)──▶ any broker ──request──▶ leader
//
// Invariants
//   1. `done` is called exactly once for each request, and never synchronously.
//   2. `notDone` means that the request will never be carried out. If a request may have arrived, but got no response, its outcome is `unknown`.
//   3. A response is sent only on the stream of its request. On a later stream it could be taken for the response to another request,
//      because a restarted process starts with the same ids.
//   4. On slow links, a request gets more time than its caller asked for (`REQUEST_ROUND_TRIPS`). So do rows while this broker is
//      behind: they are most likely still on their way, and their caller would send them again.
import type { ControlResult } from '../../../core/features/control/control-sessions.ts';
import { type BrokerId, type GroupId, type Millis, shardGroup } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { notDone } from '../../../core/data/cluster/outcome.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import type { RequestMessage, RpcMessage, RpcOutcome, RpcRequest } from '../../../streams/envelope.ts';
import { createPending } from '../../../streams/pending.ts';
import type { Fitness } from './broker-heartbeats.ts';
import type { Peers } from './peers.ts';
import { isLinked, relayTo } from './relay.ts';

type Done = (outcome: RpcOutcome) => void;
export type Handler = (request: RpcRequest, timeoutMs: Millis, done: Done) => void;

export interface Rpc {
  /** @param to the group's leader. If it is null or not connected, another broker forwards the request to the leader it knows. */
  ask(to: BrokerId | null, request: RpcRequest, timeoutMs: Millis, done: Done): void;
  receive(from: BrokerId, message: RpcMessage): void;
  /** The stream to this peer has ended. */
  peerLost(peer: BrokerId): void;
  stop(): void;
}

export interface RpcPorts {
  readonly self: BrokerId;
  readonly peers: Pick<Peers, 'views' | 'sendRpc'>;
  readonly clock: Clock;
  readonly leaderOf: (group: GroupId) => BrokerId | null;
  /** Handles a request to this broker, and calls `done` once. */
  readonly handle: Handler;
  /** The longest round trip to another broker. Default: 0. */
  readonly roundTripMs?: () => Millis;
  readonly fitness?: Pick<Fitness, 'patienceMs'>;
}

const { requestsMax, rowRequestsMax } = limits.peers;

/** One to the leader, one from there to a quorum, and one for a relay or a message that is sent again. */
export const REQUEST_ROUND_TRIPS = 3;

export function createRpc({ self, peers, clock, leaderOf, handle, fitness, roundTripMs = () => 0 }: RpcPorts): Rpc {
  const pending = createPending<ControlResult>(clock);
  const sentRequests = new Map<number, { readonly via: BrokerId; readonly settle: Done }>();
  /** The number of streams to each peer that have ended. This number identifies the current stream. */
  const endedStreams = new Map<BrokerId, number>();
  let nextId = 1;
  let stopped = false;

  const refuse = (done: Done, code: 'UNAVAILABLE' | 'RESOURCE_EXHAUSTED', message: string) =>
    clock.defer(() => done(notDone(code, message)));

  function send(via: BrokerId, request: RpcRequest, relay: boolean, timeoutMs: Millis, done: Done): void {
    const limit = request.what === 'rows' ? rowRequestsMax : requestsMax;
    if (sentRequests.size >= limit)
      return refuse(done, 'RESOURCE_EXHAUSTED', `${sentRequests.size} requests to other brokers are waiting`);
    const id = nextId++;
    const settle = pending.add(timeoutMs, `${via} did not respond within ${Math.round(timeoutMs)} ms`, (outcome) => {
      sentRequests.delete(id);
      done(outcome);
    });
    sentRequests.set(id, { via, settle });
    peers.sendRpc(via, { kind: 'request', id, request, timeoutMs, relay });
  }

  function serve(from: BrokerId, { id, request, timeoutMs, relay }: RequestMessage): void {
    const stream = endedStreams.get(from);
    const respond = (outcome: RpcOutcome) => {
      if (endedStreams.get(from) === stream) peers.sendRpc(from, { kind: 'response', id, outcome });
    };
    const leader = relay ? leaderOf(groupOf(request)) : null;
    if (leader !== null && leader !== self && isLinked(peers.views, leader))
      send(leader, request, false, timeoutMs, respond);
    else handle(request, timeoutMs, respond);
  }

  return {
    ask(to, request, usualTimeoutMs, done) {
      const isPatient = request.what === 'rows' && (fitness?.patienceMs() ?? 0) > 0;
      const patienceMs = isPatient ? limits.pacing.repeatAfterMs : 0;
      const timeoutMs = usualTimeoutMs + patienceMs + REQUEST_ROUND_TRIPS * roundTripMs();
      if (stopped) return refuse(done, 'UNAVAILABLE', `${self} is stopping`);
      if (to === self) return clock.defer(() => handle(request, timeoutMs, done));
      if (to !== null && isLinked(peers.views, to)) return send(to, request, false, timeoutMs, done);
      const relay = relayTo(peers.views, to, nextId);
      if (relay !== null) return send(relay, request, true, timeoutMs, done);
      refuse(done, 'UNAVAILABLE', `${self} is not connected to ${to ?? 'any other broker'}`);
    },
    receive(from, message) {
      if (stopped) return;
      if (message.kind === 'request') return serve(from, message);
      const request = sentRequests.get(message.id);
      if (request?.via === from) request.settle(message.outcome);
    },
    peerLost(peer) {
      endedStreams.set(peer, (endedStreams.get(peer) ?? 0) + 1);
      for (const { via, settle } of [...sentRequests.values()])
        if (via === peer) settle({ outcome: 'unknown', message: `the link to ${peer} broke` });
    },
    stop() {
      stopped = true;
      pending.stop();
    },
  };
}

function groupOf(request: RpcRequest): GroupId {
  if (request.what === 'rows') return shardGroup(request.shard);
  return 'group' in request ? request.group : 'control';
}
