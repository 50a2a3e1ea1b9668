// The table of all HTTP routes. Each feature has two files here: NAME.ts has its routes, and NAME-schemas.ts its bodies and answers.
//
//   table ─┬─▶ route(): checks the types of a handler, and the body of a request (../route.ts)
//          ├─▶ the routes that a dashboard forwards (dashboard/cluster-routes.ts)
//          ├─▶ the types of the pages and the commands (json.ts)
//          └─▶ GET /api/v1/openapi.json (../openapi.ts)
//
// Routes refer to schemas by name, so that a process can serve them without zod. It loads the schemas when it first needs one.
import { access } from './access.ts';
import { alerts } from './alerts.ts';
import { checks } from './checks.ts';
import { cluster } from './cluster.ts';
import { dashboards } from './dashboards.ts';
import type { Entry, Server } from './entry.ts';
import { faults } from './faults.ts';
import { hosts } from './hosts.ts';
import { logs } from './logs.ts';
import { machines } from './machines.ts';
import { processes } from './processes.ts';
import { protocols } from './protocols.ts';
import { services } from './services.ts';
import { statusPages } from './status-pages.ts';
import { signOn } from './sign-on.ts';
import { upkeep } from './upkeep.ts';

/** The names become the tags of the OpenAPI document. */
export const features = {
  hosts,
  services,
  cluster,
  upkeep,
  alerts,
  checks,
  logs,
  statusPages,
  dashboards,
  access,
  signOn,
  protocols,
  machines,
  faults,
  processes,
};

const table = {
  ...hosts,
  ...services,
  ...cluster,
  ...upkeep,
  ...alerts,
  ...checks,
  ...logs,
  ...statusPages,
  ...dashboards,
  ...access,
  ...signOn,
  ...protocols,
  ...machines,
  ...faults,
  ...processes,
};

export type Table = typeof table;
export type RouteKey = keyof Table;
export type Method = 'GET' | 'POST' | 'PUT' | 'DELETE';

export const routeKeys = Object.keys(table) as readonly RouteKey[];

export const entryOf = (key: RouteKey): Entry => table[key];

export const splitKey = (key: RouteKey) => key.split(' ') as [method: Method, path: string];

export function isServedBy(server: Server, key: RouteKey): boolean {
  const { at } = entryOf(key);
  return at === server || at === 'both' || at === 'forwarded';
}
