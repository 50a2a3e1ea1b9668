// A shell command with a button that copies it.
import { createSignal, Show } from 'solid-js';
import './copy-command.css';

const COPIED_MS = 2_000;

/** @param props.summary folds the command away behind this text. */
export function CopyCommand(props: { text: string; summary?: string }) {
  const [copied, setCopied] = createSignal(false);
  let code!: HTMLElement;

  async function copy(): Promise<void> {
    // Only pages with HTTPS, or on this host, may write to the clipboard. Elsewhere, the text is selected.
    if (navigator.clipboard === undefined) code.closest('details')?.setAttribute('open', '');
    getSelection()?.selectAllChildren(code);
    await navigator.clipboard?.writeText(props.text);
    setCopied(navigator.clipboard !== undefined);
    setTimeout(() => setCopied(false), COPIED_MS);
  }

  return (
    <div class="command">
      <Show when={props.summary} fallback={<code ref={code}>{props.text}</code>}>
        <details>
          <summary>{props.summary}</summary>
          <code ref={code}>{props.text}</code>
        </details>
      </Show>
      <button type="button" onClick={() => void copy()}>
        {copied() ? 'Copied' : 'Copy'}
      </button>
    </div>
  );
}
