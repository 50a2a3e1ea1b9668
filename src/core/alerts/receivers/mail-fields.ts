// The URL of an e-mail receiver as separate fields, for forms and exports. Only the URL is stored.
import { isSameJson } from '../../base/collections.ts';
import { type Fields, HIDDEN, refuseChangedHidden } from '../../features/control/document-kind.ts';
import { invalidArgument } from '../../base/errors.ts';
import { decoded } from '../../base/net/http-url.ts';
import { isObject } from '../../base/is-object.ts';
import { isUrl, toUrl } from '../../base/net/url.ts';
import { maskedUrl } from './parse-receiver.ts';
import { kindOf } from './all.ts';
import { mailAddresses } from './email.ts';
import { INHERITED, inheritsAt, portOf, PORTS, type Security, securityOf } from './mail-security.ts';
import type { Receiver } from './receiver.ts';

export interface MailFields {
  readonly server: string;
  readonly port: number;
  readonly security: Security;
  readonly user?: string;
  readonly password?: string;
  readonly from: string;
  readonly to: string[];
}

const FIELDS = ['server', 'port', 'security', 'user', 'password', 'from', 'to'];
const SERVER = /^(?:[\w.-]{1,253}|\[[\da-f:.]{2,45}\])$/;
const ADDRESS = /^(?:[^\s@<>,;]+@[^\s@<>,;]+|[^\p{Cc}<>,;]*<[^\s@<>,;]+@[^\s@<>,;]+>)$/u;

const loginOf = ({ username, password }: URL) => ({ user: decoded(username) ?? '', password: decoded(password) ?? '' });

/** The fields without the password. Some services take a token as the user, alone or also as the password. Such a user is hidden, too. */
export function shownMail(text: string): MailFields {
  const url = toUrl(text);
  const { user, password } = loginOf(url);
  const recipients = mailAddresses(url, 'to').split(',');
  return {
    server: url.hostname.toLowerCase(),
    port: portOf(url),
    security: securityOf(url),
    ...(user !== '' && { user: password === '' || user === password ? HIDDEN : user }),
    ...(user !== '' && password !== '' && { password: HIDDEN }),
    from: mailAddresses(url, 'from'),
    to: recipients.map((one) => one.trim()).filter(Boolean),
  };
}

/** The recipients of alertmanager.yml may be templates, and are in its settings. */
export const hasMailFields = ({ kind, alertmanager }: Pick<Receiver, 'kind' | 'alertmanager'>): boolean =>
  kindOf({ kind }).isMail === true && alertmanager === undefined;

function wrong(field: string, value: unknown, advice: string): never {
  const found = value === undefined || value === '' ? 'missing' : JSON.stringify(value);
  throw invalidArgument(`mail.${field}`, `mail.${field} is ${found}: ${advice}`);
}

/** No error quotes the value, which may be a secret. */
function loginText(mail: Fields, field: 'user' | 'password'): string | undefined {
  const text = mail[field];
  refuseChangedHidden(`mail.${field}`, text);
  if (text === undefined || (typeof text === 'string' && !/\p{Surrogate}/u.test(text))) return text;
  throw invalidArgument(`mail.${field}`, `mail.${field} must be a string: put it in quotes`);
}

/** @param storedUrl its addresses stay valid, because a URL may have any. A check cannot know them. */
function parseMail(mail: unknown, storedUrl: string | undefined, isCheck: boolean): MailFields {
  if (!isObject(mail) || Object.keys(mail).some((field) => !FIELDS.includes(field)))
    throw invalidArgument('mail', `mail must have only the fields ${FIELDS.join(', ')}`);
  const stored = storedUrl === undefined ? undefined : shownMail(storedUrl);
  const server = typeof mail['server'] === 'string' ? mail['server'].trim().toLowerCase() : '';
  if (!SERVER.test(server) || !isUrl(`smtp://${server}`))
    throw invalidArgument('mail.server', 'mail.server must be a host without a port, such as smtp.example.com');
  const inherits = inheritsAt(storedUrl ?? '', server, mail['port'] ?? PORTS.none);
  const { security = inherits ? 'none' : 'starttls', from, to } = mail;
  if (security !== 'starttls' && security !== 'tls' && security !== 'none')
    wrong('security', security, 'write starttls, tls or none');
  const { port = PORTS[security] } = mail;
  if (typeof port !== 'number' || !Number.isInteger(port) || port < 1 || port > 65_535)
    wrong('port', port, 'write a number from 1 to 65535, such as 587');
  function address(field: string, value: unknown): string {
    const text = typeof value === 'string' && !/\p{Surrogate}/u.test(value) ? value.trim() : '';
    const isKnown = text !== '' && (isCheck || stored?.from === text || stored?.to.includes(text));
    return isKnown || ADDRESS.test(text) ? text : wrong(field, value, 'write an address such as ops@example.com');
  }
  const recipients: unknown[] = Array.isArray(to) && to.length > 0 ? to : [Array.isArray(to) ? '' : to];
  const user = loginText(mail, 'user')?.trim() ?? '';
  const password = loginText(mail, 'password') ?? (user === '' ? '' : (stored?.password ?? ''));
  if (user === '' && password !== '') wrong('user', '', 'a password needs a user');
  return {
    server,
    port,
    security,
    ...(user !== '' && { user }),
    ...(password !== '' && { password }),
    from: address('from', from),
    to: recipients.map((one) => address('to', one)),
  };
}

