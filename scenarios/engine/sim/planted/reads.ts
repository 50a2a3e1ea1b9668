// Planted bugs in responses to clients.
import type { Decision, Leadership, RaftContext } from '../../../../src/machines/raft/context.ts';
import type { RaftEffect } from '../../../../src/machines/raft/effects.ts';
import * as leading from '../../../../src/machines/raft/leading.ts';
import type { PlacedConfiguration } from '../../../../src/machines/raft/membership.ts';
import { answerReads } from '../../../../src/machines/raft/reads.ts';
import { groupWith } from './around.ts';
import { chartWith } from './chart.ts';
import type { Planted } from './planted.ts';
import { notDone } from '../../../../src/core/data/cluster/outcome.ts';

export const withoutQuorum: Planted = {
  group: (group, clock) =>
    groupWith(group, {
      read: (done) => (group.status.role === 'leader' ? clock.defer(() => done(null)) : group.read(done)),
    }),
};

/** Answers reads before the first entry of the term is committed, when the leader may not know the latest commits yet. */
export function beforeNoop(): Planted {
  const early =
    (decide: Decision): Decision =>
    (context, event) => {
      const { leadership } = context;
      if (leadership === null) return decide(context, event);
      const { changes, ...outcome } = decide({ ...context, leadership: { ...leadership, termStart: 0 } }, event);
      const kept: Leadership | null = changes?.leadership ?? null;
      if (changes === undefined || kept === null) return { ...outcome, ...(changes && { changes }) };
      return { ...outcome, changes: { ...changes, leadership: { ...kept, termStart: leadership.termStart } } };
    };
  return chartWith({
    askRound: early(leading.askRound),
    takeHeartbeatReply: early(leading.takeHeartbeatReply),
    takeAppendReply: early(leading.takeAppendReply),
  });
}

/** After each correct decision, also answers the reads that would be allowed if the state were the one that `believed` returns. */
const answering =
  (decide: Decision, believed: (after: RaftContext, before: RaftContext) => RaftContext): Decision =>
  (context, event) => {
    const { changes, effects = [], ...outcome } = decide(context, event);
    const after = believed({ ...context, ...changes }, context);
    if (after.leadership === null) return { ...outcome, effects, ...(changes && { changes }) };
    const answers: RaftEffect[] = [];
    const reads = answerReads(after, after.leadership, answers);
    const leadership = { ...after.leadership, reads };
    return { ...outcome, changes: { ...changes, leadership }, effects: [...effects, ...answers] };
  };

/** During a membership change, a majority of the new voters is enough. */
export function withoutOldHalf(): Planted {
  const alone = ({ configuration, ...placed }: PlacedConfiguration): PlacedConfiguration => ({
    ...placed,
    configuration: { ...configuration, outgoing: [] },
  });
  const byNewHalf = (decide: Decision) =>
    answering(decide, (after) => ({ ...after, configurations: after.configurations.map(alone) }));
  return chartWith({
    askRound: byNewHalf(leading.askRound),
    takeHeartbeatReply: byNewHalf(leading.takeHeartbeatReply),
  });
}

/** A read waits for the last round of heartbeats that began before it instead of the next one. */
export function byEarlierRound(): Planted {
  const askRound = answering(leading.askRound, (after, { leadership }) => {
    const round = leadership?.round ?? 0;
    if (after.leadership === null || round === 0) return after;
    const reads = after.leadership.reads.map((read) => ({ ...read, round: Math.min(read.round, round) }));
    return { ...after, leadership: { ...after.leadership, reads } };
  });
  return chartWith({ askRound });
}

export const timeoutIsFailure: Planted = {
  group: (group) =>
    groupWith(group, {
      propose: (payload, timeoutMs, done) =>
        group.propose(payload, timeoutMs, (outcome) =>
          done(outcome.outcome === 'unknown' ? notDone('UNAVAILABLE', outcome.message) : outcome),
        ),
    }),
};

export const twice: Planted = {
  group: (group) =>
    groupWith(group, {
      propose(payload, timeoutMs, done) {
        group.propose(payload, timeoutMs, done);
        if (payload.length % 7 === 0) group.propose(payload, timeoutMs, () => {});
      },
    }),
};
