// Single sign-on by OpenID Connect: the code flow with PKCE, state and nonce.
//
//   browser ─▶ /login/start ─▶ broker: discovery                          the browser keeps the verifier in a cookie
//   browser ─▶ provider                                                   the person logs in
//   browser ─▶ /login/done  ─▶ broker: code ─▶ claims ─▶ role ─▶ login    the browser keeps the login in a cookie
//
// 1. No server stores an attempt. So any dashboard and any broker can finish it, and strangers cannot fill a table.
// 2. State and nonce are hashes of the verifier. Whoever has only seen the addresses cannot make the cookie that fits them.
// 3. Only brokers know the client's secret, and talk to the provider. A dashboard cannot make up a login.
// 4. Nothing but a new login waits for the provider.
import type { Fields } from '../../../core/features/control/document-kind.ts';
import type { Provider } from '../../../core/features/sign-on/provider.ts';
import type { Json } from '../../base/api/table/json.ts';

/** The promises reject with a `refusal` (core/features/sign-on/roles.ts). */
export interface OpenId {
  start(provider: Provider, redirectUri: string): Promise<Json<'LoginAttempt'>>;
  /** `claims` has those of the ID token, and of UserInfo. */
  finish(
    provider: Provider,
    done: Json<'LoginDone'>,
  ): Promise<{ readonly subject: string; readonly claims: readonly Fields[] }>;
}
