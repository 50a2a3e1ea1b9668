// The × that deletes an item of a list. It is hidden from those who may not do that.
import { Show } from 'solid-js';
import { may } from '../store/session.ts';

export function DeleteButton(props: {
  label: string;
  /** By default, `admin`. */
  needs?: 'operator' | 'admin';
  /** If given, the user must confirm it first. */
  question?: string;
  /** Must show its own errors. */
  onDelete: () => Promise<unknown>;
}) {
  const press = () => (props.question === undefined || confirm(props.question)) && void props.onDelete();
  return (
    <Show when={may(props.needs ?? 'admin')}>
      <button type="button" class="plain" title={props.label} aria-label={props.label} onClick={press}>
        ×
      </button>
    </Show>
  );
}
