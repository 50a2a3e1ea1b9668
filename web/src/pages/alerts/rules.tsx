// The tab "Rules": each rule with its condition.
import { createMemo, For, Show } from 'solid-js';
import { link } from '../../frame/address.ts';
import { DeleteButton } from '../../parts/delete-button.tsx';
import { firing } from '../../store/alerts.ts';
import { may } from '../../store/session.ts';
import type { AlertsData, RuleAnswer } from './alerts-data.ts';
import { conditionText } from './condition-text.ts';
import { createPaging, findIn } from './long-list.tsx';
import { Severity } from './severity.tsx';

const SHOWN = 100;

const wordsOf = ({ description, rule }: RuleAnswer): string => description ?? conditionText(rule);
const textOf = (entry: RuleAnswer): string =>
  `${entry.name} ${entry.rule.severity} ${entry.rule.prometheus?.group ?? ''} ${wordsOf(entry)} ${conditionText(entry.rule)}`;

/** Failing rules come first, and then the user's. A built-in rule keeps its place when it is switched off. */
const placeOf = ({ error, builtIn, description }: RuleAnswer): number => (error ? 0 : builtIn || description ? 2 : 1);

export function Rules(props: { data: AlertsData; search: () => string; onEdit: (entry: RuleAnswer) => void }) {
  const own = () => props.data.rules().filter(({ builtIn }) => !builtIn).length;
  const usual = createMemo(() => props.data.rules().filter(({ idle, builtIn }) => !(idle && builtIn)));
  const found = createMemo(() =>
    findIn(props.search() ? props.data.rules() : usual(), textOf, props.search()).toSorted(
      (a, b) => placeOf(a) - placeOf(b),
    ),
  );
  const list = createPaging(found, SHOWN);
  const firingRules = createMemo(() => firing().map(({ rule }) => rule));
  const toggle = ({ name, rule, version }: RuleAnswer) =>
    props.data.change('PUT /api/v1/alerts/rules/{name}', {
      params: { name },
      body: { ...rule, off: !rule.off, version },
    });
  return (
    <section class="card alert-list">
      <header>
        <p>
          {own()} yours · {usual().length - own()} built in
          <Show when={props.data.rules().length - usual().length}>
            {(idle) => <> · the search finds {idle()} more, for services that no host runs</>}
          </Show>
        </p>
      </header>
      <For
        each={list.shown()}
        fallback={<p class="empty muted">{props.search() ? 'No rule matches.' : 'Asking the brokers …'}</p>}
      >
        {(entry) => (
          <div class="line rule-line" data-active={!entry.rule.off}>
            <Severity of={entry.rule.severity} />
            <div class="line-name" title={entry.rule.why}>
              <Show when={may('admin')} fallback={entry.name}>
                <button type="button" onClick={() => props.onEdit(entry)}>
                  {entry.name}
                </button>
              </Show>
            </div>
            <div class="words">
              <p
                classList={{ 'rule-query': !entry.description && !!entry.rule.promql }}
                title={conditionText(entry.rule)}
              >
                {wordsOf(entry)}
              </p>
              <Show when={entry.error}>
                <p class="small warning">It fails: {entry.error}</p>
              </Show>
              <For each={entry.warnings}>{(warning) => <p class="small warning">{warning}</p>}</For>
            </div>
            <Show when={firingRules().filter((name) => name === entry.name).length}>
              {(total) => (
                <a class="pill" data-tone="bad" href={link(`/alerts?rule=${encodeURIComponent(entry.name)}`)}>
                  {total()} firing
                </a>
              )}
            </Show>
            <Show when={!entry.builtIn}>
              <DeleteButton
                label={`Delete ${entry.name}`}
                question={
                  entry.description && !entry.rule.words
                    ? `Return to the built-in rule ${entry.name}?`
                    : `Delete the rule ${entry.name}?`
                }
                onDelete={() =>
                  props.data.change('DELETE /api/v1/alerts/rules/{name}', { params: { name: entry.name } })
                }
              />
            </Show>
            <Show when={entry.rule.off}>
              <span class="pill">off</span>
            </Show>
            <Show when={may('admin')}>
              <button
                type="button"
                role="switch"
                aria-checked={!entry.rule.off}
                aria-label={entry.name}
                onClick={() => void toggle(entry)}
              />
            </Show>
          </div>
        )}
      </For>
      <list.More />
    </section>
  );
}
