// A shell command with a button that copies it.
import { createSignal } from 'solid-js';
import './copy-command.css';

const COPIED_MS = 2_000;

export function CopyCommand(props: { text: string }) {
  const [copied, setCopied] = createSignal(false);
  let code!: HTMLElement;

  async function copy(): Promise<void> {
    // Only pages with HTTPS, or on this host, may write to the clipboard. Elsewhere, the text is selected.
    getSelection()?.selectAllChildren(code);
    await navigator.clipboard?.writeText(code.innerText);
    setCopied(navigator.clipboard !== undefined);
    setTimeout(() => setCopied(false), COPIED_MS);
  }

  return (
    <div class="command">
      <code ref={code}>{props.text}</code>
      <button type="button" onClick={() => void copy()}>
        {copied() ? 'Copied' : 'Copy'}
      </button>
    </div>
  );
}
