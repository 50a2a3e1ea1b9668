// The lines below the timeline: who leads now or at the picked instant, how it was elected, and what the colours mean.
import { createMemo, For, Show } from 'solid-js';
import { clockText } from './details.tsx';
import { type Election, openRounds, type Round, roundText } from './election.ts';
import { faultsAt, faultText } from './faults.ts';
import type { Source } from './source.ts';
import { leadershipAt, type Track } from './track.ts';

/** The shapes of the timeline by their class, and the meaning of each tone or kind. */
const SHAPES = {
  piece: {
    lead: 'leader',
    stand: 'candidate',
    plain: 'follower or other',
    ok: 'works',
    warn: 'waits',
    bad: 'down',
    unknown: 'unknown',
    none: 'not running',
  },
  fault: { crash: 'fault', pause: 'frozen' },
  message: {
    vote: 'vote request',
    reply: 'vote',
    refusal: 'refusal',
    pre: 'the same for a pre-vote',
    append: 'entries',
    plain: 'other message',
    lost: 'did not arrive',
  },
};

const roundItem = (round: Round) => <li classList={{ muted: round.isPreVote }}>{roundText(round)}</li>;

/** @param props.election the one that is being won at the instant, or the last before it. Later requests for votes are shown instead. */
export function Legend(props: {
  source: Source;
  tracks: readonly Track[];
  instant: number | null;
  election: Election | undefined;
}) {
  const time = (at: number): string => clockText(props.source, at);
  function textAt(at: number | null): string {
    if (at === null) return `Now: ${leadershipAt(props.tracks, Infinity)}.`;
    const gone = (props.source.noMajority ?? [])
      .filter(({ from, to }) => from <= at && at <= to)
      .map(
        ({ from, to, group }) =>
          ` The majority${group ? ` of ${group}` : ''} was gone from ${time(from)} to ${time(to)}.`,
      );
    return `At ${time(at)}: ${leadershipAt(props.tracks, at)}.${gone.join('')}`;
  }
  const unwon = createMemo(() => {
    const instant = props.instant ?? Infinity;
    const isBeingWon = props.election !== undefined && props.election.at >= instant;
    return isBeingWon ? [] : openRounds(props.tracks, props.source.messages(), instant);
  });
  const faults = () => faultsAt(props.source.faults(), props.instant ?? props.source.span()[1]).map(faultText);
  return (
    <footer>
      <p>
        <span class="leadership">{textAt(props.instant)}</span>
        <Show when={faults().length > 0}>
          <span class="faults-now">Faults: {[...new Set(faults())].join('; ')}.</span>
        </Show>
      </p>
      <Show when={unwon().length > 0}>
        <ol class="election" aria-label="The election">
          <For each={unwon()}>{roundItem}</For>
          <li>
            <b>Nobody has won yet.</b>
          </li>
        </ol>
      </Show>
      <Show when={unwon().length === 0 && props.election}>
        {(election) => (
          <ol class="election" aria-label="The election">
            <For each={election().rounds} fallback={<li class="muted">No request for votes is recorded.</li>}>
              {roundItem}
            </For>
            <li>
              <b>
                {election().winner} won {election().term ? `term ${election().term}` : 'the election'}
              </b>{' '}
              at {time(election().at)}.
            </li>
          </ol>
        )}
      </Show>
      <ul class="muted small" aria-label="Legend">
        {Object.entries(SHAPES).flatMap(([shape, tones]) =>
          Object.entries(tones).map(([tone, meaning]) => (
            <li>
              <svg width="16" height="10" aria-hidden="true">
                <path
                  class={shape}
                  data-tone={tone === 'pre' ? 'vote' : tone}
                  data-kind={tone}
                  data-pre={tone === 'pre'}
                  data-lost={tone === 'lost'}
                  d={shape === 'message' ? 'M0 5h16' : 'M0 0h16v10H0z'}
                />
              </svg>{' '}
              {meaning}
            </li>
          )),
        )}
      </ul>
    </footer>
  );
}
