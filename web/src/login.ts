// Adds single sign-on to the login page, which also works without this script. Its addresses are relative to that page, so they work
// under a base path.
import type { Json } from '../../src/actors/base/api/table/json.ts';

const RETURNED = 'vedette-returned';
const LOOP_MS = 10_000;

async function offerSignOn(): Promise<void> {
  const { hasProvider } = (await (await fetch('login/options')).json()) as Json<'LoginOptions'>;
  const link = document.querySelector<HTMLAnchorElement>('.sign-on');
  // While the brokers are away, only the failed attempt tells that there is a provider.
  if (!(hasProvider || location.hash === '#sso-later') || link === null) return;
  link.search = location.search;
  link.hidden = false;
  document.querySelector('button')?.classList.remove('primary');
}

/** A browser may be here although it is logged in: it sends no strict cookie with a link from another site, and a proxy's login is renewed. */
async function returnIfLoggedIn(): Promise<void> {
  const next = new URLSearchParams(location.search).get('next');
  // A page that is refused again and again must not reload for ever.
  const mayRetry = location.hash === '#wrong' && Date.now() - Number(sessionStorage.getItem(RETURNED)) > LOOP_MS;
  // After a reload, a user who has been let in must get the page.
  if (next === null || (!['', '#other-user'].includes(location.hash) && !mayRetry)) return;
  const page = new URL(next, location.href);
  if (!page.href.startsWith(new URL('.', location.href).href)) return;
  const { ok } = await fetch(page, { method: 'HEAD', headers: { Accept: 'text/html' }, redirect: 'manual' });
  if (!ok || page.pathname === location.pathname) return;
  sessionStorage.setItem(RETURNED, String(Date.now()));
  location.replace(page);
}

void Promise.allSettled([offerSignOn(), returnIfLoggedIn()]);
