// The part of logins for which a dashboard needs a broker: it uses up links, ends logins, and reports which tokens are in use.
import { unavailable } from '../../../core/base/errors.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { createUseReporter } from '../../cluster/access/use-reporter.ts';
import { findToken, idIn, type Tokens } from '../../cluster/access/tokens.ts';
import type { Json } from '../../base/api/table/json.ts';
import { type RouteKey, splitKey } from '../../base/api/table/routes.ts';
import type { AskBrokers } from '../cluster-routes.ts';

/** Promises reject if the brokers cannot do it now. */
export interface BrokerLogins {
  /** Resolves with the token of the new login; with null if the link is wrong, used or expired. */
  redeem(code: string): Promise<string | null>;
  /** Does nothing if the token is no login. */
  end(token: string): Promise<void>;
  noteUse(id: string): void;
  stop(): void;
}

export function createBrokerLogins(ask: AskBrokers, tokens: Tokens, clock: Clock): BrokerLogins {
  /** Resolves with null if the brokers do not know the thing. */
  async function post(key: RouteKey, body: object, token?: string): Promise<unknown> {
    const answer = await ask(key, splitKey(key)[1], { method: 'POST', body, ...(token && { token }) });
    if (answer.status === 200) return answer.body;
    if (answer.status === 404 || (answer.status === 401 && token !== undefined)) return null;
    throw unavailable(`a broker answered ${key} with the status ${answer.status}`);
  }
  const uses = createUseReporter(clock, (ids) => post('POST /api/v1/tokens/used', { ids }));

  return {
    async redeem(code) {
      if (idIn(code) === undefined) return null;
      return ((await post('POST /api/v1/logins/redeem', { code })) as Json<'Login'> | null)?.token ?? null;
    },
    async end(text) {
      // A token that is unknown here may be a new login.
      const token = findToken(tokens, text);
      if (token === null ? idIn(text) !== undefined : token.person) await post('POST /api/v1/logins/end', {}, text);
    },
    noteUse: uses.note,
    stop: uses.stop,
  };
}
