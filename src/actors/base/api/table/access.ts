// The routes for tokens, the audit log, and logging in.
import type { Entries } from './entry.ts';

const redirect = { at: 'dashboard', access: 'anyone', bodyKind: 'form', statuses: [303] } as const;

export const access = {
  'GET /api/v1/tokens': {
    summary: 'Lists the tokens and logins.',
    at: 'forwarded',
    access: 'admin',
    answer: 'TokenList',
  },
  'POST /api/v1/tokens': {
    summary: 'Creates a token. Only its hash is stored, so it cannot be shown again.',
    at: 'forwarded',
    access: 'admin',
    body: 'NewToken',
    answer: 'CreatedToken',
    ifOutcomeUnknown: 'If "vedette tokens list" shows the new token, revoke it before you try again',
  },
  'DELETE /api/v1/tokens/{id}': {
    summary: 'Revokes a token, a login or a link.',
    at: 'forwarded',
    access: 'admin',
    params: { id: 'The id of the token.' },
    answer: 'DeletedId',
  },
  'GET /api/v1/tokens/known': {
    summary: 'Gives a dashboard the hashes of all tokens.',
    at: 'broker',
    access: 'dashboard',
    query: {
      version: { about: 'The version that the caller has. The broker then waits a moment for a change.' },
      long: { about: 'The broker waits for up to ten seconds.', type: 'boolean' },
    },
    answer: 'KnownTokens',
  },
  'POST /api/v1/tokens/used': {
    summary: 'Records that tokens were used at a dashboard.',
    at: 'broker',
    access: 'dashboard',
    whyOpen: 'A dashboard checks most tokens by itself.',
    isParsedByHandler: true,
    body: 'UsedTokens',
    answer: 'Empty',
  },
  'POST /api/v1/logins/links': {
    summary: 'Creates a link that logs a person in once.',
    at: 'forwarded',
    access: 'admin',
    body: 'NewLoginLink',
    answer: 'LoginLink',
    ifOutcomeUnknown: 'Create another link. Nobody has the first one, and it expires by itself',
  },
  'POST /api/v1/logins/redeem': {
    summary: 'Exchanges the code of a link for a login.',
    at: 'broker',
    access: 'dashboard',
    whyOpen: 'An admin has created the code.',
    body: 'LinkCode',
    answer: 'Login',
  },
  'POST /api/v1/logins/end': {
    summary: "Ends the caller's login. Any other token stays valid.",
    at: 'broker',
    access: 'any-token',
    whyOpen: 'Everybody may log out.',
    body: 'Empty',
    answer: 'Empty',
  },
  'POST /login-link': {
    summary: 'Uses up a link, keeps its login in a cookie, and redirects the browser.',
    ...redirect,
    whyOpen: 'The code is in the form.',
    form: { code: { about: 'The part of the link after `#`.', isRequired: true } },
  },
  'GET /api/v1/audit': {
    summary: 'Lists the changes and logins, newest first.',
    at: 'forwarded',
    access: 'operator',
    answer: 'AuditLog',
  },
  'POST /login': {
    summary: 'Keeps a token in a cookie, and redirects the browser.',
    ...redirect,
    whyOpen: 'The token is in the form.',
    query: { next: { about: 'The page to open afterwards.' } },
    form: { token: { about: 'The token of a viewer, an operator or an admin.', isRequired: true } },
  },
  'POST /logout': {
    summary: 'Ends a login, deletes the cookie, and redirects the browser.',
    ...redirect,
    whyOpen: 'A browser with a revoked token can log out.',
  },
  'GET /api/v1/session': {
    summary: "Returns the id, role and name of the caller's token.",
    at: 'dashboard',
    access: 'viewer',
    answer: 'Session',
  },
} as const satisfies Entries;
