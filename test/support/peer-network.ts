// Connects several `createPeers` in memory, on a virtual clock. Tests can cut or silence the connections, and count messages.
import { Subject } from 'rxjs';
import type { AcceptedPeer, Peers } from '../../src/actors/cluster/peers/peers.ts';
import { createPeers } from '../../src/actors/cluster/peers/create-peers.ts';
import type { VedetteError } from '../../src/core/base/errors.ts';
import type { BrokerId } from '../../src/core/base/ids.ts';
import type { PeerHello, PeerMessage } from '../../src/streams/envelope.ts';
import { createInspector } from '../../src/streams/charts/inspector.ts';
import { createMemoryWirePair } from '../../src/streams/memory-wire.ts';
import { createRandom } from '../../src/streams/random.ts';
import { createVirtualClock, type VirtualClock } from '../../src/streams/time/virtual-clock.ts';
import type { Wire } from '../../src/streams/wire.ts';

export interface PeerNode {
  readonly id: BrokerId;
  readonly address: string;
  readonly peers: Peers;
  /** The events so far, in order: `opened b`, `closed b`, `b: raft`, … */
  readonly events: string[];
  readonly warnings: string[];
  readonly refused: VedetteError[];
  /** The attempts to connect, with times. */
  readonly dials: { readonly at: number; readonly address: string }[];
  readonly accepted: Subject<AcceptedPeer>;
  state(peer: string): string | undefined;
}

export interface StartOptions {
  readonly hello?: Partial<PeerHello>;
  /** Default: the id of the broker. */
  readonly address?: string;
  /** The members that this broker knows, as `id` or `id=address`. */
  readonly members?: readonly string[];
}

export interface PeerNetwork {
  readonly clock: VirtualClock;
  start(id: string, options?: StartOptions): PeerNode;
  /** Kills the broker. All its connections break. */
  kill(node: PeerNode): void;
  /** Silently drops all messages between the two brokers, until `hear` is called. */
  silence(a: PeerNode, b: PeerNode): void;
  hear(a: PeerNode, b: PeerNode): void;
  /** The messages that were sent, as `a→b kind`. */
  readonly travelled: string[];
}

interface Cable {
  readonly ends: readonly string[];
  breakLink(): void;
}

export function createPeerNetwork(ids: readonly string[]): PeerNetwork {
  const clock = createVirtualClock();
  const nodes = new Map<string, PeerNode>();
  const cables = new Set<Cable>();
  const silenced = new Set<string>();
  const travelled: string[] = [];
  const pair = (a: string, b: string) => [a, b].sort().join();

  function connect(from: string, to: string): Wire<PeerMessage> {
    const target = nodes.get(to);
    const carry = (arrive: () => void, what: 'message' | 'end') =>
      clock.after(1, () => {
        if (what === 'end' || !silenced.has(pair(from, to))) arrive();
      });
    const wires = createMemoryWirePair<PeerMessage>(clock, { a: carry, b: carry });
    const breakLink = () => wires.breakLink();
    if (target === undefined) {
      clock.after(1, breakLink);
      return wires.a;
    }
    cables.add({ ends: [from, to], breakLink });
    wires.b.inbox.subscribe({ next: ({ kind }) => travelled.push(`${from}→${to} ${kind}`), error: () => {} });
    wires.a.inbox.subscribe({ next: ({ kind }) => travelled.push(`${to}→${from} ${kind}`), error: () => {} });
    clock.after(1, () => target.accepted.next({ remoteAddress: `${from}:1`, wire: wires.b }));
    return wires.a;
  }

  return {
    clock,
    travelled,
    start(id, { hello = {}, address = id, members = ids } = {}) {
      const events: string[] = [];
      const warnings: string[] = [];
      const refused: VedetteError[] = [];
      const dials: { at: number; address: string }[] = [];
      const accepted = new Subject<AcceptedPeer>();
      const peers = createPeers({
        self: id as BrokerId,
        members: new Map(
          members.map((member) => {
            const [name = '', memberAddress = name] = member.split('=');
            return [name as BrokerId, memberAddress];
          }),
        ),
        hello: () => ({
          broker: id as BrokerId,
          incarnation: `${address}-1`,
          cluster: '',
          founding: 'f',
          grpcAddress: address,
          httpAddress: `http-${address}`,
          zone: '',
          membersIndex: 0,
          runId: `${address}-runId`,
          ...hello,
        }),
        transport: {
          accepted,
          dial(to) {
            dials.push({ at: clock.monotonic(), address: to });
            return connect(address, to);
          },
        },
        clock,
        random: createRandom(id),
        inspector: createInspector({ clock }),
        warn: (message) => warnings.push(message),
        refused: (error) => refused.push(error),
      });
      peers.opened.subscribe((peer) => events.push(`opened ${peer}`));
      peers.closed.subscribe((peer) => events.push(`closed ${peer}`));
      peers.messages.subscribe(({ from, message }) => events.push(`${from}: ${message.kind}`));
      const state = (peer: string) => peers.views.find((view) => view.id === peer)?.state;
      const node = { id: id as BrokerId, address, peers, events, warnings, refused, dials, accepted, state };
      nodes.set(address, node);
      return node;
    },
    kill(node) {
      nodes.delete(node.address);
      for (const cable of cables) {
        if (!cable.ends.includes(node.address)) continue;
        cable.breakLink();
        cables.delete(cable);
      }
      node.peers.stop();
    },
    silence: (a, b) => void silenced.add(pair(a.address, b.address)),
    hear: (a, b) => void silenced.delete(pair(a.address, b.address)),
  };
}
