// The routes that manage status pages, and those that everybody may open.
import { documentEntries } from './document-entries.ts';
import type { Entries } from './entry.ts';

const params = { name: 'The name of the status page.' } as const;
const notes = { at: 'forwarded', access: 'operator', params, answer: 'StatusNote' } as const;
const ofNote = { ...notes, params: { ...params, id: 'The id of the note.' } } as const;
const open = { at: 'dashboard', access: 'anyone', whyOpen: 'An admin has published it.', params } as const;

export const statusPages = {
  ...documentEntries(
    '/api/v1/status-pages/{name}',
    'a status page',
    { list: 'StatusPageList', one: 'StatusPage', body: 'NewStatusPage', saved: 'StatusPage' },
    { delete: ' and its notes' },
  ),
  'POST /api/v1/status-pages/{name}/notes': {
    summary: 'Publishes a note about an incident or planned work.',
    ...notes,
    body: 'NewStatusNote',
    ifOutcomeUnknown: '"vedette status-pages list" shows whether the note was added',
  },
  'POST /api/v1/status-pages/{name}/notes/{id}/end': {
    summary: 'Ends a note now. It stays in the history of the page.',
    ...ofNote,
    bodyKind: 'ignored',
  },
  'DELETE /api/v1/status-pages/{name}/notes/{id}': { summary: 'Deletes a note.', ...ofNote },
  'GET /status/{name}': { summary: 'Shows a status page.', ...open, answerType: 'text/html' },
  'GET /status/{name}/status.json': {
    summary: 'Returns all that a status page shows.',
    ...open,
    answer: 'PublicStatus',
  },
  'GET /status/{name}/badge.svg': {
    summary: 'Draws the state of a status page.',
    ...open,
    answerType: 'image/svg+xml',
  },
} as const satisfies Entries;
