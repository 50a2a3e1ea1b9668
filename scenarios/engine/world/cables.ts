// The connections between simulated brokers: one for messages of peers, one for each snapshot.
import type { BrokerPorts } from '../../../src/actors/broker/broker.ts';
import { faultyWire } from '../../../src/actors/base/faults/faulty-wire.ts';
import type { LinkFaults } from '../../../src/actors/base/faults/link-faults.ts';
import { Subject } from 'rxjs';
import type { Clock } from '../../../src/streams/time/clock.ts';
import type { ClockView } from '../../../src/streams/time/clock-view.ts';
import type { PeerMessage } from '../../../src/streams/envelope.ts';
import { createMemoryWirePair } from '../../../src/streams/memory-wire.ts';
import type { SnapshotMessage } from '../../../src/streams/snapshot-message.ts';
import type { Wire } from '../../../src/streams/wire.ts';
import type { Machine } from './machine.ts';
import type { WorldOptions } from './world.ts';

export interface Cables {
  /** The transports of a process that starts on a machine. */
  plugIn(
    machine: Machine,
    process: ClockView,
  ): { readonly peers: BrokerPorts['peers']; readonly snapshots: BrokerPorts['snapshots']['transport'] };
  readonly snapshotsOffered: number;
}

/** Messages wait while the process is paused, and are dropped if it is dead. */
function enter<In, Out>(wire: Wire<In, Out>, process: ClockView): Wire<In, Out> {
  const inbox = new Subject<In>();
  wire.inbox.subscribe({
    next: (message) => process.enter(() => inbox.next(message)),
    error: (error: unknown) => process.enter(() => inbox.error(error)),
    complete: () => process.enter(() => inbox.complete()),
  });
  return { inbox, outbox: wire.outbox };
}

export function createCables(
  clock: Clock,
  links: LinkFaults,
  machineAt: (address: string) => Machine | undefined,
  onPeerMessage: WorldOptions['onPeerMessage'],
): Cables {
  let snapshotsOffered = 0;

  function dial<T>(
    from: Machine,
    process: ClockView,
    address: string,
    accept: (to: Machine, wire: Wire<T>) => void,
    watch?: (ends: readonly string[], message: T) => void,
  ): Wire<T> {
    const pair = createMemoryWirePair<T>(clock);
    if (watch !== undefined)
      for (const { inbox } of [pair.a, pair.b])
        inbox.subscribe({ next: (message) => watch([from.address, address], message), error: () => {} });
    const breakIt = () => pair.breakLink();
    const to = machineAt(address);
    const other = to?.running;
    if (to === undefined || other === null || other === undefined) clock.defer(breakIt);
    else {
      from.breaks.add(breakIt);
      to.breaks.add(breakIt);
      const forget = () => {
        from.breaks.delete(breakIt);
        to.breaks.delete(breakIt);
      };
      pair.b.inbox.subscribe({ error: forget, complete: forget });
      const accepted = enter(pair.b, other.clock);
      clock.defer(() => other.clock.enter(() => accept(to, accepted)));
    }
    return faultyWire(links, [from.address, address], pair.a, (run) => process.enter(run));
  }

  return {
    get snapshotsOffered() {
      return snapshotsOffered;
    },
    plugIn(machine, process) {
      machine.accepted = new Subject();
      machine.acceptedSnapshots = new Subject();
      return {
        peers: {
          accepted: machine.accepted,
          dial: (address) =>
            dial<PeerMessage>(
              machine,
              process,
              address,
              (to, wire) => to.accepted.next({ remoteAddress: machine.address, wire }),
              onPeerMessage,
            ),
        },
        snapshots: {
          accepted: machine.acceptedSnapshots,
          dial: (address) =>
            dial<SnapshotMessage>(machine, process, address, (to, wire) => {
              wire.inbox.subscribe({
                next: ({ kind }) => {
                  if (kind === 'offer') snapshotsOffered++;
                },
                error: () => {},
              });
              to.acceptedSnapshots.next(wire);
            }),
        },
      };
    },
  };
}
