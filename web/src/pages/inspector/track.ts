// The history of one machine: from the live cluster, a recording or the lab.
import { UNKNOWN } from '../../../../src/core/data/cluster/machine-past.ts';
import type { Json } from '../../parts/api.ts';

export { UNKNOWN };
/** The state of a leader that has not yet heard of its successor. */
export const REPLACED = 'replaced';
export type Transition = Json<'Transition'>;

export interface Track extends Json<'MachineSummary'> {
  /** Oldest first. */
  readonly transitions: readonly Transition[];
}

/** The state at `instant`; '' if the machine was not running. */
export function stateAt({ state, since, transitions }: Track, instant: number): string {
  if (transitions.length === 0 && instant < since && state !== UNKNOWN) return '';
  const next = transitions.findIndex(({ at }) => at > instant);
  if (next > 0) return transitions[next - 1]?.to ?? state;
  return next === 0 ? (transitions[0]?.from ?? state) : state;
}

export const lastTransition = ({ transitions }: Track, instant: number): Transition | null =>
  transitions.findLast(({ at }) => at <= instant) ?? null;

export const isControl = ({ id }: Track): boolean => id.endsWith('/raft/control');

/** Names the term and the leader of the control group. A leader that is cut off may not know of a later one, so the highest term counts. */
export function leadershipAt(tracks: readonly Track[], instant: number): string {
  const members = tracks.filter(isControl);
  const termOf = (track: Track): number =>
    track.transitions.findLast(({ at, term }) => at <= instant && term)?.term ??
    (track.since <= instant ? (track.term ?? 0) : 0);
  const term = Math.max(0, ...members.map(termOf));
  const leader = members.find(
    (track) => toneOf(stateAt(track, instant)) === 'lead' && [0, term].includes(termOf(track)),
  );
  return `${term === 0 ? '' : `term ${term}, `}${leader ? `${processOf(leader.id)} leads` : 'no known leader'}`;
}

/** `xstate.after.electionTimeout.raft.follower` → `after electionTimeout` */
export const eventName = (event: string): string => event.replace(/^xstate\.after\.([^.]+)\..*/, 'after $1');

/** The part of an id before the first slash: `broker-1`. */
export const processOf = (id: string): string => id.split('/', 1)[0] ?? id;
export const withoutProcess = (id: string): string => id.slice(processOf(id).length + 1) || id;

/** The colour of a state. `stand`: a Raft member stands for election. */
export type Tone = 'lead' | 'stand' | 'ok' | 'warn' | 'bad' | 'unknown' | 'plain';
const TONES: readonly (readonly [tone: Tone, states: RegExp])[] = [
  ['unknown', /^(unknown|replaced)$/],
  ['lead', /^leader/],
  ['stand', /^(preCandidate|candidate)/],
  ['ok', /^(online|up$|live|serving|ready|streaming|following|writing)/],
  [
    'warn',
    /^(suspect|stale|unfed|lagging|changedWhileLagging|resuming|connecting|inLine|degraded|backingOff|resting|starting|opening|joining|storageUncertain)/,
  ],
  ['bad', /^(offline|down|failed|crash|frozen|failingOver|backoff)/],
];
export const toneOf = (state: string): Tone => TONES.find(([, states]) => states.test(state))?.[0] ?? 'plain';
