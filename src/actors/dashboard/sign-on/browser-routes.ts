// The part of a dashboard in single sign-on (openid.ts): it redirects the browser, and sets its cookies.
import { cached } from '../../../core/base/cached.ts';
import { describeError } from '../../../core/base/errors.ts';
import { limits } from '../../../core/base/limits.ts';
import { problemOf, refusal } from '../../../core/features/sign-on/roles.ts';
import { toUrl } from '../../../core/base/net/url.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { withBudget } from '../../../streams/warning-budget.ts';
import { type Headers, sessionCookie } from '../../cluster/access/token-header.ts';
import type { Reply, Route } from '../../base/api/http-route.ts';
import { route } from '../../base/api/route.ts';
import { goTo, ownPath } from '../login-routes.ts';
import type { SignOnClient } from './sign-on-client.ts';

export interface BrowserPorts {
  readonly brokers: SignOnClient;
  /** True if the dashboard uses HTTPS. */
  readonly isEncrypted: boolean;
  readonly basePath: string;
  readonly clock: Clock;
  readonly warn: (message: string) => void;
}

/** Each attempt has a cookie of its own, so that two tabs do not disturb each other. Its name ends with the state. */
const PREFIX = 'vedette-attempt-';
const COOKIE_LENGTH_MAX = 4_096;
const ATTEMPT = new RegExp(`(?:^|; *)${PREFIX}([\\w-]+)=([^;]*)`, 'g');

/** Browsers send the oldest cookie first. */
const attemptsIn = ({ cookie }: Headers) =>
  [...String(cookie).matchAll(ATTEMPT)].map(([{ length }, state = '', value = '']) => ({ state, value, length }));

/** Returns null if the address of the provider's page does not ask for the scope `groups`. */
function withoutGroups(address: string): string | null {
  const url = toUrl(address);
  const scopes = url.searchParams.get('scope')?.split(' ') ?? [];
  url.searchParams.set('scope', scopes.filter((scope) => scope !== 'groups').join(' '));
  return scopes.includes('groups') ? url.href : null;
}

export function browserRoutes({ brokers, isEncrypted, basePath, clock, warn }: BrowserPorts): Route[] {
  const { attemptMs, attemptsBytesMax, nextLengthMax } = limits.signOn;
  /** Each problem has its own budget, so that strangers cannot hide why a person has no role. */
  const warnings = new Map<string, typeof warn>();

  /** An empty value deletes the cookie. */
  const attemptCookie = (state: string, value = ''): string =>
    `${PREFIX}${state}=${value}; Path=${basePath}/login; Max-Age=${value === '' ? 0 : attemptMs / 1000}; HttpOnly; SameSite=Lax${isEncrypted ? '; Secure' : ''}`;

  function refused(error: unknown, next: string, cookies: readonly string[] = []): Reply {
    const problem = problemOf(error) ?? 'sso-later';
    cached(warnings, problem, () => withBudget(warn, clock))(`single sign-on failed: ${describeError(error)}`);
    return goTo(`${basePath}/login?next=${encodeURIComponent(next)}#${problem}`, cookies);
  }

  function pageOf(asked: string | null): string {
    const page = ownPath(asked, basePath);
    const fits = (next: string) =>
      next.length <= nextLengthMax && new URLSearchParams({ next }).toString().length <= nextLengthMax;
    return [page, page.replace(/\?.*/, '')].find(fits) ?? `${basePath}/`;
  }

  /** @param used the cookie that ends an attempt whose scopes the provider has refused. This one then leaves out `groups`. */
  async function begin(redirectUri: string, next: string, headers: Headers, used?: string): Promise<Reply> {
    const ended = used === undefined ? [] : [used];
    try {
      const { url, state, verifier } = await brokers.start({ redirectUri });
      const fallback = withoutGroups(url);
      const mayRetry = used === undefined && fallback !== null;
      const kept = new URLSearchParams({ verifier, redirectUri, next, ...(mayRetry && { mayRetry: 'yes' }) });
      const cookie = attemptCookie(state, kept.toString());
      let bytes = cookie.length;
      const dropped = attemptsIn(headers)
        .toReversed()
        .filter(({ length }) => (bytes += length) > attemptsBytesMax)
        .map((attempt) => attemptCookie(attempt.state));
      return goTo(mayRetry ? url : (fallback ?? url), [cookie, ...ended, ...dropped]);
    } catch (error) {
      return refused(error, next, ended);
    }
  }

  return [
    // The error would tell strangers about the brokers.
    route('GET /login/options', () => brokers.options().catch(() => ({ hasProvider: false, complete: false }))),
    route('GET /login/start', ({ query, headers }) => {
      // A false Host does no harm, because the provider accepts only the addresses that are registered with it.
      const redirectUri = `${isEncrypted ? 'https' : 'http'}://${String(headers['host'])}${basePath}/login/done`;
      return begin(redirectUri, pageOf(query.get('next')), headers);
    }),
    route('GET /login/done', async ({ query, headers }) => {
      const attempt = attemptsIn(headers).find(({ state }) => state === query.get('state'));
      // A stranger can send any cookie. Browsers keep none that is longer.
      const kept = Object.fromEntries(new URLSearchParams(attempt?.value.slice(0, COOKIE_LENGTH_MAX)));
      const { verifier, redirectUri } = kept;
      const next = pageOf(kept['next'] ?? null);
      if (attempt === undefined || verifier === undefined || redirectUri === undefined)
        return refused(refusal('state', 'the browser has no cookie for this state'), next);
      const used = attemptCookie(attempt.state);
      // Keycloak lists the scopes of its whole realm, but refuses those that are not assigned to this client.
      if (query.get('error') === 'invalid_scope' && 'mayRetry' in kept) return begin(redirectUri, next, headers, used);
      try {
        const token = await brokers.logIn('done', { verifier, redirectUri, query: query.toString() });
        // The browser comes from the provider's site, so it would not send a strict cookie to the next page.
        return goTo(next, [sessionCookie(token, isEncrypted, basePath, 'Lax'), used]);
      } catch (error) {
        return refused(error, next, [used]);
      }
    }),
  ];
}
