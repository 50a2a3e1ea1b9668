// The tab "Rules": each rule with its condition.
import { createMemo, For, Show } from 'solid-js';
import { combine, mapAnswer } from '../../answers/answer.ts';
import { Answered } from '../../answers/answered.tsx';
import { link } from '../../frame/address.ts';
import { request } from '../../parts/api.ts';
import { ChangeButton } from '../../answers/change-button.tsx';
import { DeleteButton } from '../../parts/delete-button.tsx';
import { activeAlerts, alertsAnswer, firing } from '../../store/alerts.ts';
import { may } from '../../store/session.ts';
import type { AlertsData, RuleAnswer } from './alerts-data.ts';
import { conditionText } from './condition-text.ts';
import { dependentsOfRule } from './dependents.ts';
import { createPaging, findIn } from './long-list.tsx';
import { Severity } from './severity.tsx';

const SHOWN = 100;

const wordsOf = ({ description, rule }: RuleAnswer): string => description ?? conditionText(rule);
const textOf = (entry: RuleAnswer): string =>
  `${entry.name} ${entry.rule.severity} ${entry.rule.prometheus?.group ?? ''} ${wordsOf(entry)} ${conditionText(entry.rule)}`;

/** Failing rules come first, and then the user's. A built-in rule keeps its place when it is switched off. */
const placeOf = ({ error, builtIn, description }: RuleAnswer): number => (error ? 0 : builtIn || description ? 2 : 1);

const toggle = ({ name, rule, version }: RuleAnswer) =>
  request('PUT /api/v1/alerts/rules/{name}', { params: { name }, body: { ...rule, off: !rule.off, version } });

function Delete(props: { entry: RuleAnswer; data: AlertsData }) {
  const { answers, silences, inhibitions } = props.data;
  const isCopy = () => Boolean(props.entry.description && !props.entry.rule.words);
  const dependents = () =>
    mapAnswer(
      combine({ alerts: alertsAnswer(), silences: answers.silences(), inhibitions: answers.inhibitions() }),
      () =>
        isCopy()
          ? []
          : dependentsOfRule(props.entry.name, {
              alerts: activeAlerts(),
              silences: silences(),
              inhibitions: inhibitions(),
            }),
    );
  return (
    <DeleteButton
      label={`Delete ${props.entry.name}`}
      question={`${isCopy() ? 'Return to the built-in' : 'Delete the'} rule ${props.entry.name}?`}
      dependents={dependents()}
      onDelete={() => request('DELETE /api/v1/alerts/rules/{name}', { params: { name: props.entry.name } })}
    />
  );
}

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
  return (
    <Answered answer={props.data.answers.rules()} what="the rules">
      {() => (
        <section class="card alert-list">
          <header>
            <p>
              {own()} yours · {usual().length - own()} built in
              <Show when={props.data.rules().length - usual().length}>
                {(idle) => <> · the search finds {idle()} more, for services that no host runs</>}
              </Show>
            </p>
          </header>
          <For each={list.shown()} fallback={<p class="empty muted">No rule matches.</p>}>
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
                    class="rule-words"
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
                  <Delete entry={entry} data={props.data} />
                </Show>
                <Show when={entry.rule.off}>
                  <span class="pill">off</span>
                </Show>
                <Show when={may('admin')}>
                  <ChangeButton
                    role="switch"
                    aria-checked={!entry.rule.off}
                    aria-label={entry.name}
                    send={() => toggle(entry)}
                  />
                </Show>
              </div>
            )}
          </For>
          <list.More />
        </section>
      )}
    </Answered>
  );
}
