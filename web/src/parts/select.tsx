// A list that drops down, with one of its options chosen.
import { For } from 'solid-js';

export function Select<Value extends string>(props: {
  /** For screen readers. Not needed inside a `<label>`. */
  label?: string;
  options: readonly (readonly [value: Value, text: string])[];
  chosen: string;
  onChoose: (value: Value) => void;
}) {
  return (
    <select aria-label={props.label} onChange={({ currentTarget }) => props.onChoose(currentTarget.value as Value)}>
      <For each={props.options}>
        {([value, text]) => (
          <option value={value} selected={props.chosen === value}>
            {text}
          </option>
        )}
      </For>
    </select>
  );
}
