// Finds the followers that could take over from a leader.
import type { BrokerId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { RaftContext } from '../../../machines/raft/context.ts';
import { inForce } from '../../../machines/raft/membership.ts';
import type { Random } from '../../../streams/random.ts';
import type { BeatLinks } from './raft-group.ts';

type PeerStates = BeatLinks['peers'];

/** True if `peer` has nearly all committed entries, intact storage, and space on its disk. */
export function keepsUp({ leadership, commit }: RaftContext, states: PeerStates, peer: BrokerId): boolean {
  const progress = leadership?.progress[peer];
  return (
    progress?.state === 'replicate' &&
    progress.repair === null &&
    progress.match + limits.raft.lagEntriesMax >= commit &&
    states?.get(peer)?.isFull !== true
  );
}

/**
 * The voter to which a leader with a full disk hands over. Undefined if its disk has space, a transfer is in progress, or nobody can take
 * over. The choice is random, so that the groups spread over the other brokers, and a failed transfer does not repeat forever.
 */
export function successorWithSpace(context: RaftContext, states: PeerStates, random: Random): BrokerId | undefined {
  if (!context.conditions.isFull || context.leadership?.transfer !== null) return undefined;
  const { voters } = inForce(context.configurations).configuration;
  const able = voters.filter((voter) => states?.get(voter)?.isHeard === true && keepsUp(context, states, voter));
  return able.length === 0 ? undefined : able[random.integer(0, able.length - 1)];
}
