// The routes by which dashboards and backups report, and by which people read their state.
import { parseHostName } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { OPEN_END } from '../../../core/features/upkeep/recovery.ts';
import { backupProblems, isAnswering } from '../../../core/features/upkeep/reports.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { changed, type Route } from '../../base/api/http-route.ts';
import { route } from '../../base/api/route.ts';
import type { Upkeep } from './upkeep.ts';
import { cutText } from '../../../core/base/text/cut-text.ts';

const cut = (problem: string): string => cutText(problem, limits.upkeep.problemLengthMax);

export function upkeepRoutes(upkeep: Upkeep, clock: Clock): Route[] {
  return [
    route('GET /api/v1/upkeep', async () => {
      const completeness = await upkeep.completeness();
      const now = clock.now();
      const problems = backupProblems(upkeep.backups(), now);
      return {
        dashboards: Array.from(upkeep.dashboards(), ([name, one]) => ({
          name,
          ...one,
          answers: isAnswering(one, now),
        })),
        backups: Array.from(upkeep.backups(), ([broker, one]) => ({
          broker,
          directory: one.directory,
          dueMs: one.dueMs,
          savedMs: one.savedMs,
          problem: problems.get(broker) ?? '',
        })),
        lastOutage: upkeep.lastOutage() ?? null,
        holdsMessages: upkeep.isHeld(),
        losses: upkeep.losses().map(({ shards, fromMs, toMs }) => ({
          shards: [...shards],
          fromMs,
          toMs: toMs === OPEN_END ? Math.max(fromMs, Math.floor(now)) : toMs,
        })),
        ...completeness,
      };
    }),
    route('PUT /api/v1/upkeep/dashboards/{name}', async ({ params, body: { version, certificate } }) => {
      const own = certificate && { certificate: { ...certificate, problem: cut(certificate.problem) } };
      await upkeep.reportDashboard(parseHostName(params.name, 'name'), { version, ...own });
      return {};
    }),
    route('DELETE /api/v1/upkeep/dashboards', async () => {
      await upkeep.forgetDashboards();
      return {};
    }),
    route('DELETE /api/v1/upkeep/message-hold', async () =>
      changed({}, (await upkeep.endHold()) ? 'ended the hold after a restore' : null),
    ),
    route('PUT /api/v1/upkeep/backups/{id}', async ({ params: { id }, body }) => {
      const { event, directory, problem = '', lacks = [] } = body;
      await upkeep.reportBackup(id, { event, directory, problem: cut(problem), lacks });
      return changed({}, event === 'scheduled' ? `scheduled backups of ${id}` : null);
    }),
    route('DELETE /api/v1/upkeep/backups/{id}', async ({ params: { id } }) => {
      await upkeep.forgetBackup(id);
      return changed({}, `ended the scheduled backups of ${id}`);
    }),
  ];
}
