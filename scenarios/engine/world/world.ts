// A simulated world: complete brokers and their clients, in one process and on one virtual clock.
//
//   broker-1 ═ disk, clock ─┐
//   broker-2 ═ disk, clock ─┼─ links ─── clients: agents, the dashboard, tests
//   broker-3 ═ disk, clock ─┘
//
// Everything follows from the seed: the same seed and the same calls give the same run.
import type { Broker } from '../../../src/actors/broker/broker.ts';
import type { SendMessage } from '../../../src/actors/alerts/send/send-message.ts';
import type { MonitorClient } from '../../../src/actors/base/api/monitor-client.ts';
import type { FetchJson } from '../../../src/actors/dashboard/cluster-routes.ts';
import type { DiskFaults } from '../../../src/actors/base/faults/disk-faults.ts';
import type { MemoryFaults } from '../../../src/actors/base/faults/memory-faults.ts';
import type { LinkFaults } from '../../../src/actors/base/faults/link-faults.ts';
import type { HistoryStore } from '../../../src/actors/storage/history/history-store.ts';
import type { RemoteWriteTarget } from '../../../src/actors/features/remote-write/remote-writers.ts';
import type { StartMode } from '../../../src/actors/base/stores/identity.ts';
import type { Feature } from '../../../src/core/features/control/features.ts';
import type { VedetteError } from '../../../src/core/base/errors.ts';
import type { BrokerId, Millis } from '../../../src/core/base/ids.ts';
import type { SnapshotLimits } from '../../../src/core/base/limits.ts';
import type { ClockView } from '../../../src/streams/time/clock-view.ts';
import type { PeerMessage } from '../../../src/streams/envelope.ts';
import type { Inspector } from '../../../src/streams/charts/inspector.ts';
import type { VirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import type { MemoryDisk } from './memory-disk.ts';
import type { MemoryRowStore } from './memory-row-store.ts';

export interface WorldOptions {
  readonly brokers: number;
  readonly shards: number;
  readonly replicas: number;
  readonly seed: number | string;
  readonly snapshots?: Partial<SnapshotLimits>;
  /** The number of brokers that may join later, with the next ids. */
  readonly joiners?: number;
  /** The brokers also write rows to a Redis in memory; with `read`, queries use it. */
  readonly redis?: boolean | 'read';
  /** A receiver of all rows by remote write. */
  readonly remoteWrite?: RemoteWriteTarget;
  readonly startMs?: Millis;
  /** The memory of each broker for rows. */
  readonly memoryBytes?: number;
  /** Receives messages about alerts; default: all of them arrive. */
  readonly sendMessage?: SendMessage;
  /** The brokers report their own metrics as hosts, as real ones do. */
  readonly ownRows?: boolean;
  /** The brokers keep rows that leave memory. */
  readonly history?: boolean;
  /** The time for which the history keeps rows; default: for ever. */
  readonly retentionMs?: Millis;
  /** The time for which it keeps rollups, and the samples of series without any; default: `retentionMs`. */
  readonly rollupsMs?: Millis | undefined;
  /** The size limit of each broker's history; default: none. */
  readonly retentionBytes?: number | undefined;
  /** The free space of each broker's disk. It does not change. */
  readonly freeBytes?: number;
  /** Changes the history of each process that starts. */
  readonly aroundHistory?: ((store: HistoryStore) => HistoryStore) | undefined;
  /** Gets each broker that starts, and the clock of its process. */
  readonly onStart?: ((broker: Broker, clock: ClockView) => void) | undefined;
  /** Gets each message between two brokers, with their addresses in any order. */
  readonly onPeerMessage?: (ends: readonly string[], message: PeerMessage) => void;
  /** Changes each client. `caller` is the name of a party, or the address of a broker. */
  readonly aroundClient?: (client: MonitorClient, caller: string) => MonitorClient;
  /** The heartbeat interval of Raft; default: 50. Election timeouts are five to ten times as long. */
  readonly heartbeatMs?: Millis;
  /** The zone of each broker, in order. */
  readonly zones?: readonly string[];
  /** The duration of a message and of a sync; default: no time. */
  readonly latency?: { readonly networkMs: Millis; readonly syncMs: Millis };
}

export interface StartChange {
  /** Starts a founder with another number of shards than the others. */
  readonly shards?: number;
  /** Starts the broker with the id of another broker. */
  readonly as?: BrokerId;
  /** Starts the broker with an empty disk. */
  readonly fresh?: boolean;
  /** Starts the broker with this disk. */
  readonly disk?: MemoryDisk;
  /** Starts the broker with a clock that is ahead by this much. */
  readonly skewMs?: Millis;
  /** Starts the broker with --hold-formats. */
  readonly holdsFormats?: boolean;
  /** Starts a broker that says it can read only these formats, as an older release does. */
  readonly readsFormats?: readonly Feature[];
  /** How the broker starts; default: `found` for a founder, `restart` for the others. */
  readonly startMode?: StartMode;
  /** Called instead of `crash` when a disk fault kills the process. */
  readonly die?: (id: BrokerId) => void;
}

/** A caller of brokers. It has a name for faults on its links, and its own clock. */
export interface Party {
  readonly name: string;
  readonly clock: ClockView;
}

export interface World {
  readonly clock: VirtualClock;
  /** The brokers that found the cluster, without those that join later. */
  readonly ids: readonly BrokerId[];
  readonly warnings: string[];
  broker(id: BrokerId): Broker;
  inspector(id: BrokerId): Inspector;
  disk(id: BrokerId): MemoryDisk;
  /** The disk with the files of its history. Each process gets a new one, with the files that the last has left. */
  historyDisk(id: BrokerId): MemoryDisk;
  /** Faults of its disk. They outlive the process. */
  diskFaults(id: BrokerId): DiskFaults;
  /** Faults of its memory. They outlive the process. */
  memoryFaults(id: BrokerId): MemoryFaults;
  /** The clock of the running process. */
  clockOf(id: BrokerId): ClockView;
  isRunning(id: BrokerId): boolean;
  start(id: BrokerId, change?: StartChange): void;
  /**
   * Adds a broker with an empty disk through another one. Resolves when it has started.
   * @param replicas the number of replicas of each shard. If it differs from the cluster's, this broker places shards differently, as
   * another version of the program might.
   */
  join(id: BrokerId, via: BrokerId, replicas?: number): Promise<void>;
  /** The brokers that were removed from the cluster and have stopped. */
  readonly left: readonly BrokerId[];
  crash(id: BrokerId): void;
  /** Ends the broker in silence, and loses its unsynced writes. @returns a function that brings the machine back, without a broker. */
  powerOff(id: BrokerId): () => void;
  /** Shuts the broker down cleanly. */
  stop(id: BrokerId, done: () => void): void;
  /** Like SIGSTOP. Others notice when their keepalives get no answer. */
  pause(id: BrokerId): void;
  resume(id: BrokerId): void;
  readonly links: LinkFaults;
  /** Breaks the connection between two brokers, and prevents new ones until `heal`. */
  cut(one: BrokerId, other: BrokerId): void;
  heal(one: BrokerId, other: BrokerId): void;
  /** The client of a caller without a name. */
  client(address: string): MonitorClient;
  clientsOf(party: Party): (address: string) => MonitorClient;
  /** Asks the HTTP routes of a broker. */
  readonly fetchJson: FetchJson;
  readonly addresses: readonly string[];
  /** Null without the option `redis`. */
  readonly rows: MemoryRowStore | null;
  /** Advances virtual time until the condition is true. Rejects if that takes longer than `withinMs`. */
  until(what: string, condition: () => boolean, withinMs?: Millis): Promise<void>;
  advance(ms: Millis): Promise<void>;
  /** The fatal errors of all brokers so far. */
  readonly failures: VedetteError[];
  /** The number of snapshots that brokers have offered to each other. */
  readonly snapshotsOffered: number;
}
