// The page of `vedette inspect FILE`.
import { createResource, Show } from 'solid-js';
import { render } from 'solid-js/web';
import { BareFrame } from './frame/bare-frame.tsx';
import { Inspector } from './pages/inspector/inspector.tsx';
import { createRecordingSource } from './pages/inspector/recording-source.ts';
import { request } from './parts/api.ts';

const loadChart = (name: string) => request('GET /api/v1/charts/{name}', { params: { name } });

function Page() {
  const [source] = createResource(async () => createRecordingSource(await request('GET /api/v1/recording'), loadChart));
  return (
    <BareFrame title="Recording">
      <Show when={source.error}>
        <p class="notice" role="alert">
          The recording could not be loaded: {String(source.error?.message)}
        </p>
      </Show>
      <Show when={source.error === undefined && source()}>{(loaded) => <Inspector source={loaded()} />}</Show>
    </BareFrame>
  );
}

const root = document.getElementById('app');
if (root !== null) render(() => <Page />, root);
