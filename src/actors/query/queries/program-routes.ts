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
const FIRST_HOSTS = 16;
/** A mean of equal samples may be this much above them. */
const ROUNDING = 1e-6;

function* programsIn(series: vedette.v1.AggregateResponse['series']): Work<RankedProgram[]> {
  const sums = yield* mapped(series, 20, ({ group, values, counts }) => ({
    hostId: group?.['host'] ?? '',
    labels: group ?? {},
    sum: values?.[0] ?? 0,
    samples: counts?.[0] ?? 0,
  }));
  return yield* meansOf(sums);
}

const hostOf = ({ group }: vedette.v1.IAggregateSeries): string => group?.['host'] ?? '';

interface Programs {
  /** All programs of these hosts. */
  of(hostIds: string[]): Promise<RankedProgram[]>;
  /** The highest sample of each of these hosts, as far as it is known for certain. */
  peaks(hostIds: string[]): Promise<vedette.v1.IAggregateSeries[]>;
  run<Result>(work: Work<Result>): Promise<Result>;
}

async function inBatches<Item>(hostIds: string[], read: (some: string[]) => Promise<Item[]>): Promise<Item[]> {
  let items: Item[] = [];
  for (let at = 0; at < hostIds.length; at += HOSTS_AT_ONCE)
    items = items.concat(await read(hostIds.slice(at, at + HOSTS_AT_ONCE)));
  return items;
}

/** No mean is above the highest sample of its host. So hosts are read in that order, until none is left that could have one of the first k. */
async function firstPrograms(programs: Programs, hostIds: string[], k: number): Promise<RankedProgram[]> {
  const found = hostIds.length > FIRST_HOSTS ? await inBatches(hostIds, programs.peaks) : [];
  const peaks = new Map(found.map((series) => [hostOf(series), series.values?.[0]]));
  const peakOf = (host: string): number => peaks.get(host) ?? Number.POSITIVE_INFINITY;
  let left = hostIds.toSorted((a, b) => peakOf(b) - peakOf(a));
  let first: RankedProgram[] = [];
  for (let count = FIRST_HOSTS; left.length > 0; count = Math.min(HOSTS_AT_ONCE, 4 * count)) {
    first = await programs.run(highest(first.concat(await programs.of(left.slice(0, count))), k));
    const least = (first[k - 1]?.value ?? 0) * (1 - ROUNDING);
    left = left.slice(count).filter((host) => !(peakOf(host) < least));
  }
  return first;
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
    const hostIds = reporting.map(hostOf);
    const programs: Programs = {
      of: async (some) =>
        programs.run(programsIn(await ask({ metric, hostIds: some, function: 'sum', groupBy: ['host', 'series'] }))),
      async peaks(some) {
        const request = { ...range, metric, hostIds: some, function: 'max', groupBy: ['host'] };
        const { complete, estimateReason, series } = await askAggregate(pool, now, request, signal);
        return complete && estimateReason === '' ? series : [];
      },
      run: (work) => runWork(work, clock, signal),
    };
    // Any host may add to a total.
    const ranked = await (addUp === null
      ? firstPrograms(programs, hostIds, k)
      : programs.run(addUp(await inBatches(hostIds, programs.of))));
    const warnings = hostIds.length > 0 ? [] : await nameWarnings(pool, clock, { metrics: [], hosts, by: [] }, signal);
    return {
      programs: await programs.run(highest(ranked, k)),
      hostsConsidered: hostIds.length,
      ...completeJson(state),
      ...estimateJson(state),
      ...(warnings.length === 0 ? {} : { warnings }),
    };
  }),
];
