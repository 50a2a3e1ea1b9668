// A dialog with labelled fields, for silences and receivers. It stays open and shows the reason if saving fails.
import { createSignal, For, type JSX, onMount, Show } from 'solid-js';
import { Portal } from 'solid-js/web';
import { onlyAdmin } from '../store/session.ts';
import { messageOf } from './api.ts';
import './form-dialog.css';

export function FormDialog(props: {
  title: string;
  action: string;
  /** Resolves to warnings about what it has saved. The dialog shows them before it closes. */
  save: () => Promise<readonly string[]>;
  onClose: () => void;
  children: JSX.Element;
}) {
  let dialog!: HTMLDialogElement;
  const [problem, setProblem] = createSignal<string | null>(null);
  const [warnings, setWarnings] = createSignal<readonly string[]>([]);
  const [isSaving, setSaving] = createSignal(false);
  onMount(() => dialog.showModal());

  async function submit(event: Event): Promise<void> {
    event.preventDefault();
    if (isSaving()) return;
    setSaving(true);
    setProblem(null);
    try {
      if (setWarnings(await props.save()).length === 0) dialog.close();
    } catch (error) {
      setProblem(messageOf(error));
    }
    setSaving(false);
  }

  return (
    <Portal>
      <dialog class="fields" ref={dialog} aria-label={props.title} onClose={() => props.onClose()}>
        <h2>{props.title}</h2>
        <form method="dialog" onSubmit={(event) => void submit(event)}>
          <Show when={warnings().length === 0} fallback={<p>It is saved, but:</p>}>
            {props.children}
          </Show>
          <For each={problem() === null ? warnings() : [problem()]}>
            {(text) => (
              <p class="notice" role="alert">
                {text}
              </p>
            )}
          </For>
          <div class="buttons">
            <button type="button" onClick={() => dialog.close()}>
              {warnings().length === 0 ? 'Cancel' : 'Close'}
            </button>
            <Show when={warnings().length === 0}>
              <button type="submit" class="primary" {...onlyAdmin()}>
                {props.action}
              </button>
            </Show>
          </div>
        </form>
      </dialog>
    </Portal>
  );
}

export function Field(props: {
  label: string;
  value: string;
  onInput: (value: string) => void;
  /** Shown while the field is empty. */
  hint?: string;
  type?: 'text' | 'time' | 'datetime-local' | 'password';
  required?: boolean;
  /** The id of a `<datalist>` with suggestions. */
  list?: string;
}) {
  return (
    <label>
      <span>{props.label}</span>
      <input
        type={props.type ?? 'text'}
        required={props.required}
        list={props.list}
        placeholder={props.hint}
        autocomplete={props.type === 'password' ? 'new-password' : 'off'}
        spellcheck={false}
        value={props.value}
        onInput={(event) => props.onInput(event.currentTarget.value)}
      />
    </label>
  );
}

/** `a, b c` → `['a', 'b', 'c']` */
export const namesIn = (text: string): string[] => text.split(/[\s,]+/).filter(Boolean);

export const labelsText = (labels: Readonly<Record<string, string>> = {}): string =>
  Object.entries(labels)
    .map(([name, value]) => `${name}=${value}`)
    .join(', ');

/** The inverse of `labelsText`. A comma that no `name=` follows belongs to a value. @throws Error */
export function labelsIn(text: string): Record<string, string> {
  const pairs = text.split(/,(?=[^,=]+=)/).filter((pair) => pair.trim() !== '');
  return Object.fromEntries(
    pairs.map((pair) => {
      const [, name, value = ''] = /^\s*([^=\s]+)\s*=(.*)$/.exec(pair) ?? [];
      if (name === undefined) throw new Error(`Labels has “${pair.trim()}”. Write name=value, such as role=db.`);
      return [name, value.trim()];
    }),
  );
}
