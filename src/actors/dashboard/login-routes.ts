// Logging in to the dashboard with a token or a link. The browser keeps the token in a cookie that scripts cannot read. The dashboard stores nothing, so a login
// survives its restart, and is valid on every dashboard that is reached under the same host name.
import { VedetteError } from '../../core/base/errors.ts';
import { parseUrl } from '../../core/base/net/url.ts';
import { localCaller, mayCall } from '../base/api/caller.ts';
import { sessionCookie, tokenIn } from '../cluster/access/token-header.ts';
import { loginProblemOf, type Token } from '../cluster/access/tokens.ts';
import { type Reply, reply, type Route } from '../base/api/http-route.ts';
import { route } from '../base/api/route.ts';
import type { BrokerLogins } from './brokers/broker-logins.ts';

export interface LoginPorts {
  /** Finds the token. A wrong token is rejected only after a delay. Rejects with UNAUTHENTICATED. */
  readonly check: (written: string, from: string) => Promise<Pick<Token, 'role'>>;
  readonly logins?: Pick<BrokerLogins, 'redeem' | 'end'>;
  /** True if the dashboard uses HTTPS. */
  readonly isEncrypted: boolean;
  readonly basePath?: string;
}

const SEE_OTHER = 303;
const CODE_LENGTH_MAX = 200;
/** Browsers treat the loopback as if it were encrypted. */
const PLAIN_ORIGIN = /^http:\/\/(?!(?:(?:.+\.)?localhost|127\.[\d.]+|\[::1\])(?::\d+)?$)/;

export const goTo = (place: string, cookie?: string | readonly string[]): Reply =>
  reply({
    status: SEE_OTHER,
    contentType: 'text/plain',
    headers: { Location: place, ...(cookie === undefined ? {} : { 'Set-Cookie': cookie }) },
    body: '',
  });

export function loginRoutes({ check, logins, isEncrypted, basePath = '' }: LoginPorts): Route[] {
  return [
    route('POST /login', async ({ body, query, headers, caller = localCaller }) => {
      const written = body instanceof URLSearchParams ? (body.get('token') ?? '').trim() : '';
      const backToLogin = (problem: string) => goTo(`${basePath}/login?${query.toString()}#${problem}`);
      // Behind a proxy without HTTPS, the browser would drop the cookie, and show the login page again without a reason.
      if (isEncrypted && PLAIN_ORIGIN.test(String(headers['origin']))) return backToLogin('plain');
      try {
        const { role } = await check(written, caller.name);
        if (!mayCall(role, 'viewer')) return backToLogin('agent');
      } catch (error) {
        if (error instanceof VedetteError) return backToLogin(loginProblemOf(error));
        throw error;
      }
      // Without a fragment here, browsers keep that of the login page, which names the problem of an earlier attempt.
      return goTo(`${ownPath(query.get('next'), basePath)}#`, sessionCookie(written, isEncrypted, basePath));
    }),
    route('POST /login-link', async ({ body, headers }) => {
      const code = body instanceof URLSearchParams ? (body.get('code') ?? '').slice(0, CODE_LENGTH_MAX) : '';
      const back = (problem: string) => goTo(`${basePath}/login-link?${problem}#${code.replace(/[^\w-]/g, '')}`);
      if (isEncrypted && PLAIN_ORIGIN.test(String(headers['origin']))) return back('plain');
      try {
        const token = await logins?.redeem(code);
        return token ? goTo(`${basePath}/#`, sessionCookie(token, isEncrypted, basePath)) : back('used');
      } catch {
        return back('later');
      }
    }),
    route('POST /logout', async ({ headers }) => {
      const problem = await logins?.end(tokenIn(headers) ?? '').catch(() => '#not-ended');
      return goTo(`${basePath}/login${problem ?? ''}`, sessionCookie(null, isEncrypted, basePath));
    }),
    route('GET /api/v1/session', ({ caller = localCaller, needsAuthority }) => ({
      ...(needsAuthority?.() === true && { needsAuthority: true }),
      token:
        caller.tokenId === null
          ? null
          : { id: caller.tokenId, role: caller.role, ...(caller.tokenName && { name: caller.tokenName }) },
    })),
  ];
}

const OWN_ORIGIN = 'http://own.invalid';

/**
 * Returns the path if it stays on this dashboard, and its first page otherwise. `//evil.example` would lead elsewhere, and can be disguised: browsers
 * take `\` for `/`, ignore tabs, and remove dots. So the path is parsed as a browser would parse it.
 */
export function ownPath(written: string | null, basePath: string): string {
  const home = `${basePath}/`;
  const url = written === null ? null : parseUrl(written, OWN_ORIGIN);
  if (url === null) return home;
  const { origin, pathname, search } = url;
  return origin === OWN_ORIGIN && pathname.startsWith(home) && !pathname.startsWith('//') ? pathname + search : home;
}
