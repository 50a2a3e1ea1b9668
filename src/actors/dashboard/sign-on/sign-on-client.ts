// A dashboard's requests to the brokers for the steps of a login. A code can be redeemed only once, so a step cannot be sent to several
// brokers. Instead, a quick question first finds one that answers and is in touch with a leader.
import { unavailable, VedetteError } from '../../../core/base/errors.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { sleep } from '../../../streams/time/sleep.ts';
import { findToken, type Tokens } from '../../cluster/access/tokens.ts';
import type { Body, Json } from '../../base/api/table/json.ts';
import type { BrokerPool } from '../brokers/broker-pool.ts';
import type { ChangeRequest, FetchJson } from '../cluster-routes.ts';
import { firstAnswer } from '../brokers/first-answer.ts';

export interface SignOnClient {
  options(): Promise<Json<'LoginOptions'>>;
  start(body: Json<'LoginStart'>): Promise<Json<'LoginAttempt'>>;
  /** Resolves to the token of the new login, when this dashboard knows it. */
  logIn<Step extends 'done' | 'headers'>(step: Step, body: Body<`POST /api/v1/login/${Step}`>): Promise<string>;
}

export interface SignOnClientPorts {
  readonly pool: Pick<BrokerPool, 'brokers'>;
  readonly fetchJson: FetchJson;
  readonly tokens: Tokens;
  readonly clock: Clock;
  readonly warn: (message: string) => void;
}

const OK = 200;
const LOOK_MS = 20;

export function createSignOnClient({ pool, fetchJson, tokens, clock, warn }: SignOnClientPorts): SignOnClient {
  async function call<Result>(address: string, name: string, change?: ChangeRequest): Promise<Result> {
    const { status, body } = await fetchJson(address, `/api/v1/login/${name}`, change);
    if (status === OK) return body as Result;
    const { code, message, ...details } = (body as Json<'Failure'>).error;
    throw new VedetteError(code, message, details);
  }

  const find = (needsLeader: boolean) =>
    firstAnswer(
      pool.brokers.filter(({ httpAddress }) => httpAddress !== ''),
      async ({ httpAddress }) => {
        const options = await call<Json<'LoginOptions'>>(httpAddress, 'options');
        if (needsLeader && !options.complete) throw unavailable('it has no leader');
        return { httpAddress, options };
      },
      {
        clock,
        timeoutMs: limits.dashboard.callTimeoutMs,
        isRetryable: () => true,
        nameOf: ({ id }) => id,
        failureMessage: 'no broker answers over HTTP',
      },
    );

  async function send<Result>(step: string, body: unknown): Promise<Result> {
    // During an election no broker has a leader. Any of them then waits for the next one.
    const { httpAddress } = await find(true).catch(() => find(false));
    return call(httpAddress, step, { method: 'POST', body });
  }

  return {
    options: async () => (await find(false)).options,
    start: (body) => send('start', body),
    async logIn(step, body) {
      const { token, warning } = await send<Json<'Login'>>(step, body);
      if (warning !== undefined) warn(warning);
      for (let waitedMs = 0; findToken(tokens, token) === null; waitedMs += LOOK_MS) {
        if (waitedMs >= limits.signOn.arrivalMs) throw unavailable('the new login has not reached this dashboard');
        await sleep(clock, LOOK_MS);
      }
      return token;
    },
  };
}
