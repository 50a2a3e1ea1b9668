// The part of a dashboard in single sign-on (openid.ts): it redirects the browser, and sets its cookies.
import { describeError } from '../../core/errors.ts';
import { limits } from '../../core/limits.ts';
import { problemOf, refusal } from '../../core/sign-on/roles.ts';
import { type Headers, sessionCookie } from '../access/token-header.ts';
import type { Reply, Route } from '../api/http-route.ts';
import { route } from '../api/route.ts';
import { goTo, ownPath } from '../dashboard/login-routes.ts';
import type { SignOnClient } from './sign-on-client.ts';

export interface BrowserPorts {
  readonly brokers: SignOnClient;
  /** True if the dashboard uses HTTPS. */
  readonly isEncrypted: boolean;
  readonly basePath: string;
  readonly warn: (message: string) => void;
}

/** Each attempt has a cookie of its own, so that two tabs do not disturb each other. Its name ends with the state. */
const PREFIX = 'vedette-attempt-';
const ATTEMPT = new RegExp(`(?:^|; *)${PREFIX}([\\w-]+)=([^;]*)`, 'g');

/** Browsers send the oldest cookie first. */
const attemptsIn = ({ cookie }: Headers) =>
  [...String(cookie).matchAll(ATTEMPT)].map(([{ length }, state = '', value = '']) => ({ state, value, length }));

export function browserRoutes({ brokers, isEncrypted, basePath, warn }: BrowserPorts): Route[] {
  const { attemptMs, attemptsBytesMax, nextLengthMax } = limits.signOn;

  /** An empty value deletes the cookie. */
  const attemptCookie = (state: string, value = ''): string =>
    `${PREFIX}${state}=${value}; Path=${basePath}/login; Max-Age=${value === '' ? 0 : attemptMs / 1000}; HttpOnly; SameSite=Lax${isEncrypted ? '; Secure' : ''}`;

  function refused(error: unknown, next: string, cookies: readonly string[] = []): Reply {
    warn(`single sign-on failed: ${describeError(error)}`);
    return goTo(`${basePath}/login?next=${encodeURIComponent(next)}#${problemOf(error) ?? 'sso-later'}`, cookies);
  }

  function pageOf(asked: string | null): string {
    const page = ownPath(asked, basePath);
    const fits = (next: string) => new URLSearchParams({ next }).toString().length <= nextLengthMax;
    return [page, page.replace(/\?.*/, '')].find(fits) ?? `${basePath}/`;
  }

  return [
    // The error would tell strangers about the brokers.
    route('GET /login/options', () => brokers.options().catch(() => ({ hasProvider: false, complete: false }))),
    route('GET /login/start', async ({ query, headers }) => {
      const next = pageOf(query.get('next'));
      // A false Host does no harm, because the provider accepts only the addresses that are registered with it.
      const redirectUri = `${isEncrypted ? 'https' : 'http'}://${String(headers['host'])}${basePath}/login/done`;
      try {
        const { url, state, verifier } = await brokers.start({ redirectUri });
        const cookie = attemptCookie(state, new URLSearchParams({ verifier, redirectUri, next }).toString());
        let bytes = cookie.length;
        const dropped = attemptsIn(headers)
          .toReversed()
          .filter(({ length }) => (bytes += length) > attemptsBytesMax);
        return goTo(url, [cookie, ...dropped.map((attempt) => attemptCookie(attempt.state))]);
      } catch (error) {
        return refused(error, next);
      }
    }),
    route('GET /login/done', async ({ query, headers }) => {
      const attempt = attemptsIn(headers).find(({ state }) => state === query.get('state'));
      const kept = Object.fromEntries(new URLSearchParams(attempt?.value));
      const { verifier, redirectUri } = kept;
      const next = pageOf(kept['next'] ?? null);
      if (attempt === undefined || verifier === undefined || redirectUri === undefined)
        return refused(refusal('state', 'the browser has no cookie for this state'), next);
      const used = attemptCookie(attempt.state);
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
