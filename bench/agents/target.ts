// A store that `bench agents` measures, and what its senders count.
import type { ChildProcess } from 'node:child_process';
import type { Millis } from '../../src/core/base/ids.ts';
import type { Clock } from '../../src/streams/time/clock.ts';
import type { BenchHost } from './hosts.ts';

export interface Target {
  readonly processes: readonly ChildProcess[];
  /** Starts the sender of a host, with a TLS connection of its own. */
  connect(host: BenchHost, clock: Clock, tally: Tally): { stop(): void };
  /** Null for a store without Raft. */
  counts(): Promise<BrokerCounts | null>;
  /** Says what the store lacks of the acknowledged rows, or returns '' if it has all. */
  missing(tally: Tally): Promise<string>;
  /** Only brokers have these. @param turn chooses the broker. */
  ask?(path: string, turn: number): Promise<string>;
  /** What each broker has logged, by its id. */
  logs?(): ReadonlyMap<string, string>;
  stop(): Promise<void>;
  /** Starts the stopped processes with their data, and does not wait for them. */
  startAgain(): void;
}

export interface BrokerCounts {
  /** The syncs of each broker's log. */
  readonly syncs: readonly number[];
  /** The sums over all Raft groups. */
  readonly terms: number;
  readonly entries: number;
  /** The pauses of all brokers, by cause. */
  readonly pauses: ReadonlyMap<string, number>;
  /** The most that one broker has. */
  readonly heapBytes: number;
  readonly rowBytes: number;
}

export const INTERVAL_MS: Millis = 1_000;

/** Counts how often each whole number of milliseconds occurs, so that a long run needs no more memory than a short one. */
export class Latencies {
  private readonly counts = new Map<Millis, number>();
  private total = 0;

  add(ms: Millis): void {
    this.counts.set(ms, (this.counts.get(ms) ?? 0) + 1);
    this.total++;
  }

  percentile(share: number): Millis {
    let below = 0;
    for (const [ms, count] of [...this.counts].sort(([a], [b]) => a - b))
      if ((below += count) >= share * this.total) return ms;
    return Number.NaN;
  }
}

/** The sums over all senders. */
export class Tally {
  readonly beganAt: Millis = Date.now();
  isSampling = true;
  /** If true, lazy agents give up the rows that they have never sent. */
  dropsUnsent = false;
  /** Senders that have reached the store at least once. */
  connected = 0;
  sampledRows = 0;
  ackedRows = 0;
  ackedSamples = 0;
  /** Sessions that had been accepted, and ended without a redirect. */
  reconnects = 0;
  redirects = 0;
  readonly allAcks = new Latencies();
  /** The acknowledgements since the end of the warm-up. */
  acks = new Latencies();

  /** A row's time counts from the full second at which it was due, so it includes the time for which the generator was busy. */
  acked(host: BenchHost, timestamp: Millis, now: Millis): void {
    const tookMs = now - timestamp + (timestamp % INTERVAL_MS);
    this.ackedRows++;
    this.ackedSamples += host.seriesCount;
    this.allAcks.add(tookMs);
    this.acks.add(tookMs);
  }
}
