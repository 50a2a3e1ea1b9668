// The entries of the bar, the menu "System", and the tabs of an entry that has several pages.
import { For, Show } from 'solid-js';
import { firing, isUrgent } from '../store/alerts.ts';
import { link } from './address.ts';
import { closesLikeAMenu } from './menu.ts';
import { entryOf, type Section, sectionsOf } from './sections.ts';
import { SessionInfo } from './session.tsx';
import { ThemeButton } from './theme-button.tsx';

/** Each entry has the outline of its icon, which only phones show. */
const ENTRIES = [
  ['Overview', 'M2 8l6-5.5L14 8M3.5 7v6.5h9V7M6.5 13.5v-4h3v4'],
  ['Alerts', 'M2.5 11.5h11L12 9V6.5a4 4 0 0 0-8 0V9zM6.5 13.8h3'],
  ['Hosts', 'M2 3h12v4H2zM2 9h12v4H2zM4 5h1M4 11h1'],
  ['Checks', 'M2 8a6 6 0 1 0 12 0A6 6 0 1 0 2 8M5.2 8.2l2 2 3.6-4.2'],
  ['Explore', 'M2 2.5v11h12M4 10.5l3-4 2.5 2.5 4-5'],
] as const;

const current = (is: boolean) => (is ? 'page' : undefined);

export function Entries(props: { section: Section | null }) {
  const tone = () => (firing().some(isUrgent) ? 'bad' : 'warn');
  return (
    <nav class="entries" aria-label="Pages">
      <For each={ENTRIES}>
        {([entry, icon]) => (
          <a href={link(sectionsOf(entry)[0]?.href ?? '/')} aria-current={current(entryOf(props.section) === entry)}>
            <svg viewBox="0 0 16 16" aria-hidden="true">
              <path d={icon} />
            </svg>
            {entry}
            <Show when={entry === 'Alerts' && firing().length > 0}>
              <span class="badge" data-tone={tone()}>
                {firing().length}
              </span>
            </Show>
          </a>
        )}
      </For>
    </nav>
  );
}

export function SystemMenu(props: { section: Section | null }) {
  return (
    <details class="system-menu" ref={closesLikeAMenu} data-current={entryOf(props.section) === 'System'}>
      <summary>System</summary>
      <div class="card">
        <For each={sectionsOf('System')}>
          {({ label, href, about }) => (
            <a href={link(href)} aria-current={current(props.section === label)}>
              <b>{label}</b> <span class="muted small">{about}</span>
            </a>
          )}
        </For>
        <div class="own">
          <SessionInfo />
          <ThemeButton />
        </div>
      </div>
    </details>
  );
}

export function EntryTabs(props: { section: Section | null }) {
  const tabs = () => sectionsOf(entryOf(props.section));
  return (
    <Show when={tabs().length > 1}>
      <nav class="entry-tabs" aria-label="Related pages">
        <For each={tabs()}>
          {({ label, tab, href }) => (
            <a href={link(href)} aria-current={current(props.section === label)}>
              {tab ?? label}
            </a>
          )}
        </For>
      </nav>
    </Show>
  );
}
