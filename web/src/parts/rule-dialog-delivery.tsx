// The fields of the rule's dialog that say what its alerts read, and who gets them.
import { For, Show } from 'solid-js';
import { lastValue } from '../answers/answer.ts';
import { noteOf } from '../answers/answered.tsx';
import { createRouteAnswer } from '../answers/read.ts';

export interface Delivery {
  readonly severity: string;
  readonly message: string;
  /** Empty for all receivers. */
  readonly to: readonly string[];
}

const SEVERITIES = ['critical', 'warning', 'info'];

export function DeliveryFields(props: {
  value: Delivery;
  /** False for a rule of Prometheus with the label `severity`, which comes before the field. */
  hasSeverity: boolean;
  onChange: (changes: Partial<Delivery>) => void;
}) {
  const listed = createRouteAnswer('GET /api/v1/alerts/receivers');
  const receivers = () => lastValue(listed())?.receivers.filter(({ kind }) => kind !== 'heartbeat');
  // Names of receivers have no commas. A rule that names several keeps them as one choice.
  const first = props.value.to.join(', ');
  const choices = () => [...new Set(['', first, ...(receivers() ?? []).map(({ name }) => name)])];
  function note(): string {
    if (listed().state !== 'fresh') return noteOf(listed(), 'the receivers');
    if (receivers()?.length === 0)
      return 'There is no receiver yet, so nobody is notified. Add one on the page Alerts.';
    const choosy = receivers()?.find(({ name, match }) => match !== undefined && props.value.to.includes(name));
    return choosy === undefined ? '' : `${choosy.name} gets this alert only if it fits that receiver's filter.`;
  }
  return (
    <>
      <p class="sentence">
        Send it to{' '}
        <select
          aria-label="Receiver"
          onChange={({ currentTarget }) => props.onChange({ to: currentTarget.value.split(', ').filter(Boolean) })}
        >
          <For each={choices()}>
            {(names) => (
              <option value={names} selected={names === props.value.to.join(', ')}>
                {names || 'all that match'}
              </option>
            )}
          </For>
        </select>{' '}
        <Show when={props.hasSeverity}>
          <span>
            as{' '}
            <input
              type="text"
              required
              list="severities"
              aria-label="Severity"
              value={props.value.severity}
              onInput={({ currentTarget }) => props.onChange({ severity: currentTarget.value })}
            />
          </span>
          <datalist id="severities">
            <For each={SEVERITIES}>{(word) => <option value={word} />}</For>
          </datalist>
        </Show>
        <input
          type="text"
          class="message"
          aria-label="Message"
          aria-describedby="message-help"
          placeholder="Message (optional)"
          value={props.value.message}
          onInput={({ currentTarget }) => props.onChange({ message: currentTarget.value })}
        />
      </p>
      <p class="muted small" id="message-help">
        The message may have {'{host}, {value}, {threshold} and {labels.NAME}'}.
      </p>
      <Show when={note()}>
        <p class="small warning">{note()}</p>
      </Show>
    </>
  );
}
