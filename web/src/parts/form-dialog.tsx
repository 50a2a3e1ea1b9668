// A dialog with labelled fields, for silences and receivers. It stays open and shows the reason if saving fails.
import { createSignal, For, type JSX, onMount, Show } from 'solid-js';
import { Portal } from 'solid-js/web';
import { type Attempt, createChange } from '../answers/change.ts';
import { inPlainWords, type Labels } from '../answers/words.ts';
import type { Json } from './api.ts';
import { count } from './format.ts';
import { Problem } from './problem.tsx';
import './form-dialog.css';

interface Saved {
  readonly warnings: readonly string[];
  readonly matching?: Json<'Matching'>;
}

const MATCHES_SHOWN = 8;

export function Matching(props: { matching: Json<'Matching'> }) {
  return (
    <div class="matching" role="status">
      <p>
        It matches {props.matching.count || 'none'} of {count(props.matching.of, 'active alert')}
        {props.matching.count === 0 ? '.' : ':'}
      </p>
      <ul>
        <For each={props.matching.alerts.slice(0, MATCHES_SHOWN)}>{({ text }) => <li>{text}</li>}</For>
        <Show when={props.matching.count > MATCHES_SHOWN}>
          <li>and {props.matching.count - MATCHES_SHOWN} more</li>
        </Show>
      </ul>
    </div>
  );
}

export function FormDialog(props: {
  title: string;
  action: string;
  /** Resolves to warnings about what it has saved, and perhaps the alerts that this selects. The dialog shows them before it closes. */
  save: (attempt: Attempt) => Promise<readonly string[] | Saved>;
  /** For the fields that the server's errors name. */
  labels?: Labels;
  onClose: () => void;
  children: JSX.Element;
}) {
  let dialog!: HTMLDialogElement;
  const saving = createChange((_: void, attempt) => props.save(attempt), props.labels);
  const { problem } = saving;
  const [saved, setSaved] = createSignal<Saved | null>(null);
  const warnings = () => saved()?.warnings.map((text) => inPlainWords(text, props.labels)) ?? [];
  onMount(() => dialog.showModal());

  async function submit(event: Event): Promise<void> {
    event.preventDefault();
    const done = await saving.run();
    if (done === undefined) return;
    const result: Saved = 'warnings' in done.result ? done.result : { warnings: done.result };
    if (result.warnings.length === 0 && !result.matching?.of) dialog.close();
    else setSaved(result);
  }

  return (
    <Portal>
      <dialog class="fields" ref={dialog} aria-label={props.title} onClose={() => props.onClose()}>
        <h2>{props.title}</h2>
        <form method="dialog" onSubmit={(event) => void submit(event)}>
          <Show
            when={saved() === null}
            fallback={<p>{warnings().length === 0 ? 'It is saved.' : 'It is saved, but:'}</p>}
          >
            {props.children}
          </Show>
          <For each={problem() === null ? warnings() : [problem()]}>{(text) => <Problem text={text} />}</For>
          <Show when={saved()?.matching}>{(matching) => <Matching matching={matching()} />}</Show>
          <div class="buttons">
            <button type="button" onClick={() => dialog.close()}>
              {saved() === null ? 'Cancel' : 'Close'}
            </button>
            <Show when={saved() === null}>
              <button type="submit" class="primary" aria-busy={saving.isUnderWay()}>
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
  const labels = new Map<string, string>();
  for (const pair of pairs) {
    const [, name, value = ''] = /^\s*([^=\s](?:[^=]*[^=\s])?)\s*=(.*)$/.exec(pair) ?? [];
    if (name === undefined) throw new Error(`Labels has “${pair.trim()}”. Write name=value, such as role=db.`);
    if (labels.has(name)) throw new Error(`Labels has ${name} twice, but a label has one value.`);
    labels.set(name, value.trim());
  }
  return Object.fromEntries(labels);
}

/** Labels and matchers as one text. */
export const selectorText = ({ labels, matchers = [] }: Pick<Json<'Silence'>, 'labels' | 'matchers'>): string =>
  [labelsText(labels), ...matchers].filter(Boolean).join(', ');

/** The brokers split a text of matchers at its commas. */
export const matchersIn = (text: string): string[] => (text.trim() === '' ? [] : [text.trim()]);

export const MATCHERS_HINT = 'any; or team=~"shop|pay", env!="test"';
