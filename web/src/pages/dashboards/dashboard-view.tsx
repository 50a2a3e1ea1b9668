// One dashboard. Its panels share the hosts, the range, the cursor and the zoom. With `?edit=1`, they can be moved, edited and removed.
import { createMemo, createSignal, For, Show } from 'solid-js';
import './dashboards.css';
import { PageHosts } from '../../annotations/chart-hosts.ts';
import { createPageView, TimeControls } from '../../charts/time-controls.tsx';
import { WhatChanged } from '../../explain/what-changed.tsx';
import { go, link, query, setQuery } from '../../frame/address.ts';
import { whenOf } from '../../panels/explore-link.tsx';
import { usesHosts } from '../../panels/hosts-variable.ts';
import { Panel } from '../../panels/panel.tsx';
import { explorePath, type PanelSpec } from '../../panels/panel-spec.ts';
import { DeleteButton } from '../../parts/delete-button.tsx';
import { secondsOf } from '../../parts/format.ts';
import { onlyAdmin } from '../../store/session.ts';
import { createChosenHosts, HostsField } from './chosen-hosts.tsx';
import { SettingsDialog } from './settings-dialog.tsx';
import {
  createStored,
  type Dashboard,
  deleteDashboard,
  fetchDashboard,
  type SavedPanel,
  saveDashboard,
} from './stored.ts';

type Stored = ReturnType<typeof createStored<Dashboard>>;

export function DashboardView(props: { id: string }) {
  const stored = createStored(() => fetchDashboard(props.id));
  return (
    <>
      <Show when={stored.isMissing()}>
        <section class="card empty">
          <h2>There is no dashboard {props.id}</h2>
          <p class="muted">
            <a href={link('/dashboards')}>All dashboards</a>
          </p>
        </section>
      </Show>
      <Show when={!stored.isMissing() && stored.problem()}>
        <p class="notice" role="alert">
          {stored.problem()}
        </p>
      </Show>
      {/* A view has one default window, so a new window needs a new view. */}
      <Show when={stored.answer()?.window} keyed>
        {(_window) => (
          <Show when={stored.answer()}>{(dashboard) => <Board dashboard={dashboard()} stored={stored} />}</Show>
        )}
      </Show>
    </>
  );
}

/** A panel keeps its key, and so its answer, when it moves. */
function byKey(panels: readonly SavedPanel[]): Map<string, SavedPanel> {
  const found = new Map<string, SavedPanel>();
  for (const panel of panels) {
    let key = JSON.stringify(panel);
    while (found.has(key)) key += '+';
    found.set(key, panel);
  }
  return found;
}

const followsHosts = ({ queries }: SavedPanel): boolean => queries.some(({ promql }) => usesHosts(promql));

