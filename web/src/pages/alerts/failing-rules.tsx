// The rules that cannot be evaluated. They stand at the top of the page, because their alerts are missing from it.
import { For, Show } from 'solid-js';
import { lastValue } from '../../answers/answer.ts';
import { AnswerNote } from '../../answers/answered.tsx';
import { createRouteAnswer } from '../../answers/read.ts';
import { paceOfRules, type RuleAnswer } from './alerts-data.ts';

const SHOWN = 5;

export function FailingRules(props: { rules: readonly RuleAnswer[]; areRulesFresh: boolean }) {
  const answer = createRouteAnswer('GET /api/v1/recording-rules', { everyMs: paceOfRules });
  const recording = () => lastValue(answer())?.rules ?? [];
  const failing = (kind: string, rules: readonly { readonly name: string; readonly error?: string }[]) =>
    rules.flatMap(({ name, error }) => (error === undefined ? [] : `The ${kind} ${name} fails: ${error}`));
  const texts = () => [...failing('rule', props.rules), ...failing('recording rule', recording())];
  return (
    <>
      {/* If the alert rules are not known either, the page has a note about them. */}
      <Show when={props.areRulesFresh}>
        <AnswerNote answer={answer()} what="the recording rules" />
      </Show>
      <Show when={texts().length > 0}>
        <div class="notice failing-rules" role="status">
          <For each={texts().slice(0, SHOWN)}>{(text) => <p>{text}</p>}</For>
          <Show when={texts().length > SHOWN}>
            <p>{texts().length - SHOWN} more rules fail.</p>
          </Show>
        </div>
      </Show>
    </>
  );
}
