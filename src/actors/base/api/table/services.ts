// The routes for the services that agents have found. GET /api/v1/hosts lists them.
import type { Entries } from './entry.ts';

const common = { at: 'forwarded', access: 'operator' } as const;

export const services = {
  'GET /api/v1/services/dismissals': {
    ...common,
    summary: 'Returns the services that need not be watched, or need no figures.',
    access: 'viewer',
    answer: 'DismissalList',
  },
  'POST /api/v1/services/dismissals': {
    ...common,
    summary: 'Accepts that services are not watched or have no figures, or takes that back. It changes no alert.',
    body: 'DismissalChange',
    answer: 'DismissalChange',
  },
  'POST /api/v1/services/forget': {
    ...common,
    summary: 'Makes an agent forget a removed service. Fails with 412 if it runs, or the agent is offline.',
    body: 'ServiceId',
    answer: 'ServiceId',
    ifOutcomeUnknown: '"vedette services" shows whether it is forgotten',
  },
} as const satisfies Entries;
