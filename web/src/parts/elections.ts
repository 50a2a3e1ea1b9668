// Elections in the recorded transitions of Raft members.
import type { Gap } from '../store/gaps.ts';
import type { Json } from './api.ts';

export type Transition = Pick<Json<'Transition'>, 'at' | 'from' | 'to'> & Partial<Json<'Transition'>>;
/** A time without a leader. `handover`: the leader has asked another member to take its place. `unknown`: most members did not answer. */
export type Leaderless = readonly [from: number, to: number, kind?: 'handover' | 'unknown' | undefined];

export const isLeading = (state: string): boolean => state.startsWith('leader');
export const isElection = ({ from, to }: Transition): boolean => isLeading(to) && !isLeading(from);

/** Failed elections with no more time than this between them count as one time without a leader. */
const BETWEEN_ELECTIONS_MS = 3_000;

/** Members that have started or thawed stand for election within this time. */
const WAKING_MS = 10_000;

type Members = readonly (readonly Transition[])[];
/** For each member, the times in which it did not answer. */
type Silences = readonly (readonly Gap[])[];

const isCandidate = (state: string) => /candidate/i.test(state);

/** The times in which a member was in a state. If it is in that state now, the last one ends at `now`. */
function timesIn(transitions: readonly Transition[], isIn: (state: string) => boolean, now: number): Gap[] {
  const times: Gap[] = [];
  let since = transitions[0] !== undefined && isIn(transitions[0].from) ? Number.NEGATIVE_INFINITY : null;
  for (const { at, to } of transitions) {
    if (isIn(to)) since ??= at;
    else if (since !== null) {
      times.push([since, at]);
      since = null;
    }
  }
  return since === null ? times : [...times, [since, now]];
}

/** The times in which a member stood for election and none led. In milliseconds, in order. The birth of a group is left out. */
function electionTimes(members: Members, now: number): Leaderless[] {
  const led = members
    .flatMap((transitions) => timesIn(transitions, isLeading, Number.POSITIVE_INFINITY))
    .sort(([a], [b]) => a - b)
    // A frozen leader learns late that it was replaced, so its time ends when the next leader's begins.
    .map(([start, end], at, all): Gap => [start, Math.min(end, all[at + 1]?.[0] ?? end)]);
  const elections = members.flatMap((transitions) => timesIn(transitions, isCandidate, now)).sort(([a], [b]) => a - b);
  const merged: [number, number][] = [];
  for (const [from, to] of elections) {
    // Ignore a member that was cut off and stood for election while another one kept leading.
    if (!Number.isFinite(from) || led.some(([start, end]) => start < from && to + BETWEEN_ELECTIONS_MS < end)) continue;
    const last = merged.at(-1);
    const isOne = last !== undefined && from - last[1] < BETWEEN_ELECTIONS_MS;
    if (isOne && !led.some(([start]) => start >= last[1] && start < from)) last[1] = Math.max(last[1], to);
    else merged.push([from, to]);
  }
  return merged.flatMap(([from, to]): Leaderless[] => {
    const stands = members.flat().filter((one) => isCandidate(one.to) && one.at >= from && one.at <= to);
    if (stands.some((one) => one.to === 'candidate' && one.term === 1)) return [];
    return [stands.every(({ event }) => event === 'timeoutNow') ? [from, to, 'handover'] : [from, to]];
  });
}

/** The times in which no more than half of the members answered, unless one that answered kept leading. They are split at `cuts`. */
function silentTimes(members: Members, silences: Silences, cuts: readonly number[]): Gap[] {
  const isSilent = (member: number, at: number) => silences[member]?.some(([from, to]) => from <= at && at < to);
  const edges = [...new Set([...silences.flat(2), ...cuts])].sort((a, b) => a - b);
  return edges.flatMap((from, index): Gap[] => {
    const to = edges[index + 1];
    const answering = members.filter((_, member) => !isSilent(member, from));
    if (to === undefined || 2 * answering.length > members.length) return [];
    const led = answering.flatMap((transitions) => timesIn(transitions, isLeading, Number.POSITIVE_INFINITY));
    return led.some(([start, end]) => start <= from && to <= end) ? [] : [[from, to]];
  });
}

/**
 * The times without a working leader. Members that are dead or frozen stand for no election, so the time of an election begins with the
 * silence that led to it: that of the leader, or of most members.
 */
export function leaderless(members: Members, now: number, silences: Silences = []): Leaderless[] {
  const ofLeaders = members.flatMap((transitions, member) => {
    const led = timesIn(transitions, isLeading, Number.POSITIVE_INFINITY);
    return (silences[member] ?? []).filter(([from]) => led.some(([start, end]) => start <= from && from < end));
  });
  const elections = electionTimes(members, now).map((election): Leaderless => {
    const [from, to] = election;
    const silence = ofLeaders.find(([start, end]) => start < from && from <= end);
    return silence === undefined ? election : [silence[0], to];
  });
  const ends = elections.map(([, to]) => to);
  const unknown = silentTimes(members, silences, ends).map(([from, to]): Leaderless => [from, to, 'unknown']);
  const merged: Leaderless[] = [];
  for (const time of [...elections, ...unknown].sort(([a], [b]) => a - b)) {
    const last = merged.at(-1);
    const slackMs = last?.[2] === 'unknown' && time[2] === undefined ? WAKING_MS : 0;
    // An election may have been won by a member that does not answer.
    const isAfterElection = last !== undefined && last[2] !== 'unknown' && time[2] === 'unknown' && time[0] >= last[1];
    if (last === undefined || isAfterElection || time[0] > last[1] + slackMs) merged.push(time);
    else {
      const both = [last[0], Math.max(last[1], time[1])] as const;
      merged[merged.length - 1] = last[2] === 'unknown' && time[2] === 'unknown' ? [...both, 'unknown'] : both;
    }
  }
  return merged;
}
