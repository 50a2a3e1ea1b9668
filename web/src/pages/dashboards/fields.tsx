// The fields of the dialogs of Edit, besides the text field of form-dialog.tsx.
import { Select } from '../../parts/select.tsx';

/** A value that is none of the choices becomes one, so that opening and saving changes nothing. */
export function Choice<Value extends string>(props: {
  label: string;
  value: Value;
  choices: readonly (readonly [value: Value, text: string])[];
  onInput: (value: Value) => void;
}) {
  const isKnown = props.choices.some(([value]) => value === props.value);
  const choices = isKnown ? props.choices : [[props.value, props.value] as const, ...props.choices];
  return (
    <label>
      <span>{props.label}</span>
      <Select label={props.label} options={choices} chosen={props.value} onChoose={props.onInput} />
    </label>
  );
}

export function NumberField(props: {
  label: string;
  value: number | undefined;
  /** With it, the number must be a whole one from 1 to this. */
  max?: number;
  hint?: string;
  onInput: (value: number | undefined) => void;
}) {
  return (
    <label>
      <span>{props.label}</span>
      <input
        type="number"
        {...(props.max === undefined ? { step: 'any' } : { min: 1, max: props.max, required: true })}
        placeholder={props.hint}
        value={props.value ?? ''}
        onChange={({ currentTarget }) =>
          props.onInput(currentTarget.value === '' ? undefined : currentTarget.valueAsNumber)
        }
      />
    </label>
  );
}
