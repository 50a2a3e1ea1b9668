// Saved dashboards over HTTP (docs/dashboards.md). The server of the pages is in ../dashboard.
import { dashboardKind, panelCount } from '../../core/dashboards/dashboard.ts';
import type { Route } from '../api/http-route.ts';
import { documentRoutes } from '../control/document-routes.ts';
import { type DocumentPorts, openDocuments } from '../control/document-store.ts';

export function dashboardRoutes(ports: DocumentPorts): Route[] {
  const dashboards = openDocuments(dashboardKind, ports);
  return documentRoutes(dashboardKind, {
    ...dashboards,
    list: () =>
      dashboards
        .list()
        .map(({ window: _, variables: __, panels, ...rest }) => ({ ...rest, panelCount: panelCount(panels) })),
    get: (name) => dashboards.list().find((one) => one.name === name),
  });
}
