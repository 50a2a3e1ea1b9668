// Fast copies of the objects that change in nearly every step. They list each key, because V8 creates such an object in a
// fraction of the time of a spread followed by other keys, and all copies share one hidden class.
import type { Leadership, RaftContext } from './context.ts';
import type { Progress } from './progress.ts';

type Mutable<T> = { -readonly [Key in keyof T]: T[Key] };

/** Same keys as in `initialContext`. */
export function copyOf(context: RaftContext): Mutable<RaftContext> {
  return {
    self: context.self,
    configurations: context.configurations,
    peers: context.peers,
    options: context.options,
    conditions: context.conditions,
    term: context.term,
    votedFor: context.votedFor,
    leader: context.leader,
    log: context.log,
    intact: context.intact,
    durable: context.durable,
    commit: context.commit,
    applied: context.applied,
    heardAt: context.heardAt,
    timer: context.timer,
    refused: context.refused,
    campaign: context.campaign,
    leadership: context.leadership,
  };
}

export function withCommit(context: RaftContext, commit: RaftContext['commit']): RaftContext {
  const copy = copyOf(context);
  copy.commit = commit;
  return copy;
}

export function withLog(context: RaftContext, log: RaftContext['log']): RaftContext {
  const copy = copyOf(context);
  copy.log = log;
  return copy;
}

/** Same keys as in `beginTerm`. */
export function leadershipCopy(leadership: Leadership): Mutable<Leadership> {
  return {
    progress: leadership.progress,
    termStart: leadership.termStart,
    round: leadership.round,
    reads: leadership.reads,
    transfer: leadership.transfer,
    uncommitted: leadership.uncommitted,
    uncommittedBytes: leadership.uncommittedBytes,
  };
}

export function withProgress(leadership: Leadership, progress: Leadership['progress']): Leadership {
  const copy = leadershipCopy(leadership);
  copy.progress = progress;
  return copy;
}

/** Copies in a loop: fastest for a few peers whose names differ from group to group. */
export function tableCopy(table: Leadership['progress']): Record<string, Progress> {
  const copy: Record<string, Progress> = {};
  for (const peer in table) copy[peer] = table[peer] as Progress;
  return copy;
}

export function withPeer(table: Leadership['progress'], peer: string, progress: Progress): Leadership['progress'] {
  const copy = tableCopy(table);
  copy[peer] = progress;
  return copy;
}
