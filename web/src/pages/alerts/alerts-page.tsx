// The page "Alerts": active and past alerts, rules, silences and receivers.
import { createSignal, For, Show } from 'solid-js';
import './alerts.css';
import { RuleDialog, type RuleDraft } from '../../parts/rule-dialog.tsx';
import { whenText } from '../../parts/format.ts';
import { activeAlerts, type Alert, isLoaded } from '../../store/alerts.ts';
import type { Page } from '../page.ts';
import { AlertCard } from './alert-card.tsx';
import { createAlertsData } from './alerts-data.ts';
import { Earlier, Receivers, Rules, Silences } from './tables.tsx';
import { onlyAdmin } from '../../store/session.ts';

const ORDER = ['firing', 'recovering', 'pending', 'silenced'];
const SHOWN = 50;

const isAll = (names: readonly string[]) => names.length === 0 || names.includes('*');

function Alerts() {
  const data = createAlertsData();
  const [open, setOpen] = createSignal<RuleDraft | null>(null);
  const alerts = () =>
    [...activeAlerts()].sort((a, b) => ORDER.indexOf(a.state) - ORDER.indexOf(b.state) || b.sinceMs - a.sinceMs);
  const counted = () =>
    ORDER.flatMap((state) => {
      const total = alerts().filter((alert) => alert.state === state).length;
      return total === 0 ? [] : [`${total} ${state}`];
    }).join(', ');
  const silence = ({ hostId, rule }: Alert) =>
    data.change('POST /api/v1/silences', { body: { hosts: [hostId], rules: [rule], for: '1h' } });

  /** The silences that cover only this alert or only its host. Users end wider ones in the list of silences. */
  const silencesOf = ({ hostId, rule }: Alert) =>
    data.silences().filter(({ hosts, rules }) => hosts.join() === hostId && [rule, ''].includes(rules.join()));
  async function endSilences(alert: Alert): Promise<void> {
    for (const { id } of silencesOf(alert)) await data.change('DELETE /api/v1/silences/{id}', { params: { id } });
  }

  const silencedUntil = () =>
    Math.max(
      0,
      ...data
        .silences()
        .filter(({ hosts, rules }) => isAll(hosts) && isAll(rules))
        .map(({ until }) => until),
    );

  return (
    <>
      <div class="head">
        <h1>Alerts</h1>
        <span class="muted">{counted()}</span>
        <div class="controls">
          <button type="button" class="primary" {...onlyAdmin()} onClick={() => setOpen({})}>
            New rule
          </button>
        </div>
      </div>
      <Show when={data.problem()}>
        {(problem) => (
          <p class="notice" role="alert">
            {problem()}
          </p>
        )}
      </Show>
      <Show when={silencedUntil() > 0}>
        <p class="notice" data-tone="bad" role="status">
          All alerts are silenced: nobody is notified until {whenText(silencedUntil())}.
        </p>
      </Show>
      <Show when={data.receivers()?.length === 0}>
        <p class="notice" role="status">
          Nobody is notified of alerts yet. Add a webhook or an e-mail address under “Notifications”.
        </p>
      </Show>
      <div class="alerts">
        <For
          each={alerts().slice(0, SHOWN)}
          fallback={<p class="card calm">{isLoaded() ? 'All is well: no alert is firing.' : 'Asking the brokers …'}</p>}
        >
          {(alert) => (
            <AlertCard
              alert={alert}
              silencedUntil={Math.max(0, ...silencesOf(alert).map(({ until }) => until))}
              onSilence={() => void silence(alert)}
              onEndSilence={() => void endSilences(alert)}
              onEdit={() => alert.ruleNow !== null && setOpen({ rule: alert.ruleNow })}
            />
          )}
        </For>
        <Show when={alerts().length > SHOWN}>
          <p class="muted">… and {alerts().length - SHOWN} more</p>
        </Show>
      </div>
      <div class="below">
        <Earlier />
        <Rules data={data} onEdit={(rule) => setOpen({ rule })} />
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