/** @param storedUrl gives the hidden fields, but only to the same server, port and security. */
function urlOf(mail: MailFields, storedUrl: string | undefined): string {
  const { server, port, security, from, to } = mail;
  const stored = storedUrl === undefined ? undefined : shownMail(storedUrl);
  if (storedUrl !== undefined && isSameJson(mail, stored)) return storedUrl;
  // If only one of the two changed, the user would no longer be hidden.
  if (stored?.user === HIDDEN && mail.password !== undefined && (mail.user === HIDDEN) !== (mail.password === HIDDEN))
    throw invalidArgument(
      'mail.user',
      'the stored user may be a token: write both mail.user and mail.password in full',
    );
  const isSameServer = stored?.server === server && stored.port === port && stored.security === security;
  const before = storedUrl === undefined ? undefined : toUrl(storedUrl);
  function whole(field: 'user' | 'password'): string {
    const text = mail[field] === HIDDEN ? isSameServer && before && loginOf(before)[field] : (mail[field] ?? '');
    if (text || mail[field] === undefined) return encodeURIComponent(text || '');
    const why = stored?.[field] ? 'it is kept only for the same server, port and security' : 'none is stored';
    throw invalidArgument(`mail.${field}`, `write mail.${field} in full: ${why}`);
  }
  const login = mail.user === undefined ? '' : `${whole('user')}:${whole('password')}@`;
  const hello = before?.searchParams.get('hello');
  const written = security === 'none' && inheritsAt(storedUrl ?? '', server, port) ? INHERITED : security;
  const parameters = { from, to: to.join(), ...(hello && { hello }), ...(security !== 'tls' && { security: written }) };
  const query = Object.entries(parameters).map(([name, text]) => `${name}=${encodeURIComponent(text)}`);
  return `${security === 'tls' ? 'smtps' : 'smtp'}://${login}${server}:${port}/?${query.join('&')}`;
}

/**
 * Replaces `mail` with the URL that it stands for. People send back what they have read, so `mail` may also come beside a new URL.
 * @param isCheck true to accept any hidden field, as in the check of an export.
 */
export function withMailUrl({ mail, ...written }: Fields, before: Receiver | undefined, isCheck = false): Fields {
  if (mail === undefined || mail === null) return written;
  const storedUrl = before && kindOf(before).isMail ? before.url : undefined;
  const stored = storedUrl === undefined ? undefined : shownMail(storedUrl);
  const fields = parseMail(mail, storedUrl, isCheck);
  const { url } = written;
  const isMasked = typeof url === 'string' && isUrl(url) && url.trim() === maskedUrl(url);
  const isOfMail =
    isMasked && (isCheck || url === maskedUrl(storedUrl ?? '') || shownMail(url).server === fields.server);
  if (url === undefined || isOfMail) {
    const standIn = isCheck && fields.user !== undefined && { user: 'user', password: 'password' };
    return { ...written, url: urlOf({ ...fields, ...standIn }, storedUrl) };
  }
  // A masked URL of another server is refused later.
  if (
    isCheck ||
    isSameJson(fields, stored) ||
    (typeof url === 'string' && isUrl(url) && isSameJson(fields, shownMail(url)))
  )
    return written;
  throw invalidArgument('mail', 'url and mail say different things: leave out one of them');
}
