// Measures how long the queries of clients take. Queries of the brokers themselves are not included: those of alert rules, and the parts of a query
// that one broker asks of another.
import { createHistogram, type Histogram } from '../../core/data/model/histogram.ts';
import { VedetteError } from '../../core/base/errors.ts';
import { doing } from '../../streams/activity.ts';
import type { Clock } from '../../streams/time/clock.ts';
import type { CallContext, MonitorService } from '../base/api/monitor-service.ts';

export interface QueryFigures {
  readonly durations: Histogram;
  /** Failed queries, without errors that the client has caused. */
  readonly failed: number;
}

/** Errors that the client has caused. */
const CLIENT_ERRORS = new Set(['INVALID_ARGUMENT', 'NOT_FOUND', 'FAILED_PRECONDITION', 'PERMISSION_DENIED', 'ABORTED']);

export function measureQueries(
  service: MonitorService,
  clock: Clock,
): { readonly service: MonitorService; readonly queries: QueryFigures } {
  const durations = createHistogram();
  let failed = 0;

  /** @param isFailure for calls that return their errors as answers. */
  async function measured<T>(
    ask: () => Promise<T>,
    context: CallContext,
    isFailure?: (answer: T) => boolean,
  ): Promise<T> {
    doing('queries');
    const query = ask();
    if (context.forwarded) return query;
    const startedAt = clock.monotonic();
    try {
      const answer = await query;
      if (isFailure?.(answer) === true) failed++;
      return answer;
    } catch (error) {
      if (!(error instanceof VedetteError && CLIENT_ERRORS.has(error.code))) failed++;
      throw error;
    } finally {
      durations.observe((clock.monotonic() - startedAt) / 1000);
    }
  }

  return {
    service: {
      ...service,
      getMetrics: (request, context) => measured(() => service.getMetrics(request, context), context),
      batchGetMetrics: (request, context) => measured(() => service.batchGetMetrics(request, context), context),
      aggregate: (request, context) => measured(() => service.aggregate(request, context), context),
      topK: (request, context) => measured(() => service.topK(request, context), context),
      explain: (request, context) => measured(() => service.explain(request, context), context),
      prometheus: (request, context) =>
        measured(
          () => service.prometheus(request, context),
          context,
          ({ status }) => (status ?? 0) >= 500,
        ),
      listHosts: (request, context) => measured(() => service.listHosts(request, context), context),
    },
    queries: {
      durations,
      get failed() {
        return failed;
      },
    },
  };
}
