// The page "Alerts": active and past alerts, rules, silences and receivers.
import { createEffect, createMemo, createSignal, For, Show } from 'solid-js';
import './alerts.css';
import { RuleDialog, type RuleDraft } from '../../parts/rule-dialog.tsx';
import { messageOf, request } from '../../parts/api.ts';
import { labelsText } from '../../parts/form-dialog.tsx';
import { activeAlerts, type Alert, isLoaded, reloadAlerts } from '../../store/alerts.ts';
import type { Page } from '../page.ts';
import { AlertCard, canAcknowledge, shownState } from './alert-card.tsx';
import { createAlertsData, type RuleAnswer, type Silence } from './alerts-data.ts';
import { Earlier } from './earlier.tsx';
import { createLongList } from './long-list.tsx';
import { FailingRules } from './failing-rules.tsx';
import { Receivers } from './receivers.tsx';
import { Rules } from './rules.tsx';
import { rankOf } from '../../../../src/core/alerts/severity.ts';
import { untilText } from './silence-text.ts';
import { Silences } from './silences.tsx';
import { onlyAdmin } from '../../store/session.ts';

const ORDER = ['firing', 'held', 'acknowledged', 'recovering', 'pending', 'silenced'];
const SHOWN = 20;
/** With more alerts, the page has a search. */
const FEW = 5;

const groupOf = (alert: Alert): string => (shownState(alert) === 'firing' && alert.heldBy ? 'held' : shownState(alert));

async function end({ id }: Alert, setProblem: (problem: string | null) => void): Promise<void> {
  setProblem(null);
  await request('POST /api/v1/alerts/end', { body: { id } }).catch((error) => setProblem(messageOf(error)));
  await reloadAlerts();
}

const mostUrgentFirst = (a: Alert, b: Alert): number =>
  ORDER.indexOf(groupOf(a)) - ORDER.indexOf(groupOf(b)) ||
  rankOf(a.severity) - rankOf(b.severity) ||
  b.sinceMs - a.sinceMs;

const isAll = (names: readonly string[]) => names.length === 0 || names.includes('*');

const endOf = (silences: readonly Silence[]) => Math.max(0, ...silences.map(({ window }) => window?.until ?? 0));

/** The alert about a failing rule leads to that rule. */
function draftOf({ ruleNow, hostId }: Alert, rules: readonly RuleAnswer[]): RuleDraft | null {
  const failing = ruleNow?.metric === 'vedette.rule.failing' ? rules.find(({ name }) => name === hostId) : undefined;
  return failing === undefined ? ruleNow && { rule: ruleNow } : { rule: failing.rule, version: failing.version };
}

