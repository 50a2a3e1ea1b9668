// Describes what happens to the control group, in the lab and on the map: a list of events, and a sentence about the present.
import type { Past } from '../../../src/core/data/cluster/machine-past.ts';
import { REDIS } from '../../../src/core/data/cluster/map-faults.ts';
import { isElection, isLeading, type Transition } from '../parts/elections.ts';
import { shortDuration } from '../parts/format.ts';

export const endings = {
  crash: 'start',
  pause: 'resume',
  cut: 'join',
  slow: 'mend',
  memory: 'free',
  flood: 'ebb',
  stop: 'run',
} as const;
export type Fault = keyof typeof endings;
export type ActKind = Fault | (typeof endings)[Fault] | 'empty';
export type Role = 'follower' | 'preCandidate' | 'candidate' | 'leader' | 'learner';

export interface Member {
  readonly id: string;
  readonly role: Role;
  readonly term: number;
  readonly faults: readonly Fault[];
  /** True if the broker runs and answers. It may still be cut off, or have a slow disk. */
  readonly isWell: boolean;
}

export interface Act {
  readonly at: number;
  readonly kind: ActKind;
  readonly id: string;
}

/** An act that the user asks for. */
export type Wish = Omit<Act, 'at'>;

/** A transition of a broker's member of the control group. */
export interface Change extends Transition {
  readonly id: string;
  readonly term?: number;
}

export interface StoryEvent {
  readonly at: number;
  readonly id: string;
  readonly text: string;
  readonly isAct: boolean;
  /** True if the broker stops answering. */
  readonly isSilence?: boolean;
  /** The user's last act, if that was shortly before. */
  readonly after?: Act | undefined;
  /** Set if the broker began or ceased to lead. */
  readonly outcome?: 'elected' | 'deposed' | undefined;
}

export function roleOf(state: string): Role {
  if (isLeading(state)) return 'leader';
  return state === 'preCandidate' || state === 'candidate' || state === 'learner' ? state : 'follower';
}

/** A leader that was replaced may not know it yet, so the highest term counts. */
export const leaderOf = (members: readonly Member[]): Member | undefined =>
  members
    .filter(({ role, isWell, faults }) => role === 'leader' && isWell && !faults.includes('cut'))
    .sort((a, b) => b.term - a.term)[0];

/** @param changes oldest first. */
export function hitLeader(act: Act, changes: readonly Change[]): boolean {
  const last = changes.findLast((change) => change.at <= act.at && (change.id === act.id || isElection(change)));
  return last?.id === act.id && isLeading(last.to);
}

const ACTS: Readonly<Record<ActKind, (id: string) => string>> = {
  crash: (id) => `You crash ${id}`,
  start: (id) => `You start ${id} again`,
  pause: (id) => `You freeze ${id}`,
  resume: (id) => `You thaw ${id}`,
  cut: (id) => `You cut off ${id}`,
  join: (id) => `You connect ${id} again`,
  slow: (id) => `You slow down the disk of ${id}`,
  mend: (id) => `The disk of ${id} is fast again`,
  memory: (id) => `You take the memory of ${id}`,
  free: (id) => `You give ${id} its memory back`,
  flood: () => 'You flood the brokers with rows',
  ebb: () => 'The flood is over',
  stop: () => 'You stop Redis',
  run: () => 'You start Redis again',
  empty: () => 'You empty Redis. The brokers write its rows again, from their logs',
};

const EVENTS_MAX = 40;
const SHORTLY_MS = 30_000;
/** A broker may still answer for this time after the act that stops it. */
const STOPPING_MS = 1_000;

/** Tells when a broker stopped answering and came back, unless an act explains it, or the broker had not started yet. */
export function silencesOf(id: string, past: Pick<Past, 'gaps' | 'transitions'>, acts: readonly Act[]): StoryEvent[] {
  const blows = acts.filter((act) => act.id === id && act.kind in endings);
  return past.gaps.flatMap(({ from, to }) => {
    const isExplained = blows.some(
      ({ at }) => at > from - STOPPING_MS && at < Math.min(to ?? Infinity, from + SHORTLY_MS),
    );
    if (isExplained || past.transitions.every(({ at }) => at > from)) return [];
    const stop = { at: from, id, text: `${id} stops answering.`, isAct: false, isSilence: true };
    return to === null ? [stop] : [stop, { at: to, id, text: `${id} answers again.`, isAct: false }];
  });
}

