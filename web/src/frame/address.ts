// The address bar. The path selects the page. The query has its state (time range, sorting, filter), so that links reproduce it.
// Links are normal `<a>` elements. A click on a link to another page of the dashboard does not reload.
//
// Pages know paths only without the base path, such as `/hosts/web-1`: `path`, `go` and `hostPath` all use that form. `link` adds the base
// path, so every link is written `<a href={link(…)}>`. `npm run lint` checks that.
import { batch, createSignal } from 'solid-js';
import { basePath, dashboardUrl } from './base-path.ts';

const isPath = (to: string) => to.startsWith('/') && !to.startsWith('//');
const withoutBase = (to: string) => (to.startsWith(`${basePath}/`) ? to.slice(basePath.length) : to);
/** People type `/hosts/` for `/hosts`. */
const pathNow = () => (location.pathname === basePath ? '/' : withoutBase(location.pathname).replace(/(.)\/$/, '$1'));

const [path, setPath] = createSignal(pathNow());
const [search, setSearch] = createSignal(location.search);

export { dashboardUrl, path };

/** The `href` for a path of the dashboard. Returns any other address as it is. */
export const link = (to: string): string => (isPath(to) ? basePath + to : to);

/** A new page must not see the query of the one before it. */
function read(): void {
  batch(() => {
    setPath(pathNow());
    setSearch(location.search);
  });
}

/** A parameter of the query; null if it is missing. */
export const query = (name: string): string | null => new URLSearchParams(search()).get(name);

/** All values of a parameter that may be repeated. */
export const queryAll = (name: string): string[] => new URLSearchParams(search()).getAll(name);

/**
 * Changes parameters of the query. Null and '' remove a parameter, and a list repeats it.
 * @param entry The browser's back button undoes each change that was pushed. Changes that are not worth a step, such as each letter of a
 *   search, replace the current entry.
 */
export function setQuery(
  changes: Readonly<Record<string, string | readonly string[] | null>>,
  entry: 'push' | 'replace' = 'push',
): void {
  const next = new URLSearchParams(location.search);
  for (const [name, value] of Object.entries(changes)) {
    if (value === null || value === '') next.delete(name);
    else if (typeof value === 'string') next.set(name, value);
    else {
      next.delete(name);
      for (const one of value) next.append(name, one);
    }
  }
  const text = next.toString();
  const to = `${location.pathname}${text === '' ? '' : `?${text}`}`;
  if (to === `${location.pathname}${location.search}`) return;
  if (entry === 'push') history.pushState(null, '', to);
  else history.replaceState(null, '', to);
  read();
}

/** Moves the focus to the element that the address names after its `#`, if the page has it. */
export function showAnchor(): void {
  const target = document.getElementById(location.hash.slice(1));
  target?.setAttribute('tabindex', '-1');
  target?.focus();
  target?.scrollIntoView();
}

export function go(to: string, entry: 'push' | 'replace' = 'push'): void {
  history[`${entry}State`](null, '', link(to));
  read();
  scrollTo(0, 0);
  // A view that is not loaded yet must look for its anchor itself.
  showAnchor();
}

addEventListener('popstate', read);
addEventListener('click', (event) => {
  if (event.defaultPrevented || event.button !== 0 || event.metaKey || event.ctrlKey || event.shiftKey) return;
  const anchor = (event.target as Element | null)?.closest('a');
  const href = anchor?.getAttribute('href') ?? '';
  if (!isPath(href) || !href.startsWith(`${basePath}/`) || anchor?.target === '_blank') return;
  event.preventDefault();
  go(withoutBase(href));
});

export const hostPath = (hostId: string) => `/hosts/${encodeURIComponent(hostId)}`;
