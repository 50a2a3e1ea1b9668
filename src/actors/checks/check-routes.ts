// Checks over HTTP (docs/checks.md).
import { invalidArgument } from '../../core/errors.ts';
import { fieldsOf, optionalVersion, type Route } from '../api/http-route.ts';
import { route } from '../api/route.ts';
import type { Checks } from './checks.ts';

/** PUT takes what GET returns, and ignores these. */
const ONLY_ANSWERED = ['name', 'state', 'reason', 'agents', 'durationMs', 'certificateEndMs', 'lastPingMs'];

export const checkRoutes = (checks: Checks): Route[] => [
  route('GET /api/v1/checks', () => checks.list()),
  route('GET /api/v1/checks/{name}', ({ params }) => checks.get(params.name)),
  route('PUT /api/v1/checks/{name}', ({ params, body }) => {
    const { version, ...fields } = fieldsOf(body);
    const written = Object.entries(fields).filter(([field]) => !ONLY_ANSWERED.includes(field));
    return checks.put(params.name, Object.fromEntries(written), optionalVersion(version));
  }),
  route('DELETE /api/v1/checks/{name}', ({ params: { name } }) => checks.remove(name).then(() => ({ name }))),
  route('POST /api/v1/checks/{name}/ping', ({ params }) => checks.ping(params.name)),
  route('GET /api/v1/availability', ({ query, signal }) => {
    const over = query.get('over') || 'day';
    if (over === 'day' || over === 'month') return checks.availability(over, signal);
    throw invalidArgument('over', `over is ${JSON.stringify(over)}; it must be day or month`);
  }),
];
