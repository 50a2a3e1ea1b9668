// The × that deletes an item of a list. It is hidden from those who may not do that.
import { createSignal, Show } from 'solid-js';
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
  /** Why it cannot be deleted now. A click then shows this, and asks no question. */
  refusal?: string | undefined;
  /** Sends the request. The button shows its error, and the page's answers are asked for again. */
  onDelete: () => Promise<unknown>;
}) {
  const deletion = createChange(() => props.onDelete().catch(unlessGone));
  const [isRefused, setRefused] = createSignal(false);
  const problem = () => (isRefused() ? props.refusal : deletion.problem());
  function press(): void {
    if (deletion.isUnderWay()) return;
    setRefused(props.refusal !== undefined);
    if (isRefused()) return;
    if (props.question === undefined || confirmDeletion(props.question, props.dependents)) void deletion.run();
  }
  return (
    <Show when={may(props.needs ?? 'admin')}>
      <Show when={problem()}>
        <span class="change-problem" role="alert">
          {problem()}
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
