// The controls and keys with which users choose the time range of a page.
import { Show } from 'solid-js';
import { useKeys } from '../frame/keyboard.ts';
import { DayChooser } from '../parts/day-chooser.tsx';
import { duration } from '../parts/format.ts';
import { browserNow } from '../parts/now.ts';
import { Segmented } from '../parts/segmented.tsx';
import { retention } from '../store/cluster.ts';
import { serverNow } from '../stream/connection.ts';
import './charts.css';
import { createTimeView, type RangeStore, type TimeView } from './time-view.ts';
import { USUAL_WINDOW, WINDOWS } from './windows.ts';

/** For `keys` of a page that has `TimeControls`. */
export const TIME_KEYS = [
  ['Space', 'hold'],
  ['←', 'earlier'],
  ['→', 'later'],
  ['Esc', 'live'],
] as const;

/** The time of the brokers, in whole seconds since 1970. It is reactive. */
function present(): number {
  browserNow();
  return Math.floor(serverNow() / 1000);
}

/** A view with the windows of `TimeControls`. By default, it ends at the present, and its range is in the address. */
export const createPageView = (end = present, store?: RangeStore, window = USUAL_WINDOW): TimeView =>
  createTimeView(
    WINDOWS.map(([seconds]) => seconds),
    window,
    end,
    store,
  );

/** Belongs into an element of the class `controls`. */
export function TimeControls(props: { view: TimeView }) {
  const { view } = props;
  useKeys({
    ' ': view.toggle,
    Escape: view.goLive,
    ArrowLeft: () => view.move('earlier'),
    ArrowRight: () => view.move('later'),
  });
  const behind = () => Math.round(view.end() - view.range()[1]);
  /** The time since which history is kept. A host can have samples from before it was first seen. */
  const oldest = () => Math.max(0, serverNow() - (retention()?.minutesMs ?? Number.POSITIVE_INFINITY)) / 1000;
  return (
    <>
      <Show when={!view.isLive() && behind() > 0}>
        <span class="muted small">{duration(behind() * 1000)} behind</span>
      </Show>
      <Segmented
        label="Window"
        choices={WINDOWS}
        chosen={view.isLive() ? view.window() : null}
        onChoose={view.setWindow}
      />
      <fieldset class="segmented">
        <legend class="unseen">Move</legend>
        <button type="button" aria-label="Earlier" title="Earlier (←)" onClick={() => view.move('earlier')}>
          ‹
        </button>
        <button
          type="button"
          aria-label="Later"
          title="Later (→)"
          disabled={view.isLive()}
          onClick={() => view.move('later')}
        >
          ›
        </button>
      </fieldset>
      <DayChooser
        label="Day"
        range={view.isLive() ? null : view.range()}
        since={oldest()}
        now={view.end()}
        onChoose={view.zoom}
      />
      <button
        type="button"
        class="hold"
        classList={{ primary: !view.isLive() }}
        aria-pressed={!view.isLive()}
        title="Space holds and resumes. Drag on a chart to zoom; Escape goes back to live."
        onClick={view.toggle}
      >
        {view.isLive() ? 'Hold' : 'Back to live'}
      </button>
    </>
  );
}
