// Forwards requests about the cluster to the HTTP API of the brokers. For most of them, the response of any broker is enough.
import { VedetteError } from '../../core/base/errors.ts';
import { limits } from '../../core/base/limits.ts';
import type { Clock } from '../../streams/time/clock.ts';
import { asksForLogs } from '../base/api/caller.ts';
import { type HttpReply, reply, type Route } from '../base/api/http-route.ts';
import { errorForCaller, hasPingUrls, pathOfCall, seesPingUrls, withPingUrls } from '../features/checks/ping-urls.ts';
import type { BrokerPool, KnownBroker } from './brokers/broker-pool.ts';
import { firstAnswer, isTimeout } from './brokers/first-answer.ts';
import { unknownOutcome } from './brokers/unknown-outcome.ts';
import { dashboardRoute, relayRoute } from '../base/api/route.ts';
import { entryOf, type RouteKey, routeKeys, splitKey } from '../base/api/table/routes.ts';
import { fillPath } from '../base/api/http-path.ts';
import type { Json } from '../base/api/table/json.ts';

/** A change that a browser or command requests. */
export interface ChangeRequest {
  readonly method: Route['method'];
  readonly body: unknown;
  /** The token to send instead of the process's own; null for none. */
  readonly token?: string | null;
  /** Closes the connection, so that the broker stops a test of a rule. A change that has begun is still made. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * Sends an HTTP request to a broker, by default a GET. Rejects if there is no response.
 * For a change, the code UNAVAILABLE means that it was not sent.
 */
export type FetchJson = (
  address: string,
  path: string,
  change?: ChangeRequest,
  /** How much longer than usual the broker may hold the request. */
  waitMs?: number,
) => Promise<{ readonly status: number; readonly body: unknown }>;

const FORBIDDEN = 403;

/** True if another broker may accept the request that one has answered with this status. */
export const isRefusal = (status: number): boolean => status === FORBIDDEN;

/**
 * Returns the first response that is not a refusal (403), or else a refusal: a remote broker may refuse a change that one on this host
 * accepts. Only requests that read are sent to a second broker while the first one is slow.
 */
export type AskBrokers = (key: RouteKey, path: string, change?: ChangeRequest) => Promise<HttpReply>;

const lacksLeader = (key: RouteKey, { body }: { readonly body: unknown }): boolean =>
  key === 'GET /api/v1/cluster/status' && (body as { readonly leader?: unknown } | null)?.leader === null;

export function createAskBrokers(pool: BrokerPool, clock: Clock, fetchJson: FetchJson): AskBrokers {
  return (key, path, change) => {
    const { isCutOff, hasMajorityBesides } = pool.majorities;
    const brokers = pool.brokers
      .filter(({ httpAddress }) => httpAddress !== '')
      .sort((a, b) => Number(isCutOff(a.grpcAddress)) - Number(isCutOff(b.grpcAddress)));
    let refusal: HttpReply | null = null;
    let unknown: VedetteError | null = null;
    async function askOne({ httpAddress, grpcAddress }: KnownBroker): Promise<HttpReply> {
      const answer = await fetchJson(httpAddress, path, change, entryOf(key).waitMs).catch((error: unknown) => {
        unknown = unknownOutcome(key, error);
        throw unknown ?? error;
      });
      // The pool notices a cut only after some seconds. Meanwhile, that broker must not tell the pages that the quorum is lost.
      const mayBeCutOff = lacksLeader(key, answer) && hasMajorityBesides(grpcAddress);
      if (!isRefusal(answer.status) && !mayBeCutOff) return answer;
      if (answer.status === FORBIDDEN || refusal?.status !== FORBIDDEN) refusal = answer;
      throw new VedetteError('PERMISSION_DENIED', 'refused');
    }
    const isAlive = ({ httpAddress }: { readonly httpAddress: string }) =>
      fetchJson(httpAddress, '/healthz').then(
        () => true,
        () => false,
      );
    return firstAnswer(brokers, askOne, {
      clock,
      timeoutMs: (change?.method ?? 'GET') === 'GET' ? limits.dashboard.callTimeoutMs : null,
      ...(entryOf(key).waitMs !== undefined && { timeoutMs: limits.dashboard.callDeadlineMs, isWorking: isAlive }),
      signal: change?.signal,
      // A test of a rule that has used up its time at one broker would do so at the next.
      isRetryable: (error) => unknown === null && !(key === 'POST /api/v1/alerts/test' && isTimeout(error)),
      nameOf: ({ id }) => id,
      failureMessage: 'no broker answers over HTTP',
    }).catch((error: unknown) => {
      if (refusal === null || unknown !== null) throw error;
      return refusal;
    });
  };
}

export function clusterRoutes(pool: BrokerPool, clock: Clock, fetchJson: FetchJson): Route[] {
  const ask = createAskBrokers(pool, clock, fetchJson);
  const forwarded = routeKeys.filter((key) => entryOf(key).at === 'forwarded');
  return forwarded.map((key) => {
    const [method, path] = splitKey(key);
    return relayRoute(key, async (request) => {
      const { params, query, caller, signal } = request;
      const isCall = entryOf(key).answer === 'Ping';
      const body = isCall ? undefined : request.body;
      const wantsUrls = hasPingUrls(key) && seesPingUrls(request);
      const answer = await ask(
        key,
        isCall ? pathOfCall(path, request) : fillPath(path, params, entryOf(key).query === undefined ? {} : query),
        // For all that a viewer may not do, the brokers check the rights of the user, never those of the dashboard.
        method === 'GET' && entryOf(key).access === 'viewer' && !asksForLogs(query, caller) && !wantsUrls
          ? undefined
          : { method, body, token: caller?.tokenText ?? null, signal },
      ).catch((error: unknown) => {
        throw errorForCaller(key, error);
      });
      return reply(hasPingUrls(key) ? { ...answer, body: withPingUrls(answer.body, request) } : answer);
    });
  });
}

/** Joins the links of all brokers. The result is incomplete if a broker does not respond. */
export function linkRoutes(pool: BrokerPool, fetchJson: FetchJson): Route[] {
  return [
    dashboardRoute('GET /api/v1/cluster/links', async () => {
      const brokers = pool.brokers.filter(({ httpAddress }) => httpAddress !== '');
      const answers = await Promise.allSettled(
        brokers.map(({ httpAddress }) => fetchJson(httpAddress, '/api/v1/cluster/links')),
      );
      const lists = answers.flatMap((answer) => {
        const body = (answer.status === 'fulfilled' ? answer.value.body : null) as Partial<Json<'LinkList'>> | null;
        return body?.links === undefined ? [] : [body.links];
      });
      return { links: lists.flat(), complete: lists.length === pool.brokers.length };
    }),
  ];
}
