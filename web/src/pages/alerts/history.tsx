// The tab "History": the alerts that have ended.
import { createMemo, For } from 'solid-js';
import { Answered } from '../../answers/answered.tsx';
import { count } from '../../parts/format.ts';
import { alertsAnswer, pastAlerts } from '../../store/alerts.ts';
import { searchText } from './alert-facts.ts';
import { AlertRow } from './alert-row.tsx';
import { createPaging, findIn } from './long-list.tsx';

const SHOWN = 50;

export function History(props: { search: () => string }) {
  const list = createPaging(
    createMemo(() => findIn(pastAlerts(), searchText, props.search())),
    SHOWN,
  );
  return (
    <Answered
      answer={alertsAnswer()}
      what="the alerts"
      isNone={({ past }) => past.length === 0}
      none={<p class="card empty muted">No alert has ended yet.</p>}
    >
      {() => (
        <section class="card alert-list">
          <header>
            <p>The last {count(pastAlerts().length, 'alert')} that ended</p>
            <span class="wide-only">Lasted</span>
          </header>
          <For each={list.shown()} fallback={<p class="empty muted">No alert matches.</p>}>
            {(alert) => <AlertRow alert={alert} />}
          </For>
          <list.More />
        </section>
      )}
    </Answered>
  );
}
