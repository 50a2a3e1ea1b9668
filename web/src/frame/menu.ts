import { onCleanup } from 'solid-js';

/** Closes a `<details>` after a click outside it or on one of its links, when the focus leaves it, and on Escape. */
export function closesLikeAMenu(menu: HTMLDetailsElement): void {
  const closeIfLeft = ({ type, target }: Event) => {
    const isLink = type === 'click' && (target as Element).closest('a') !== null;
    if (isLink || !menu.contains(target as Node)) menu.open = false;
  };
  for (const type of ['click', 'focusin']) {
    addEventListener(type, closeIfLeft);
    onCleanup(() => removeEventListener(type, closeIfLeft));
  }
  menu.addEventListener('keydown', ({ key }) => {
    if (key !== 'Escape') return;
    menu.open = false;
    menu.querySelector('summary')?.focus();
  });
}
