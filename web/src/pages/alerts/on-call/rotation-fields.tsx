// The fields of a rotation: its receivers, its shifts, and the overrides.
import { For } from 'solid-js';
import { createStore } from 'solid-js/store';
import type { Json } from '../../../parts/api.ts';
import { Field, namesIn } from '../../../parts/form-dialog.tsx';
import { localZone, RemoveButton } from './hours-fields.tsx';

type Rotation = NonNullable<Json<'Receiver'>['rotation']>;
type Time = Rotation['start'];

/** A time as a field shows it: by the clocks of the zone. */
function fieldText(time: Time, timeZone: string): string {
  if (typeof time === 'string' && !/(?:Z|:\d\d(?:\.\d+)?[+-]\d\d:?\d\d)$/i.test(time))
    return `${time.replace(' ', 'T')}T00:00`.slice(0, 16);
  return new Date(time).toLocaleString('sv', { timeZone }).replace(' ', 'T').slice(0, 16);
}

export function createRotationForm(before: Rotation | undefined) {
  const firstZone = before === undefined ? localZone() : (before.zone ?? 'UTC');
  const shown = (time: Time) => ({ text: fieldText(time, firstZone), stored: time });
  const [fields, setFields] = createStore({
    receivers: before?.receivers.join(', ') ?? '',
    start: shown(before?.start ?? `${fieldText(Date.now(), firstZone).slice(0, 13)}:00`),
    shift: before?.shift ?? '7d',
    zone: firstZone,
    overrides: (before?.overrides ?? []).map(({ receiver, from, until }) => ({
      receiver,
      from: shown(from),
      until: shown(until),
    })),
  });
  /** A time that was not touched keeps its seconds and its form. */
  const timeOf = ({ text, stored }: ReturnType<typeof shown>): Time =>
    fields.zone === firstZone && text === fieldText(stored, firstZone) ? stored : text;

  function addOverride(): void {
    const dayIn = (days: number) => shown(fieldText(Date.now() + days * 86_400_000, firstZone).slice(0, 10));
    setFields('overrides', fields.overrides.length, { receiver: '', from: dayIn(1), until: dayIn(2) });
  }

  const body = (): Rotation => ({
    receivers: namesIn(fields.receivers),
    start: timeOf(fields.start),
    shift: fields.shift.trim(),
    zone: fields.zone.trim(),
    overrides: fields.overrides.map(({ receiver, from, until }) => ({
      receiver: receiver.trim(),
      from: timeOf(from),
      until: timeOf(until),
    })),
  });
  return { fields, setFields, addOverride, body };
}

/** @param names the receivers to suggest. */
export function RotationFields(props: { form: ReturnType<typeof createRotationForm>; names: readonly string[] }) {
  const { fields, setFields, addOverride } = props.form;
  const bound = (name: 'receivers' | 'shift' | 'zone') => ({
    value: fields[name],
    onInput: (text: string) => setFields(name, text),
  });
  return (
    <>
      <Field
        label="Receivers, in the order of their shifts"
        hint={props.names.slice(0, 3).join(', ') || 'ana, ben'}
        required
        {...bound('receivers')}
      />
      <Field
        label="The first shift begins"
        type="datetime-local"
        required
        value={fields.start.text}
        onInput={(text) => setFields('start', 'text', text)}
      />
      <div class="pair">
        <Field label="A shift lasts" hint="12h, 1d or 7d" required {...bound('shift')} />
        <Field label="Time zone of the shifts" list="zones" required {...bound('zone')} />
      </div>
      <div class="list-head">
        <h3>Overrides</h3>
        <button type="button" onClick={addOverride}>
          Add override
        </button>
      </div>
      <For each={fields.overrides}>
        {(override, at) => {
          const time = (name: 'from' | 'until') => ({
            value: override[name].text,
            onInput: (text: string) => setFields('overrides', at(), name, 'text', text),
          });
          return (
            <fieldset class="list-item override" aria-label={`Override ${at() + 1}`}>
              <Field
                label="On duty instead"
                list="receiver-names"
                required
                value={override.receiver}
                onInput={(text) => setFields('overrides', at(), 'receiver', text)}
              />
              <RemoveButton
                label={`Remove override ${at() + 1}`}
                onPress={() => setFields('overrides', (all) => all.toSpliced(at(), 1))}
              />
              <div class="pair">
                <Field label="From" type="datetime-local" required {...time('from')} />
                <Field label="Until" type="datetime-local" required {...time('until')} />
              </div>
            </fieldset>
          );
        }}
      </For>
      <datalist id="receiver-names">
        <For each={props.names}>{(name) => <option value={name} />}</For>
      </datalist>
    </>
  );
}