/** Returns the latest events, newest first, so each text must stand by itself. `acts` and `changes` are oldest first. */
export function eventsOf(
  acts: readonly Act[],
  changes: readonly Change[],
  silences: readonly StoryEvent[] = [],
): StoryEvent[] {
  const isBlow = (act: Act) => act.kind in endings && hitLeader(act, changes);
  const onBrokers = acts.filter(({ id }) => id !== REDIS);
  const events: StoryEvent[] = [];
  let ledAt = 0;
  for (const change of changes) {
    const { at, id, from } = change;
    const after = onBrokers.findLast((act) => act.at <= at && at - act.at < SHORTLY_MS);
    let text = textOf(change, after);
    if (text === null || (text === events.at(-1)?.text && after === events.at(-1)?.after)) continue;
    const outcome = isElection(change) ? 'elected' : isLeading(from) ? 'deposed' : undefined;
    if (outcome === 'elected') {
      if (after !== undefined && after.at > ledAt && isBlow(after))
        text += ` That took ${shortDuration(at - after.at)}.`;
      ledAt = at;
    }
    events.push({ at, id, text, isAct: false, after, outcome });
  }
  const done = acts.map((act) => ({
    ...act,
    text: `${ACTS[act.kind](act.id)}${isBlow(act) ? ', the leader' : ''}.`,
    isAct: true,
  }));
  return [...done, ...silences, ...events]
    .sort((a, b) => a.at - b.at)
    .slice(-EVENTS_MAX)
    .reverse();
}

function textOf(change: Change, after: Act | undefined): string | null {
  const { id, from, to, term } = change;
  if (to === 'preCandidate' && from === 'follower')
    return `${id} runs out of patience, and asks who still hears a leader.`;
  if (to === 'candidate')
    return `${from === 'preCandidate' ? 'A majority hears no leader, so ' : ''}${id} stands for election${term ? `: term ${term}` : ''}.`;
  if (isElection(change)) return `${id} has the votes of a majority: it leads.`;
  if (!isLeading(from) || to !== 'follower') return null;
  return after?.kind === 'resume' && after.id === id
    ? `${id} wakes up, and believes that it still leads. Nobody follows it, so it steps down.`
    : `${id} no longer leads: it hears of a newer term, or nothing from the others.`;
}

export function narrate(members: readonly Member[]): string {
  const voters = members.filter(({ role }) => role !== 'learner');
  const reachable = voters.filter(({ isWell, faults }) => isWell && !faults.includes('cut'));
  const share = `${reachable.length} of ${voters.length}${voters.length < members.length ? ' voters' : ''}`;
  const majority = Math.floor(voters.length / 2) + 1;
  const leader = leaderOf(members);
  const candidate = reachable.find(({ role }) => role === 'candidate');
  const asking = reachable.find(({ role }) => role === 'preCandidate');

  if (members.every(({ isWell }) => !isWell))
    return 'No broker answers. Hosts keep their rows until brokers take them.';
  // A broker whose HTTP port the dashboard cannot reach may still vote.
  const mayVote = voters.filter(({ faults }) => faults.every((fault) => fault === 'slow' || fault === 'memory'));
  if (reachable.length < majority && mayVote.length >= majority && leader !== undefined)
    return `Only ${share} can be reached from here. ${leader.id} says that it still leads.`;
  if (reachable.length < majority)
    return `Only ${share} can be reached. Without a majority, nothing is decided, and new rows wait.`;
  if (candidate !== undefined)
    return `${candidate.id} stands for election in term ${candidate.term}. ${majority} of ${voters.length} votes are enough, and its own is one.`;
  if (asking !== undefined) return `${asking.id} has lost patience. It asks: does anyone still hear a leader?`;
  if (leader === undefined) {
    const isNew = members.every(({ term }) => term === 0);
    return `${isNew ? 'The brokers have just started, and nobody leads' : 'The leader has gone quiet'}. Whoever runs out of patience first speaks up.`;
  }
  const stale = members.find(({ id, role, isWell }) => isWell && role === 'leader' && id !== leader.id);
  if (stale !== undefined)
    return `${leader.id} leads term ${leader.term}. ${stale.id} still believes that it leads, but nobody follows it.`;
  const short = members.find(({ faults }) => faults.includes('memory'));
  if (short !== undefined && reachable.length === voters.length)
    return `${short.id} is short of memory. It refuses long queries, and still takes rows.`;
  if (members.some(({ id, isWell, faults }) => id !== leader.id && (!isWell || faults.length > 0)))
    return `${leader.id} leads. ${share} is a majority, so the cluster goes on.`;
  if (leader.faults.includes('slow')) return `${leader.id} leads, though its disk is slow.`;
  if (members.length === 1)
    return `${leader.id} is the only broker. If it stops, the hosts keep their rows until it is back.`;
  return `${leader.id} leads. If its heartbeats stop, the others lose patience and elect another.`;
}
