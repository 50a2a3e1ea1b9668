// Who is on call now and next, and the button for a drill.
import { createSignal, For, Show } from 'solid-js';
import './on-call.css';
import { dutyText } from '../../../../../src/core/alerts/on-call/duty-text.ts';
import type { AlertsData } from '../alerts-data.ts';
import { DrillDialog, weekdayText } from './drill-dialog.tsx';

/** @param isAlways true to show the button even if there are no hours and no rotations. */
export function OnCall(props: { data: AlertsData; isAlways: boolean }) {
  const [isDrilling, setDrilling] = createSignal(false);
  const all = () => props.data.receivers();
  const timed = () => all().filter(({ duty, memberOf }) => duty !== undefined && memberOf === undefined);
  return (
    <Show when={timed().length > 0 || (props.isAlways && all().length > 0)}>
      <section class="card on-call" aria-label="On call" data-answer={props.data.answers.receivers().state}>
        <h2>On call</h2>
        <ul>
          <For each={timed()} fallback={<li class="muted">No receiver has hours or shifts of its own.</li>}>
            {(receiver) => (
              <li>
                <span class="pill" data-tone={receiver.duty?.now ? 'ok' : ''}>
                  {receiver.name}
                </span>{' '}
                {dutyText(receiver, all(), weekdayText)}
              </li>
            )}
          </For>
        </ul>
        <button type="button" title="Who would be told of an alert? Nothing is sent." onClick={() => setDrilling(true)}>
          Drill
        </button>
      </section>
      <Show when={isDrilling()}>
        <DrillDialog rules={props.data.rules().map(({ name }) => name)} onClose={() => setDrilling(false)} />
      </Show>
    </Show>
  );
}
