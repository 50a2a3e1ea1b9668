// The list of silences, and the form for a new one.
import { createSignal, For, Show } from 'solid-js';
import { Answered } from '../../../answers/answered.tsx';
import { createChange } from '../../../answers/change.ts';
import { type Json, request } from '../../../parts/api.ts';
import { Matching, namesIn } from '../../../parts/form-dialog.tsx';
import { SilenceDialog } from '../../../parts/silence-dialog.tsx';
import { DeleteButton } from '../../../parts/delete-button.tsx';
import { Problem } from '../../../parts/problem.tsx';
import { may } from '../../../store/session.ts';
import type { AlertsData } from '../alerts-data.ts';
import { endQuestion, endSilence, freedAlerts } from './end-silences.tsx';
import { selectionText, timesText } from '../silence-text.ts';

export function Silences(props: { data: AlertsData }) {
  const [hostsText, setHostsText] = createSignal('');
  const [span, setSpan] = createSignal('1h');
  const [saved, setSaved] = createSignal<Json<'SavedSilence'> | null>(null);
  const [isOpen, setOpen] = createSignal(false);

  const adding = createChange(
    (_: void, { id }) => request('POST /api/v1/silences', { body: { id, hosts: namesIn(hostsText()), for: span() } }),
    { for: 'The duration' },
  );

  async function add(event: SubmitEvent): Promise<void> {
    event.preventDefault();
    const done = await adding.run();
    setSaved(done?.result ?? null);
    if (done !== undefined) setHostsText('');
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
      <Answered
        answer={props.data.answers.silences()}
        what="the silences"
        isNone={({ silences }) => silences.length === 0}
        none={<p class="empty muted">Nothing is silenced.</p>}
      >
        {(list) => (
          <For each={list().silences}>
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
                  question={endQuestion([silence])}
                  dependents={freedAlerts([silence])}
                  onDelete={() => endSilence(silence)}
                />
              </div>
            )}
          </For>
        )}
      </Answered>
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
            <button type="submit" aria-busy={adding.isUnderWay()}>
              Silence
            </button>
          </form>
          <Problem text={adding.problem()} />
          <For each={saved()?.warnings}>{(warning) => <p class="small warning">{warning}</p>}</For>
          <Show when={saved()?.matching}>{(matching) => <Matching matching={matching()} />}</Show>
        </footer>
      </Show>
      <Show when={isOpen()}>
        <SilenceDialog hosts={hostsText()} onClose={() => setOpen(false)} />
      </Show>
    </section>
  );
}
