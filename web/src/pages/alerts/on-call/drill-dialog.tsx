// The dialog of a drill. It stays open, so that people can try one time after another.
import { createSignal, For, onMount, Show } from 'solid-js';
import { createStore } from 'solid-js/store';
import { Portal } from 'solid-js/web';
import { type DrillText, drillText } from '../../../../../src/core/alerts/on-call/drill-text.ts';
import { createChange } from '../../../answers/change.ts';
import { request } from '../../../parts/api.ts';
import { Field, labelsIn } from '../../../parts/form-dialog.tsx';
import { whenText } from '../../../parts/format.ts';
import { Problem } from '../../../parts/problem.tsx';
import { localZone } from './hours-fields.tsx';

const WEEKDAY = new Intl.DateTimeFormat(undefined, { weekday: 'short' });

/** People plan their shifts by the day of the week. */
export const weekdayText = (ms: number): string => `${WEEKDAY.format(ms)} ${whenText(ms)}`;

const Rows = (props: { label: string; rows: DrillText['told'] }) => (
  <dl aria-label={props.label}>
    <For each={props.rows}>
      {([term, text]) => (
        <>
          <dt>{term}</dt>
          <dd>{text}</dd>
        </>
      )}
    </For>
  </dl>
);

export function DrillDialog(props: { rules: readonly string[]; onClose: () => void }) {
  let dialog!: HTMLDialogElement;
  const [form, setForm] = createStore({ host: '', rule: '', labels: '', at: '' });
  const bound = (name: keyof typeof form) => ({ value: form[name], onInput: (text: string) => setForm(name, text) });
  const [result, setResult] = createSignal<DrillText | null>(null);
  const [notices, setNotices] = createSignal<readonly string[]>([]);
  onMount(() => dialog.showModal());

  const drill = createChange(
    async () => {
      setResult(null);
      setNotices([]);
      const named = { host: form.host.trim(), rule: form.rule.trim(), labels: labelsIn(form.labels) };
      const answer = await request('POST /api/v1/alerts/drill', { body: { ...named, at: form.at, zone: localZone() } });
      setResult(drillText(answer, weekdayText));
      setNotices(answer.warnings);
    },
    { at: '“It fires at”' },
  );
  function run(event: Event): void {
    event.preventDefault();
    void drill.run();
  }

  return (
    <Portal>
      <dialog class="fields" ref={dialog} aria-label="Drill" onClose={() => props.onClose()}>
        <h2>Drill</h2>
        <form method="dialog" onSubmit={run}>
          <p class="muted small">Find out who would be told of an alert. Nothing is sent.</p>
          <div class="pair">
            <Field label="Host or check" hint="none; or db-1" {...bound('host')} />
            <Field label="Rule" list="rule-names" hint={form.host ? 'that it is down' : 'any'} {...bound('rule')} />
          </div>
          <div class="pair">
            <Field label="Labels of the alert" hint="none; or severity=critical" {...bound('labels')} />
            <Field label="It fires at" hint="now; or sun 03:00" {...bound('at')} />
          </div>
          <datalist id="rule-names">
            <For each={props.rules}>{(name) => <option value={name} />}</For>
          </datalist>
          <Problem text={drill.problem()} />
          <For each={notices()}>{(text) => <Problem text={text} />}</For>
          <Show when={result()}>
            {(text) => (
              <div class="drill-result" role="status">
                <p>{text().headline}</p>
                <Rows label="Told" rows={text().told} />
                <Show when={text().others.length > 0}>
                  <details>
                    <summary>Who is not told, and why</summary>
                    <Rows label="Not told" rows={text().others} />
                  </details>
                </Show>
              </div>
            )}
          </Show>
          <div class="buttons">
            <button type="button" onClick={() => dialog.close()}>
              Close
            </button>
            <button type="submit" class="primary" aria-busy={drill.isUnderWay()}>
              Run drill
            </button>
          </div>
        </form>
      </dialog>
    </Portal>
  );
}
