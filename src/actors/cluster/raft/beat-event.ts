// Builds the event for a leader's heartbeat tick. Followers confirm their leader in the heartbeats of brokers (peers/broker-heartbeats.ts).
import type { Millis } from '../../../core/base/ids.ts';
import type { RaftContext } from '../../../machines/raft/context.ts';
import type { RaftEvent, Confirmation } from '../../../machines/raft/events.ts';
import { awaitsReply } from '../../../machines/raft/progress.ts';
import type { BeatLinks } from './raft-group.ts';

/** Null if there is nothing to decide: the group is idle, and the broker of every follower has recently confirmed this leader. */
export function beatEvent(
  { peers, term, leadership, options }: RaftContext,
  links: BeatLinks | undefined,
  at: Millis,
  busyMs: Millis,
): RaftEvent | null {
  if (links === undefined) return { type: 'beat', diskPendingMs: busyMs, at };
  const { pausedMs, normalSilenceMs } = links;
  // A paused process cannot see that its write has ended.
  const diskPendingMs = busyMs === 0 ? 0 : Math.max(0, busyMs - (links.pausedSince?.(at - busyMs) ?? pausedMs));
  let isQuiet =
    pausedMs === 0 &&
    leadership?.reads.length === 0 &&
    leadership.transfer === null &&
    diskPendingMs <= options.diskTimeoutMs;
  const confirmations: Record<string, Confirmation> = {};
  for (const peer of peers) {
    const progress = leadership?.progress[peer];
    const confirmation = links.confirmation(peer, term);
    if (confirmation !== null) confirmations[peer] = confirmation;
    if (confirmation?.isRecent !== true || progress === undefined || awaitsReply(progress)) isQuiet = false;
  }
  return isQuiet ? null : { type: 'beat', confirmations, pausedMs, normalSilenceMs, diskPendingMs, at };
}
