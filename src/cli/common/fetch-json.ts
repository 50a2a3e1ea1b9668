// JSON over HTTP or HTTPS, from brokers.
import { Agent as HttpsAgent, request as requestHttps } from 'node:https';
import { text } from 'node:stream/consumers';
import type { FetchJson } from '../../actors/dashboard/cluster-routes.ts';
import { checkBrokerIdentity, type Credentials } from '../../actors/transports/credentials.ts';
import { connectionProblem } from '../../actors/transports/connection-problem.ts';
import { http, POOL } from '../../actors/transports/http/node-http.ts';
import { unavailable, VedetteError } from '../../core/base/errors.ts';
import type { Millis } from '../../core/base/ids.ts';
import { limits } from '../../core/base/limits.ts';
import { whenAborted } from '../../streams/run-work.ts';

const TIMEOUT_MS = 2_000;
/** A broker gives a change six more round trips if its links are slow (control/create-admin-service.ts). This is for round trips of 2 s. */
const SLOW_LINKS_MS = 12_000;
/** A test message to a receiver of alerts is a change, too. */
const CHANGE_MS = Math.max(limits.control.deadlineMs + SLOW_LINKS_MS, limits.alerts.sendMs);

const problemOf = (error: Error, timeoutMs: Millis): string =>
  error.name === 'AbortError' ? `no answer within ${timeoutMs / 1000} s` : connectionProblem(error.message);

/**
 * @param answerMs the time for an answer, apart from the time that the broker may hold the request.
 * @returns a function that throws UNAVAILABLE if the broker does not answer, or DEADLINE_EXCEEDED if it may have received a change.
 */
export function createFetchJson({ token, certificates }: Credentials, answerMs: Millis = TIMEOUT_MS): FetchJson {
  let agent = new http.Agent(POOL);
  certificates?.follow(({ ca, own }) => {
    agent.destroy();
    const identity = own === null ? {} : { cert: own.cert, key: own.key };
    agent = new HttpsAgent({ ...POOL, ca, ...identity, checkServerIdentity: checkBrokerIdentity });
  });
  const [scheme, request] = certificates === null ? ['http', http.request] : ['https', requestHttps];

  return async (broker, path, change, waitMs = 0) => {
    const timeout = answerMs + (change === undefined ? waitMs : CHANGE_MS);
    const sentToken = change?.token === undefined ? token : change.token;
    const [status, body] = await new Promise<[number, string]>((resolve, reject) => {
      let isConnected = false;
      const failed = (error: Error) => {
        const problem = problemOf(error, timeout);
        reject(
          isConnected && change !== undefined ? new VedetteError('DEADLINE_EXCEEDED', problem) : unavailable(problem),
        );
      };
      const sent = request(`${scheme}://${broker}${path}`, {
        agent,
        signal: AbortSignal.timeout(timeout),
        method: change?.method ?? 'GET',
        headers: {
          ...(change === undefined ? {} : { 'Content-Type': 'application/json' }),
          ...(sentToken === null ? {} : { Authorization: `Bearer ${sentToken}` }),
        },
      });
      sent.on('socket', (socket) => {
        if (!socket.connecting) isConnected = true;
        else socket.once(scheme === 'https' ? 'secureConnect' : 'connect', () => (isConnected = true));
      });
      sent.on('response', (response) => {
        text(response).then((body) => resolve([response.statusCode ?? 0, body]), failed);
      });
      sent.on('error', failed);
      sent.on(
        'close',
        whenAborted(change?.signal, () => sent.destroy()),
      );
      sent.end(change?.body === undefined ? undefined : JSON.stringify(change.body));
    });
    return { status, body: JSON.parse(body) };
  };
}
