// The tab "Active". Messages link to it: `rule=NAME` shows only the alerts of a rule, and `alert=ID` leads to the page of one.
import { createEffect, createMemo, For, Show } from 'solid-js';
import { createStore } from 'solid-js/store';
import { groupBy } from '../../../../src/core/base/collections.ts';
import { rankOf } from '../../../../src/core/base/severity.ts';
import { freshValue, lastValue } from '../../answers/answer.ts';
import { Answered } from '../../answers/answered.tsx';
import { createRouteAnswer } from '../../answers/read.ts';
import { go, link, query } from '../../frame/address.ts';
import { count, inOrder } from '../../parts/format.ts';
import { activeAlerts, type Alert, alertsAnswer } from '../../store/alerts.ts';
import { Acknowledge } from './acknowledge.tsx';
import { alertAddress } from './alert-address.ts';
import { isAboutCheck, searchText, shownState, subjectPath } from './alert-facts.ts';
import { AlertGroup, AlertRow } from './alert-row.tsx';
import type { AlertsData } from './alerts-data.ts';
import { createPaging, findIn } from './long-list.tsx';

const ORDER = ['firing', 'held', 'acknowledged', 'recovering', 'pending', 'silenced'];
const GROUPED_FROM = 3;
const ROWS = 50;
const ROWS_OF_GROUP = 20;
const CHECKS_EVERY_MS = 60_000;

type Similar = [Alert, ...Alert[]];

/** Says what an alert is one of, and finds the title of its check. Sites and jobs have the same rule, but not the same urgency. */
function createSubjects() {
  const isNeeded = createMemo(() => activeAlerts().some(isAboutCheck));
  const answer = createRouteAnswer('GET /api/v1/checks', {
    call: () => (isNeeded() ? {} : null),
    everyMs: CHECKS_EVERY_MS,
  });
  const checks = createMemo(() => new Map(lastValue(answer())?.checks.map((check) => [check.name, check])));
  const checkOf = (alert: Alert) => (isAboutCheck(alert) ? checks().get(alert.hostId) : undefined);
  function nounOf(alert: Alert): string {
    const check = checkOf(alert);
    return check === undefined ? 'alerts' : check.url === '' ? 'jobs' : 'sites';
  }
  return { nounOf, titleOf: (alert: Alert) => checkOf(alert)?.title };
}

/** Groups alerts by state, severity, rule and noun, with the most urgent group first. */
function createGroups(
  alerts: () => readonly Alert[],
  nounOf: (alert: Alert) => string,
): () => ReadonlyMap<string, Similar> {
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
    const groups = groupBy(sorted, (alert) => `${placeOf(alert)} ${alert.severity} ${alert.rule} ${nounOf(alert)}`);
    for (const group of groups.values()) group.sort((a, b) => inOrder(a.hostId, b.hostId) || inOrder(a.id, b.id));
    return groups as Map<string, Similar>;
  });
}

const countText = (alerts: readonly Alert[]): string =>
  ORDER.flatMap((state) => {
    const total = alerts.filter((alert) => shownState(alert) === state).length;
    return total === 0 ? [] : [`${total}\u00a0${state}`];
  }).join(' · ');

const row = (alert: Alert) => <AlertRow alert={alert} />;

function Members(props: { alerts: readonly Alert[] }) {
  const list = createPaging(() => props.alerts, ROWS_OF_GROUP);
  return (
    <div class="alert-members">
      <For each={list.shown()}>{row}</For>
      <list.More />
    </div>
  );
}

function Calm(props: { data: AlertsData }) {
  const rules = () => freshValue(props.data.answers.rules())?.rules.filter(({ rule, idle }) => !rule.off && !idle);
  return (
    <section class="card empty">
      <span class="all-well" aria-hidden="true">
        ✓
      </span>
      <h2>No alert is firing</h2>
      <p class="muted">
        <Show when={rules()?.length}>
          {(total) => <a href={link('/alerts?tab=rules')}>{count(total(), 'rule is', 'rules are')} on.</a>}
        </Show>
      </p>
    </section>
  );
}

export function Active(props: { data: AlertsData; search: () => string }) {
  createEffect(() => {
    const id = query('alert');
    if (id) go(alertAddress({ id }), 'replace');
  });
  const found = createMemo(() => {
    const [rule, about] = [query('rule'), query('about')];
    const chosen = activeAlerts().filter(
      (alert) => (!rule || alert.rule === rule) && (!about || subjectPath(alert) === about),
    );
    return findIn(chosen, searchText, props.search());
  });
  const { nounOf, titleOf } = createSubjects();
  const groups = createGroups(found, nounOf);
  const list = createPaging(() => [...groups().keys()], ROWS);
  const [opened, setOpened] = createStore<Record<string, boolean>>({});
  const isOpen = (key: string) => opened[key] ?? groups().size === 1;
  const group = (key: string) => (
    <Show when={groups().get(key)}>
      {(alerts) => (
        <Show when={alerts().length >= GROUPED_FROM} fallback={<For each={alerts()}>{row}</For>}>
          <AlertGroup
            alerts={alerts()}
            noun={nounOf(alerts()[0])}
            titleOf={titleOf}
            isOpen={isOpen(key)}
            onToggle={() => setOpened(key, !isOpen(key))}
          >
            <Members alerts={alerts()} />
          </AlertGroup>
        </Show>
      )}
    </Show>
  );
  return (
    <Answered
      answer={alertsAnswer()}
      what="the alerts"
      isNone={({ alerts }) => alerts.length === 0}
      none={<Calm data={props.data} />}
    >
      {() => (
        <section class="card alert-list">
          <header>
            <p>
              {countText(found()) || 'No active alert matches'}
              <Show when={found().length < activeAlerts().length}>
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
      )}
    </Answered>
  );
}
