// Checks over HTTP (docs/checks.md).
import { checkKind } from '../../core/checks/stored-check.ts';
import { invalidArgument } from '../../core/errors.ts';
import type { Route } from '../api/http-route.ts';
import { route } from '../api/route.ts';
import { documentRoutes } from '../control/document-routes.ts';
import type { Checks } from './checks.ts';

export const checkRoutes = (checks: Checks): Route[] => [
  ...documentRoutes(checkKind, checks),
  route('POST /api/v1/checks/{name}/ping', ({ params }) => checks.ping(params.name)),
  route('GET /api/v1/availability', ({ query, signal }) => {
    const over = query.get('over') || 'day';
    if (over === 'day' || over === 'month') return checks.availability(over, signal);
    throw invalidArgument('over', `over is ${JSON.stringify(over)}; it must be day or month`);
  }),
];
