// The page of `vedette inspect FILE`.
import { render } from 'solid-js/web';
import { Answered } from './answers/answered.tsx';
import { createRouteAnswer } from './answers/read.ts';
import { BareFrame } from './frame/bare-frame.tsx';
import { Inspector } from './pages/inspector/inspector.tsx';
import { createRecordingSource } from './pages/inspector/recording-source.ts';
import { request } from './parts/api.ts';

/** A recording may have hundreds of megabytes. */
const PATIENCE_MS = 60_000;

const loadChart = (name: string) => request('GET /api/v1/charts/{name}', { params: { name } });

function Page() {
  const recording = createRouteAnswer('GET /api/v1/recording', { patienceMs: PATIENCE_MS });
  return (
    <BareFrame title="Recording">
      <Answered answer={recording()} what="the recording">
        {(loaded) => {
          const source = createRecordingSource(loaded(), loadChart);
          return <Inspector source={source} />;
        }}
      </Answered>
    </BareFrame>
  );
}

const root = document.getElementById('app');
if (root !== null) render(() => <Page />, root);
