// The samples of a host. A row has one timestamp and one value for each series.
import type { HostId, Millis } from './ids.ts';

export type SeriesKind = 'gauge' | 'counter';

/** A metric with its labels (sorted by key), its unit (in UCUM notation, such as `By` for bytes) and its kind. */
export interface SeriesDefinition {
  readonly metric: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly unit: string;
  readonly kind: SeriesKind;
}

/** The series of a host, in the order of the columns. Hosts with the same series share one schema. */
export interface Schema {
  /** The first 8 bytes of the SHA-256 of its contents, one character per byte. The same on every broker. */
  readonly hash: string;
  readonly series: readonly SeriesDefinition[];
  /** The `seriesKey` (names.ts) of each series. */
  readonly keys: readonly string[];
}

/** Rows of one host. The values stay packed as the agent sent them. */
export interface HostRows {
  readonly host: HostId;
  readonly schema: Schema;
  /** Milliseconds since 1970, strictly ascending. */
  readonly timestamps: readonly Millis[];
  /** Little-endian float64, all values of the first series, then of the second, and so on. NaN means no sample. */
  readonly packed: Uint8Array;
}

/** See src/machines/host-session.ts. */
export type HostState = 'unseen' | 'online' | 'suspect' | 'offline' | 'stale' | 'retired';

/** An agent with its network address. */
export interface AgentAddress {
  readonly agent: string;
  readonly address: string;
}

/** The replicated facts about a host. */
export interface HostRecord {
  readonly host: HostId;
  readonly state: HostState;
  readonly labels: Readonly<Record<string, string>>;
  readonly firstSeenMs: Millis;
  readonly lastSeenMs: Millis;
  /** The agent's clock minus the broker's. */
  readonly clockSkewMs: Millis;
  /** Agents that report under this id at the same time: none, or at least two. */
  readonly duplicates?: readonly AgentAddress[];
  /** True if the host reports by remote write or OTLP, so that a forwarder sends its heartbeats. */
  readonly isForwarded?: boolean;
  /** The time at which the state changed last. Set when the record is applied, like the next field. */
  readonly stateSinceMs?: Millis;
  /** The log entry that deleted the host. Rows in earlier entries are not shown any more. */
  readonly forgottenIndex?: number;
}

/** A host record in a log entry. */
export interface HostChange extends HostRecord {
  /** True if only other fields than the state have changed, such as labels. */
  readonly stateKept?: boolean;
}

/** A committed entry of a shard's log. */
export interface AppliedEntry {
  readonly index: number;
  /** True if the entry changes the replicas of the shard. It has no time, rows or hosts. */
  readonly isMove?: boolean;
  /** The leader's time at the proposal, in ms since 1970. */
  readonly stampMs: Millis;
  readonly rows: readonly HostRows[];
  readonly hosts: readonly HostChange[];
}
