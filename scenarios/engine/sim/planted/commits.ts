// Planted bugs in committing and truncating.
import type { BrokerId, LogIndex } from '../../../../src/core/base/ids.ts';
import type { Decision, RaftContext } from '../../../../src/machines/raft/context.ts';
import { apply, type RaftEffect } from '../../../../src/machines/raft/effects.ts';
import * as following from '../../../../src/machines/raft/following.ts';
import * as leading from '../../../../src/machines/raft/leading.ts';
import { cutAfter, termAt } from '../../../../src/machines/raft/log-view.ts';
import {
  type Configuration,
  inForce,
  isJoint,
  membersOf,
  peersIn,
  withEntries,
} from '../../../../src/machines/raft/membership.ts';
import type { Append } from '../../../../src/machines/raft/messages.ts';
import { majorityOf, reachedByMajority } from '../../../../src/machines/raft/quorum.ts';
import { dropRemovedMembers } from '../../../../src/machines/raft/reconfiguring.ts';
import type { RaftEnvelope } from '../../../../src/streams/envelope.ts';
import { chartWith } from './chart.ts';
import type { Planted } from './planted.ts';

/** Commits entries of any term by counting replicas, which a leader must not do (Ongaro's dissertation, figure 3.7). */
export function countedReplicas(members: number): NonNullable<Planted['outgoing']> {
  /** The index that each follower has acknowledged, by group, leader and term. */
  const matchesByLeader = new Map<string, Map<string, number>>();
  return (envelope) => {
    const { message, group } = envelope;
    if (message.type === 'appendReply' && !message.rejected) {
      const key = `${group}/${message.to}/${message.term}`;
      const matches = matchesByLeader.get(key) ?? new Map<string, number>();
      matches.set(message.from, Math.max(matches.get(message.from) ?? 0, message.index));
      matchesByLeader.set(key, matches);
    }
    // Sends entries of older terms separately, so that they are acknowledged before the first entry of this term.
    if (message.type === 'append' && message.runs.length > 1) return withoutLastRun(envelope, message);
    if (message.type !== 'heartbeat') return envelope;
    const matches = matchesByLeader.get(`${group}/${message.from}/${message.term}`) ?? new Map<string, number>();
    // Followers that are a majority without the leader, whose own disk does not count here.
    const counted = [...matches.values()].sort((a, b) => b - a)[Math.floor(members / 2)] ?? 0;
    const commit = Math.max(message.commit, Math.min(counted, matches.get(message.to) ?? 0));
    return { ...envelope, message: { ...message, commit, commitTerm: undefined } };
  };
}

function withoutLastRun(envelope: RaftEnvelope, message: Append): RaftEnvelope {
  const lastIndex = (message.runs.at(-1)?.first ?? 1) - 1;
  return {
    ...envelope,
    message: { ...message, lastIndex, runs: message.runs.slice(0, -1) },
    entries: envelope.entries.slice(0, lastIndex - message.prevIndex),
  };
}

/** The last index that is known to be durable on a member; 0 while the leader repairs that member (src/machines/raft/repair.ts). */
function reachOf({ self, durable, leadership }: RaftContext, member: BrokerId): LogIndex {
  const progress = leadership?.progress[member];
  return member === self ? durable : progress?.repair === null ? progress.match : 0;
}

/** In addition to correct commits, commits entries of the current term up to `reached`. */
function committing(reached: (context: RaftContext, configuration: Configuration) => LogIndex): Planted {
  const more =
    (decide: Decision): Decision =>
    (context, event) => {
      const { changes, effects = [], ...outcome } = decide(context, event);
      const after = { ...context, ...changes };
      const commit = reached(after, inForce(after.configurations).configuration);
      if (after.leadership === null || commit <= after.commit || termAt(after.log, commit) !== after.term)
        return { ...outcome, effects, ...(changes && { changes }) };
      const extraEffects: RaftEffect[] = [apply(commit)];
      const { context: updated, leadership } = dropRemovedMembers({ ...after, commit }, after.leadership, extraEffects);
      return {
        ...outcome,
        changes: { ...changes, commit, peers: updated.peers, leadership },
        effects: [...effects, ...extraEffects],
      };
    };
  return chartWith({ takeAppendReply: more(leading.takeAppendReply), countOwnSync: more(leading.countOwnSync) });
}

/** During a membership change, a majority of the new voters is enough. */
export const withoutOldHalf = () =>
  committing((context, { voters }) => reachedByMajority(voters.map((voter) => reachOf(context, voter))));

/** Learners count towards the majority. */
export const withLearners = () =>
  committing((context, configuration) => {
    if (isJoint(configuration)) return 0;
    const reached = membersOf(configuration).map((member) => reachOf(context, member));
    return reached.sort((a, b) => b - a)[majorityOf(configuration.voters.length) - 1] ?? 0;
  });

/** Truncates entries after the last one of a message, although nothing conflicts. */
export const cutsBehindMessage = () =>
  chartWith({
    takeEntries: (context, event) => {
      const outcome = following.takeEntries(context, event);
      if (event.type !== 'append' || outcome.changes?.log !== undefined) return outcome;
      const after = Math.max(event.lastIndex, context.commit, outcome.changes?.commit ?? 0);
      if (after >= context.log.lastIndex) return outcome;
      const configurations = withEntries(context.configurations, [], after);
      return {
        changes: {
          ...outcome.changes,
          log: cutAfter(context.log, after),
          durable: Math.min(context.durable, after),
          configurations,
          peers: peersIn(configurations, context.self, context.commit),
        },
        effects: [{ type: 'truncate', params: { after } }, ...(outcome.effects ?? [])],
      };
    },
  });
