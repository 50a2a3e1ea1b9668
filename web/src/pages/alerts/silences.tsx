// The list of silences, and the form for a new one.
import { createSignal, For, Show } from 'solid-js';
import type { Json } from '../../parts/api.ts';
import { Matching, namesIn } from '../../parts/form-dialog.tsx';
import { SilenceDialog } from '../../parts/silence-dialog.tsx';
import { DeleteButton } from '../../parts/delete-button.tsx';
import { may } from '../../store/session.ts';
import type { AlertsData } from './alerts-data.ts';
import { selectionText, timesText } from './silence-text.ts';

export function Silences(props: { data: AlertsData }) {
  const [hostsText, setHostsText] = createSignal('');
  const [span, setSpan] = createSignal('1h');
  const [saved, setSaved] = createSignal<Json<'SavedSilence'> | null>(null);
  const [isOpen, setOpen] = createSignal(false);

  async function add(event: SubmitEvent): Promise<void> {
    event.preventDefault();
    const body = { hosts: namesIn(hostsText()), for: span() };
    const answer = await props.data.change('POST /api/v1/silences', { body });
    setSaved(answer);
    if (answer !== null) setHostsText('');
  }

  return (
    <section class="card alert-list">
      <header>
        <p>A silence stops the notifications of the alerts that it selects.</p>
        <Show when={may('operator')}>
          <button type="button" class="primary" onClick={() => setOpen(true)}>
            Plan a silence
          </button>
        </Show>
      </header>
      <For each={props.data.silences()} fallback={<p class="empty muted">Nothing is silenced.</p>}>
        {(silence) => (
          <div class="line" data-active={silence.active}>
            <p class="line-name">{selectionText(silence)}</p>
            <p class="words muted">
              {[timesText(silence), silence.why, silence.by && `by ${silence.by}`].filter(Boolean).join(' · ')}
            </p>
            <span class="pill" data-tone={silence.active ? 'warn' : ''}>
              {silence.active ? 'in effect' : 'planned'}
            </span>
            <DeleteButton
              needs="operator"
              label={`End the silence of ${silence.hosts.join(', ') || 'all hosts'}`}
              onDelete={() => props.data.change('DELETE /api/v1/silences/{id}', { params: { id: silence.id } })}
            />
          </div>
        )}
      </For>
      <Show when={may('operator')}>
        <footer>
          <form class="silence" onSubmit={(event) => void add(event)}>
            <input
              required
              placeholder="Hosts, such as db-*"
              aria-label="Hosts to silence"
              value={hostsText()}
              onInput={(event) => setHostsText(event.currentTarget.value)}
            />
            <input
              required
              title="A duration such as 30m, 2h or 7d"
              aria-label="Duration of the silence"
              value={span()}
              onInput={(event) => setSpan(event.currentTarget.value)}
            />
            <button type="submit">Silence</button>
          </form>
          <For each={saved()?.warnings}>{(warning) => <p class="small warning">{warning}</p>}</For>
          <Show when={saved()?.matching}>{(matching) => <Matching matching={matching()} />}</Show>
        </footer>
      </Show>
      <Show when={isOpen()}>
        <SilenceDialog
          hosts={hostsText()}
          onClose={() => {
            setOpen(false);
            void props.data.load();
          }}
        />
      </Show>
    </section>
  );
}
