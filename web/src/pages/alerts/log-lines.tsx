// The journal's lines about an alert. They are requested only when somebody unfolds them, because they may hold secrets.
import { createResource, createSignal, For, Show } from 'solid-js';
import { messageOf, request } from '../../parts/api.ts';
import { timeOfDay, whenText } from '../../parts/format.ts';
import type { Alert } from '../../store/alerts.ts';
import { may } from '../../store/session.ts';

async function linesOf({ id }: { readonly id: string }) {
  const { alerts, past } = await request('GET /api/v1/alerts', { query: { id, logLines: 'true' } });
  return [...alerts, ...past][0]?.logLines ?? [];
}

export function LogLines(props: { alert: Alert }) {
  const [isOpen, setOpen] = createSignal(false);
  const count = () => props.alert.logLineCount ?? 0;
  const [lines] = createResource(() => isOpen() && { id: props.alert.id, count: count() }, linesOf);
  return (
    <Show
      when={count() > 0 && may('operator')}
      fallback={count() > 0 && <p class="log-lines muted small">Only admins and operators see its log lines.</p>}
    >
      <details class="log-lines small" onToggle={(event) => setOpen(event.currentTarget.open)}>
        <summary>{count() === 1 ? 'Last log line' : `Last ${count()} log lines`}</summary>
        <Show when={lines.error === undefined} fallback={<p class="muted">{messageOf(lines.error)}</p>}>
          <ol>
            <For each={lines.latest}>
              {({ atMs, unit, text }) => (
                <li>
                  <time class="muted" title={`${unit}, ${whenText(atMs)}`}>
                    {timeOfDay(atMs)}
                  </time>
                  <span>{text}</span>
                </li>
              )}
            </For>
          </ol>
        </Show>
      </details>
    </Show>
  );
}
