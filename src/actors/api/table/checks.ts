// The routes for checks of services and jobs.
import type { Entries } from './entry.ts';

const read = { at: 'forwarded', access: 'viewer' } as const;
const ofCheck = { params: { name: 'The name of the check.' } } as const;
const change = { at: 'forwarded', access: 'admin', ...ofCheck } as const;

export const checks = {
  'GET /api/v1/checks': { summary: 'Lists the checks with their states.', ...read, answer: 'CheckList' },
  'GET /api/v1/checks/{name}': { summary: 'Returns a check with its state.', ...read, ...ofCheck, answer: 'Check' },
  'PUT /api/v1/checks/{name}': {
    summary: 'Saves a check.',
    ...change,
    isParsedByHandler: true,
    body: 'NewCheck',
    answer: 'Check',
  },
  'DELETE /api/v1/checks/{name}': { summary: 'Deletes a check.', ...change, answer: 'DeletedName' },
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
