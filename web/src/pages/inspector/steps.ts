// The moments to which the timeline can step.
import { victoriesOf } from './election.ts';
import type { Source } from './source.ts';
import type { Track } from './track.ts';

export type Stop = 'transition' | 'fault' | 'leader';

/** @param tracks the machines whose transitions count. */
export function momentsOf(what: Stop, source: Pick<Source, 'faults'>, tracks: readonly Track[]): number[] {
  const moments =
    what === 'fault'
      ? source.faults().map(({ from }) => from)
      : (what === 'leader' ? victoriesOf(tracks) : tracks.flatMap(({ transitions }) => transitions)).map(
          ({ at }) => at,
        );
  return [...new Set(moments)].sort((a, b) => a - b);
}

export const nextMoment = (moments: readonly number[], from: number): number | undefined =>
  moments.find((moment) => moment > from);
export const previousMoment = (moments: readonly number[], from: number): number | undefined =>
  moments.findLast((moment) => moment < from);
