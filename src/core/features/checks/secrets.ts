// The secrets of a check: the login and the query of its URL, the parts of its path that are not well known, the values of its headers, and its body.
// Only the agents that run a check get them. Their results never repeat them (probe.ts).
import { type Fields, HIDDEN, refuseChangedHidden } from '../control/document-kind.ts';
import { invalidArgument } from '../../base/errors.ts';
import { isObject } from '../../base/is-object.ts';
import { type Check, checkJson, type ServiceCheck } from './check.ts';
import { isJob } from './job.ts';
import { isUrl, toUrl } from '../../base/net/url.ts';

/** Any other word could be a secret, as the name of a topic is at ntfy. */
const WELL_KNOWN =
  /^[_.]?(health([zy]|[_-]?check)?|read(yz?|iness)|live(z|ness)?|status|metrics|version|actuator|index|robots|favicon|well-known)(\.[a-z]{3,4})?$/;
/** A short part, such as `v2` or `api`, is no secret either. */
const isPlain = (segment: string): boolean => segment.length < 6 || WELL_KNOWN.test(segment);

/** `https://…@example.com/hooks/…?…` */
export function shownUrl(text: string): string {
  const { protocol, username, password, host, pathname, search } = toUrl(text);
  if (!protocol.startsWith('http')) return text.replace(/#.*/s, '');
  const login = username === '' && password === '' ? '' : `${HIDDEN}@`;
  const path = pathname.replaceAll(/[^/]+/g, (segment) => (isPlain(segment) ? segment : HIDDEN));
  // URL adds a slash to `https://example.com`.
  const isBare = path === '/' && !/^[^/]*\/\/[^/?#]*\//.test(text);
  return `${protocol}//${login}${host}${isBare ? '' : path}${search === '' ? '' : `?${HIDDEN}`}`;
}

/** Like `checkJson`, for answers. */
export function shownCheck(check: Check) {
  if (check.kind === 'job') return checkJson(check);
  const headers = Object.fromEntries(Object.keys(check.headers).map((name) => [name, HIDDEN]));
  const shown = checkJson({ ...check, url: shownUrl(check.url), headers, body: check.body && HIDDEN });
  return { ...shown, retries: check.retries };
}

/**
 * Completes a check that was written as `shownCheck` shows it, or without its URL, with the stored secrets. They never go to another server.
 * With only `paused` or `title`, all other fields stay.
 * @throws VedetteError INVALID_ARGUMENT if a hidden part cannot be completed.
 */
export function withSecrets(written: Fields, before: Check | undefined): Fields {
  const isPart = ['paused', 'title'].includes(Object.keys(written).join());
  if (before !== undefined && isPart) return { ...checkJson(before), ...written };
  if (isJob(written)) return written;
  const old = before?.kind === 'service' ? before : undefined;
  const keepsUrl = old !== undefined && (written['url'] === undefined || written['url'] === shownUrl(old.url));
  const url = keepsUrl ? old.url : written['url'];
  if (!keepsUrl && typeof url === 'string' && url.includes(HIDDEN))
    throw invalidArgument('url', `url has ${HIDDEN} in place of a secret: write the whole URL`);
  if (url !== old?.url) refuseChangedHidden('url', url);
  const given = written['headers'] ?? (written['url'] === undefined ? old?.headers : undefined);
  const isSameServer =
    old !== undefined && typeof url === 'string' && isUrl(url) && toUrl(url).origin === toUrl(old.url).origin;
  const restored = { ...withBody(written, isSameServer ? old : undefined), url };
  if (!isObject(given)) return restored;
  const headers = Object.entries(given).map(([name, value]: [string, unknown]) => {
    if (value !== old?.headers[name]) refuseChangedHidden('headers', value);
    if (value !== HIDDEN) return [name, value];
    if (isSameServer && Object.hasOwn(old.headers, name)) return [name, old.headers[name]];
    throw invalidArgument('headers', `the header ${name} is not stored for this server: write its value`);
  });
  return { ...restored, headers: Object.fromEntries(headers) };
}

/** @param old the stored check, if it asks the same server. */
function withBody(written: Fields, old: ServiceCheck | undefined): Fields {
  const { url, body } = written;
  if (url === undefined && body === undefined && old?.body) return { method: old.method, ...written, body: old.body };
  const text = typeof body === 'string' ? body.trim() : '';
  if (!/[/?]/.test(text)) refuseChangedHidden('body', text);
  if (text !== HIDDEN) return written;
  if (old?.body) return { ...written, body: old.body };
  throw invalidArgument('body', 'no body is stored for this server: write the body');
}

/** A URL with hidden parts is valid as it is, but a hidden header is not ASCII. */
export function withStandIns(written: Fields): Fields {
  if (!isObject(written['headers'])) return written;
  const headers = Object.entries(written['headers']).map(([name, value]) => [name, value === HIDDEN ? '' : value]);
  return { ...written, headers: Object.fromEntries(headers) };
}
