// The × that deletes an item of a list. It is hidden from those who may not do that.
import { Show } from 'solid-js';
import type { Answer } from '../answers/answer.ts';
import { confirmDeletion, createChange, unlessGone } from '../answers/change.ts';
import { may } from '../store/session.ts';

export function DeleteButton(props: {
  label: string;
  /** By default, `admin`. */
  needs?: 'operator' | 'admin';
  /** If given, the user must confirm it first. */
  question?: string;
  /** A sentence for each thing that the deletion affects. They are added to the question. */
  dependents?: Answer<readonly string[]>;
  /** Sends the request. The button shows its error, and the page's answers are asked for again. */
  onDelete: () => Promise<unknown>;
}) {
  const deletion = createChange(() => props.onDelete().catch(unlessGone));
  function press(): void {
    if (deletion.isUnderWay()) return;
    if (props.question === undefined || confirmDeletion(props.question, props.dependents)) void deletion.run();
  }
  return (
    <Show when={may(props.needs ?? 'admin')}>
      <Show when={deletion.problem()}>
        <span class="change-problem" role="alert">
          {deletion.problem()}
        </span>
      </Show>
      <button
        type="button"
        class="plain"
        title={props.label}
        aria-label={props.label}
        aria-busy={deletion.isUnderWay()}
        onClick={press}
      >
        {deletion.isUnderWay() ? '…' : '×'}
      </button>
    </Show>
  );
}
