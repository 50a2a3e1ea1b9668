// The text of a query. It is a plain field until the editor has loaded, or if it cannot be loaded.
import { createEffect, createSignal, on, onCleanup, onMount, Show } from 'solid-js';
import type { Editor } from './editor.ts';
import type { Names } from './names.ts';

const HINT = 'sum by (instance) (rate(system_network_io_bytes_total[1m]))';

export function QueryField(props: {
  label: string;
  promql: string;
  /** The brokers' error about `promql`, or ''. */
  error: string;
  names: Names;
  onRun: (promql: string) => void;
}) {
  let field!: HTMLDivElement;
  let parent!: HTMLDivElement;
  const [draft, setDraft] = createSignal(props.promql);
  const [editor, setEditor] = createSignal<Editor | null>(null);
  const run = () => props.onRun(draft());
  let isGone = false;
  onCleanup(() => {
    isGone = true;
    editor()?.destroy();
  });
  onMount(async () => {
    const loaded = await import('./editor.ts').catch(() => null);
    if (loaded === null || isGone) return;
    const hasFocus = field.contains(document.activeElement);
    const { label, names } = props;
    const made = loaded.createEditor({
      parent,
      text: draft(),
      label,
      hint: HINT,
      names,
      onInput: setDraft,
      onEnter: run,
    });
    if (hasFocus) made.focus();
    setEditor(made);
  });
  createEffect(on(() => props.promql, setDraft));
  createEffect(on(draft, (text) => editor()?.setText(text)));
  createEffect(() => editor()?.setError(props.promql, props.error));

  /** Leaving the field runs a changed query. Switching to another window does not. */
  function leave({ relatedTarget }: FocusEvent): void {
    const isInside = relatedTarget instanceof Node && field.contains(relatedTarget);
    if (!isGone && !isInside && document.hasFocus() && draft() !== props.promql) run();
  }
  return (
    <>
      {/* The keys of the page, such as Space, must not act on what is typed here. */}
      <div
        class="query-field"
        ref={field}
        onFocusOut={leave}
        on:keydown={(event) => editor() && event.stopPropagation()}
      >
        <div ref={parent} />
        <Show when={editor() === null}>
          <textarea
            rows="1"
            aria-label={props.label}
            placeholder={HINT}
            spellcheck={false}
            value={draft()}
            onInput={(event) => setDraft(event.currentTarget.value)}
            onKeyDown={(event) => {
              if (event.key !== 'Enter' || event.shiftKey) return;
              event.preventDefault();
              run();
            }}
          />
        </Show>
      </div>
      <button type="button" title="Enter runs the query, and Shift+Enter begins a new line" onClick={run}>
        Run
      </button>
    </>
  );
}
