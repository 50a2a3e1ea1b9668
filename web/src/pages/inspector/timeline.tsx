// The timeline of the inspector: plays a recording, and steps from one transition to the next. A click picks an instant, the wheel zooms, and
// dragging pans.
import { createEffect, createMemo, createSignal, For, on, onCleanup, Show } from 'solid-js';
import { useKeys } from '../../frame/keyboard.ts';
import { shortDuration } from '../../parts/format.ts';
import { Lanes, type Range } from './lanes.tsx';
import { Legend } from './legend.tsx';
import type { Source } from './source.ts';
import { momentsOf, nextMoment, previousMoment, type Stop } from './steps.ts';
import type { Track } from './track.ts';

const NARROWEST_MS = 2;
/** The speeds of playback. The slow ones let users follow an election. */
const SPEEDS = [0.01, 0.1, 1, 10] as const;

export function Timeline(props: {
  source: Source;
  tracks: readonly Track[];
  instant: number | null;
  chosen: string;
  onChoose: (id: string) => void;
  onPick: (instant: number | null) => void;
}) {
  const [chosenRange, setChosenRange] = createSignal<Range | null>(null);
  const [speed, setSpeed] = createSignal<number>(0.1);
  const [isPlaying, setPlaying] = createSignal(false);
  const range = createMemo((): Range => {
    const [from, to] = props.source.span();
    const { windowMs } = props.source;
    return chosenRange() ?? (windowMs === null ? [from, to] : [to - windowMs, to]);
  });
  const length = () => range()[1] - range()[0];
  const now = () => props.instant ?? props.source.span()[1];

  /** Keeps the picked instant in view. The timeline of a live cluster stops moving until the user returns to live data. */
  createEffect(
    on(
      () => props.instant,
      (at, before) => {
        const [from, to] = range();
        if (at === null) return void (props.source.isLive && typeof before === 'number' && setChosenRange(null));
        if (at < from || at > to) setChosenRange([at - length() / 2, at + length() / 2]);
        else if (props.source.isLive) setChosenRange([from, to]);
      },
    ),
  );

  function zoom(factor: number, at: number): void {
    const [from, to] = range();
    const newLength = Math.max(NARROWEST_MS, (to - from) * factor);
    const share = (at - from) / (to - from);
    const [first, last] = props.source.span();
    if (newLength >= last - first) setChosenRange(null);
    else setChosenRange([at - share * newLength, at + (1 - share) * newLength]);
  }

  /** Nothing comes after the present, so the first step from there leads back. */
  const isNow = () => props.source.isLive && props.instant === null;
  function step(what: Stop, forward = true): void {
    setPlaying(false);
    const moments = momentsOf(what, props.source, props.tracks);
    const next = forward && !isNow() ? nextMoment(moments, now()) : previousMoment(moments, props.instant ?? Infinity);
    if (next !== undefined) props.onPick(next);
  }
  function resetZoom(): void {
    const { isLive, windowMs } = props.source;
    const around = isLive && windowMs !== null && props.instant !== null ? props.instant : null;
    setChosenRange(around === null || windowMs === null ? null : [around - windowMs / 2, around + windowMs / 2]);
  }

  let frame = 0;
  let last = 0;
  function play(time: number): void {
    const elapsed = Math.min(100, Math.max(0, time - last));
    last = time;
    const next = now() + elapsed * speed();
    if (next >= props.source.span()[1]) setPlaying(false);
    props.onPick(Math.min(next, props.source.span()[1]));
    if (isPlaying()) frame = requestAnimationFrame(play);
  }
  createEffect(
    on(isPlaying, (playing) => {
      cancelAnimationFrame(frame);
      if (!playing) return;
      if (now() >= props.source.span()[1]) props.onPick(props.source.span()[0]);
      last = performance.now();
      frame = requestAnimationFrame(play);
    }),
  );
  onCleanup(() => cancelAnimationFrame(frame));
  useKeys({
    ArrowLeft: () => step('transition', false),
    ArrowRight: () => step('transition'),
    ...(props.source.isLive ? {} : { ' ': () => setPlaying((playing) => !playing) }),
  });

  return (
    <section class="card timeline">
      <header>
        <h2>Timeline</h2>
        <span class="muted small">{shortDuration(length())} in view</span>
        <div>
          <Show when={!props.source.isLive}>
            <button type="button" class="primary" onClick={() => setPlaying((playing) => !playing)}>
              {isPlaying() ? 'Pause' : 'Play'}
            </button>
            <select aria-label="Speed" onChange={(event) => setSpeed(Number(event.currentTarget.value))}>
              <For each={SPEEDS}>
                {(factor) => (
                  <option value={factor} selected={factor === speed()}>
                    {factor} ×
                  </option>
                )}
              </For>
            </select>
          </Show>
          <button type="button" onClick={() => step('transition', false)}>
            ◂ Step
          </button>
          <button type="button" disabled={isNow()} onClick={() => step('transition')}>
            Step ▸
          </button>
          <button type="button" onClick={() => step('fault')}>
            {isNow() ? 'Last' : 'Next'} fault
          </button>
          <button type="button" onClick={() => step('leader')}>
            {isNow() ? 'Last' : 'Next'} leader
          </button>
          <button type="button" disabled={chosenRange() === null} onClick={resetZoom}>
            Reset zoom
          </button>
        </div>
      </header>
      <Lanes {...props} range={range()} onRange={setChosenRange} onZoom={zoom} />
      <Legend source={props.source} tracks={props.tracks} instant={props.instant} />
    </section>
  );
}
