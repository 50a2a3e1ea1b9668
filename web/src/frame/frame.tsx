// The frame of every page: navigation bar, notices, keyboard shortcuts.
import { For, type JSX, Show } from 'solid-js';
import { link } from './address.ts';
import './colours.css';
import './base.css';
import '../parts/parts.css';
import './frame.css';
import { Brand } from './brand.tsx';
import './keyboard.ts';
import { Notices } from './notices.tsx';
import { firing } from '../store/alerts.ts';
import { type Section, sections } from './sections.ts';
import { SessionInfo } from './session.tsx';
import { isAsleep, StatusCorner } from './status-corner.tsx';
import { ThemeButton } from './theme-button.tsx';
import { may } from '../store/session.ts';

const shownSections = () =>
  sections.filter(({ label }) => (label !== 'Settings' && label !== 'Logs') || may('operator'));

export function Frame(props: {
  section: Section | null;
  /** The keyboard shortcuts of the page. */
  keys: readonly (readonly [key: string, does: string])[];
  children: JSX.Element;
}) {
  return (
    <>
      <header class="bar">
        <Brand asleep={isAsleep()} />
        <nav aria-label="Pages">
          <For each={shownSections()}>
            {({ label, href }) => (
              <a href={link(href)} aria-current={props.section === label ? 'page' : undefined}>
                {label}
                <Show when={label === 'Alerts' && firing().length > 0}>
                  <span class="badge">{firing().length}</span>
                </Show>
              </a>
            )}
          </For>
        </nav>
        <StatusCorner />
        <SessionInfo />
        <ThemeButton />
      </header>
      <main>
        <Notices />
        {props.children}
      </main>
      <footer class="foot">
        <For each={props.keys}>
          {([key, does]) => (
            <span>
              <kbd>{key}</kbd> {does}
            </span>
          )}
        </For>
        <span>
          <kbd>g</kbd> then{' '}
          <For each={shownSections()}>
            {({ label, key }, at) => (
              <>
                <Show when={at() > 0}>, </Show>
                <kbd>{key}</kbd> {label.toLowerCase()}
              </>
            )}
          </For>
        </span>
      </footer>
    </>
  );
}
