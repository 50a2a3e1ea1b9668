// The routes that every process with an HTTP address has, including agents.
import { reply, type Route } from './http-route.ts';
import { route } from './route.ts';

export const commonRoutes = (metricsText: () => string): Route[] => [
  route('GET /metrics', () =>
    reply({ status: 200, contentType: 'text/plain; version=0.0.4; charset=utf-8', body: metricsText() }),
  ),
  route('GET /healthz', () => ({ status: 'alive' })),
];
