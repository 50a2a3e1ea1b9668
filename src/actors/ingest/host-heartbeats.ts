// Forwards the heartbeats of hosts from the broker that received them to the leaders of their shards: one message per leader and second.
// Without a link to the leader, another broker forwards them.
import type { BrokerId } from '../../core/ids.ts';
import { limits } from '../../core/limits.ts';
import type { Clock } from '../../streams/clock.ts';
import type { HostHeartbeat, HostHeartbeats, HostDuplicate } from '../../streams/envelope.ts';
import type { Directory } from '../shard/directory.ts';
import type { Peers } from '../peers/peers.ts';
import { repeat } from '../../streams/repeat.ts';
import { isLinked, relayTo } from '../peers/relay.ts';

export interface HostHeartbeatForwarder {
  /** Handles heartbeats from another broker: for shards that this broker leads, or to forward. */
  receive(from: BrokerId, beats: HostHeartbeats): void;
  stop(): void;
}

export interface HostHeartbeatsPorts {
  readonly directory: Pick<Directory, 'self' | 'shards' | 'shardOf' | 'leaderOf'>;
  readonly peers: Pick<Peers, 'views' | 'send'>;
  readonly clock: Clock;
  /** The heartbeats received since the last call. */
  readonly takeHeartbeats: () => readonly HostHeartbeat[];
  /**
   * Called for hosts under whose id several agents report. This broker may have sessions with some of them. An agent whose heartbeats went
   * through a third broker is not warned.
   */
  readonly warnOfDuplicates: (hosts: readonly HostDuplicate[]) => void;
}

export function createHostHeartbeats({
  directory,
  peers,
  clock,
  takeHeartbeats,
  warnOfDuplicates,
}: HostHeartbeatsPorts): HostHeartbeatForwarder {
  let round = 0;

  function deliver(from: BrokerId, beats: readonly HostHeartbeat[]): void {
    const hosts = beats.flatMap(
      (beat) => directory.shards.get(directory.shardOf(beat.host))?.handleHeartbeats([beat]) ?? [],
    );
    if (hosts.length === 0) return;
    if (from === directory.self) warnOfDuplicates(hosts);
    else peers.send(from, { kind: 'duplicates', hosts });
  }

  /** @returns the heartbeats whose leader is unknown or not connected. */
  function route(beats: readonly HostHeartbeat[]): HostHeartbeat[] {
    const byLeader = new Map<BrokerId, HostHeartbeat[]>();
    const unrouted: HostHeartbeat[] = [];
    for (const beat of beats) {
      const leader = directory.leaderOf(directory.shardOf(beat.host));
      if (leader === null || (leader !== directory.self && !isLinked(peers.views, leader))) unrouted.push(beat);
      else {
        const sameLeader = byLeader.get(leader);
        if (sameLeader === undefined) byLeader.set(leader, [beat]);
        else sameLeader.push(beat);
      }
    }
    for (const [leader, hosts] of byLeader) {
      if (leader === directory.self) deliver(directory.self, hosts);
      else peers.send(leader, { kind: 'hostHeartbeats', hosts, relay: false });
    }
    return unrouted;
  }

  const rounds = repeat(clock, limits.peers.beatMs, () => {
    const hosts = route(takeHeartbeats());
    // If the relay cannot reach a leader either, the heartbeats are lost. The next leader starts with a new timeout for every host.
    const relay = hosts.length > 0 ? relayTo(peers.views, null, round++) : null;
    if (relay !== null) peers.send(relay, { kind: 'hostHeartbeats', hosts, relay: true });
  });

  return {
    receive(from, { hosts, relay }) {
      if (relay) route(hosts);
      else deliver(from, hosts);
    },
    stop: () => rounds.cancel(),
  };
}
