// A leader that is frozen or cut off learns late of its successor. So its own record is not enough to draw it as a leader.
import { isLeading } from '../../parts/elections.ts';
import { REPLACED, type Track, type Transition, withoutProcess } from './track.ts';

/** Returns a function that lists the transitions to a leading state in a member's Raft group, oldest first. */
export function victoriesIn(members: readonly Pick<Track, 'id' | 'transitions'>[]): (id: string) => Transition[] {
  const groups = new Map<string, Transition[]>();
  const of = (id: string): Transition[] => groups.get(withoutProcess(id)) ?? [];
  for (const { id, transitions } of members) {
    const all = [...of(id), ...transitions.filter(({ to }) => isLeading(to))].sort((a, b) => a.at - b.at);
    groups.set(withoutProcess(id), all);
  }
  return of;
}

/** Puts the state REPLACED wherever a member leads although a later term has a leader. */
export function withReplacements(transitions: readonly Transition[], victories: readonly Transition[]): Transition[] {
  // The election may be older than the record. Without terms, the times decide.
  const start: Transition = { at: -Infinity, event: '', from: '', to: transitions[0]?.from ?? '' };
  let term = 0;
  const all = [start, ...transitions].flatMap((change, index) => {
    term = change.term || term;
    if (!isLeading(change.to)) return [change];
    const next = victories.find((one) => (term && one.term ? one.term > term : one.at > change.at));
    if (next === undefined || next.at >= (transitions[index]?.at ?? Infinity)) return [change];
    if (next.at <= change.at) return [{ ...change, to: REPLACED }];
    return [change, { at: next.at, event: 'a later term has a leader', from: change.to, to: REPLACED }];
  });
  return all.slice(1);
}
