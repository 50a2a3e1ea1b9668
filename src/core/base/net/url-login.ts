// Finds a password that a URL does not escape. A URL's host ends at the first / ? or #, so `http://ops:2024#Winter@db/` leads to the host `ops`
// on port 2024. The request then goes to the wrong server, and messages show a part of the password.
import { invalidArgument } from '../errors.ts';
import { isUrl } from './url.ts';

/** What the URL takes for its login and host; the text up to the last @ that a host follows; and that host. */
const PARTS = /^\s*[a-z]+:\/\/([^/\\?#]*)([/\\?#].*)@([\w.-]+|\[[\da-f:.]+\])(:\d+)?(?:[/?#]|\s*$)/is;
/** An @ in the value of a parameter is usual: `?to=ops@example.com`. */
const PARAMETERS = /\?[\w.[\]%-]+=.*/s;

export const ESCAPE_LOGIN =
  'In a user or a password, write %23 for #, %2F for / and %3F for ?. After the host, write %40 for @';

/** Paths and fragments may have an @, too. Those count only if a login is the likelier meaning. */
export function hasUnescapedLogin(url: string): boolean {
  if (!isUrl(url)) return /^\s*[a-z]+:\/\/[^/\\?#:]*:[^/\\?#]*[/\\?#].*@/is.test(url);
  const parts = PARTS.exec(url.replace(PARAMETERS, '')) ?? PARTS.exec(/^[^/]*\/\/[^/?]*#/.test(url) ? url : '');
  if (parts === null) return false;
  const [, start = '', between = '', host = '', port] = parts;
  if (/^#(?![/!])/.test(between)) return true;
  if (!start.replace(/\[[\da-f:.]+\]$/i, '').includes(':')) return false;
  if (port !== undefined || /^(?:localhost|\d+(?:\.\d+){3}|\[.*)$/i.test(host)) return true;
  // Not `/@scope/name`, `/users/ann@example.com`, `/logo@2x.png`, or a path after a whole login and host.
  return /^.[^/]+$/s.test(between) && /^[a-z]/i.test(host) && !/@[^@.]*\.[^@]*$/.test(start);
}

/** For new input only: what an earlier release has stored stays readable. @throws VedetteError INVALID_ARGUMENT without the URL. */
export function checkLogin(url: string, field: string, name = field): void {
  if (hasUnescapedLogin(url))
    throw invalidArgument(field, `${name} has an @ after the end of its host. ${ESCAPE_LOGIN}`);
}
