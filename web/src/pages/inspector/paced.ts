// An election takes a few milliseconds. While the inspector follows a machine live, it shows each change of state for a moment.
import { createEffect, createSignal, on, onCleanup } from 'solid-js';
import { type Track, type Transition, UNKNOWN } from './track.ts';

const SHOWN_MS = 450;
/** When many changes are waiting, each is shown more briefly, so that together they take about this long. */
const BEHIND_MAX_MS = 3_000;

export interface Shown {
  readonly state: string;
  readonly last: Transition | null;
}

const newestOf = (track: Track): Shown => ({ state: track.state, last: track.transitions.at(-1) ?? null });

export function createPaced(track: () => Track): () => Shown {
  const [shown, setShown] = createSignal(newestOf(track()));
  let timer: ReturnType<typeof setTimeout> | undefined;
  let waiting: Transition[] = [];

  function next(): void {
    timer = undefined;
    const transition = waiting.shift();
    if (transition === undefined) return void setShown(newestOf(track()));
    setShown({ state: transition.to, last: transition });
    timer = setTimeout(next, Math.min(SHOWN_MS, BEHIND_MAX_MS / (waiting.length + 1)));
  }

  createEffect(
    on(track, (now, before) => {
      // Nothing is played if the user has chosen another machine or rewound the lab, or across a time without answers.
      if (before?.id !== now.id || now.since < before.since || [before.state, now.state].includes(UNKNOWN)) {
        clearTimeout(timer);
        timer = undefined;
        waiting = [];
        setShown(newestOf(now));
        return;
      }
      const played = now.transitions.findLastIndex(({ at, to }) => at <= before.since && to === before.state);
      if (played >= 0) waiting.push(...now.transitions.slice(played + 1));
      if (timer === undefined) next();
    }),
  );
  onCleanup(() => clearTimeout(timer));
  return shown;
}
