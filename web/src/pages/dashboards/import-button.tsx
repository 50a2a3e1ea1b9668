// The button that imports files. While it is on the page, files can also be dropped anywhere.
import { createSignal, onCleanup, Show } from 'solid-js';
import type { Json } from '../../parts/api.ts';
import { ImportDialog } from './import-dialog.tsx';

export function ImportButton(props: { listed: Json<'DashboardList'>['dashboards'] }) {
  let input!: HTMLInputElement;
  const [files, setFiles] = createSignal<readonly File[] | null>(null);
  const [isOver, setOver] = createSignal(false);
  const take = (given?: FileList | null) => given && given.length > 0 && setFiles([...given]);

  function follow(event: DragEvent): void {
    if (!event.dataTransfer?.types.includes('Files')) return;
    // Otherwise the browser would leave the page, and show the file.
    event.preventDefault();
    setOver(event.type === 'dragover');
    if (event.type === 'drop') take(event.dataTransfer.files);
  }
  for (const type of ['dragover', 'dragleave', 'drop'] as const) {
    addEventListener(type, follow);
    onCleanup(() => removeEventListener(type, follow));
  }
  function close(): void {
    setFiles(null);
    input.value = '';
  }

  return (
    <>
      <button
        type="button"
        title="Files of vedette or Grafana. You can also drop them on this page."
        onClick={() => input.click()}
      >
        Import files
      </button>
      <input ref={input} type="file" hidden multiple accept=".json,.yml,.yaml" onChange={() => take(input.files)} />
      <Show when={isOver()}>
        <p class="drop-here">Drop the files of vedette or Grafana</p>
      </Show>
      <Show when={files()} keyed>
        {(chosen) => <ImportDialog files={chosen} listed={props.listed} onClose={close} />}
      </Show>
    </>
  );
}
