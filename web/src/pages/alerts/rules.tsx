// The list of rules, with their conditions.
import { For, Show } from 'solid-js';
import { DeleteButton } from '../../parts/delete-button.tsx';
import { onlyAdmin } from '../../store/session.ts';
import type { AlertsData, RuleAnswer } from './alerts-data.ts';
import { conditionText } from './condition-text.ts';
import { createLongList } from './long-list.tsx';
import { Severity } from './severity.tsx';

const SHOWN = 30;

export function Rules(props: { data: AlertsData; onEdit: (entry: RuleAnswer) => void }) {
  const own = () => props.data.rules().filter(({ builtIn }) => !builtIn).length;
  const list = createLongList(
    () =>
      props.data
        .rules()
        .toSorted((a, b) => Number(!a.error) - Number(!b.error) || Number(a.builtIn) - Number(b.builtIn)),
    ({ name, rule }) => `${name} ${rule.severity} ${rule.prometheus?.group ?? ''} ${conditionText(rule)}`,
    SHOWN,
  );
  return (
    <section class="card part rules">
      <header>
        <h2>Rules</h2>
        <span class="muted small">
          {props.data.rules().length - own()} built in, {own()} yours
        </span>
      </header>
      <list.Search label="Find a rule" />
      <For each={list.shown()} fallback={<p class="muted small">No rule matches.</p>}>
        {(entry) => (
          <div class="line" data-off={entry.rule.off}>
            <div class="words">
              <button type="button" class="plain" title={entry.rule.why} onClick={() => props.onEdit(entry)}>
                {entry.name}
              </button>
              <Show when={entry.rule.severity !== 'warning'}>
                <Severity of={entry.rule.severity} />
              </Show>
              <p class="small muted condition" title={conditionText(entry.rule)}>
                {conditionText(entry.rule)}
              </p>
              <Show when={entry.error}>
                <p class="small warning">It fails: {entry.error}</p>
              </Show>
              <For each={entry.warnings}>{(warning) => <p class="small warning">{warning}</p>}</For>
            </div>
            <button
              type="button"
              class="plain"
              {...onlyAdmin()}
              aria-label={`Switch ${entry.name} ${entry.rule.off ? 'on' : 'off'}`}
              onClick={() =>
                void props.data.change('PUT /api/v1/alerts/rules/{name}', {
                  params: { name: entry.name },
                  body: { ...entry.rule, off: !entry.rule.off, version: entry.version },
                })
              }
            >
              {entry.rule.off ? 'off' : 'on'}
            </button>
            <Show when={!entry.builtIn}>
              <DeleteButton
                label={`Delete ${entry.name}`}
                question={`Delete the rule ${entry.name}?`}
                onDelete={() =>
                  props.data.change('DELETE /api/v1/alerts/rules/{name}', { params: { name: entry.name } })
                }
              />
            </Show>
          </div>
        )}
      </For>
      <list.More />
    </section>
  );
}
