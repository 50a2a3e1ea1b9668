// Finds the token of a call: in the Authorization header, or in the cookie of a browser that has logged in.
import { SESSION_COOKIE } from '../../base/api/caller.ts';

export type Headers = Readonly<Record<string, string | string[] | undefined>>;

const COOKIE_PATTERN = new RegExp(`(?:^|; *)${SESSION_COOKIE}=([^;]+)`);
const LIFETIME_S = 90 * 24 * 60 * 60;

/** The names of the headers must be in lower case. A browser cannot add headers to a WebSocket, so it offers the token as a subprotocol. */
export const bearerIn = ({ authorization, 'sec-websocket-protocol': offered }: Headers): string | undefined =>
  /^bearer +(\S+)$/i.exec(authorization?.toString() ?? '')?.[1] ??
  /(?:^|[ ,])vedette\.token\.([^ ,]+)/.exec(offered?.toString() ?? '')?.[1];

/** Some proxies add a bearer token of their own. It must not hide the cookie. */
export function tokenIn(headers: Headers): string | undefined {
  const bearer = bearerIn(headers);
  if (bearer?.startsWith('vedette_') === true) return bearer;
  return COOKIE_PATTERN.exec(headers['cookie']?.toString() ?? '')?.[1] ?? bearer;
}

/**
 * The value of Set-Cookie for a browser that logs in. A null token logs the browser out. With a base path, the browser does not send the
 * token to other paths of the same host.
 */
export function sessionCookie(
  token: string | null,
  isEncrypted: boolean,
  basePath: string,
  sameSite: 'Strict' | 'Lax' = 'Strict',
): string {
  const life = token === null ? 0 : LIFETIME_S;
  return `${SESSION_COOKIE}=${token ?? ''}; Path=${basePath || '/'}; Max-Age=${life}; HttpOnly; SameSite=${sameSite}${isEncrypted ? '; Secure' : ''}`;
}
