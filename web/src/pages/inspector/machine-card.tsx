// The chart of one machine, below its name and its state: now, or at an instant.
import { createMemo, type JSX, Show } from 'solid-js';
import './inspector.css';
import { setQuery } from '../../frame/address.ts';
import { duration, timeOfDay } from '../../parts/format.ts';
import { MachineChart } from './machine-chart.tsx';
import { createPaced, type Shown } from './paced.ts';
import type { Source } from './source.ts';
import { isOwnSubscription } from './own-subscription.ts';
import { successorOf } from './successor.ts';
import { lastTransition, REPLACED, stateAt, toneOf, type Track, UNKNOWN } from './track.ts';

/** A button that leads to the statechart that has taken over, if there is one. */
export function Successor(props: { source: Source; id: string; instant: number | null }) {
  return (
    <Show when={successorOf(props.id, props.source.tracks(), props.instant ?? Infinity)}>
      {(next) => (
        <button type="button" class="successor" onClick={() => setQuery({ machine: next().id })}>
          Continues as {next().id}
        </button>
      )}
    </Show>
  );
}

/** @param props.children are added to the header. */
export function MachineCard(props: { source: Source; track: Track; instant?: number | null; children?: JSX.Element }) {
  const live = createPaced(() => props.track);
  const shown = createMemo((): Shown => {
    const at = props.instant ?? null;
    return at === null ? live() : { state: stateAt(props.track, at), last: lastTransition(props.track, at) };
  });
  const isKnown = (): boolean => shown().state !== '' && shown().state !== UNKNOWN;
  function timeText(since: number, before: string): string {
    if (isKnown()) return `for ${duration(Math.max(0, (props.instant ?? props.source.span()[1]) - since))}`;
    return `since ${timeOfDay(since)}, when it was last seen in ${before}`;
  }
  return (
    <section class="card machine-card" data-known={isKnown()}>
      <header>
        <h2>{props.track.id}</h2>
        <Show when={isOwnSubscription(props.track.id)}>
          <span class="pill">this page</span>
        </Show>
        <span class="pill" data-tone={toneOf(shown().state)}>
          {shown().state.replaceAll(',', ' · ') || 'not running'}
        </span>
        <Show when={shown().state !== '' && shown().last}>
          {(last) => <span class="muted small">{timeText(last().at, last().from)}</span>}
        </Show>
        <Successor source={props.source} id={props.track.id} instant={props.instant ?? null} />
        {props.children}
      </header>
      <MachineChart
        source={props.source}
        machine={props.track.machine}
        shown={isKnown() && shown().state !== REPLACED ? shown() : null}
      />
    </section>
  );
}