function Alerts() {
  const data = createAlertsData();
  const [open, setOpen] = createSignal<RuleDraft | null>(null);
  const alerts = createMemo(() => activeAlerts().toSorted(mostUrgentFirst));
  const list = createLongList(
    alerts,
    (alert) =>
      [alert.text, alert.rule, alert.hostId, alert.severity, groupOf(alert), labelsText(alert.labels)].join(' '),
    SHOWN,
  );
  // A silence that somebody else has just made is not in the list yet.
  const unknownSilences = createMemo(() =>
    alerts().some(({ silencedBy }) => silencedBy.some((id) => !data.silences().some((silence) => silence.id === id))),
  );
  createEffect(() => unknownSilences() && void data.load());
  const counted = () =>
    ORDER.flatMap((state) => {
      const total = alerts().filter((alert) => groupOf(alert) === state).length;
      return total === 0 ? [] : [`${total} ${state}`];
    }).join(', ');

  const unacknowledged = () => list.found().filter(canAcknowledge);
  const [left, setLeft] = createSignal(0);
  const [problem, setProblem] = createSignal<string | null>(null);
  async function acknowledge(chosen: readonly Alert[]): Promise<void> {
    setProblem(null);
    for (const [at, id] of chosen.map((alert) => alert.id).entries()) {
      setLeft(chosen.length - at);
      await request('POST /api/v1/alerts/acknowledge', { body: { id } }).catch((error) => setProblem(messageOf(error)));
    }
    await reloadAlerts();
    setLeft(0);
  }

  function silence({ id, hostId, rule, labels }: Alert) {
    // A rule may have several alerts about a host, such as one for each disk.
    const hasOthers = alerts().some((other) => other.id !== id && other.hostId === hostId && other.rule === rule);
    const body = { hosts: [hostId], rules: [rule], for: '1h', ...(hasOthers && { labels }) };
    return data.change('POST /api/v1/silences', { body });
  }

  const silencesOf = ({ silencedBy }: Alert) => data.silences().filter(({ id }) => silencedBy.includes(id));
  /** The silences that cover only this alert or only its host. Users end wider and weekly ones in the list of silences. */
  const ownSilences = (alert: Alert) =>
    silencesOf(alert).filter(({ hosts, weekly }) => hosts.join() === alert.hostId && weekly === undefined);
  async function endSilences(alert: Alert): Promise<void> {
    for (const id of ownSilences(alert).map((each) => each.id))
      await data.change('DELETE /api/v1/silences/{id}', { params: { id } });
  }

  const silencedUntil = () =>
    endOf(
      data
        .silences()
        .filter(
          ({ hosts, rules, labels, matchers, active }) =>
            active && isAll(hosts) && isAll(rules) && !labels && !matchers,
        ),
    );

  return (
    <>
      <div class="head">
        <h1>Alerts</h1>
        <span class="muted">{counted()}</span>
        <div class="controls">
          <Show when={alerts().length > FEW || list.search() !== ''}>
            <list.Search label="Find an alert" />
            <Show when={unacknowledged().length > 1}>
              <button
                type="button"
                {...onlyAdmin()}
                onClick={() =>
                  left() === 0 &&
                  confirm(`Acknowledge ${unacknowledged().length} alerts?`) &&
                  void acknowledge(unacknowledged())
                }
              >
                {left() > 1 ? `${left()} left …` : `Acknowledge all ${unacknowledged().length}`}
              </button>
            </Show>
          </Show>
          <button type="button" class="primary" {...onlyAdmin()} onClick={() => setOpen({})}>
            New rule
          </button>
        </div>
      </div>
      <Show when={problem() ?? data.problem()}>
        {(text) => (
          <p class="notice" role="alert">
            {text()}
          </p>
        )}
      </Show>
      <Show when={silencedUntil() > 0}>
        <p class="notice" data-tone="bad" role="status">
          All alerts are silenced: nobody is notified {untilText(silencedUntil())}.
        </p>
      </Show>
      <FailingRules rules={data.rules()} />
      <Show when={data.receivers()?.every(({ kind }) => kind === 'heartbeat')}>
        <p class="notice" role="status">
          Nobody is notified of alerts yet. Add a webhook or an e-mail address under “Notifications”.
        </p>
      </Show>
      <div class="alerts">
        <For
          each={list.shown()}
          fallback={
            <p class="card calm">
              {alerts().length > 0
                ? 'No alert matches.'
                : isLoaded()
                  ? 'All is well: no alert is firing.'
                  : 'Asking the brokers …'}
            </p>
          }
        >
          {(alert) => (
            <AlertCard
              alert={alert}
              silencedUntil={endOf(silencesOf(alert))}
              canEndSilence={ownSilences(alert).length > 0}
              onAcknowledge={() => void acknowledge([alert])}
              onEnd={() => void end(alert, setProblem)}
              onSilence={() => void silence(alert)}
              onEndSilence={() => void endSilences(alert)}
              onEdit={() => setOpen(draftOf(alert, data.rules()))}
            />
          )}
        </For>
        <list.More />
      </div>
      <div class="below">
        <Earlier />
        <Rules data={data} onEdit={({ rule, version }) => setOpen({ rule, version })} />
        <div class="stack">
          <Receivers data={data} />
          <Silences data={data} />
        </div>
      </div>
      <Show when={open()} keyed>
        {(start) => (
          <RuleDialog
            start={start}
            onClose={() => {
              setOpen(null);
              void data.load();
            }}
          />
        )}
      </Show>
    </>
  );
}

export const alertsPage: Page = {
  path: /^\/alerts$/,
  section: 'Alerts',
  title: () => 'Alerts',
  keys: [],
  view: Alerts,
};
