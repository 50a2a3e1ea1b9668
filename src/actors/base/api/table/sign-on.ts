// The routes for single sign-on, and for the login by a proxy's headers.
import type { Entries } from './entry.ts';

const setting = { at: 'forwarded', access: 'admin' } as const;
const open = { access: 'anyone', whyOpen: 'The caller has not logged in yet.' } as const;
const redirect = { at: 'dashboard', ...open, statuses: [303] } as const;
const step = { at: 'broker', access: 'dashboard', whyOpen: "The cluster's settings decide who gets a login." } as const;

export const signOn = {
  'GET /api/v1/login/provider': {
    summary: 'Returns the provider of OpenID Connect, without its secret.',
    ...setting,
    answer: 'Provider',
  },
  'PUT /api/v1/login/provider': {
    summary: 'Saves the provider, and warns if it does not answer. Ends the logins that may have lost their role.',
    ...setting,
    isParsedByHandler: true,
    body: 'NewProvider',
    answer: 'SavedProvider',
  },
  'DELETE /api/v1/login/provider': {
    summary: 'Turns single sign-on off, and ends its logins.',
    ...setting,
    answer: 'EndedLogins',
  },
  'GET /api/v1/login/proxy': {
    summary: 'Returns the roles of the people whom a proxy names.',
    ...setting,
    answer: 'ProxyLogin',
  },
  'PUT /api/v1/login/proxy': {
    summary: 'Saves the roles of the people whom a proxy names. They apply at once.',
    ...setting,
    isParsedByHandler: true,
    body: 'NewProxyLogin',
    answer: 'SavedProxyLogin',
  },
  'DELETE /api/v1/login/proxy': {
    summary: 'Turns the login by a proxy off, and ends its logins.',
    ...setting,
    answer: 'EndedLogins',
  },
  'GET /login/options': {
    summary: 'Tells the login page whether to offer single sign-on.',
    at: 'dashboard',
    ...open,
    answer: 'LoginOptions',
  },
  'GET /login/start': {
    summary: 'Sends a browser to the provider.',
    ...redirect,
    query: { next: { about: 'The page to open afterwards.' } },
  },
  'GET /login/done': {
    summary: 'Logs in a browser that returns from the provider, and redirects it.',
    ...redirect,
    query: { code: { about: 'The authorization code.' }, state: { about: 'Names the attempt.' } },
  },
  'GET /api/v1/login/options': {
    summary: 'Tells a dashboard whether there is a provider.',
    at: 'broker',
    access: 'dashboard',
    answer: 'LoginOptions',
  },
  'POST /api/v1/login/start': {
    summary: 'Gives a dashboard the address at which a person logs in.',
    ...step,
    body: 'LoginStart',
    answer: 'LoginAttempt',
  },
  'POST /api/v1/login/done': {
    summary: "Redeems the provider's code for a dashboard, and issues a login.",
    ...step,
    body: 'LoginDone',
    answer: 'Login',
  },
  'POST /api/v1/login/headers': {
    summary: "Issues a login for a person whom a dashboard's proxy has named.",
    ...step,
    body: 'ProxyUser',
    answer: 'Login',
  },
} as const satisfies Entries;
