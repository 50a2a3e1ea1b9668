// The Raft options that a user can change. Unsafe combinations are rejected at startup.
import { invalidArgument } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';

export interface RaftGroupOptions {
  readonly heartbeatMs: Millis;
  readonly electionMinMs: Millis;
  readonly electionMaxMs: Millis;
  /** If true, a follower starts an election soon after the connection to its leader has closed. */
  readonly closedConnectionHint: boolean;
  /** Default: limits.raft.diskTimeoutMs. */
  readonly diskTimeoutMs?: Millis;
}

/** One late heartbeat and one lost heartbeat must not depose a leader. */
const HEARTBEATS_PER_TIMEOUT_MIN = 3;
/** If all timeouts are nearly equal, elections keep splitting the vote. */
const TIMEOUT_SPREAD_MIN = 1.2;

/** @throws VedetteError INVALID_ARGUMENT with the rule that the options break. */
export function checkRaftOptions(options: RaftGroupOptions): void {
  const { heartbeatMs, electionMinMs, electionMaxMs } = options;
  if (!(heartbeatMs > 0))
    throw invalidArgument('heartbeat', `the heartbeat interval must be above 0, not ${heartbeatMs} ms`);
  if (!(electionMinMs >= HEARTBEATS_PER_TIMEOUT_MIN * heartbeatMs)) {
    throw invalidArgument(
      'election-min',
      `the minimum election timeout is ${electionMinMs} ms, but must be at least ${HEARTBEATS_PER_TIMEOUT_MIN} heartbeat intervals of ${heartbeatMs} ms. Otherwise one late and one lost heartbeat depose the leader`,
    );
  }
  if (!(electionMaxMs >= TIMEOUT_SPREAD_MIN * electionMinMs)) {
    throw invalidArgument(
      'election-max',
      `the maximum election timeout is ${electionMaxMs} ms, but must be at least ${TIMEOUT_SPREAD_MIN} times the minimum of ${electionMinMs} ms. If timeouts are nearly equal, elections keep splitting the vote`,
    );
  }
}
