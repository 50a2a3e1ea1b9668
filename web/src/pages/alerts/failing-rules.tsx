// The rules that cannot be evaluated. They stand at the top of the page, because their alerts are missing from it.
import { For, Show } from 'solid-js';
import { lastValue } from '../../answers/answer.ts';
import { createRouteAnswer } from '../../answers/read.ts';
import { paceOfRules, type RuleAnswer } from './alerts-data.ts';

const SHOWN = 5;

export function FailingRules(props: { rules: readonly RuleAnswer[] }) {
  // If the brokers do not answer, or their lists may be old, the page says so for the alert rules.
  const answer = createRouteAnswer('GET /api/v1/recording-rules', { everyMs: paceOfRules });
  const recording = () => lastValue(answer())?.rules ?? [];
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
