// Plays a recording: moves the instant with each animation frame, until the end.
import { createEffect, createSignal, on, onCleanup } from 'solid-js';
import type { Source } from './source.ts';

export function createPlayback(source: Source, now: () => number, pick: (instant: number) => void) {
  const [speed, setSpeed] = createSignal<number>(0.1);
  const [isPlaying, setPlaying] = createSignal(false);
  let frame = 0;
  let last = 0;
  function play(time: number): void {
    const elapsed = Math.min(100, Math.max(0, time - last));
    last = time;
    const next = now() + elapsed * speed();
    if (next >= source.span()[1]) setPlaying(false);
    pick(Math.min(next, source.span()[1]));
    if (isPlaying()) frame = requestAnimationFrame(play);
  }
  createEffect(
    on(isPlaying, (playing) => {
      cancelAnimationFrame(frame);
      if (!playing) return;
      if (now() >= source.span()[1]) pick(source.span()[0]);
      last = performance.now();
      frame = requestAnimationFrame(play);
    }),
  );
  onCleanup(() => cancelAnimationFrame(frame));
  return { speed, setSpeed, isPlaying, setPlaying };
}
