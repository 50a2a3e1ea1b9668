// The journal's lines about an alert. They are requested only when they are shown, because they may hold secrets.
import { createSignal, For, Show } from 'solid-js';
import { Answered } from '../../answers/answered.tsx';
import { createAnswer } from '../../answers/read.ts';
import { request } from '../../parts/api.ts';
import { timeOfDay, whenText } from '../../parts/format.ts';
import type { Alert } from '../../store/alerts.ts';
import { may } from '../../store/session.ts';
import './alert-parts.css';

/** The alert with its lines; null if it is no longer listed. @param isWanted it is asked for only while this is true. */
export const createLines = (alert: () => Alert, isWanted: () => boolean) =>
  createAnswer({
    name: 'log lines of an alert',
    input: () =>
      may('operator') && isWanted() ? { id: alert().id, news: [alert().logLineCount, alert().cause?.text] } : null,
    async ask({ id }, signal) {
      const { alerts, past } = await request('GET /api/v1/alerts', { query: { id, logLines: 'true' }, signal });
      return [...alerts, ...past][0] ?? null;
    },
  });

/** For an alert that has lines. */
export function LineList(props: { alert: Alert }) {
  const answer = createLines(
    () => props.alert,
    () => true,
  );
  return (
    <Show when={may('operator')} fallback={<p class="muted small">Only admins and operators see its log lines.</p>}>
      <Answered answer={answer()} what="the log lines">
        {(whole) => (
          <ol class="line-list">
            <For each={whole()?.logLines}>
              {({ atMs, unit, text }) => (
                <li>
                  <time class="muted" title={`${unit}, ${whenText(atMs)}`}>
                    {timeOfDay(atMs)}
                  </time>
                  <span>{whole()?.logLines?.every((line) => line.unit === unit) ? text : `${unit}: ${text}`}</span>
                </li>
              )}
            </For>
          </ol>
        )}
      </Answered>
    </Show>
  );
}

/** The lines, folded. */
export function LogLines(props: { alert: Alert }) {
  const [isOpen, setOpen] = createSignal(false);
  const count = () => props.alert.logLineCount ?? 0;
  return (
    <Show when={count() > 0}>
      <details class="log-lines small" onToggle={(event) => setOpen(event.currentTarget.open)}>
        <summary>{count() === 1 ? 'Last log line' : `Last ${count()} log lines`}</summary>
        <Show when={isOpen()}>
          <LineList alert={props.alert} />
        </Show>
      </details>
    </Show>
  );
}
