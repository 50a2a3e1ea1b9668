// The light or dark theme: the system's preference until the user chooses. index.html sets the initial theme before the page is painted.
import { createSignal } from 'solid-js';
import { stored } from './stored.ts';

type Theme = 'light' | 'dark';

const KEY = 'vedette.theme';
const root = document.documentElement;
const systemPrefersDark = matchMedia('(prefers-color-scheme: dark)');
const [theme, setTheme] = createSignal<Theme>(root.dataset['theme'] === 'dark' ? 'dark' : 'light');

export { theme };

function apply(next: Theme): void {
  root.dataset['theme'] = next;
  setTheme(next);
}

systemPrefersDark.addEventListener('change', ({ matches }) => {
  if (stored(() => localStorage.getItem(KEY)) === null) apply(matches ? 'dark' : 'light');
});

export function toggleTheme(): void {
  const next = theme() === 'dark' ? 'light' : 'dark';
  stored(() => localStorage.setItem(KEY, next));
  apply(next);
}
