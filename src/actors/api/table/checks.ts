// The routes for checks of services and jobs.
import { documentEntries } from './document-entries.ts';
import type { Entries } from './entry.ts';

const read = { at: 'forwarded', access: 'viewer' } as const;
const ofCheck = { params: { name: 'The name of the check.' } } as const;

export const checks = {
  ...documentEntries(
    '/api/v1/checks/{name}',
    'a check',
    { list: 'CheckList', one: 'Check', body: 'NewCheck', saved: 'Check' },
    { list: ' with their states' },
  ),
  'POST /api/v1/checks/{name}/ping': {
    summary: 'Records that a job has finished.',
    at: 'forwarded',
    access: 'agent',
    whyOpen: "A job reports like an agent, and must not need an admin's token.",
    ...ofCheck,
    bodyKind: 'ignored',
    answer: 'Ping',
  },
  'GET /api/v1/availability': {
    summary: 'Returns the share of the time in which each check was up, by the vote of its agents.',
    ...read,
    query: {
      over: {
        about: 'The last 24 hours in hours, which is the default, or the last 30 days in days.',
        choices: ['day', 'month'],
      },
    },
    answer: 'Availability',
  },
} as const satisfies Entries;
