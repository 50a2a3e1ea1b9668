// Finds the statechart that continues the work of one that has ended, or whose process does not answer.
import { stateAt, type Track, UNKNOWN, withoutProcess } from './track.ts';

/** The kinds of statecharts that run only at the leader of a group, and so move with it. */
const MOVING: readonly string[] = ['host', 'writer', 'alert', 'outage', 'outbox'];

/** The part of an id that a successor has, too. A subscription gets a new number on each connection, and keeps its name. */
function workOf({ id, kind }: Pick<Track, 'id' | 'kind'>): string | undefined {
  if (MOVING.includes(kind)) return withoutProcess(id);
  return /^dashboard\/subscription\/\d+\/(.+)/.exec(id)?.[1];
}

const isRunning = (track: Track, instant: number): boolean => !['', UNKNOWN].includes(stateAt(track, instant));

/** @param instant Infinity for the present. */
export function successorOf(id: string, tracks: ReadonlyMap<string, Track>, instant: number): Track | undefined {
  const track = tracks.get(id);
  if (track !== undefined && isRunning(track, instant)) return undefined;
  // A page that was opened after a broker had died does not know the kinds of its statecharts.
  const continues = (other: Track): boolean =>
    workOf(other) !== undefined && workOf(other) === workOf({ id, kind: other.kind });
  return [...tracks.values()].find((other) => continues(other) && isRunning(other, instant));
}
