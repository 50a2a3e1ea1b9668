// The page "Alerts": its tabs, and the notices that matter on all of them.
import { createSignal, For, Match, Show, Switch } from 'solid-js';
import './alerts.css';
import { combine, freshValue } from '../../answers/answer.ts';
import { AnswerNote } from '../../answers/answered.tsx';
import { link, query, setQuery } from '../../frame/address.ts';
import { RuleDialog, type RuleDraft } from '../../parts/rule-dialog.tsx';
import { activeAlerts, alertsAnswer } from '../../store/alerts.ts';
import { may } from '../../store/session.ts';
import { Accepted } from './accepted.tsx';
import { Active } from './active.tsx';
import { type AlertsData, createAlertsData } from './alerts-data.ts';
import { FailingRules } from './failing-rules.tsx';
import { History } from './history.tsx';
import { Inhibitions } from './inhibitions.tsx';
import { OnCall } from './on-call/on-call.tsx';
import { Receivers } from './receivers/receivers.tsx';
import { Rules } from './rules.tsx';
import { endOf, untilText } from './silence-text.ts';
import { Silences } from './silences/silences.tsx';

interface Tab {
  readonly id: string;
  readonly label: string;
  /** The label of its search, if it has one. */
  readonly find?: string;
  readonly total?: (data: AlertsData) => number | undefined;
}

const TABS: readonly [Tab, ...Tab[]] = [
  { id: 'active', label: 'Active', find: 'Find an alert', total: () => activeAlerts().length },
  { id: 'history', label: 'History', find: 'Find an alert' },
  { id: 'rules', label: 'Rules', find: 'Find a rule' },
  { id: 'silences', label: 'Silences', total: (data) => data.silences().length },
  { id: 'inhibitions', label: 'Inhibitions', total: (data) => data.inhibitions().filter((row) => !row.builtIn).length },
  { id: 'receivers', label: 'Receivers', total: (data) => data.receivers().length },
];

const tab = (): Tab => TABS.find(({ id }) => id === query('tab')) ?? TABS[0];
const search = (): string => query('q') ?? '';
const isAll = (names: readonly string[]) => names.length === 0 || names.includes('*');

function Notices(props: { data: AlertsData }) {
  const { rules, silences, receivers } = props.data.answers;
  const silencedUntil = () =>
    endOf(
      props.data
        .silences()
        .filter((one) => one.active && isAll(one.hosts) && isAll(one.rules) && !one.labels && !one.matchers),
    );
  return (
    <>
      <Show when={tab().id === 'active' && alertsAnswer().state === 'fresh'}>
        <AnswerNote
          answer={combine({ rules: rules(), silences: silences(), receivers: receivers() })}
          what="the rules, silences and receivers"
        />
      </Show>
      <Show when={silencedUntil() > 0}>
        <p class="notice" data-tone="bad" role="status">
          All alerts are silenced: nobody is notified {untilText(silencedUntil())}.
        </p>
      </Show>
      <FailingRules rules={props.data.rules()} areRulesFresh={rules().state === 'fresh'} />
      <Show when={freshValue(receivers())?.receivers.every(({ kind }) => kind === 'heartbeat')}>
        <p class="notice" role="status">
          Nobody is notified of alerts yet.{' '}
          <Show when={may('admin') && tab().id !== 'receivers'}>
            <a href={link('/alerts?tab=receivers')}>Add a receiver</a>
          </Show>
        </p>
      </Show>
    </>
  );
}

export function Alerts() {
  const data = createAlertsData();
  const [draft, setDraft] = createSignal<RuleDraft | null>(null);
  return (
    <div class="alerts-page">
      <div class="head">
        <h1>Alerts</h1>
        <nav class="alert-tabs" aria-label="Lists">
          <For each={TABS}>
            {({ id, label, total }) => (
              <a
                href={link(id === 'active' ? '/alerts' : `/alerts?tab=${id}`)}
                aria-current={tab().id === id ? 'page' : undefined}
              >
                {label} <Show when={total?.(data)}>{(amount) => <span class="total">{amount()}</span>}</Show>
              </a>
            )}
          </For>
        </nav>
        <Show when={tab().find}>
          <div class="controls">
            <input
              type="search"
              aria-label={tab().find}
              placeholder={tab().find}
              value={search()}
              onInput={(event) => setQuery({ q: event.currentTarget.value }, 'replace')}
            />
            <Show when={may('admin')}>
              <button type="button" classList={{ primary: tab().id === 'rules' }} onClick={() => setDraft({})}>
                New rule
              </button>
            </Show>
          </div>
        </Show>
      </div>
      <Notices data={data} />
      <Show when={['active', 'receivers'].includes(tab().id)}>
        <OnCall data={data} isAlways={tab().id === 'receivers'} />
      </Show>
      <Switch fallback={<Active data={data} search={search} />}>
        <Match when={tab().id === 'history'}>
          <History search={search} />
        </Match>
        <Match when={tab().id === 'rules'}>
          <Rules data={data} search={search} onEdit={({ rule, version }) => setDraft({ rule, version })} />
        </Match>
        <Match when={tab().id === 'silences'}>
          <Silences data={data} />
          <Accepted data={data} />
        </Match>
        <Match when={tab().id === 'inhibitions'}>
          <Inhibitions data={data} />
        </Match>
        <Match when={tab().id === 'receivers'}>
          <Receivers data={data} />
        </Match>
      </Switch>
      <Show when={draft()} keyed>
        {(start) => <RuleDialog start={start} onClose={() => setDraft(null)} />}
      </Show>
    </div>
  );
}
