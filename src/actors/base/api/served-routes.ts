// Completes the routes of a broker or dashboard with the one that describes them.
import { assert } from '../../../core/base/assert.ts';
import type { Route } from './http-route.ts';
import { route } from './route.ts';
import type { Server } from './table/entry.ts';
import { isServedBy, routeKeys } from './table/routes.ts';

/** Adds GET /api/v1/openapi.json. Throws if the table does not give a route to this server, because the description would lack it. */
export function withOpenApi(server: Server, version: string, routes: readonly Route[], basePath = ''): Route[] {
  const listed = new Set<string>(routeKeys.filter((key) => isServedBy(server, key)));
  for (const { method, path } of routes)
    assert(listed.has(`${method} ${path}`), `the table in api/table has no route ${method} ${path} for a ${server}`);
  let document: Promise<Readonly<Record<string, unknown>>> | null = null;
  return [
    ...routes,
    route('GET /api/v1/openapi.json', () => {
      // Loaded on demand, because it needs zod.
      document ??= import('./openapi.ts').then(({ openApiOf }) => openApiOf(server, version, basePath));
      return document;
    }),
  ];
}
