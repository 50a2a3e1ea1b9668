// The context of a machine, and its latest transitions.
import { createMemo, For, Show } from 'solid-js';
import { freshValue } from '../../answers/answer.ts';
import { createAnswer } from '../../answers/read.ts';
import { shortDuration, timeOfDay } from '../../parts/format.ts';
import type { Source } from './source.ts';
import { eventName, type Track } from './track.ts';

const EVERY_MS = 500;
const RECENT = 24;

/** The time of day; in a recording or the lab, the time since it began. */
export function clockText({ began }: Source, at: number): string {
  if (began === null) return `${timeOfDay(at)}.${String(Math.floor(at) % 1000).padStart(3, '0')}`;
  return `${((at - began) / 1000).toFixed(3)} s`;
}

/** Formats a value on one line, without the punctuation of JSON. */
function valueText(value: unknown): string {
  if (value === null || value === undefined) return '–';
  if (typeof value !== 'object') return `${value as string | number | boolean}`;
  if (Array.isArray(value)) return value.length === 0 ? 'none' : value.map(valueText).join(', ');
  const entries = Object.entries(value);
  return entries.length === 0 ? 'none' : entries.map(([key, inner]) => `${key} ${valueText(inner)}`).join(' · ');
}

export function Context(props: { source: Source; id: string }) {
  const answer = createAnswer({
    name: 'context',
    input: () => props.id,
    ask: (id) => props.source.context(id),
    everyMs: EVERY_MS,
  });
  const context = () => freshValue(answer());
  const names = createMemo(() => Object.keys(context() ?? {}), [], { equals: (a, b) => String(a) === String(b) });
  return (
    <section class="card context">
      <h2>Context</h2>
      <dl tabindex="0">
        <For each={names()} fallback={<p class="muted">Not known.</p>}>
          {(name) => (
            <>
              <dt>{name}</dt>
              <dd title={JSON.stringify(context()?.[name])}>{valueText(context()?.[name])}</dd>
            </>
          )}
        </For>
      </dl>
    </section>
  );
}

export function RecentTransitions(props: {
  source: Source;
  track: Track;
  instant: number | null;
  onPick: (at: number) => void;
}) {
  const recent = () =>
    props.track.transitions
      .filter(({ event, at }) => event !== '' && at <= (props.instant ?? Infinity))
      .slice(-RECENT)
      .reverse();
  const before = (at: number) => props.track.transitions.findLast((transition) => transition.at < at);
  return (
    <section class="card recent">
      <h2>
        {props.instant === null ? 'Recent transitions' : `Transitions until ${clockText(props.source, props.instant)}`}
      </h2>
      <ol>
        <For each={recent()} fallback={<li class="muted">None in this time.</li>}>
          {(transition) => {
            const { at, event, from, to } = transition;
            const previous = before(at);
            return (
              <li>
                <button type="button" aria-current={props.instant === at} onClick={() => props.onPick(at)}>
                  <b>{from === '' ? to : `${from} → ${to || 'ended'}`}</b>
                  <span class="muted">
                    {eventName(event)}
                    <Show when={previous}>{(earlier) => `, after ${shortDuration(at - earlier().at)}`}</Show>
                  </span>
                  <time>{clockText(props.source, at)}</time>
                </button>
              </li>
            );
          }}
        </For>
      </ol>
    </section>
  );
}
