// The list of inhibitions, and the dialog for one of a user.
import { createSignal, For, Show } from 'solid-js';
import { createStore } from 'solid-js/store';
import { Answered } from '../../answers/answered.tsx';
import { createSaver } from '../../answers/save-document.ts';
import { request } from '../../parts/api.ts';
import { DeleteButton } from '../../parts/delete-button.tsx';
import { Field, FormDialog, matchersIn } from '../../parts/form-dialog.tsx';
import { may } from '../../store/session.ts';
import type { AlertsData, Inhibition } from './alerts-data.ts';

const NEW: Inhibition = { name: '', version: 0, builtIn: false, source: [], target: [], equal: [] };

const LABELS = {
  source: '“While this alert fires”',
  target: '“Hold back these”',
  equal: '“If these labels are equal”',
};

/** Matchers in braces cannot be joined with others. */
const textOf = (matchers: readonly string[]): string =>
  matchers.map((text) => text.replace(/^\s*\{(.*?),?\s*\}\s*$/s, '$1')).join(', ');

function InhibitionDialog(props: { start: Inhibition; onClose: () => void }) {
  const { name, version, source, target, equal } = props.start;
  const first = { name, source: textOf(source), target: textOf(target), equal: equal.join(', ') };
  const [form, setForm] = createStore({ ...first });
  const bound = (field: keyof typeof form) => ({ value: form[field], onInput: (text: string) => setForm(field, text) });

  const saveAs = createSaver('an inhibition', (name) =>
    request('GET /api/v1/alerts/inhibitions/{name}', { params: { name } }),
  );

  async function save(): Promise<readonly string[]> {
    const params = { name: form.name.trim() };
    const body = {
      source: form.source === first.source ? source : matchersIn(form.source),
      target: form.target === first.target ? target : matchersIn(form.target),
      // The name of a label may have spaces.
      equal: form.equal.split(',').flatMap((label) => label.trim() || []),
    };
    const { warnings } = await saveAs(params.name, { ...body, version }, (sent) =>
      request('PUT /api/v1/alerts/inhibitions/{name}', { params, body: sent }),
    );
    return warnings;
  }

  return (
    <FormDialog
      title={name || 'New inhibition'}
      action="Save inhibition"
      save={save}
      labels={LABELS}
      onClose={props.onClose}
    >
      <Show when={version === 0}>
        <Field label="Name" hint="behind-router" required {...bound('name')} />
      </Show>
      <Field
        label="While this alert fires"
        hint='alertname="check-down", check="router"'
        required
        {...bound('source')}
      />
      <Field label="Hold back these" hint='alertname="host-offline", site="berlin"' required {...bound('target')} />
      <Field label="If these labels are equal" hint="none; or site, instance" {...bound('equal')} />
      <p class="muted small">
        Write matchers as in Alertmanager. They see the labels of an alert, and those of its host.
      </p>
    </FormDialog>
  );
}

function Side(props: { of: Inhibition; side: 'source' | 'target' }) {
  const text = () => props.of[props.side].join(', ');
  return (
    <Show when={props.of.builtIn} fallback={<code>{text()}</code>}>
      {text()}
    </Show>
  );
}

export function Inhibitions(props: { data: AlertsData }) {
  const [draft, setDraft] = createSignal<Inhibition | null>(null);
  return (
    <section class="card alert-list">
      <header>
        <p>An inhibition holds back the alerts that another one explains. The message about the cause names them.</p>
        <Show when={may('admin')}>
          <button type="button" class="primary" onClick={() => setDraft(NEW)}>
            New inhibition
          </button>
        </Show>
      </header>
      <Answered answer={props.data.answers.inhibitions()} what="the inhibitions">
        {(list) => (
          <For each={list().inhibitions}>
            {(row) => (
              <div class="line">
                <div class="line-name">
                  <Show when={may('admin') && !row.builtIn} fallback={row.name.replace('built-in:', '')}>
                    <button type="button" onClick={() => setDraft({ ...row })}>
                      {row.name}
                    </button>
                  </Show>
                </div>
                <p class="words">
                  <Side of={row} side="source" /> <span class="muted">holds back</span> <Side of={row} side="target" />
                  <span class="muted">
                    {row.equal.length === 0 ? '' : ` · same ${row.equal.join(', ')}`}
                    {row.description === undefined ? '' : ` · ${row.description}`}
                  </span>
                </p>
                <Show when={!row.builtIn} fallback={<span class="pill">built in</span>}>
                  <DeleteButton
                    needs="admin"
                    label={`Delete the inhibition ${row.name}`}
                    question={`Delete the inhibition ${row.name}? The alerts that it holds back are then sent.`}
                    onDelete={() => request('DELETE /api/v1/alerts/inhibitions/{name}', { params: { name: row.name } })}
                  />
                </Show>
              </div>
            )}
          </For>
        )}
      </Answered>
      <Show when={draft()} keyed>
        {(start) => <InhibitionDialog start={start} onClose={() => setDraft(null)} />}
      </Show>
    </section>
  );
}
