// GET /api/v1/programs: the busiest programs of the fleet, from aggregates of their series.
import { limits } from '../../../core/base/limits.ts';
import { labelsFrom } from '../../../core/data/model/names.ts';
import { OTHER, PROGRAM_CPU, PROGRAM_MEMORY, PROGRAM_NAME } from '../../../core/data/model/program.ts';
import { highest, meansOf, type RankedProgram, totalsOf, workloadsOf } from '../../../core/host/programs/ranking.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import { parseCount } from '../../../core/base/text/units.ts';
import { mapped, type Work } from '../../../core/base/work.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { runWork } from '../../../streams/run-work.ts';
import type { Route } from '../../base/api/http-route.ts';
import type { QueryPool } from '../../base/api/query-client.ts';
import { checkParameters, choiceOf, listOf } from '../../base/api/query-parameters.ts';
import { route } from '../../base/api/route.ts';
import { askAggregate, completeJson, estimateJson, rangeOf } from './aggregate-routes.ts';
import { nameWarnings } from './name-warnings.ts';

/** An aggregate has a limit on hosts × series, and hosts have different programs. */
const HOSTS_AT_ONCE = 200;

function* programsIn(series: vedette.v1.AggregateResponse['series']): Work<RankedProgram[]> {
  const sums = yield* mapped(series, 20, ({ group, values, counts }) => ({
    hostId: group?.['host'] ?? '',
    labels: group ?? {},
    sum: values?.[0] ?? 0,
    samples: counts?.[0] ?? 0,
  }));
  return yield* meansOf(sums);
}

export const programRoutes = (pool: QueryPool, clock: Clock): Route[] => [
  route('GET /api/v1/programs', async ({ query, signal }) => {
    checkParameters(query, 'GET /api/v1/programs');
    const metric = choiceOf(query, 'by', ['cpu', 'memory']) === 'cpu' ? PROGRAM_CPU : PROGRAM_MEMORY;
    const isSet = (name: string) => ['true', '1'].includes(choiceOf(query, name, ['false', 'true', '0', '1']));
    const [isTotal, isByWorkload] = [isSet('total'), isSet('workloads')];
    const addUp = isByWorkload ? workloadsOf : isTotal ? totalsOf : null;
    const k = parseCount(query.get('k') || '10', 'k', 1, limits.compute.topMax);
    const now = clock.now();
    const range = rangeOf(query, now);
    const state = { complete: true, incompleteReason: '', estimateReason: '' };
    async function ask(request: vedette.v1.IAggregateRequest) {
      const answer = await askAggregate(pool, now, { ...range, ...request }, signal);
      state.complete &&= answer.complete;
      state.incompleteReason ||= answer.incompleteReason;
      state.estimateReason ||= answer.estimateReason;
      return answer.series;
    }
    const hosts = listOf(query, 'hosts');
    const reporting = await ask({
      metric: `${metric}{${PROGRAM_NAME}=${OTHER}}`,
      hostIds: hosts,
      labelFilters: labelsFrom(listOf(query, 'labels'), 'labels'),
      function: 'count',
      groupBy: ['host'],
    });
    const hostIds = reporting.map(({ group }) => group?.['host'] ?? '');
    let programs: RankedProgram[] = [];
    for (let at = 0; at < hostIds.length; at += HOSTS_AT_ONCE) {
      const some = hostIds.slice(at, at + HOSTS_AT_ONCE);
      const series = await ask({ metric, hostIds: some, function: 'sum', groupBy: ['host', 'series'] });
      programs = programs.concat(await runWork(programsIn(series), clock, signal));
      if (addUp === null) programs = await runWork(highest(programs, k), clock, signal);
    }
    if (addUp !== null) programs = await runWork(addUp(programs), clock, signal);
    const warnings = hostIds.length > 0 ? [] : await nameWarnings(pool, clock, { metrics: [], hosts, by: [] }, signal);
    return {
      programs: await runWork(highest(programs, k), clock, signal),
      hostsConsidered: hostIds.length,
      ...completeJson(state),
      ...estimateJson(state),
      ...(warnings.length === 0 ? {} : { warnings }),
    };
  }),
];
