// Reads from a transition of a Raft chart what has happened to which entries. The chart does not know what is in them.
import type { LogIndex } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { RaftContext } from '../../../machines/raft/context.ts';
import type { RaftEffect } from '../../../machines/raft/effects.ts';
import { termAt } from '../../../machines/raft/log-view.ts';
import type { Transition } from '../../../streams/charts/transition.ts';
import type { Step } from './step-log.ts';

export function* raftSteps(transition: Transition): Generator<Omit<Step, 'at'>> {
  const before: RaftContext = transition.before.context;
  const after: RaftContext = transition.after.context;

  /** An entry is named with its term, because a deposed leader may have another one at the same index. */
  function* each(step: string, from: LogIndex, through: LogIndex, peer?: string | null) {
    for (let index = Math.max(from, through - limits.inspector.followedRowsMax) + 1; index <= through; index++)
      yield { step, entry: { index, term: termAt(after.log, index) ?? 0 }, ...(peer && { peer }) };
  }

  for (const { type, params } of transition.effects as readonly RaftEffect[]) {
    if (type !== 'append') continue;
    if (params.source === 'proposal') yield* each('proposed', params.first - 1, params.last);
    if (params.source === 'message') yield* each('appended', params.first - 1, params.last, after.leader);
  }
  yield* each('synced', before.durable, after.durable);
  if (after.leadership === null) return;
  // The first reply to a new leader also covers all that was committed long ago.
  for (const [peer, { match }] of Object.entries(after.leadership.progress))
    yield* each('confirmed', before.leadership?.progress[peer]?.match || before.commit, match, peer);
  yield* each('committed', before.commit, after.commit);
}
