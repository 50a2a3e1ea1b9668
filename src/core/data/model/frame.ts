// The samples of a host. A row has one timestamp and one value for each series.
import type { Deletion } from './deletions.ts';
import type { HostJob } from './host-jobs.ts';
import type { HostId, Millis } from '../../base/ids.ts';
import type { ServiceList } from './host-service.ts';
import type { Sent } from '../protocols/otlp-sender.ts';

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
  /** Set if it came as a small change of another schema. */
  readonly change?: SchemaChange;
}

/** See schema-change.ts. */
export interface SeriesChange {
  readonly added: readonly SeriesDefinition[];
  /** Pairs of start and end: slices of the base's series, followed by `added`. */
  readonly runs: readonly number[];
}

export interface SchemaChange extends SeriesChange {
  readonly baseHash: string;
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

/**
 * Samples of another program (series/sample-record.ts). Such programs send the series of a host in parts that differ from request to request,
 * and often at different times. Rows would mostly hold gaps, so a record names the column of each value.
 */
export interface SampleRecord {
  readonly host: HostId;
  /** The record has samples of some of these series. A series of a host may be in several schemas. */
  readonly schema: Schema;
  /** Whole milliseconds since 1970: one for all samples, or one for each, in ascending order. A series has a time only once. */
  readonly times: Float64Array;
  /** For each sample, the position of its series in the schema. */
  readonly columns: Uint16Array;
  /** NaN is a value here, and `STALE` ends a series. */
  readonly values: Float64Array;
  /** Only for OTLP, on the way to the leader of the shard. */
  readonly sent?: Sent;
}

/** See src/machines/host-session.ts. */
export type HostState = 'unseen' | 'online' | 'suspect' | 'offline' | 'stale' | 'removed' | 'retired';

/** An agent with its network address. */
export interface AgentAddress {
  readonly agent: string;
  readonly address: string;
}

/** A host is a machine. A target is any other source of samples. */
export type HostKind = 'host' | 'target';

/** The replicated facts about a host, or about a target while it has series in memory. */
export interface HostRecord extends ServiceList {
  readonly host: HostId;
  /** If it is missing, the source counts as a host. */
  readonly kind?: HostKind;
  readonly state: HostState;
  readonly labels: Readonly<Record<string, string>>;
  readonly firstSeenMs: Millis;
  readonly lastSeenMs: Millis;
  /** The agent's clock minus the broker's. */
  readonly clockSkewMs: Millis;
  /** Agents that report under this id at the same time: none, or at least two. */
  readonly duplicates?: readonly AgentAddress[];
  /** The reason why its rows are rejected; missing or '' if they are not. */
  readonly rejection?: string;
  /** The jobs that report for it. Their labels are not in `labels`, which only agents give. */
  readonly jobs?: readonly HostJob[];
  readonly agentVersion?: string;
  /** True if the host reports by remote write or OTLP, so that a forwarder sends its heartbeats. */
  readonly isForwarded?: boolean;
  /** The time at which the state changed last. Set when the record is applied, like the next field. */
  readonly stateSinceMs?: Millis;
  /** The log entry that deleted the host. Rows in earlier entries are not shown any more. */
  readonly forgottenIndex?: number;
  /** What the files must hide. Missing until the shard has an entry with `deletesByIndex`. */
  readonly deletions?: readonly Deletion[];
  /** True if the record of a deleted host stays for good, although its shard has not dropped the record of a target yet. */
  readonly isKept?: boolean;
}

/** A host record in a log entry. */
export interface HostChange extends HostRecord {
  /** True if only other fields than the state have changed, such as labels. */
  readonly stateKept?: boolean;
  /** True if the record is removed, because its source is gone. Its samples stay in the files. */
  readonly isDropped?: boolean;
  /** Deletes the host even if it is `retired` already. An import leaves it in that state. */
  readonly isDeleted?: boolean;
}

/** A committed entry of a shard's log. */
export interface AppliedEntry {
  readonly index: number;
  /** True if the entry changes the replicas of the shard. It has no time, rows or hosts. */
  readonly isMove?: boolean;
  /** True if all replicas let a history file with many series grow (history/part-cutter.ts). */
  readonly hasLongParts?: boolean;
  /** True if all replicas follow deletions.ts from this entry on. */
  readonly deletesByIndex?: boolean;
  /** The leader's time at the proposal, in ms since 1970. */
  readonly stampMs: Millis;
  readonly rows: readonly HostRows[];
  readonly samples: readonly SampleRecord[];
  /** Those that are new in the shard (series/otlp-counters.ts). */
  readonly otlpCounters?: readonly number[];
  /** Old samples from another system. Only the history reads them. Such an entry has no other rows or samples. */
  readonly imported?: readonly SampleRecord[];
  readonly hosts: readonly HostChange[];
}
