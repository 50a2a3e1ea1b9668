// The Markdown of a text panel, and of the description of any panel.
import { createSignal, createUniqueId, Show } from 'solid-js';

const [library, setLibrary] = createSignal<typeof import('./markdown.ts')>();

/** Shows the plain text until the library has loaded. */
export function Markdown(props: { text: string }) {
  import('./markdown.ts').then(setLibrary, () => {});
  return (
    <Show when={library()} fallback={<div class="markdown">{props.text}</div>}>
      {(loaded) => <div class="markdown" innerHTML={loaded().htmlOf(props.text)} />}
    </Show>
  );
}

export function Description(props: { title: string; text: string }) {
  const id = createUniqueId();
  const [isOpen, setOpen] = createSignal(false);
  return (
    <>
      <button type="button" class="plain" popovertarget={id} aria-label={`About ${props.title}`} title={props.text}>
        <svg class="icon" viewBox="0 0 16 16" aria-hidden="true">
          <path d="M8 1.7a6.3 6.3 0 1 0 0 12.6A6.3 6.3 0 0 0 8 1.7zM8 7.4v3.8M8 4.9v.1" />
        </svg>
      </button>
      <div id={id} popover class="card panel-about" onBeforeToggle={({ newState }) => setOpen(newState === 'open')}>
        <Show when={isOpen()}>
          <Markdown text={props.text} />
        </Show>
      </div>
    </>
  );
}
