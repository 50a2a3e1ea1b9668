// Saved dashboards over HTTP (docs/dashboards.md). They are documents of the control group. The server of the pages is in ../dashboard.
import { needsNewFormats } from '../../core/control/features.ts';
import { checkDashboard, parseDashboard } from '../../core/dashboards/dashboard.ts';
import { didYouMean } from '../../core/did-you-mean.ts';
import { unavailable, VedetteError } from '../../core/errors.ts';
import { countText } from '../../core/units.ts';
import type { Clock } from '../../streams/clock.ts';
import { runWork } from '../../streams/run-work.ts';
import { changed, fieldsOf, optionalVersion, type Route } from '../api/http-route.ts';
import { route } from '../api/route.ts';
import { completenessOf, createStoredDocuments, type DocumentPorts } from '../control/stored-documents.ts';

export function dashboardRoutes(ports: DocumentPorts, clock: Clock): Route[] {
  const stored = createStoredDocuments(ports);
  const dashboards = stored.parsed('dashboard', (_, written) => parseDashboard(written));
  const versionOf = (name: string): number => stored.versionOf('dashboard', name);

  return [
    route('GET /api/v1/dashboards', async () => {
      const completeness = await completenessOf(ports.caughtUp, clock);
      const all = [...dashboards()].map(([name, { description, hosts, panels }]) => {
        return { name, version: versionOf(name), description, hosts, panelCount: panels.length };
      });
      return { dashboards: all, ...completeness };
    }),
    route('GET /api/v1/dashboards/{name}', async ({ params: { name } }) => {
      const { incompleteReason } = await completenessOf(ports.caughtUp, clock);
      const dashboard = dashboards().get(name);
      if (dashboard !== undefined) return { name, version: versionOf(name), ...dashboard };
      const missing = `there is no dashboard ${JSON.stringify(name)}`;
      if (incompleteReason !== undefined) throw unavailable(`${missing} here, but ${incompleteReason}`);
      throw new VedetteError('NOT_FOUND', missing + didYouMean(name, [...dashboards().keys()], ''), { field: 'name' });
    }),
    route('PUT /api/v1/dashboards/{name}', async ({ params: { name }, body, signal }) => {
      const { version, ...written } = fieldsOf(body);
      const expected = optionalVersion(version);
      const dashboard = await runWork(checkDashboard(name, written), clock, signal);
      if (!ports.hasNewFormats()) throw needsNewFormats('name', 'a dashboard');
      return changed(
        { name, version: await stored.put('dashboard', name, dashboard, expected), ...dashboard },
        `saved the dashboard ${name}, with ${countText(dashboard.panels.length, 'panel')}`,
      );
    }),
    route('DELETE /api/v1/dashboards/{name}', async ({ params: { name } }) => {
      await stored.remove('dashboard', name);
      return changed({ name }, `deleted the dashboard ${name}`);
    }),
  ];
}
