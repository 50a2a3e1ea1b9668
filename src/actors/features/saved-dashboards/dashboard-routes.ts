// Saved dashboards over HTTP (docs/dashboards.md). The server of the pages is in ../../dashboard.
import { dashboardKind, panelCount } from '../../../core/features/saved-dashboards/dashboard.ts';
import { translateDashboard } from '../../../core/features/saved-dashboards/grafana/translate.ts';
import { runWork } from '../../../streams/run-work.ts';
import { changed, type Route } from '../../base/api/http-route.ts';
import { route } from '../../base/api/route.ts';
import { documentRoutes } from '../../cluster/control/document-routes.ts';
import { type DocumentPorts, openDocuments } from '../../cluster/control/document-store.ts';

export function dashboardRoutes(ports: DocumentPorts): Route[] {
  const dashboards = openDocuments(dashboardKind, ports);
  const translate = route('POST /api/v1/dashboards/translate', async ({ body, signal }) => {
    const work = translateDashboard(body.grafana, body.fileName?.replace(/\.json$/i, ''));
    return changed(await runWork(work, ports.clock, signal), null);
  });
  const documents = documentRoutes(dashboardKind, {
    ...dashboards,
    list: () =>
      dashboards
        .list()
        .map(({ window: _, variables: __, panels, ...rest }) => ({ ...rest, panelCount: panelCount(panels) })),
    get: (name) => dashboards.list().find((one) => one.name === name),
  });
  return [...documents, translate];
}
