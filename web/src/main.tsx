import { createEffect, createMemo, Show } from 'solid-js';
import { Dynamic, render } from 'solid-js/web';
import { link, path } from './frame/address.ts';
import { Frame } from './frame/frame.tsx';
import { followRestarts, Guarded } from './frame/recovery.tsx';
import { setTitle, showTitle } from './frame/title.ts';
import { pages } from './pages/index.ts';

function App() {
  const open = createMemo(() => {
    for (const page of pages) {
      const match = page.path.exec(path());
      if (match !== null) return { page, id: decoded(match[1] ?? '') };
    }
    return null;
  });
  createEffect(() => {
    const shown = open();
    setTitle(shown === null ? 'Not found' : shown.page.title(shown.id));
  });
  showTitle();
  followRestarts();
  const isHost = () => path().startsWith('/hosts/');
  return (
    <Frame
      section={open()?.page.section ?? null}
      showsTabs={!isHost()}
      manual={open()?.page.manual}
      keys={open()?.page.keys ?? []}
    >
      <Show when={open()} keyed fallback={<Missing />}>
        {({ page, id }) => (
          <Guarded>
            <Dynamic component={page.view} id={id} />
          </Guarded>
        )}
      </Show>
    </Frame>
  );
}

/** Decodes part of the path. A typed address may contain a % that is not an escape. */
function decoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

function Missing() {
  return (
    <section class="card empty">
      <h1>There is no page at {path()}</h1>
      <p class="muted">
        Begin at <a href={link('/')}>the first page</a>, or see <a href={link('/hosts')}>all hosts</a>.
      </p>
    </section>
  );
}

const root = document.getElementById('app');
if (root !== null)
  render(
    () => (
      <Guarded>
        <App />
      </Guarded>
    ),
    root,
  );
