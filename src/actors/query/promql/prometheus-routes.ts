// The routes below /prometheus/api/v1, and /federate, on the dashboard and on every broker.
import { VedetteError } from '../../../core/base/errors.ts';
import { limits } from '../../../core/base/limits.ts';
import { durationText } from '../../../core/base/text/units.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { withDeadline } from '../../../streams/run-work.ts';
import { reply, type Route } from '../../base/api/http-route.ts';
import type { QueryPool } from '../../base/api/query-client.ts';
import { PROTOBUF_TYPE } from '../../../core/data/protocols/scrape/protobuf-page.ts';
import { ANY_NAMES, FEDERATE_PATH, isTextPage, READS_PROTOBUF } from './federate.ts';
import { errorJson } from './prometheus-api.ts';
import { timeoutFrom } from './prometheus-parameters.ts';
import { relayRoute } from '../../base/api/route.ts';
import { entryOf, routeKeys, splitKey } from '../../base/api/table/routes.ts';
import { fillPath } from '../../base/api/http-path.ts';

const PREFIX = '/prometheus/api/v1/';
const PROTOBUF_PAGE = `${PROTOBUF_TYPE}; proto=io.prometheus.client.MetricFamily; encoding=delimited`;

export function askPrometheus(
  pool: QueryPool,
  clock: Clock,
  path: string,
  parameters: URLSearchParams,
  signal?: AbortSignal,
): Promise<{ readonly status: number; readonly body: Uint8Array }> {
  const limitMs = timeoutFrom(path, parameters);
  const timedOut = () =>
    new VedetteError('DEADLINE_EXCEEDED', `query timed out after ${durationText(limitMs)}: no broker answered in time`);
  // A broker ends the query itself, with better advice, but not if it is frozen or cut off.
  const deadline = { timeoutMs: limitMs + limits.promql.answerGraceMs, timedOut, signal };
  return withDeadline(clock, deadline, (ended) =>
    pool.call(
      (client, deadlineMs, cancelled) =>
        client.prometheus({ path, parameters: parameters.toString() }, { deadlineMs, signal: cancelled }),
      limits.promql.callTimeoutFactor,
      { signal: ended, hedges: false },
    ),
  );
}

export function prometheusRoutes(pool: QueryPool, clock: Clock): Route[] {
  async function ask(path: string, parameters: URLSearchParams, signal?: AbortSignal): Promise<unknown> {
    try {
      const { status, body } = await askPrometheus(pool, clock, path, parameters, signal);
      if (path !== FEDERATE_PATH || status !== 200) return reply({ status, body });
      if (!isTextPage(body)) return reply({ status, body, contentType: PROTOBUF_PAGE });
      const names = parameters.has(...ANY_NAMES) ? `version=1.0.0; ${ANY_NAMES.join('=')}` : 'version=0.0.4';
      return reply({ status, body, contentType: `text/plain; ${names}; charset=utf-8` });
    } catch (error) {
      if (!(error instanceof VedetteError)) throw error;
      return reply(errorJson(error));
    }
  }

  return routeKeys
    .filter((key) => entryOf(key).protocol === 'prometheus')
    .map((key) =>
      relayRoute(key, ({ params, query, body, headers, signal }) => {
        const [, path] = splitKey(key);
        const parameters = new URLSearchParams([...query, ...(body instanceof URLSearchParams ? body : [])]);
        if (path.startsWith(PREFIX)) return ask(fillPath(path.slice(PREFIX.length), params), parameters, signal);
        const accept = String(headers['accept']);
        if (accept.includes(ANY_NAMES.join('='))) parameters.set(...ANY_NAMES);
        if (accept.includes(PROTOBUF_TYPE)) parameters.set(READS_PROTOBUF, 'true');
        return ask(FEDERATE_PATH, parameters, signal);
      }),
    );
}
