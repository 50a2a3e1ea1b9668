// One dashboard. Its panels share the hosts, the variables, the range, the cursor and the zoom. With `?edit=1`, they can be changed.
import { createMemo, Show } from 'solid-js';
import './dashboards.css';
import type { Panel } from '../../../../src/core/features/saved-dashboards/model.ts';
import { lastValue } from '../../answers/answer.ts';
import { Answered } from '../../answers/answered.tsx';
import { createPageView, TimeControls } from '../../charts/time-controls.tsx';
import { WINDOWS } from '../../charts/windows.ts';
import { WhatChanged } from '../../explain/what-changed.tsx';
import { link, query, setQuery } from '../../frame/address.ts';
import { usesHosts } from '../../panels/hosts-variable.ts';
import { Markdown } from '../../panels/panel-text.tsx';
import { secondsOf } from '../../parts/format.ts';
import { may } from '../../store/session.ts';
import { createChosenHosts, HostsField } from './chosen-hosts.tsx';
import { byContent, createChosenVariables } from './chosen-variables.ts';
import { createEditor } from './editor.tsx';
import { PanelGrid } from './panel-grid.tsx';
import { createStored, type Dashboard } from './stored.ts';
import { VariableBar } from './variable-bar.tsx';

export function DashboardView(props: { id: string }) {
  const stored = createStored(props.id);
  const shown = createMemo(() => lastValue(stored()), undefined, byContent);
  // The panels have answers of their own, so they must not look old only because the dashboard is.
  return (
    <>
      <Answered
        answer={stored()}
        what="the dashboard"
        isNone={(found) => found === null}
        none={<Missing name={props.id} />}
      >
        {() => null}
      </Answered>
      {/* A view has one default window, so a new window needs a new view. */}
      <Show when={shown()?.window} keyed>
        {(_window) => (
          <Show when={shown()}>
            {(dashboard) => <Board dashboard={dashboard()} isFresh={stored().state === 'fresh'} />}
          </Show>
        )}
      </Show>
    </>
  );
}

const Missing = (props: { name: string }) => (
  <section class="card empty">
    <h2>There is no dashboard {props.name}</h2>
    <p class="muted">
      <a href={link('/dashboards')}>All dashboards</a>
    </p>
  </section>
);

const followsHosts = ({ queries }: Panel): boolean => queries.some(({ promql }) => usesHosts(promql));

/** A link of Grafana has a live range as `from=now-6h&to=now`. It gets the shortest window that covers that. */
function takeGrafanaRange(): void {
  const seconds = secondsOf(/^now-(\d+[smhd])$/.exec(query('from') ?? '')?.[1] ?? '');
  if (seconds === 0 || (query('to') ?? 'now') !== 'now') return;
  const [window] = WINDOWS.find(([length]) => length >= seconds) ?? WINDOWS[7];
  setQuery({ window: `${window}`, from: null, to: null }, 'replace');
}

function Board(props: { dashboard: Dashboard; isFresh: boolean }) {
  takeGrafanaRange();
  const view = createPageView(undefined, undefined, secondsOf(props.dashboard.window));
  const hosts = createChosenHosts(() => props.dashboard.hosts);
  const variables = createChosenVariables(() => props.dashboard.variables ?? [], view, hosts);
  const editor = createEditor(() => props.dashboard, { view, hosts, variables });
  const hasHosts = () =>
    variables.get('hosts') === undefined &&
    (props.dashboard.panels.some(followsHosts) || variables.all().some((one) => usesHosts(one.variable.query ?? '')));
  const isOfHosts = () => props.dashboard.panels.every((panel) => panel.queries.length === 0 || followsHosts(panel));

  return (
    <>
      <div class="head">
        <a href={link('/dashboards')} class="muted">
          Dashboards
        </a>
        <span class="muted">/</span>
        <h1>{props.dashboard.title ?? props.dashboard.name}</h1>
        <Show when={may('operator')}>
          <button type="button" aria-pressed={editor.isOn()} onClick={editor.toggle}>
            {editor.isOn() ? 'Done' : 'Edit'}
          </button>
        </Show>
        <Show when={hasHosts()}>
          <HostsField label="Hosts" hosts={hosts} />
        </Show>
        <div class="controls">
          <TimeControls view={view} />
          <WhatChanged view={view} hosts={isOfHosts() ? hosts.names() : []} />
        </div>
      </div>
      <Show when={props.dashboard.description}>
        <div class="muted dashboard-about">
          <Markdown text={props.dashboard.description} />
        </div>
      </Show>
      <VariableBar variables={variables} />
      <editor.Bar />
      <Show when={props.isFresh && props.dashboard.panels.length === 0}>
        <section class="card empty">
          <h2>This dashboard has no panels</h2>
          <Show when={may('operator')}>
            <p class="muted">
              Draw a query in <a href={link(editor.inExplore())}>Explore</a>, and choose Save.
            </p>
          </Show>
        </section>
      </Show>
      <div class="dashboard" aria-busy={editor.isChanging()}>
        <PanelGrid panels={props.dashboard.panels} board={{ view, hosts, variables, tools: editor.tools }} />
      </div>
    </>
  );
}
