// The routes for tokens, the audit log, and logging in.
import type { Entries } from './entry.ts';

const redirect = { at: 'dashboard', access: 'anyone', bodyKind: 'form', statuses: [303] } as const;

export const access = {
  'GET /api/v1/tokens': { summary: 'Lists the tokens.', at: 'broker', access: 'admin', answer: 'TokenList' },
  'POST /api/v1/tokens': {
    summary: 'Creates a token. Only its hash is stored, so it cannot be shown again.',
    at: 'forwarded',
    access: 'admin',
    body: 'NewToken',
    answer: 'CreatedToken',
    ifOutcomeUnknown: 'If "vedette tokens list" shows the new token, revoke it before you try again',
  },
  'DELETE /api/v1/tokens/{id}': {
    summary: 'Revokes a token.',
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
  'GET /api/v1/audit': {
    summary: 'Lists the changes that admins made, newest first.',
    at: 'broker',
    access: 'admin',
    answer: 'AuditLog',
  },
  'POST /login': {
    summary: 'Keeps a token in a cookie, and redirects the browser.',
    ...redirect,
    whyOpen: 'The token is in the form.',
    query: { next: { about: 'The page to open afterwards.' } },
    form: { token: { about: 'The token of a viewer or an admin.', isRequired: true } },
  },
  'POST /logout': {
    summary: 'Deletes the cookie, and redirects the browser.',
    ...redirect,
    whyOpen: 'A browser with a revoked token can log out.',
  },
  'GET /api/v1/session': {
    summary: "Returns the id and role of the caller's token.",
    at: 'dashboard',
    access: 'viewer',
    answer: 'Session',
  },
} as const satisfies Entries;
