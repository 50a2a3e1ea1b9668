// The dialog for a new silence: what it selects, and when it is in effect.
import { createSignal, For, Show } from 'solid-js';
import { createStore } from 'solid-js/store';
import type { Attempt } from '../answers/change.ts';
import { type Json, request } from './api.ts';
import { Checkbox } from './checkbox.tsx';
import { Field, FormDialog, labelsIn, MATCHERS_HINT, matchersIn, namesIn } from './form-dialog.tsx';
import { Segmented } from './segmented.tsx';

const DAYS = ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'] as const;
const TIMES = [
  ['now', 'Now'],
  ['later', 'Later'],
  ['weekly', 'Every week'],
] as const;
const LABELS = { hosts: 'Hosts', rules: 'Rules', for: 'For', 'weekly.zone': 'Time zone', why: 'Why' };

export function SilenceDialog(props: { hosts: string; onClose: () => void }) {
  const [time, setTime] = createSignal<(typeof TIMES)[number][0]>('now');
  const [days, setDays] = createStore<Partial<Record<(typeof DAYS)[number], boolean>>>({});
  const [form, setForm] = createStore({
    ...{ hosts: props.hosts, rules: '', labels: '', matchers: '', why: '', span: '1h', begin: '' },
    ...{ from: '02:00', to: '04:00', zone: Intl.DateTimeFormat().resolvedOptions().timeZone },
  });
  const bound = (name: keyof typeof form) => ({ value: form[name], onInput: (text: string) => setForm(name, text) });

  function timeFields(): Json<'NewSilence'> {
    const { span, begin, from, to, zone } = form;
    if (time() !== 'weekly') return { for: span, ...(time() === 'later' && { from: Date.parse(begin) }) };
    const chosen = DAYS.filter((day) => days[day]);
    if (chosen.length === 0) throw new Error('Choose at least one day.');
    // A time field cannot say 24:00.
    return { weekly: { days: chosen, from, to: to === '00:00' ? '24:00' : to, zone } };
  }

  async function save({ id }: Attempt): Promise<Json<'SavedSilence'>> {
    const selection = { hosts: namesIn(form.hosts), rules: namesIn(form.rules), labels: labelsIn(form.labels) };
    const body = { id, ...selection, matchers: matchersIn(form.matchers), ...timeFields(), why: form.why };
    return request('POST /api/v1/silences', { body });
  }

  return (
    <FormDialog title="Silence alerts" action="Silence" save={save} labels={LABELS} onClose={props.onClose}>
      <Field label="Hosts" hint="all; or db-*, web-1" {...bound('hosts')} />
      <div class="pair">
        <Field label="Rules" hint="all; or cpu-high" {...bound('rules')} />
        <Field label="Labels of the alert or host" hint="any; or role=db" {...bound('labels')} />
      </div>
      <Field label="Matchers, as in Alertmanager" hint={MATCHERS_HINT} {...bound('matchers')} />
      <Segmented label="When" choices={TIMES} chosen={time()} onChoose={setTime} />
      <Show
        when={time() === 'weekly'}
        fallback={
          <div class="pair">
            <Show when={time() === 'later'}>
              <Field label="From" type="datetime-local" required {...bound('begin')} />
            </Show>
            <Field label="For" hint="30m, 2h or 7d" required {...bound('span')} />
          </div>
        }
      >
        <div class="days">
          <For each={DAYS}>
            {(day) => <Checkbox label={day} value={days[day]} onInput={(isOn) => setDays(day, isOn)} />}
          </For>
        </div>
        <div class="pair">
          <Field label="From" type="time" required {...bound('from')} />
          <Field label={form.to < form.from ? 'To, on the next day' : 'To'} type="time" required {...bound('to')} />
          <Field label="Time zone" list="zones" required {...bound('zone')} />
        </div>
        <datalist id="zones">
          <For each={Intl.supportedValuesOf('timeZone')}>{(zone) => <option value={zone} />}</For>
        </datalist>
      </Show>
      <Field label="Why" hint="a note for others" {...bound('why')} />
    </FormDialog>
  );
}
