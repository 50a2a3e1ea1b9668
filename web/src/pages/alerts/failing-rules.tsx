// The rules that cannot be evaluated. They stand at the top of the page, because their alerts are missing from it.
import { createSignal, For, Show } from 'solid-js';
import { type Json, request } from '../../parts/api.ts';
import { createLoader } from '../../parts/loader.ts';
import { poll } from '../../parts/poll.ts';
import type { RuleAnswer } from './alerts-data.ts';

const SHOWN = 5;
const EVERY_MS = 5_000;
const PER_RULE_MS = 20;

export function FailingRules(props: { rules: readonly RuleAnswer[] }) {
  const [recording, setRecording] = createSignal<readonly Json<'RecordingRule'>[]>([]);
  // If the brokers do not answer, or their lists may be old, the page says so for the alert rules.
  const { load } = createLoader(
    () => request('GET /api/v1/recording-rules'),
    ({ rules }) => setRecording(rules),
  );
  poll(() => EVERY_MS + recording().length * PER_RULE_MS, load);
  const failing = (kind: string, rules: readonly { readonly name: string; readonly error?: string }[]) =>
    rules.flatMap(({ name, error }) => (error === undefined ? [] : `The ${kind} ${name} fails: ${error}`));
  const texts = () => [...failing('rule', props.rules), ...failing('recording rule', recording())];
  return (
    <Show when={texts().length > 0}>
      <div class="notice failing-rules" role="status">
        <For each={texts().slice(0, SHOWN)}>{(text) => <p>{text}</p>}</For>
        <Show when={texts().length > SHOWN}>
          <p>{texts().length - SHOWN} more rules fail.</p>
        </Show>
      </div>
    </Show>
  );
}
