// The routes about the process that answers, and for connecting to it.
import type { Entries } from './entry.ts';

const probe = { at: 'both', access: 'anyone', whyOpen: 'Load balancers and supervisors have no token.' } as const;

export const processes = {
  'GET /healthz': { summary: 'Says that the process is alive.', ...probe, answer: 'Alive' },
  'GET /readyz': {
    summary: 'Says whether the process is ready, and why not. A dashboard is ready when a broker is.',
    ...probe,
    answer: 'BrokerHealth',
    dashboardAnswer: 'Health',
    statuses: [200, 503],
  },
  'GET /metrics': {
    summary: 'Returns the metrics of the process, for Prometheus.',
    at: 'both',
    access: 'viewer',
    answerType: 'text/plain',
  },
  'GET /api/v1/version': {
    summary: 'Returns the version and the clock of the broker.',
    at: 'broker',
    access: 'any-token',
    answer: 'Version',
  },
  'GET /api/v1/openapi.json': {
    summary: "Describes this server's routes in OpenAPI 3.1.",
    at: 'both',
    access: 'any-token',
    answer: 'OpenApi',
  },
  'GET /api/v1/install': {
    summary: 'Returns the values that a new agent needs.',
    at: 'dashboard',
    access: 'viewer',
    answer: 'Install',
  },
  'GET /download/{processor}': {
    summary: 'Returns an archive of the program.',
    at: 'dashboard',
    access: 'any-token',
    params: { processor: 'One of the `processors` of GET /api/v1/install.' },
    answerType: 'application/gzip',
  },
  'GET /api/v1/stream': {
    summary: 'Opens a WebSocket for live data.',
    at: 'dashboard',
    access: 'viewer',
    statuses: [101],
  },
  'POST /api/v1/pull': {
    summary: 'Takes a `subscribe` or `ping` of the WebSocket, and returns the messages that are due.',
    at: 'dashboard',
    access: 'viewer',
    whyOpen: 'It only reads.',
    body: 'Pull',
    isParsedByHandler: true,
    answer: 'Pulled',
  },
  'GET /api/v1/webtransport': {
    summary: 'Returns a ticket for one WebTransport session.',
    at: 'dashboard',
    access: 'viewer',
    answer: 'WebTransportOffer',
  },
} as const satisfies Entries;
