// The list of saved dashboards.
import { For, Show } from 'solid-js';
import './dashboards.css';
import { link } from '../../frame/address.ts';
import { lastValue } from '../../answers/answer.ts';
import { Answered } from '../../answers/answered.tsx';
import { createRouteAnswer } from '../../answers/read.ts';
import { DeleteButton } from '../../parts/delete-button.tsx';
import { count, inOrder } from '../../parts/format.ts';
import { createLongList } from '../alerts/long-list.tsx';
import { ImportButton } from './import-button.tsx';
import { dashboardPath, deleteDashboard } from './stored.ts';
import { may } from '../../store/session.ts';

const SHOWN = 50;

export function DashboardList() {
  const listed = createRouteAnswer('GET /api/v1/dashboards', { everyMs: 10_000, rowKey: 'name' });
  const all = () => lastValue(listed())?.dashboards.toSorted((a, b) => inOrder(a.name, b.name)) ?? [];
  const list = createLongList(
    all,
    ({ name, title = '', description, hosts }) => `${name} ${title} ${description} ${hosts.join()}`,
    SHOWN,
  );
  return (
    <>
      <div class="head">
        <h1>Dashboards</h1>
        <Show when={may('operator')}>
          <ImportButton listed={all()} />
        </Show>
        <Show when={all().length > 0}>
          <div class="controls">
            <Show when={may('operator')}>
              <a href={link('/explore')}>Save a new one from Explore</a>
            </Show>
            <list.Search label="Find a dashboard" />
          </div>
        </Show>
      </div>
      <Answered answer={listed()} what="the dashboards" isNone={() => all().length === 0} none={<NoDashboards />}>
        {() => (
          <>
            <ul class="card dashboard-list">
              <For each={list.shown()} fallback={<li class="muted">No dashboard matches.</li>}>
                {(one) => (
                  <li>
                    <a href={link(dashboardPath(one.name))}>{one.name}</a>
                    <span class="muted small">
                      {[count(one.panelCount, 'panel'), one.hosts.join(', '), one.description]
                        .filter(Boolean)
                        .join(' · ')}
                    </span>
                    <DeleteButton
                      needs="operator"
                      label={`Delete ${one.name}`}
                      question={`Delete the dashboard ${one.name}?`}
                      onDelete={() => deleteDashboard(one.name)}
                    />
                  </li>
                )}
              </For>
            </ul>
            <list.More />
          </>
        )}
      </Answered>
    </>
  );
}

function NoDashboards() {
  return (
    <section class="card empty">
      <h2>No dashboard is saved yet</h2>
      <Show when={may('operator')} fallback={<p class="muted">An operator or an admin can add one.</p>}>
        <p class="muted">
          Draw a query in <a href={link('/explore')}>Explore</a>, and choose Save. Or drop a file of vedette or Grafana
          here, or apply it:
        </p>
        <code>vedette dashboards apply FILE</code>
      </Show>
    </section>
  );
}
