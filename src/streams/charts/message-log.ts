// Records the messages that this broker sends and receives in the control group, and its heartbeats, while the inspector shows them.
// Votes are rare, and people look for them afterwards, so they are always recorded.
import { Subject, type Subscription } from 'rxjs';
import type { BrokerId, Millis, Term } from '../../core/base/ids.ts';
import { limits } from '../../core/base/limits.ts';
import type { RaftMessage } from '../../machines/raft/messages.ts';
import type { Clock, Timer } from '../time/clock.ts';

/** A message, as its sender or its receiver saw it. */
export interface SeenMessage {
  readonly end: 'sent' | 'arrived';
  readonly from: BrokerId;
  readonly to: BrokerId;
  readonly type: string;
  readonly term: Term;
  /** Tells messages of one type and term apart, such as the last index of an append. */
  readonly number: number;
  readonly at: Millis;
}

/** A refused vote has its own type, so that the type alone distinguishes it from a granted one. */
export const seenType = (message: RaftMessage): string =>
  'granted' in message && !message.granted ? message.type.replace('Reply', 'Refusal') : message.type;

export const isVote = ({ type }: { readonly type: string }): boolean =>
  type.startsWith('vote') || type.startsWith('preVote');

export interface MessageLog {
  /** Messages other than votes are reported only while this has a subscriber. */
  readonly seen: Subject<SeenMessage>;
  report(message: SeenMessage): void;
  /** Messages since a moment. All but votes are recorded from the first call until some seconds after the last one. */
  since(moment: Millis): readonly SeenMessage[];
}

export function createMessageLog(clock: Clock): MessageLog {
  const { keptForMs, messagesKeptMax, votesKeptMax } = limits.inspector;
  const seen = new Subject<SeenMessage>();
  const votes: SeenMessage[] = [];
  let kept: SeenMessage[] = [];
  let keeping: Subscription | null = null;
  let end: Timer | null = null;

  function keep(message: SeenMessage): void {
    if (!isVote(message)) kept.push(message);
    if (kept.length > 2 * messagesKeptMax) kept = kept.slice(-messagesKeptMax);
  }

  function stop(): void {
    keeping?.unsubscribe();
    keeping = null;
    kept = [];
  }

  return {
    seen,
    report(message) {
      if (isVote(message)) votes.push(message);
      if (votes.length > votesKeptMax) votes.shift();
      seen.next(message);
    },
    since(moment) {
      keeping ??= seen.subscribe(keep);
      end?.cancel();
      end = clock.after(keptForMs, stop);
      return [...votes, ...kept].filter(({ at }) => at >= moment).sort((a, b) => a.at - b.at);
    },
  };
}
