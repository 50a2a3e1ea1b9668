// GET /api/v1/explain, on the dashboard and on every broker.
import { invalidArgument, renameField } from '../../../core/base/errors.ts';
import { chartedFromProto } from '../../../core/features/explain/change.ts';
import { isWord } from '../../../core/features/explain/topics.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import type { Route } from '../../base/api/http-route.ts';
import type { QueryPool } from '../../base/api/query-client.ts';
import { checkParameters, choiceOf, listOf } from '../../base/api/query-parameters.ts';
import { route } from '../../base/api/route.ts';
import { completeJson, rangeOf } from '../queries/aggregate-routes.ts';
import { nameWarnings } from '../queries/name-warnings.ts';

/** The URL parameter for each field of the message. */
const FIELDS = { host_ids: 'hosts', metrics: 'metric', start_time: 'start', end_time: 'end' };
const { k: defaultK, kMax, callTimeoutFactor } = limits.explain;

export const explainRoutes = (pool: QueryPool, clock: Clock): Route[] => [
  route('GET /api/v1/explain', async ({ query, signal }) => {
    checkParameters(query, 'GET /api/v1/explain');
    const hostIds = listOf(query, 'hosts');
    const metrics = listOf(query, 'metric');
    const findOnset = choiceOf(query, 'onset', ['start', 'find']) === 'find';
    const request = { hostIds, metrics, findOnset, k: countOf(query.get('k')), ...rangeOf(query, clock.now()) };
    const answer = await pool
      .call(
        (client, deadlineMs, cancelled) => client.explain(request, { deadlineMs, signal: cancelled }),
        callTimeoutFactor,
        { signal, hedges: false },
      )
      .catch((error: unknown) => Promise.reject(renameField(error, FIELDS)));
    const { seriesCompared, beforeMs, startMs, endMs } = answer;
    const changes = answer.changes.map(chartedFromProto);
    const names = { metrics: ['*', ...metrics.filter((metric) => !isWord(metric))], hosts: hostIds, by: [] };
    const mayBeMisspelled = changes.length === 0 && hostIds.length + metrics.length > 0;
    const warnings = mayBeMisspelled ? await nameWarnings(pool, clock, names, signal) : [];
    return {
      changes,
      ...{ seriesCompared, beforeMs, startMs, endMs },
      ...completeJson(answer),
      ...(warnings.length === 0 ? {} : { warnings }),
    };
  }),
];

function countOf(text: string | null): number {
  if (text === null || text === '') return defaultK;
  if (/^\d{1,9}$/.test(text) && Number(text) >= 1) return Number(text);
  throw invalidArgument('k', `k is ${JSON.stringify(text)}; it must be a whole number from 1 to ${kMax}`);
}
