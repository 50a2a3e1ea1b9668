// The routes below /prometheus/api/v1, on the dashboard and on every broker.
import { VedetteError } from '../../core/errors.ts';
import { limits } from '../../core/limits.ts';
import { reply, type Route } from '../api/http-route.ts';
import type { QueryPool } from '../api/query-client.ts';
import { errorJson } from './prometheus-api.ts';
import { relayRoute } from '../api/route.ts';
import { entryOf, routeKeys, splitKey } from '../api/table/routes.ts';
import { fillPath } from '../api/http-path.ts';

const PREFIX = '/prometheus/api/v1/';

export function prometheusRoutes(pool: QueryPool): Route[] {
  async function ask(path: string, parameters: URLSearchParams, signal?: AbortSignal): Promise<unknown> {
    try {
      const { status, body } = await pool.call(
        (client, deadlineMs, cancelled) =>
          client.prometheus({ path, parameters: parameters.toString() }, { deadlineMs, signal: cancelled }),
        limits.promql.callTimeoutFactor,
        { signal, hedges: false },
      );
      return reply({ status, body });
    } catch (error) {
      if (!(error instanceof VedetteError)) throw error;
      return reply(errorJson(error));
    }
  }

  return routeKeys
    .filter((key) => entryOf(key).protocol === 'prometheus')
    .map((key) =>
      relayRoute(key, ({ params, query, body, signal }) =>
        ask(
          fillPath(splitKey(key)[1].slice(PREFIX.length), params),
          body instanceof URLSearchParams ? new URLSearchParams([...query, ...body]) : query,
          signal,
        ),
      ),
    );
}
