// The snapshots of all groups of a broker: their store, and the transfers to and from other brokers.
import type { BrokerId, ClusterId, GroupId } from '../../../../core/base/ids.ts';
import { limits, type SnapshotLimits } from '../../../../core/base/limits.ts';
import type { Crc32c } from '../../../../core/data/raft-log/log-format.ts';
import { consume } from '../../../../streams/channel.ts';
import type { Clock } from '../../../../streams/time/clock.ts';
import type { SnapshotPorts } from './group-snapshots.ts';
import type { SnapshotTransport } from './snapshot-transfer.ts';
import type { SnapshotStore } from '../../../base/stores/snapshots/snapshots.ts';
import { createSnapshotReceiver } from './snapshot-receiver.ts';
import { createSnapshotSender } from './snapshot-sender.ts';

export interface BrokerSnapshotPorts {
  readonly store: SnapshotStore;
  readonly transport: SnapshotTransport;
  readonly crc32c: Crc32c;
  readonly options?: Partial<SnapshotLimits>;
}

export interface BrokerSnapshots extends SnapshotPorts {
  /** Deletes all snapshots of a group whose member was removed. */
  forget(group: GroupId): void;
  stop(): void;
}

export function createBrokerSnapshots(
  ports: BrokerSnapshotPorts & {
    readonly self: BrokerId;
    readonly clock: Clock;
    readonly cluster: () => ClusterId | '';
    /** The address of a member. */
    readonly addressOf: (broker: BrokerId) => string | undefined;
    readonly hasGroup: (group: GroupId) => boolean;
    readonly warn: (message: string) => void;
  },
): BrokerSnapshots {
  const { self, clock, store, transport, crc32c, cluster, addressOf, hasGroup, warn } = ports;
  const options = { ...limits.snapshots, ...ports.options };
  const transfers = createSnapshotSender({ self, clock, store, dial: transport.dial, addressOf, warn, options });
  const isMember = (broker: BrokerId) => addressOf(broker) !== undefined;
  const receiver = createSnapshotReceiver({ self, clock, store, crc32c, cluster, isMember, hasGroup, warn, options });
  const accepting = consume(transport.accepted, (wire) => receiver.accept(wire));
  return {
    store,
    transfers,
    cluster,
    options,
    forget(group) {
      receiver.forget(group);
      store.forget(group);
    },
    stop() {
      accepting.unsubscribe();
      transfers.stop();
      receiver.stop();
      store.close();
    },
  };
}
