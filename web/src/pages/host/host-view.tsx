// The page of one host: its header, and one tab at a time. All charts share cursor and zoom.
import { type Component, createEffect, createMemo, createSignal, For, lazy, on, onCleanup, Show } from 'solid-js';
import { Dynamic } from 'solid-js/web';
import { PageHosts } from '../../annotations/chart-hosts.ts';
import { freshValue } from '../../answers/answer.ts';
import { TimeControls } from '../../charts/time-controls.tsx';
import { WhatChanged } from '../../explain/what-changed.tsx';
import { link } from '../../frame/address.ts';
import { RuleDialog } from '../../parts/rule-dialog.tsx';
import { hostName } from '../../store/host.ts';
import { ChangesTab } from './changes.tsx';
import { ChartsTab } from './charts-tab.tsx';
import { HostHead } from './host-head.tsx';
import { ContainersTab, DisksTab, ProgramsTab, ScriptsTab, UnitsTab } from './list-tabs.tsx';
import { RangeNotes } from './range-notes.tsx';
import { createShownHost, type ShownHost } from './shown-host.ts';
import { chosenTab, hasContent, problemIn, type Tab, TABS, tabPath } from './tabs.ts';

const VIEWS: Readonly<Record<Tab, Component<{ host: ShownHost }>>> = {
  charts: ChartsTab,
  programs: ProgramsTab,
  containers: ContainersTab,
  units: UnitsTab,
  services: lazy(async () => ({ default: (await import('./services/services-tab.tsx')).ServicesTab })),
  disks: DisksTab,
  scripts: ScriptsTab,
  logs: lazy(async () => ({ default: (await import('./logs-tab.tsx')).LogsTab })),
  changes: ChangesTab,
};

/** If the brokers do not say within this time what a host has, the other tabs must still be reachable. */
const TABS_WAIT_MS = 5_000;

function TabBar(props: { host: ShownHost; tab: Tab }) {
  const { host } = props;
  let bar!: HTMLDivElement;
  const tabs = createMemo(() =>
    (Object.keys(TABS) as Tab[]).filter((tab) => tab === props.tab || hasContent(host, tab)),
  );
  // The tabs appear together, so that none moves under the pointer.
  const [isOverdue, setOverdue] = createSignal(false);
  const timer = setTimeout(() => setOverdue(true), TABS_WAIT_MS);
  onCleanup(() => clearTimeout(timer));
  const areKnown = () => isOverdue() || (host.metrics() !== null && host.source.host() !== null);
  /** A link within a tab goes away with it. */
  function keepFocus(): void {
    if (document.activeElement === document.body)
      bar.querySelector<HTMLElement>('[aria-current]')?.focus({ preventScroll: true });
  }
  createEffect(on(() => props.tab, keepFocus, { defer: true }));
  return (
    <div class="host-bar" ref={bar}>
      <Show when={tabs().length > 1}>
        <nav class="host-tabs" aria-label="Parts of this host">
          <For each={areKnown() ? tabs() : []}>
            {(tab) => (
              <a href={link(tabPath(host.id, tab))} aria-current={tab === props.tab ? 'page' : undefined}>
                {TABS[tab]}
                <Show when={problemIn(host, tab)}>
                  {(tone) => <i class="problem-mark" data-grade={tone()} role="img" aria-label="has a problem" />}
                </Show>
              </a>
            )}
          </For>
        </nav>
      </Show>
      <Show when={props.tab !== 'changes'}>
        <div class="controls">
          <TimeControls view={host.view} />
          <WhatChanged view={host.view} hosts={[host.id]} />
        </div>
      </Show>
    </div>
  );
}

export function HostView(props: { id: string }) {
  const host = createShownHost(props.id);
  const tab = createMemo(() => chosenTab(host));
  return (
    <PageHosts.Provider value={() => [hostName(props.id)]}>
      <Show when={host.draft()}>
        {(start) => <RuleDialog start={{ ...start(), hostId: props.id }} onClose={() => host.setDraft(null)} />}
      </Show>
      <HostHead host={host} />
      <Show
        when={freshValue(host.source.answer()) !== null}
        fallback={
          <section class="card empty">
            <h2>There is no host {props.id}</h2>
            <p class="muted">
              It appears when its agent reports. <a href={link('/hosts')}>All hosts</a>
            </p>
          </section>
        }
      >
        <TabBar host={host} tab={tab()} />
        <RangeNotes host={host} hasBands={tab() === 'charts'} />
        <div class="host-tab" data-tab={tab()} data-answer={host.source.answer().state}>
          <Dynamic component={VIEWS[tab()]} host={host} />
          <Show when={host.isKnown() && !hasContent(host, tab()) && tab() !== 'logs'}>
            <p class="muted">This host reports no {tab()} in this time range.</p>
          </Show>
        </div>
      </Show>
    </PageHosts.Provider>
  );
}
