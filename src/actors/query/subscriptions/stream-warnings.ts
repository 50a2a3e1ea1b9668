// Checks the names of a subscription as those of a query. A subscriber must ask for that, because it costs several queries.
import type { vedette } from '../../../core/data/proto/proto.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { consume } from '../../../streams/channel.ts';
import { mapSink, type Sink } from '../../../streams/sink.ts';
import type { QueryPool } from '../../base/api/query-client.ts';
import { warningsJson } from '../queries/aggregate-routes.ts';
import { respelled } from '../queries/name-warnings.ts';
import { callerError } from '../../../streams/caller-error.ts';

type Request = vedette.v1.ISubscribeRequest;
type Responses = Sink<vedette.v1.ISubscribeResponse>;

/** Never rejects: if the check fails, there are no warnings. */
export async function streamWarnings(pool: QueryPool, clock: Clock, request: Request, signal: AbortSignal) {
  const hosts = request.hostIds?.join() === '*' ? [] : (request.hostIds ?? []);
  const given = { metrics: request.metrics?.length ? request.metrics : ['*'], hosts };
  const metrics = (await respelled(pool, clock, given, signal).catch(() => null)) ?? given.metrics;
  const names = { metrics, hosts, labels: request.labelFilters ?? {}, signal };
  const found = await warningsJson(pool, clock, names, true, []).catch((error: unknown) => void callerError(error));
  return [...(found?.warnings ?? [])];
}

/** Adds the warnings to a later response. The check begins with the first one, because the request is valid then. */
export function withWarnings(pool: QueryPool, clock: Clock, request: Request, sink: Responses): Responses {
  const closed = new AbortController();
  consume(sink.closed, () => closed.abort());
  let check: Promise<unknown> | undefined;
  let warnings: string[] = [];
  return mapSink(sink, (response) => {
    check ??= streamWarnings(pool, clock, request, closed.signal).then((found) => (warnings = found));
    return warnings.length === 0 ? response : { ...response, warnings: warnings.splice(0) };
  });
}
