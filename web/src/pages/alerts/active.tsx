// The tab "Active". Messages link to it: `alert=ID` opens one alert above the list, and `rule=NAME` shows only those of a rule.
import { createEffect, createMemo, For, type JSX, Show } from 'solid-js';
import { createStore } from 'solid-js/store';
import { rankOf } from '../../../../src/core/alerts/severity.ts';
import { cached } from '../../../../src/core/cached.ts';
import { link, query } from '../../frame/address.ts';
import { count } from '../../parts/format.ts';
import type { RuleDraft } from '../../parts/rule-dialog.tsx';
import { activeAlerts, type Alert, isComplete, isLoaded, pastAlerts } from '../../store/alerts.ts';
import { Acknowledge } from './acknowledge.tsx';
import { AlertActions, silencesOf } from './alert-actions.tsx';
import { AlertDetails } from './alert-details.tsx';
import { searchText, shownState, subjectPath } from './alert-facts.ts';
import { AlertRow } from './alert-row.tsx';
import type { AlertsData } from './alerts-data.ts';
import { createPaging, findIn } from './long-list.tsx';
import { endOf } from './silence-text.ts';

const ORDER = ['firing', 'held', 'acknowledged', 'recovering', 'pending', 'silenced'];
const GROUPED_FROM = 3;
const ROWS = 50;
const ROWS_OF_GROUP = 20;

const byText = new Intl.Collator('en', { numeric: true }).compare;

type Similar = [Alert, ...Alert[]];

/** Groups alerts by state, severity and rule, with the most urgent group first. */
function createGroups(alerts: () => readonly Alert[]): () => ReadonlyMap<string, Similar> {
  // An alert that is acknowledged while the list is open keeps its place. Otherwise a second tap would hit another alert.
  const places = new WeakMap<Alert, number>();
  const placeOf = (alert: Alert) => places.get(alert) ?? 0;
  return createMemo(() => {
    for (const alert of alerts()) {
      const place = ORDER.indexOf(shownState(alert));
      places.set(alert, ORDER[place] === 'acknowledged' ? Math.min(place, places.get(alert) ?? place) : place);
    }
    const sorted = alerts().toSorted(
      (a, b) => placeOf(a) - placeOf(b) || rankOf(a.severity) - rankOf(b.severity) || b.beganMs - a.beganMs,
    );
    const groups = new Map<string, Alert[]>();
    for (const alert of sorted)
      cached(groups, `${placeOf(alert)} ${alert.severity} ${alert.rule}`, () => []).push(alert);
    for (const group of groups.values()) group.sort((a, b) => byText(a.hostId, b.hostId) || byText(a.id, b.id));
    return groups as Map<string, Similar>;
  });
}

const countText = (alerts: readonly Alert[]): string =>
  ORDER.flatMap((state) => {
    const total = alerts.filter((alert) => shownState(alert) === state).length;
    return total === 0 ? [] : [`${total}\u00a0${state}`];
  }).join(' · ');

function Members(props: { alerts: readonly Alert[]; row: (alert: Alert) => JSX.Element }) {
  const list = createPaging(() => props.alerts, ROWS_OF_GROUP);
  return (
    <div class="alert-members">
      <For each={list.shown()}>{props.row}</For>
      <list.More />
    </div>
  );
}

const Calm = (props: { rules: number }) => (
  <section class="card empty">
    <Show
      when={isComplete()}
      fallback={
        <p class="muted">
          {isLoaded()
            ? 'No alert is known, but the brokers are catching up or have no leader.'
            : 'Asking the brokers …'}
        </p>
      }
    >
      <span class="all-well" aria-hidden="true">
        ✓
      </span>
      <h2>All is well</h2>
      <p class="muted">
        No alert is firing.{' '}
        <Show when={props.rules > 0}>
          <a href={link('/alerts?tab=rules')}>{count(props.rules, 'rule is', 'rules are')} on.</a>
        </Show>
      </p>
    </Show>
  </section>
);

export function Active(props: { data: AlertsData; search: () => string; onEdit: (draft: RuleDraft | null) => void }) {
  const linked = createMemo(() => {
    const wanted = query('alert');
    return [...activeAlerts(), ...pastAlerts()].find(({ id }) => id === wanted);
  });
  const listed = createMemo(() => activeAlerts().filter((alert) => alert !== linked()));
  const found = createMemo(() => {
    const [rule, about] = [query('rule'), query('about')];
    const chosen = listed().filter(
      (alert) => (!rule || alert.rule === rule) && (!about || subjectPath(alert) === about),
    );
    return findIn(chosen, searchText, props.search());
  });
  const groups = createGroups(found);
  const list = createPaging(() => [...groups().keys()], ROWS);
  const [opened, setOpened] = createStore<Record<string, boolean>>({});
  // An open alert must not vanish when it joins a group.
  const startsOpen = (key: string) =>
    groups()
      .get(key)
      ?.some(({ id }) => groups().size === 1 || id in opened) ?? key === linked()?.id;
  const isOpen = (key: string) => opened[key] ?? startsOpen(key);
  // A silence that somebody else has just made is not in the list yet.
  const lacksSilences = createMemo(() =>
    activeAlerts().some((alert) => silencesOf(alert, props.data).length < alert.silencedBy.length),
  );
  createEffect(() => lacksSilences() && void props.data.load());

  const row = (alert: Alert) => (
    <AlertRow alerts={[alert]} isOpen={isOpen(alert.id)} onToggle={() => setOpened(alert.id, !isOpen(alert.id))}>
      <AlertDetails alert={alert} silencedUntil={endOf(silencesOf(alert, props.data))}>
        <AlertActions alert={alert} data={props.data} onEdit={props.onEdit} />
      </AlertDetails>
    </AlertRow>
  );
  const group = (key: string) => (
    <Show when={groups().get(key)}>
      {(alerts) => (
        <Show when={alerts().length >= GROUPED_FROM} fallback={<For each={alerts()}>{row}</For>}>
          <AlertRow alerts={alerts()} isOpen={isOpen(key)} onToggle={() => setOpened(key, !isOpen(key))}>
            <Members alerts={alerts()} row={row} />
          </AlertRow>
        </Show>
      )}
    </Show>
  );
  return (
    <>
      <Show when={linked()} keyed>
        {(alert) => (
          <section class="card alert-list linked" aria-label="Linked alert">
            {row(alert)}
          </section>
        )}
      </Show>
      <Show when={query('alert') && isComplete() && !linked()}>
        <p class="notice" role="status">
          The alert of this link is no longer listed.
        </p>
      </Show>
      <Show when={activeAlerts().length === 0}>
        <Calm rules={props.data.rules().filter(({ rule }) => !rule.off).length} />
      </Show>
      <Show when={listed().length > 0}>
        <section class="card alert-list">
          <header>
            <p>
              {countText(found()) || 'No active alert matches'}
              <Show when={found().length < listed().length}>
                {' · '}
                <a href={link('/alerts')}>Show all {activeAlerts().length}</a>
              </Show>
            </p>
            <Show when={groups().size > 1}>
              <Acknowledge alerts={found()} all />
            </Show>
          </header>
          <For each={list.shown()}>{group}</For>
          <list.More />
        </section>
      </Show>
    </>
  );
}
