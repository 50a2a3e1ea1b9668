// All events that a group member can receive, in every variant that its chart can tell apart: messages of an older, the same and
// a newer term, about more and fewer entries than it holds, and events of its own process.
import type { RaftContext } from '../../src/machines/raft/context.ts';
import { lastTerm, termAt } from '../../src/machines/raft/log-view.ts';
import type { RaftMessage } from '../../src/machines/raft/messages.ts';
import { DEFAULTS, id, type UntimedEvent } from './raft-charts.ts';

const A = id('a');
const B = id('b');
const C = id('c');
const STRANGER = id('z');

/** Builds a message from b for the previous, the current and the next term. */
function inEachTerm<Message>(term: number, make: (header: { from: typeof B; to: typeof A; term: number }) => Message) {
  return [-1, 0, 1].map((offset) => make({ from: B, to: A, term: term + offset }));
}

function elections({ term, log }: RaftContext): RaftMessage[] {
  const last = { lastIndex: log.lastIndex, lastTerm: lastTerm(log) };
  const older = { lastIndex: log.lastIndex - 1, lastTerm: lastTerm(log) };
  const longer = { lastIndex: log.lastIndex + 1, lastTerm: lastTerm(log) };
  const next = { from: B, to: A, term: term + 1 };
  return [
    ...inEachTerm(term, (header) => ({ type: 'preVote', ...header, ...last }) as const),
    { type: 'preVote', ...next, ...older },
    { type: 'preVote', ...next, ...longer },
    { type: 'preVote', ...next, from: C, ...last },
    ...inEachTerm(term, (header) => ({ type: 'preVoteReply', ...header, granted: true }) as const),
    ...inEachTerm(term, (header) => ({ type: 'preVoteReply', ...header, granted: false }) as const),
    ...inEachTerm(term, (header) => ({ type: 'vote', ...header, ...last }) as const),
    { type: 'vote', ...next, ...older },
    { type: 'vote', ...next, from: C, ...last },
    { type: 'vote', ...next, ...last, transfer: true },
    { type: 'vote', ...next, from: C, ...last, transfer: true },
    { type: 'vote', ...next, term, from: C, ...last },
    { type: 'vote', ...next, term, ...last, transfer: true },
    ...inEachTerm(term, (header) => ({ type: 'voteReply', ...header, granted: true }) as const),
    ...inEachTerm(term, (header) => ({ type: 'voteReply', ...header, granted: false }) as const),
    ...inEachTerm(term, (header) => ({ type: 'timeoutNow', ...header }) as const),
  ];
}

function entries({ term, log, commit }: RaftContext): UntimedEvent[] {
  const { lastIndex } = log;
  const own = { from: B, to: A, term };
  const follows = { prevIndex: lastIndex, prevTerm: lastTerm(log), lastIndex: lastIndex + 1, commit, bytes: 9 };
  const runs = [{ first: lastIndex + 1, term }];
  const configuration = { voters: [A, B], outgoing: [A, B, C], learners: [], joining: [] };
  return [
    ...inEachTerm(term, (header) => ({ type: 'append', ...header, ...follows, runs }) as const),
    {
      type: 'append',
      ...own,
      ...follows,
      runs,
      configurations: [{ index: lastIndex + 1, configuration }],
    } as UntimedEvent,
    {
      type: 'append',
      ...own,
      ...follows,
      prevIndex: lastIndex + 3,
      lastIndex: lastIndex + 4,
      runs: [{ first: lastIndex + 4, term }],
    },
    ...[-1, 0, 1].map(
      (offset) =>
        ({
          type: 'installSnapshot',
          ...own,
          term: term + offset,
          index: lastIndex + 9,
          indexTerm: term,
          snapshotIndex: 99,
        }) as const,
    ),
    { type: 'installSnapshot', ...own, index: lastIndex + 9, indexTerm: term },
    ...inEachTerm(term, (header) => ({ type: 'heartbeat', ...header, commit, round: 1 }) as const),
    { type: 'heartbeat', ...own, commit: lastIndex, round: 0 },
  ];
}

