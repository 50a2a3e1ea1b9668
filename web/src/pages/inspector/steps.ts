// The moments to which the timeline can step.
import { isElection } from '../../parts/elections.ts';
import type { Source } from './source.ts';
import { type Track, UNKNOWN } from './track.ts';

export type Stop = 'transition' | 'fault' | 'leader';

/** @param tracks the machines whose transitions count. */
export function momentsOf(what: Stop, source: Pick<Source, 'faults'>, tracks: readonly Track[]): number[] {
  const all = tracks.flatMap(({ transitions }) => transitions);
  // A leader that answers again was not elected again.
  const elections = all.filter((one) => isElection(one) && (one.from !== UNKNOWN || one.event === ''));
  const moments =
    what === 'fault'
      ? source.faults().map(({ from }) => from)
      : (what === 'leader' ? elections : all).map(({ at }) => at);
  return [...new Set(moments)].sort((a, b) => a - b);
}

export const nextMoment = (moments: readonly number[], from: number): number | undefined =>
  moments.find((moment) => moment > from);
export const previousMoment = (moments: readonly number[], from: number): number | undefined =>
  moments.findLast((moment) => moment < from);
