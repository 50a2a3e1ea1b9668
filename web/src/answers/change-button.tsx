// A button that changes something. It shows that the change is under way, and beside itself why it has failed.
import { type JSX, Show, splitProps } from 'solid-js';
import { type Attempt, createChange } from './change.ts';

export function ChangeButton(
  props: Omit<JSX.ButtonHTMLAttributes<HTMLButtonElement>, 'onClick' | 'onChange'> & {
    /** Asks the user first. Nothing is sent if it returns false. */
    confirm?: () => boolean;
    send: (attempt: Attempt) => Promise<unknown>;
    /** Is called when the page shows the change. */
    onDone?: () => void;
  },
) {
  const [own, attributes] = splitProps(props, ['confirm', 'send', 'onDone']);
  const change = createChange((_: void, attempt) => own.send(attempt));
  async function press(): Promise<void> {
    if (change.isUnderWay() || own.confirm?.() === false) return;
    if (await change.run()) own.onDone?.();
  }
  return (
    <>
      <button type="button" {...attributes} aria-busy={change.isUnderWay()} onClick={() => void press()} />
      <Show when={change.problem()}>
        <span class="change-problem" role="alert">
          {change.problem()}
        </span>
      </Show>
    </>
  );
}