function answers({ term, log, durable, leadership, options }: RaftContext): RaftMessage[] {
  const { lastIndex } = log;
  const own = { from: B, to: A, term };
  const accepted = { rejected: false, index: lastIndex, hintIndex: 0, hintTerm: 0 };
  const round = leadership?.round ?? 1;
  const index = leadership?.progress[B]?.repair?.index ?? log.lastIndex;
  return [
    ...inEachTerm(term, (header) => ({ type: 'appendReply', ...header, ...accepted }) as const),
    { type: 'appendReply', ...own, ...accepted, uncertain: 9 },
    { type: 'appendReply', ...own, ...accepted, rejected: true, index: (leadership?.progress[B]?.next ?? 1) - 1 },
    ...inEachTerm(term, (header) => ({ type: 'heartbeatReply', ...header, round }) as const),
    { type: 'heartbeatReply', ...own, round, commit: lastIndex },
    ...inEachTerm(term, (header) => ({ type: 'readIndex', ...header, read: 5 }) as const),
    ...inEachTerm(term, (header) => ({ type: 'readIndexReply', ...header, read: 6, index: lastIndex }) as const),
    { type: 'readIndexReply', ...own, read: 6, index: null },
    ...inEachTerm(term, (header) => ({ type: 'vouch', ...header, runId: options.runId, index }) as const),
    { type: 'vouch', ...own, runId: options.runId, index: durable },
    { type: 'vouch', ...own, runId: options.runId + 1, index: durable },
    ...inEachTerm(term, (header) => ({ type: 'vouchReply', ...header, runId: 9 }) as const),
  ];
}

function localEvents(context: RaftContext): UntimedEvent[] {
  const { term, log, commit, applied, configurations, options, heardAt } = context;
  const target = { voters: [A, B], learners: [], joining: [] };
  return [
    { type: 'log.synced', index: log.lastIndex, term: lastTerm(log) },
    { type: 'applied', index: applied },
    ...(commit > applied ? [{ type: 'applied', index: commit } as const] : []),
    { type: 'compact', through: applied },
    { type: 'propose', ticket: 1, count: 2, bytes: 10 },
    { type: 'propose', ticket: 1, count: 2, bytes: options.uncommittedBytesMax },
    { type: 'changeMembership', ticket: 2, seen: configurations.at(-1)?.index ?? 0, target },
    { type: 'transfer', to: B },
    { type: 'transfer', to: C },
    { type: 'transfer', to: A },
    { type: 'transfer', to: STRANGER },
    { type: 'membership.left' },
    { type: 'trusted' },
    { type: 'distrusted' },
    { type: 'measured', conditions: { roundTripMs: 600, writeMs: 100, isFull: true } },
    { type: 'beat' },
    { type: 'beat', pausedMs: 1, diskPendingMs: DEFAULTS.diskTimeoutMs + 1 } as UntimedEvent,
    { type: 'peer.closed', peer: B },
    { type: 'peer.closed', peer: C },
    { type: 'peer.opened', peer: B },
    { type: 'link.silent', lastHeardAt: heardAt + 400 },
    { type: 'link.silent', lastHeardAt: Number.NEGATIVE_INFINITY },
    { type: 'read', read: 4 },
    { type: 'append.sent', peer: B, term, lastIndex: log.lastIndex, bytes: 5_000 },
    { type: 'snapshot.sent', peer: B, term, index: termAt(log, commit) === undefined ? null : commit },
    { type: 'snapshot.sent', peer: B, term, index: null },
  ];
}

/** The events for a member in this situation. */
export function allEvents(context: RaftContext): UntimedEvent[] {
  return [...elections(context), ...entries(context), ...answers(context), ...localEvents(context)];
}
