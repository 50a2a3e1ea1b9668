// The timeline of the inspector: plays a recording, and steps from one transition to the next. A click picks an instant, the wheel zooms, and
// dragging pans.
import { createEffect, createMemo, createSignal, For, on, Show } from 'solid-js';
import { useKeys } from '../../frame/keyboard.ts';
import { shortDuration } from '../../parts/format.ts';
import { type Election, electionsOf } from './election.ts';
import { Lanes, type Range } from './lanes.tsx';
import { Legend } from './legend.tsx';
import { createPlayback } from './playback.ts';
import type { Source } from './source.ts';
import { momentsOf, nextMoment, previousMoment, type Stop } from './steps.ts';
import type { Track } from './track.ts';

const NARROWEST_MS = 2;
/** The speeds of playback. The slow ones let users follow an election. */
const SPEEDS = [0.01, 0.1, 1, 10] as const;

/** The leader with which a recording begins has no votes, and so no election to show. */
const wonAt = (elections: readonly Election[], instant: number | null): Election | undefined =>
  elections.find(({ at, rounds }) => at === instant && rounds.length > 0);

/** The view of an election has room on both sides of its messages. */
function rangeAround({ range: [from, to] }: Election): Range {
  const margin = Math.max(NARROWEST_MS / 2, (to - from) / 5);
  return [from - margin, to + margin];
}

/** @param props.moments those that the buttons lead to, if there are any. */
function StepButtons(props: {
  labels: readonly [back: string, forward: string];
  moments: readonly [back: number | undefined, forward: number | undefined];
  onStep: (isForward: boolean) => void;
}) {
  return (
    <span class="steps">
      <For each={props.labels}>
        {(label, at) => (
          <button type="button" disabled={props.moments[at()] === undefined} onClick={() => props.onStep(at() === 1)}>
            {label}
          </button>
        )}
      </For>
    </span>
  );
}

const STOPS: readonly (readonly [Stop, back: string, forward: string])[] = [
  ['transition', '◂ Step', 'Step ▸'],
  ['fault', 'Previous fault', 'Next fault'],
  ['leader', 'Previous leader', 'Next leader'],
];

export function Timeline(props: {
  source: Source;
  tracks: readonly Track[];
  instant: number | null;
  chosen: string;
  onChoose: (id: string) => void;
  onPick: (instant: number | null) => void;
}) {
  const [chosenRange, setChosenRange] = createSignal<Range | null>(null);
  const range = createMemo((): Range => {
    const [from, to] = props.source.span();
    const { windowMs } = props.source;
    return chosenRange() ?? (windowMs === null ? [from, to] : [to - windowMs, to]);
  });
  const length = () => range()[1] - range()[0];
  const now = () => props.instant ?? props.source.span()[1];
  const { speed, setSpeed, isPlaying, setPlaying } = createPlayback(props.source, now, props.onPick);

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

  const elections = createMemo(() => electionsOf(props.tracks, props.source.messages()));
  const election = () => elections().findLast((one) => rangeAround(one)[0] <= (props.instant ?? Infinity));
  /** Zooms to an election when its instant is picked. In a live cluster, its votes may arrive later. */
  const elected = createMemo(() => wonAt(elections(), props.instant), undefined, {
    equals: (a, b) => String(a?.range) === String(b?.range),
  });
  createEffect(on(elected, (one) => one && setChosenRange(rangeAround(one))));

  function around(what: Stop): readonly [back: number | undefined, forward: number | undefined] {
    const moments = momentsOf(what, props.source, props.tracks);
    return [previousMoment(moments, props.instant ?? Infinity), nextMoment(moments, props.instant ?? Infinity)];
  }
  function step(what: Stop, isForward: boolean): void {
    setPlaying(false);
    const next = around(what)[Number(isForward)];
    if (next === undefined) return;
    props.onPick(next);
    if (what === 'fault') resetZoom();
  }
  function resetZoom(): void {
    const { isLive, windowMs } = props.source;
    const middle = isLive && windowMs !== null && props.instant !== null ? props.instant : null;
    setChosenRange(middle === null || windowMs === null ? null : [middle - windowMs / 2, middle + windowMs / 2]);
  }

  useKeys({
    ArrowLeft: () => step('transition', false),
    ArrowRight: () => step('transition', true),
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
          <For each={STOPS}>
            {([what, ...labels]) => (
              <StepButtons labels={labels} moments={around(what)} onStep={(isForward) => step(what, isForward)} />
            )}
          </For>
          <button type="button" disabled={chosenRange() === null} onClick={resetZoom}>
            Reset zoom
          </button>
        </div>
      </header>
      <Lanes {...props} range={range()} onRange={setChosenRange} onZoom={zoom} />
      <Legend source={props.source} tracks={props.tracks} instant={props.instant} election={election()} />
    </section>
  );
}
