// Keyboard shortcuts. `/` focuses the search field, and `g` followed by a letter opens a page. Pages can add their own, which come first.
// Shortcuts do not work while the user types in a field, while a dialog is open, or with Ctrl, Alt or Meta.
import { onCleanup } from 'solid-js';
import { go } from './address.ts';
import { sections } from './sections.ts';

const CHORD_MS = 1_000;
let chordBegan = Number.NEGATIVE_INFINITY;
const pageKeys = new Map<string, () => void>();

/** Adds shortcuts until the calling component is removed. `keys` maps values of `event.key` to handlers. */
export function useKeys(keys: Readonly<Record<string, () => void>>): void {
  for (const [key, act] of Object.entries(keys)) pageKeys.set(key, act);
  onCleanup(() => {
    for (const [key, act] of Object.entries(keys)) if (pageKeys.get(key) === act) pageKeys.delete(key);
  });
}

function focusSearch(): boolean {
  const field = document.querySelector<HTMLInputElement>('main input[type="search"]');
  field?.focus();
  return field !== null;
}

/** Returns true if the key was handled. */
function press(key: string, at: number): boolean {
  const section = at - chordBegan < CHORD_MS ? sections.find((candidate) => candidate.key === key) : undefined;
  chordBegan = key === 'g' ? at : Number.NEGATIVE_INFINITY;
  if (section !== undefined) {
    go(section.href);
    return true;
  }
  const act = pageKeys.get(key);
  act?.();
  return act !== undefined || (key === '/' && focusSearch());
}

addEventListener('keydown', (event) => {
  if (event.ctrlKey || event.altKey || event.metaKey || document.querySelector('dialog[open]') !== null) return;
  const target = event.target as Element;
  if (target.closest('input, select, textarea') !== null) {
    if (event.key === 'Escape') (target as HTMLElement).blur();
    return;
  }
  // The space bar presses the focused button.
  if (event.key === ' ' && target.closest('button, summary, a') !== null) return;
  if (press(event.key, event.timeStamp)) event.preventDefault();
});

// After a click, the button loses the focus, so that the space bar works as a shortcut again. Tab still continues from there.
addEventListener('click', ({ target, detail }) => {
  if (detail > 0) (target as Element).closest<HTMLElement>('button, summary')?.blur();
});
