// The routes for checks of services and jobs.
import { limits } from '../../../../core/base/limits.ts';
import { documentEntries } from './document-entries.ts';
import type { Entries } from './entry.ts';

const read = { at: 'forwarded', access: 'viewer' } as const;
const ofCheck = { params: { name: 'The name of the check.' } } as const;

const pause = {
  at: 'forwarded',
  access: 'operator',
  ...ofCheck,
  bodyKind: 'ignored',
  answer: 'Check',
} as const;

const ping = {
  summary: 'Records that a scheduled job has finished.',
  at: 'forwarded',
  access: 'agent',
  whyOpen: "A scheduled job reports like an agent, and must not need an admin's token.",
  ...ofCheck,
  query: {
    status: { about: '`up` or `down`, or anything that `result` takes. Another value is refused.' },
    msg: { about: 'Becomes part of the reason of a failure.' },
  },
  bodyKind: 'text',
  answer: 'Ping',
} as const;
const secretPing = {
  ...ping,
  access: 'anyone',
  whyOpen: 'The secret in the path admits the calls of one scheduled job.',
  params: { ...ping.params, secret: 'The last part of the `pingUrl` of the scheduled job.' },
} as const;
const result = '`fail`, an exit code, or a signal such as `TERM`. Of the codes, only 0 is a success.';
const pingResult = { ...ping, params: { ...ping.params, result }, takesRest: true } as const;
const secretPingResult = { ...secretPing, params: { ...secretPing.params, result }, takesRest: true } as const;

export const checks = {
  ...documentEntries(
    '/api/v1/checks/{name}',
    'a check',
    { list: 'CheckList', one: 'Check', body: 'NewCheck', saved: 'Check' },
    { list: ' with their states' },
  ),
  'POST /api/v1/checks/{name}/pause': { summary: 'Pauses a check, and ends its alerts.', ...pause },
  'POST /api/v1/checks/{name}/resume': { summary: 'Ends the pause of a check.', ...pause },
  'GET /api/v1/checks/{name}/history': {
    summary: 'Lists the last outages of a check, and the last runs of a scheduled job.',
    ...read,
    ...ofCheck,
    answer: 'CheckHistory',
    waitMs: limits.checks.historyWaitMs,
  },
  'GET /api/v1/checks/{name}/ping': ping,
  'POST /api/v1/checks/{name}/ping': ping,
  'GET /api/v1/checks/{name}/ping/{result}': pingResult,
  'POST /api/v1/checks/{name}/ping/{result}': pingResult,
  'GET /ping/{name}/{secret}': secretPing,
  'POST /ping/{name}/{secret}': secretPing,
  'GET /ping/{name}/{secret}/{result}': secretPingResult,
  'POST /ping/{name}/{secret}/{result}': secretPingResult,
  'POST /api/v1/checks/{name}/ping-url': {
    summary: 'Replaces the secret URL of a scheduled job. The old one stops working.',
    at: 'forwarded',
    access: 'admin',
    ...ofCheck,
    bodyKind: 'ignored',
    answer: 'PingUrl',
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
