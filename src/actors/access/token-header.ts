// Finds the token of a call: in the Authorization header, or in the cookie of a browser that has logged in.
import { SESSION_COOKIE } from '../api/caller.ts';

export type Headers = Readonly<Record<string, string | string[] | undefined>>;

const COOKIE_PATTERN = new RegExp(`(?:^|; *)${SESSION_COOKIE}=([^;]+)`);
const LIFETIME_S = 90 * 24 * 60 * 60;

/** The names of the headers must be in lower case. */
export const bearerIn = ({ authorization }: Headers): string | undefined =>
  /^bearer +(\S+)$/i.exec(authorization?.toString() ?? '')?.[1];

export const tokenIn = (headers: Headers): string | undefined =>
  bearerIn(headers) ?? COOKIE_PATTERN.exec(headers['cookie']?.toString() ?? '')?.[1];

/** The value of Set-Cookie for a browser that logs in. A null token logs the browser out. */
export function sessionCookie(token: string | null, isEncrypted: boolean): string {
  const life = token === null ? 0 : LIFETIME_S;
  return `${SESSION_COOKIE}=${token ?? ''}; Path=/; Max-Age=${life}; HttpOnly; SameSite=Strict${isEncrypted ? '; Secure' : ''}`;
}
