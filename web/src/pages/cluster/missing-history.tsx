// Notices about the brokers that lack history.
import { For, Show } from 'solid-js';
import { count, dayAndTime } from '../../parts/format.ts';
import type { Status } from './cluster-data.ts';

const rangeOf = ({ fromMs, toMs }: { readonly fromMs: number; readonly toMs: number }): string =>
  `${fromMs === 0 ? 'up' : `from ${dayAndTime(fromMs)}`} to ${dayAndTime(toMs)}`;

export function MissingHistory(props: { status: Status | undefined }) {
  return (
    <For each={props.status?.missingHistory}>
      {(gaps) => (
        <>
          <Show when={gaps.copyingShards > 0}>
            <p class="notice" role="status">
              {gaps.broker} has not copied all history of {count(gaps.copyingShards, 'shard')} yet.
            </p>
          </Show>
          <Show when={gaps.missingFiles > 0}>
            <p class="notice" role="status">
              {gaps.broker} lacks {count(gaps.missingFiles, 'history file')}, with rows {rangeOf(gaps)}. If no broker
              has a copy, take one from an earlier backup, or accept the loss with{' '}
              <code>vedette cluster accept-loss {gaps.broker}</code>.
            </p>
          </Show>
          <Show when={gaps.missingFiles === 0 && gaps.acceptedFiles > 0}>
            <p class="muted small accepted-loss">
              {gaps.broker} has lost {count(gaps.acceptedFiles, 'history file')}, with rows {rangeOf(gaps)}. The loss
              was accepted.
            </p>
          </Show>
        </>
      )}
    </For>
  );
}
