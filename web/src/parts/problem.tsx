// Messages that screen readers announce: a problem at once, and a notice when they are idle. Without a text, they draw nothing.
import { Show } from 'solid-js';

export const Problem = (props: { text: string | null | undefined; tone?: 'bad' }) => (
  <Show when={props.text}>
    <p class="notice" data-tone={props.tone} role="alert">
      {props.text}
    </p>
  </Show>
);

export const Notice = (props: { text: string | null | undefined }) => (
  <Show when={props.text}>
    <p class="notice" role="status">
      {props.text}
    </p>
  </Show>
);
