// A quorum is a majority of the voters; during a change of members, a majority of each half: the old voters and the new ones. Any two
// majorities of the same voters have a member in common, and the safety of Raft depends on that (§4.3 and §3.6.3 of Ongaro's dissertation).
import type { BrokerId, LogIndex } from '../../core/base/ids.ts';
import type { Configuration } from './membership.ts';

/** The size of a majority of `members`. */
export function majorityOf(members: number): number {
  return Math.floor(members / 2) + 1;
}

/** The highest value that a majority has reached, given one value per voter; 0 if there are no voters. */
export function reachedByMajority(values: readonly LogIndex[]): LogIndex {
  const needed = majorityOf(values.length);
  let reached = values.length === 0 ? 0 : Number.NEGATIVE_INFINITY;
  // Called for every reply, with few values: counting is faster than sorting.
  for (const value of values) {
    if (value <= reached) continue;
    let count = 0;
    for (const other of values) if (other >= value) count++;
    if (count >= needed) reached = value;
  }
  return reached;
}

/** The highest value that a majority of each half has reached. */
export function reachedByQuorum({ voters, outgoing }: Configuration, valueOf: (voter: BrokerId) => number): number {
  const reached = reachedByMajority(voters.map(valueOf));
  return outgoing.length === 0 ? reached : Math.min(reached, reachedByMajority(outgoing.map(valueOf)));
}

export type Tally = 'won' | 'lost' | 'open';

/** Won: a majority said yes. Lost: a majority can no longer say yes. Only voters count. */
function tally(voters: readonly BrokerId[], votes: Readonly<Record<string, boolean>>): Tally {
  let granted = 0;
  let refused = 0;
  for (const voter of voters) {
    const vote = votes[voter];
    if (vote === true) granted++;
    else if (vote === false) refused++;
  }
  const needed = majorityOf(voters.length);
  if (granted >= needed) return 'won';
  return refused > voters.length - needed ? 'lost' : 'open';
}

/** An election is won if both halves say yes, and lost as soon as one of them cannot. */
export function tallyOf({ voters, outgoing }: Configuration, votes: Readonly<Record<string, boolean>>): Tally {
  const incoming = tally(voters, votes);
  if (outgoing.length === 0) return incoming;
  const leaving = tally(outgoing, votes);
  if (incoming === 'lost' || leaving === 'lost') return 'lost';
  return incoming === 'won' && leaving === 'won' ? 'won' : 'open';
}
