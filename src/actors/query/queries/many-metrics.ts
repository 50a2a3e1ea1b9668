// BatchGetMetrics and StreamMetrics: rows of many hosts, or of a long range, in one call. Both use GetMetrics.
import { firstValueFrom, race } from 'rxjs';
import { errorJson, invalidArgument } from '../../../core/base/errors.ts';
import { limits } from '../../../core/base/limits.ts';
import { vedette } from '../../../core/data/proto/proto.ts';
import { forEachConcurrently } from '../../../streams/concurrency.ts';
import type { Sink } from '../../../streams/sink.ts';
import type { CallContext, MonitorService } from '../../base/api/monitor-service.ts';
import { callerError } from '../../../streams/caller-error.ts';

type GetMetrics = MonitorService['getMetrics'];

const { batchMax, batchConcurrency, valuesMax } = limits.queries;

/** Returns results in the order of the requests. They share the size limit of one response; a result that is cut short has a page token. */
export async function batchGetMetrics(
  getMetrics: GetMetrics,
  { requests }: vedette.v1.BatchMetricsRequest,
  context: CallContext,
): Promise<vedette.v1.IBatchMetricsResponse> {
  const results = await runBatch(requests, valuesMax, (request, room) =>
    getAtMost(getMetrics, vedette.v1.MetricsRequest.create(request), context, room),
  );
  return { results };
}

type Outcome<Response> = { readonly response: Response } | { readonly error: ReturnType<typeof errorJson> };

/**
 * Returns the outcomes in the order of the requests. If one fails, the others are still returned.
 * @param values how many values all responses may have together. Each request gets an equal share.
 */
export async function runBatch<Request, Response>(
  requests: readonly Request[],
  values: number,
  run: (request: Request, share: number) => Promise<Response>,
): Promise<Outcome<Response>[]> {
  if (requests.length > batchMax)
    throw invalidArgument(
      'requests',
      `the batch has ${requests.length} requests; the limit is ${batchMax}. Use several batches`,
    );
  const share = Math.floor(values / Math.max(1, requests.length));
  const outcomes: Outcome<Response>[] = [];
  await forEachConcurrently(requests, batchConcurrency, async (request, at) => {
    outcomes[at] = await run(request, share).then(
      (response) => ({ response }),
      (error: unknown) => ({ error: errorJson(callerError(error)) }),
    );
  });
  return outcomes;
}

/** Gets a response with at most `values` values, or a single row. If the first response is larger, asks again for as many rows as fit. */
async function getAtMost(
  getMetrics: GetMetrics,
  request: vedette.v1.MetricsRequest,
  context: CallContext,
  values: number,
): Promise<vedette.v1.IMetricsResponse> {
  const response = await getMetrics(request, context);
  const rows = response.frame?.timestampsMs?.length ?? 0;
  const columns = response.frame?.columns?.length ?? 0;
  if (rows <= 1 || rows * columns <= values) return response;
  const maxRows = Math.max(1, Math.floor(values / columns));
  return getMetrics(changed(request, { maxRows }), context);
}

const changed = (request: vedette.v1.MetricsRequest, change: Partial<vedette.v1.IMetricsRequest>) =>
  vedette.v1.MetricsRequest.create(Object.assign({}, request, change));

/** Reads each page only after the previous one was sent. */
export async function streamMetrics(
  getMetrics: GetMetrics,
  request: vedette.v1.MetricsRequest,
  sink: Sink<vedette.v1.IMetricsResponse>,
  context: CallContext,
): Promise<void> {
  let isOpen = true;
  const subscription = sink.closed.subscribe(() => {
    isOpen = false;
  });
  try {
    let pageToken = request.pageToken;
    do {
      const page = await getMetrics(changed(request, { pageToken }), context);
      const hasRoom = sink.send(page);
      pageToken = page.nextPageToken ?? '';
      if (!hasRoom && isOpen) await firstValueFrom(race(sink.drained, sink.closed));
    } while (isOpen && pageToken !== '');
    sink.close();
  } catch (error) {
    sink.close(callerError(error));
  } finally {
    subscription.unsubscribe();
  }
}
