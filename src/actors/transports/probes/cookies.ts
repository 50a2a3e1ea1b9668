// The cookies of one run. Logins and consent pages redirect in a circle until they get their cookie back.
import type { IncomingHttpHeaders } from 'node:http';
import type { CookieJar } from 'tough-cookie';
import { limits } from '../../../core/base/limits.ts';
import { HOST_LENGTH_MAX } from '../../../core/base/net/url.ts';
import { hostOf } from '../outgoing/url-parts.ts';

export class Cookies {
  private jar: CookieJar | null = null;

  async keep(url: URL, { 'set-cookie': lines = [], date = '' }: IncomingHttpHeaders): Promise<void> {
    if (lines.length === 0) return;
    // Its list of public suffixes is large, and most agents never need it.
    const { Cookie, CookieJar } = await import('tough-cookie');
    const jar = (this.jar ??= new CookieJar());
    // A cookie expires by the server's clock, which many devices never set.
    const behindMs = Date.now() - Date.parse(date) || 0;
    for (const line of lines.slice(0, limits.checks.cookiesMax)) {
      const cookie = Cookie.parse(line, { loose: true });
      // The library gives Domain to `URL`.
      if (cookie === undefined || (cookie.domain ?? '').length > HOST_LENGTH_MAX) continue;
      if (cookie.expires instanceof Date) cookie.expires = new Date(cookie.expires.getTime() + behindMs);
      const isKept = () => jar.setCookie(cookie, url).then(Boolean, () => false);
      if ((await isKept()) || cookie.domain !== hostOf(url)) continue;
      // Browsers also let an address or a name without a dot be its own Domain.
      cookie.domain = null;
      await isKept();
    }
  }

  /** The header Cookie. @param given that of the check. The server's cookies replace those with the same name. */
  async headerFor(url: URL, given = ''): Promise<{ readonly cookie?: string }> {
    const kept = (await this.jar?.getCookies(url, { sort: true })) ?? [];
    if (kept.length === 0) return {};
    const own = given.split(/; */).filter((pair) => pair !== '' && !kept.some(({ key }) => pair.startsWith(`${key}=`)));
    return { cookie: [...own, ...kept.map((cookie) => cookie.cookieString())].join('; ') };
  }
}
