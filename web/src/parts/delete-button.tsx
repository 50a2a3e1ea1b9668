// The × that deletes an item of a list. Only admins can press it.
import { onlyAdmin } from '../store/session.ts';

export function DeleteButton(props: {
  label: string;
  /** If given, the user must confirm it first. */
  question?: string;
  /** Must show its own errors. */
  onDelete: () => Promise<unknown>;
}) {
  const press = () => (props.question === undefined || confirm(props.question)) && void props.onDelete();
  return (
    <button type="button" class="plain" title={props.label} {...onlyAdmin()} aria-label={props.label} onClick={press}>
      ×
    </button>
  );
}
