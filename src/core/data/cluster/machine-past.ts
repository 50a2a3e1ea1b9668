// The past of a statechart in another process, as far as its answers show it. The dashboard and the inspector's page both keep it.
//
// Invariant: a gap begins at the last sign of life, not when the silence is noticed. So no state outlasts its process.

/** The state of a statechart in a gap. */
export const UNKNOWN = 'unknown';
/** The number of transitions, and of gaps, that a statechart keeps. */
const KEPT = 300;

interface Change {
  readonly at: number;
  /** Empty if only the state and its start are known. */
  readonly event: string;
  readonly from: string;
  readonly to: string;
  readonly term?: number;
}

/** A running statechart. */
export interface MachineSummary {
  readonly id: string;
  readonly kind: string;
  /** The name of the chart. */
  readonly machine: string;
  /** The active states without substates, as paths: `a.b.c`. If there are several, they are separated by commas. */
  readonly state: string;
  /** The time at which it entered this state, ms since 1970. */
  readonly since: number;
  /** The term of a member of a Raft group. */
  readonly term?: number;
  /** The last times in which the process of such a member stood still. */
  readonly pauses?: readonly { readonly from: number; readonly to: number }[];
}

/** A time without answers. `to` is null while it lasts. */
interface Gap {
  readonly from: number;
  readonly to: number | null;
}

export interface Past {
  readonly last: MachineSummary;
  readonly seenAt: number;
  readonly transitions: readonly Change[];
  readonly gaps: readonly Gap[];
}

/** A process has answered at some moment between these two. */
export interface Asked {
  readonly from: number;
  readonly to: number;
}

const byTime = (a: Change, b: Change): number => a.at - b.at;

export const isSilent = ({ gaps }: Past): boolean => gaps.at(-1)?.to === null;

export function withSilence(past: Past): Past {
  if (isSilent(past) || past.last.state === '') return past;
  const from = Math.max(past.seenAt, past.transitions.at(-1)?.at ?? 0);
  return { ...past, gaps: [...past.gaps, { from, to: null }].slice(-KEPT) };
}

/** @param changes may repeat known ones, or lack some. */
export function withAnswer(
  past: Past | undefined,
  last: MachineSummary,
  changes: readonly Change[],
  asked: Asked,
): Past {
  const keyOf = ({ at, to }: Change): string => `${at} ${to}`;
  const known = new Map(past?.transitions.map((change) => [keyOf(change), change]));
  const hasRestarted = changes.some(
    (change) => change.from === '' && !known.has(keyOf(change)) && change.at > (past?.last.since ?? 0),
  );
  for (const change of changes) {
    // The answer has the right order of the changes within one millisecond.
    known.delete(keyOf(change));
    known.set(keyOf(change), change);
  }
  const present = { at: last.since, event: '', from: UNKNOWN, to: last.state, term: last.term ?? 0 };
  if (!known.has(keyOf(present))) known.set(keyOf(present), present);
  const gaps = (past && hasRestarted ? withSilence(past) : past)?.gaps ?? [];
  // A process forgets its pauses when it restarts.
  const older = past?.last.pauses?.filter(({ from }) => from < (last.pauses?.[0]?.from ?? Infinity)) ?? [];
  return {
    last: older.length === 0 ? last : { ...last, pauses: [...older, ...(last.pauses ?? [])].slice(-KEPT) },
    seenAt: asked.from,
    transitions: [...known.values()].sort(byTime).slice(-KEPT),
    gaps: gaps.map(({ from, to }) => ({ from, to: to ?? Math.max(from, asked.to) })),
  };
}

/** Returns the transitions, with each gap as the state UNKNOWN. A transition that was reported later ends its gap early. */
export function changesWithGaps(transitions: readonly Change[], gaps: readonly Gap[]): Change[] {
  const stateAt = (time: number): string => transitions.findLast(({ at }) => at <= time)?.to ?? '';
  const isInGap = (time: number): boolean => gaps.some(({ from, to }) => from <= time && time < (to ?? Infinity));
  const edges = gaps.flatMap(({ from, to }): Change[] => {
    if (stateAt(from) === '') return [];
    const start = { at: from, event: 'no answer', from: stateAt(from), to: UNKNOWN };
    if (to === null || isInGap(to)) return [start];
    return [start, { at: to, event: 'answers again', from: UNKNOWN, to: stateAt(to) }];
  });
  return [...transitions, ...edges]
    .sort(byTime)
    .filter((change, index, all) => change.to !== all[index - 1]?.to || !edges.includes(change));
}