function Board(props: { dashboard: Dashboard; stored: Stored }) {
  const { name } = props.dashboard;
  const view = createPageView(undefined, undefined, secondsOf(props.dashboard.window));
  const hosts = createChosenHosts(() => props.dashboard.hosts);
  const panels = createMemo(() => byKey(props.dashboard.panels));
  const isEditing = () => query('edit') !== null;
  const [settings, setSettings] = createSignal<Dashboard | null>(null);

  const save = (changed: readonly SavedPanel[]) =>
    props.stored.change(() => saveDashboard(name, { ...props.dashboard, panels: changed }));
  function move(at: number, by: number): void {
    const all = props.dashboard.panels;
    void save(all.toSpliced(at, 1).toSpliced(at + by, 0, ...all.slice(at, at + 1)));
  }
  /** save-panel.tsx reads the further parameters. */
  function inExplore(spec: PanelSpec, more: Readonly<Record<string, string>> = {}): string {
    const path = explorePath({ ...spec, hosts: hosts.text() }, whenOf(view));
    return `${path}&${new URLSearchParams({ dashboard: name, ...more })}`;
  }
  const remove = () =>
    confirm(`Delete the dashboard ${name}?`) &&
    void props.stored.change(() => deleteDashboard(name).then(() => go('/dashboards')));

  function Tools(tools: { panel: SavedPanel; at: number }) {
    const about = () => tools.panel.title || `panel ${tools.at + 1}`;
    const place = () => ({ panel: `${tools.at}`, version: `${props.dashboard.version}`, title: tools.panel.title });
    const Move = (button: { by: number; label: string; children: string }) => (
      <button
        type="button"
        class="plain"
        aria-label={`${button.label}: ${about()}`}
        title={button.label}
        disabled={props.dashboard.panels[tools.at + button.by] === undefined}
        {...onlyAdmin()}
        onClick={() => move(tools.at, button.by)}
      >
        {button.children}
      </button>
    );
    return (
      <div class="panel-tools small">
        <Move by={-1} label="Move up">
          ↑
        </Move>
        <Move by={1} label="Move down">
          ↓
        </Move>
        <a href={link(inExplore(tools.panel as PanelSpec, place()))} aria-label={`Edit ${about()}`}>
          Edit in Explore
        </a>
        <DeleteButton
          label={`Remove ${about()}`}
          question={`Remove ${about()} from the dashboard?`}
          onDelete={() => save(props.dashboard.panels.toSpliced(tools.at, 1))}
        />
      </div>
    );
  }

  return (
    <>
      <div class="head">
        <a href={link('/dashboards')} class="muted">
          Dashboards
        </a>
        <span class="muted">/</span>
        <h1>{name}</h1>
        <button
          type="button"
          aria-pressed={isEditing()}
          {...onlyAdmin()}
          onClick={() => setQuery({ edit: isEditing() ? null : '1' }, 'replace')}
        >
          {isEditing() ? 'Done' : 'Edit'}
        </button>
        <Show when={props.dashboard.panels.some(followsHosts)}>
          <HostsField label="Hosts" hosts={hosts} />
        </Show>
        <div class="controls">
          <TimeControls view={view} />
        </div>
      </div>
      <Show when={props.dashboard.description}>
        <p class="muted dashboard-about">{props.dashboard.description}</p>
      </Show>
      <Show when={isEditing()}>
        <div class="card dashboard-tools">
          <a href={link(inExplore({ queries: [] }))}>Add a panel</a>
          <button type="button" {...onlyAdmin()} onClick={() => setSettings(props.dashboard)}>
            Settings
          </button>
          <button type="button" {...onlyAdmin()} onClick={remove}>
            Delete the dashboard
          </button>
          <span class="muted small">Each change is saved at once.</span>
        </div>
      </Show>
      <Show when={settings()} keyed>
        {(before) => (
          <SettingsDialog
            before={before}
            onClose={() => {
              setSettings(null);
              void props.stored.load();
            }}
          />
        )}
      </Show>
      <Show when={panels().size === 0}>
        <section class="card empty">
          <h2>This dashboard has no panels</h2>
          <p class="muted">
            Draw a query in <a href={link(inExplore({ queries: [] }))}>Explore</a>, and choose Save.
          </p>
        </section>
      </Show>
      <div class="dashboard" aria-busy={props.stored.isChanging()}>
        <For each={[...panels().keys()]}>
          {(key, at) => {
            const panel = panels().get(key) as SavedPanel;
            const follows = followsHosts(panel);
            const queries = createMemo(() => (follows ? hosts.fill(panel.queries) : panel.queries));
            return (
              <section data-kind={panel.kind}>
                <Show when={isEditing()}>
                  <Tools panel={panel} at={at()} />
                </Show>
                <Show when={!follows || hosts.isReady()}>
                  <PageHosts.Provider value={() => (follows ? hosts.names() : [])}>
                    <Panel {...panel} queries={queries()} hosts={follows ? hosts.text() : undefined} view={view} />
                  </PageHosts.Provider>
                </Show>
              </section>
            );
          }}
        </For>
      </div>
      <WhatChanged view={view} hosts={props.dashboard.panels.every(followsHosts) ? hosts.names() : []} />
    </>
  );
}
