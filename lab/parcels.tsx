// Draws messages on their way between brokers.
import { For, Match, Switch } from 'solid-js';

const HEART = 'M0 5.5C-8 -.5 -5.5 -6 -2.6 -6C-1 -6 0 -4.6 0 -3.6C0 -4.6 1 -6 2.6 -6C5.5 -6 8 -.5 0 5.5z';

type Parcel = 'beat' | 'ask' | 'yes' | 'no' | 'row' | 'lost';

/** The symbol, centred at the origin. */
export function ParcelMark(props: { kind: Parcel }) {
  return (
    <Switch>
      <Match when={props.kind === 'beat'}>
        <path d={HEART} transform="scale(1.5)" fill="var(--bad-dot)" />
      </Match>
      <Match when={props.kind === 'ask'}>
        <circle r="10" fill="var(--stand)" />
        <text class="question" y="5" text-anchor="middle">
          ?
        </text>
      </Match>
      <Match when={props.kind === 'yes'}>
        <circle r="10" fill="var(--ok-dot)" />
        <path d="M-4.5 0l3 3.6l6 -7" stroke="#fff" stroke-width="2.6" fill="none" />
      </Match>
      <Match when={props.kind === 'no'}>
        <circle r="10" fill="var(--bad-dot)" />
        <path d="M-5 0h10" stroke="#fff" stroke-width="3" />
      </Match>
      <Match when={props.kind === 'lost'}>
        <path d="M-5 -5l10 10m0 -10l-10 10" stroke="var(--bad-dot)" stroke-width="3" stroke-linecap="round" />
      </Match>
      <Match when={props.kind === 'row'}>
        <rect x="-5" y="-5" width="10" height="10" rx="2" fill="var(--series-1)" />
      </Match>
    </Switch>
  );
}

const MEANINGS: Readonly<Record<Parcel, string>> = {
  beat: 'heartbeat: “I’m here”',
  ask: 'question',
  yes: 'yes',
  no: 'no',
  row: 'a row of data',
  lost: 'lost',
};

export function Legend(props: { kinds: readonly Parcel[] }) {
  return (
    <For each={props.kinds}>
      {(kind) => (
        <span>
          <svg viewBox="-11 -11 22 22" aria-hidden="true">
            <ParcelMark kind={kind} />
          </svg>
          {MEANINGS[kind]}
        </span>
      )}
    </For>
  );
}
