// Notes about the data of the visible range.
import { Show } from 'solid-js';
import { noteOf } from '../../answers/answered.tsx';
import { bytes, wholeDuration } from '../../parts/format.ts';
import { type Retention, retention } from '../../store/cluster.ts';
import type { ShownHost } from './shown-host.ts';

/** In ranges longer than this, the page explains the bands that metric-chart.tsx draws around gauges. */
const BANDS_SECONDS = 2 * 3600;

function keptText(retention: Retention | null): string {
  if (retention === null) return '';
  const [samples, minutes] = [retention.samplesMs, retention.minutesMs].map(wholeDuration);
  const limit = retention.bytesMax > 0 ? `, or less if the files exceed ${bytes(retention.bytesMax)}` : '';
  return `An agent's samples are kept for ${samples}. Their summaries of each minute, and the samples of exporters, are kept for ${minutes}${limit}.`;
}

/** By the label `os.type` of an agent. */
const NOT_MEASURED: Readonly<Record<string, string>> = {
  darwin: 'On macOS, the agent cannot measure traffic, disk I/O, swap or programs.',
  win32: 'On Windows, the agent cannot measure load, traffic, disk I/O, swap or programs.',
};

export function RangeNotes(props: { host: ShownHost; hasBands: boolean }) {
  const { source, states, seen, metricList, metrics, view } = props.host;
  const isLong = () => view.range()[1] - view.range()[0] > BANDS_SECONDS;
  const note = () =>
    noteOf(seen().answer, 'the rows') ||
    noteOf(metricList(), 'the list of metrics') ||
    noteOf(states.answer(), 'the lists and their marks');
  return (
    <>
      <Show when={NOT_MEASURED[source.host()?.labels['os.type'] ?? '']}>
        {(text) => <p class="muted small kept">{text()} Of the volumes, it sees only the one with its data.</p>}
      </Show>
      <Show when={note()}>{(text) => <p class="muted small kept">{text()}</p>}</Show>
      <Show when={props.hasBands && (seen().extremes.length > 0 || (metrics()?.others.size && isLong()))}>
        <p class="muted small kept">
          Lines are averages. The pale bands reach from the lowest to the highest value. {keptText(retention())}
        </p>
      </Show>
    </>
  );
}
