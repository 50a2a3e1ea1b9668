// Tells an election of the control group from its recorded messages: who asked, who voted for whom, and who refused.
import { groupBy } from '../../../../src/core/base/collections.ts';
import { isElection, isLeading } from '../../parts/elections.ts';
import { inOrder } from '../../parts/format.ts';
import { isVote, type Message } from './source.ts';
import { isControl, processOf, stateAt, type Track, UNKNOWN } from './track.ts';

export interface Election {
  readonly winner: string;
  /** Undefined if an early release has recorded neither it nor the votes. */
  readonly term: number | undefined;
  /** The time at which the winner began to lead. */
  readonly at: number;
  /** The time of the messages of its term. */
  readonly range: readonly [from: number, to: number];
  /** The requests that led to it, in the order in which they were sent. */
  readonly rounds: readonly Round[];
}

/** The requests of one member for one term, and what became of them. */
export interface Round {
  readonly asker: string;
  readonly term: number;
  readonly isPreVote: boolean;
  readonly from: number;
  readonly to: number;
  readonly answers: ReadonlyMap<string, Answer>;
}

type Answer = 'yes' | 'lost' | 'no' | 'none';

/** The number of earlier terms without a winner that are told, too. */
const FAILED_TERMS_MAX = 2;
/** The pre-votes of others belong to an election if they began at most this long before those of the winner. */
const TOGETHER_MS = 100;
/** A member that was frozen or cut off answers when it is back. This long after the victory, that is no part of the election. */
const LATE_MS = 500;

/** @param requests of one member, type and term. It may have asked for pre-votes again and again, so the last request to each counts. */
function roundOf(requests: readonly Message[], votes: readonly Message[]): Round {
  const last = [...new Map(requests.map((request) => [request.to, request])).values()];
  const [{ from: asker, term, type }] = last as [Message];
  const from = Math.min(...last.map(({ sentAt }) => sentAt));
  const next = votes.find((one) => one.from === asker && one.type === type && one.sentAt > from && one.term > term);
  // A refusal has the term of its sender. A member that has refused a pre-vote may grant it a moment later.
  const isAnswer = (one: Message): boolean =>
    one.type === `${type}Reply`
      ? one.term === term
      : one.type === `${type}Refusal` && one.sentAt >= from && one.sentAt < (next?.sentAt ?? Infinity);
  const replies = last.map(({ to }) => votes.findLast((one) => one.from === to && one.to === asker && isAnswer(one)));
  const answerOf = (reply: Message | undefined): Answer =>
    reply === undefined ? 'none' : reply.type.endsWith('Refusal') ? 'no' : reply.arrivedAt === null ? 'lost' : 'yes';
  return {
    asker,
    term,
    isPreVote: type === 'preVote',
    from,
    to: Math.max(...[...last, ...replies].map((one) => one?.arrivedAt ?? one?.sentAt ?? from)),
    answers: new Map(last.map(({ to }, at) => [to, answerOf(replies[at])])),
  };
}

/** The times at which a member of the control group began to lead, oldest first. A leader that answers again was not elected again. */
export function victoriesOf(tracks: readonly Track[]): Pick<Election, 'winner' | 'term' | 'at'>[] {
  return tracks
    .filter(isControl)
    .flatMap(({ id, transitions }) =>
      transitions
        .filter((one) => isElection(one) && (one.from !== UNKNOWN || one.event === ''))
        .map(({ at, term }) => ({ winner: processOf(id), term: term || undefined, at })),
    )
    .sort((a, b) => a.at - b.at);
}

export function electionsOf(tracks: readonly Track[], messages: readonly Message[]): Election[] {
  const all = messages.filter(isVote);
  const victories = victoriesOf(tracks);
  return victories.map(({ winner, at, term: known }, index) => {
    const after = victories[index - 1]?.at ?? -Infinity;
    const before = Math.min(victories[index + 1]?.at ?? Infinity, at + LATE_MS);
    const votes = all.filter(({ sentAt }) => sentAt > after && sentAt < before);
    const term = known ?? votes.findLast((one) => one.type === 'vote' && one.from === winner && one.sentAt <= at)?.term;
    if (term === undefined) return { winner, term, at, range: [at, at], rounds: [] };

    const earliest = Math.max(term - FAILED_TERMS_MAX, (victories[index - 1]?.term ?? 0) + 1);
    const requests = votes.filter((one) =>
      one.type === 'vote'
        ? one.term >= earliest && one.term <= term
        : one.type === 'preVote' && one.term === term && one.sentAt <= at,
    );
    const asked = [...groupBy(requests, (one) => `${one.from} ${one.type} ${one.term}`).values()].map((own) =>
      roundOf(
        own,
        votes.filter((one) => one.type.startsWith('vote') || one.sentAt <= at),
      ),
    );
    const began = Math.min(at, ...asked.flatMap((one) => (one.asker === winner && one.term === term ? one.from : [])));
    const rounds = asked
      .filter(({ isPreVote, from }) => !isPreVote || from >= began - TOGETHER_MS)
      .sort((a, b) => a.from - b.from);
    const own = rounds.filter((round) => round.term === term);
    // One slow answer must not squeeze the others into a corner.
    const end = Math.min(Math.max(at, ...own.map(({ to }) => to)), at + 2 * (at - began));
    return { winner, term, at, range: [Math.min(began, ...own.map(({ from }) => from)), end], rounds };
  });
}

/** The last requests of each member that seeks votes at `instant` while nobody leads. */
export function openRounds(tracks: readonly Track[], messages: readonly Message[], instant: number): Round[] {
  const members = tracks.filter(isControl);
  if (members.some((track) => isLeading(stateAt(track, instant)))) return [];
  const after = victoriesOf(tracks).findLast(({ at }) => at <= instant)?.at ?? -Infinity;
  const votes = messages.filter((one) => isVote(one) && one.sentAt > after && one.sentAt <= instant);
  const requests = votes.filter(({ type }) => type === 'vote' || type === 'preVote');
  return [...groupBy(requests, ({ from }) => from).values()]
    .map((own) => {
      const { type, term } = own.at(-1) as Message;
      const last = own.filter((one) => one.type === type && one.term === term);
      // An answer to an earlier request for the same term says nothing about this one.
      const from = Math.min(...new Map(last.map(({ to, sentAt }) => [to, sentAt])).values());
      return roundOf(
        last,
        votes.filter(({ sentAt }) => sentAt >= from),
      );
    })
    .sort((a, b) => a.from - b.from);
}

const WORDS: readonly (readonly [Answer, vote: string, preVote: string])[] = [
  ['yes', '% voted for it', '% agreed'],
  ['lost', '% voted for it, but that was not seen to arrive', '% agreed, but that was not seen to arrive'],
  ['no', '% refused', '% refused'],
  ['none', 'no answer was seen from %', 'no answer was seen from %'],
];

export function roundText({ asker, term, isPreVote, answers }: Round): string {
  const parts = WORDS.flatMap(([answer, vote, preVote]) => {
    const names = [...answers.keys()].filter((name) => answers.get(name) === answer).sort(inOrder);
    return names.length === 0
      ? []
      : (isPreVote ? preVote : vote).replace('%', () => new Intl.ListFormat('en-GB').format(names));
  });
  return `${asker} asked for ${isPreVote ? 'pre-votes' : `votes in term ${term}`}: ${parts.join('; ')}.`;
}
