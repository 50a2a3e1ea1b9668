// The dialogs for a status page and for a note.
import { For, Show } from 'solid-js';
import { createStore } from 'solid-js/store';
import { takePublicName, withoutAddress } from '../../../../../src/core/features/checks/guess.ts';
import type { Attempt } from '../../../answers/change.ts';
import { createSaver } from '../../../answers/save-document.ts';
import { type Json, request } from '../../../parts/api.ts';
import { Checkbox } from '../../../parts/checkbox.tsx';
import { Field, FormDialog } from '../../../parts/form-dialog.tsx';
import { ManualLink } from '../../../parts/manual-link.tsx';
import { type Check, titleOf } from '../checks-data.ts';

/** The version of a new page is 0. */
export type PageDraft = Pick<Json<'StatusPage'>, 'name' | 'title' | 'checks' | 'version'>;

export function PageDialog(props: { start: PageDraft; checks: readonly Check[]; onClose: () => void }) {
  const { name, title, checks, version } = props.start;
  const labelOf = (check: string): string => titleOf(props.checks.find((one) => one.name === check) ?? { name: check });
  const others = props.checks.filter((check) => !Object.values(checks).includes(check.name));
  const taken = new Set(Object.keys(checks));
  const publicNameOf = (check: Check) => takePublicName(withoutAddress(titleOf(check), check.name), taken);
  const rows = [
    ...Object.entries(checks).map(([shown, check]) => ({ check, shown, isOn: true })),
    ...others.map((check) => ({ check: check.name, shown: publicNameOf(check), isOn: false })),
  ];
  const [form, setForm] = createStore({ name, title, rows });
  const saveAs = createSaver('a status page', (page) =>
    request('GET /api/v1/status-pages/{name}', { params: { name: page } }),
  );

  async function save(): Promise<readonly string[]> {
    const params = { name: form.name.trim() };
    const chosen = form.rows.filter(({ isOn }) => isOn).map(({ shown, check }) => [shown.trim(), check] as const);
    if (chosen.length === 0) throw new Error('Choose at least one check.');
    if (new Map(chosen).size < chosen.length) throw new Error('Two checks have the same public name. Rename one.');
    const body = { title: form.title.trim(), checks: Object.fromEntries(chosen) };
    const { warnings } = await saveAs(params.name, { ...body, version }, (sent) =>
      request('PUT /api/v1/status-pages/{name}', { params, body: sent }),
    );
    return warnings;
  }

  return (
    <FormDialog title={name || 'New status page'} action="Publish" save={save} onClose={props.onClose}>
      <div class="pair">
        <Field
          label="Title"
          hint="Acme status"
          required
          value={form.title}
          onInput={(text) => setForm('title', text)}
        />
        <Show when={version === 0}>
          <Field
            label="Name, as in /status/NAME"
            hint="acme"
            required
            value={form.name}
            onInput={(text) => setForm('name', text)}
          />
        </Show>
      </div>
      <h3>Checks and their public names</h3>
      <p class="muted small">
        Everybody who reaches the dashboard can open the page. <ManualLink page="status-page" />
      </p>
      <For each={form.rows}>
        {(row, at) => (
          <div class="pair public-check">
            <Checkbox
              label={labelOf(row.check)}
              value={row.isOn}
              onInput={(isOn) => setForm('rows', at(), 'isOn', isOn)}
            />
            <Show when={row.isOn}>
              <label>
                <input
                  required
                  aria-label={`Public name of ${labelOf(row.check)}`}
                  value={row.shown}
                  onInput={(event) => setForm('rows', at(), 'shown', event.currentTarget.value)}
                />
              </label>
            </Show>
          </div>
        )}
      </For>
    </FormDialog>
  );
}

export function NoteDialog(props: { name: string; onClose: () => void }) {
  const [form, setForm] = createStore({ text: '', start: '', end: '', isPlanned: false });

  async function save(attempt: Attempt): Promise<readonly string[]> {
    const body: Json<'NewStatusNote'> = {
      id: attempt.id,
      text: form.text,
      kind: form.isPlanned ? 'maintenance' : 'incident',
      ...(form.start !== '' && { start: Date.parse(form.start) }),
      ...(form.end !== '' && { end: Date.parse(form.end) }),
    };
    await request('POST /api/v1/status-pages/{name}/notes', { params: { name: props.name }, body });
    return [];
  }

  return (
    <FormDialog title={`Note on ${props.name}`} action="Publish" save={save} onClose={props.onClose}>
      <label>
        <span>Text for everybody</span>
        <textarea
          class="check-lines"
          rows={4}
          required
          onInput={(event) => setForm('text', event.currentTarget.value)}
        />
      </label>
      <label>
        <input type="checkbox" onChange={(event) => setForm('isPlanned', event.currentTarget.checked)} /> Planned work,
        and not an incident
      </label>
      <div class="pair">
        <Field
          label="Start, in your time; or now"
          type="datetime-local"
          value={form.start}
          onInput={(text) => setForm('start', text)}
        />
        <Field
          label="End, if it is known"
          type="datetime-local"
          value={form.end}
          onInput={(text) => setForm('end', text)}
        />
      </div>
    </FormDialog>
  );
}
