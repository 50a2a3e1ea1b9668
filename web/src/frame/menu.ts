import { onCleanup } from 'solid-js';

/** Closes a `<details>` after a click outside it or on one of its links, when the focus leaves it, and on Escape. */
export function closesLikeAMenu(menu: HTMLDetailsElement): void {
  const listening = new AbortController();
  onCleanup(() => listening.abort());
  const closeIfLeft = ({ type, target }: Event) => {
    const isLink = type === 'click' && (target as Element).closest('a') !== null;
    if (isLink || !menu.contains(target as Node)) menu.open = false;
  };
  // After a click, the focus is not in the menu. The page's own use of Escape waits for the next press.
  const closeOnEscape = (event: KeyboardEvent) => {
    if (event.key !== 'Escape' || !menu.open) return;
    event.stopPropagation();
    menu.open = false;
    menu.querySelector('summary')?.focus();
  };
  const { signal } = listening;
  addEventListener('click', closeIfLeft, { signal });
  addEventListener('focusin', closeIfLeft, { signal });
  addEventListener('keydown', closeOnEscape, { signal, capture: true });
}
