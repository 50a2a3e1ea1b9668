// An error message, which screen readers announce. Without a text, it draws nothing.
import { Show } from 'solid-js';

export const Problem = (props: { text: string | null | undefined }) => (
  <Show when={props.text}>
    <p class="notice" role="alert">
      {props.text}
    </p>
  </Show>
);
