// The frame of every page: navigation, notices, keyboard shortcuts.
import { createEffect, For, type JSX, on, Show } from 'solid-js';
import { link, path } from './address.ts';
import './colours.css';
import './base.css';
import '../parts/parts.css';
import '../answers/answers.css';
import './frame.css';
import './navigation.css';
import { Brand } from './brand.tsx';
import './keyboard.ts';
import { Entries, EntryTabs, SystemMenu } from './navigation.tsx';
import { Notices } from './notices.tsx';
import { type Section, shownSections } from './sections.ts';
import { isAsleep, StatusCorner } from './status-corner.tsx';

/** The element can take the focus only for this once. Otherwise every click on text would move the focus to its start. */
function moveFocusTo(element: HTMLElement): void {
  element.tabIndex = -1;
  element.focus({ preventScroll: true });
  element.addEventListener('blur', () => element.removeAttribute('tabindex'), { once: true });
}

export function Frame(props: {
  section: Section | null;
  /** False for a page that has tabs of its own. */
  showsTabs: boolean;
  /** The part of the manual about the page. */
  manual: string | undefined;
  /** The keyboard shortcuts of the page. */
  keys: readonly (readonly [key: string, does: string])[];
  children: JSX.Element;
}) {
  let main!: HTMLElement;
  // Without this, the next Tab on a new page would continue from the link that led there, or from nowhere.
  const focusContent = () => {
    if (!main.contains(document.activeElement)) moveFocusTo(main);
  };
  createEffect(on(path, focusContent, { defer: true }));
  const skip = (event: Event) => {
    event.preventDefault();
    moveFocusTo(main);
  };
  return (
    <>
      <header class="bar">
        <a class="skip" href={link('#content')} onClick={skip}>
          Skip to the content
        </a>
        <Brand asleep={isAsleep()} />
        <Entries section={props.section} />
        <StatusCorner />
        <a
          class="to-manual"
          href={link(props.manual === undefined ? '/manual' : `/manual/${props.manual}`)}
          aria-current={props.section === 'Manual' ? 'page' : undefined}
        >
          Manual
        </a>
        <SystemMenu section={props.section} />
      </header>
      <Show when={props.showsTabs}>
        <EntryTabs section={props.section} />
      </Show>
      <main id="content" ref={main}>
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
                <span class="shortcut">
                  <kbd>{key}</kbd> {label.toLowerCase()}
                </span>
              </>
            )}
          </For>
        </span>
      </footer>
    </>
  );
}
