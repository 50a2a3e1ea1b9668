// Whether the mail of a receiver needs TLS. The URL says so: smtps://, or the parameter `security`.
import { invalidArgument } from '../../base/errors.ts';
import { toUrl } from '../../base/net/url.ts';
import type { Receiver } from './receiver.ts';

export type Security = 'starttls' | 'tls' | 'none';

export const PORTS: Readonly<Record<Security, number>> = { starttls: 587, tls: 465, none: 587 };

/** Means `none`, but nobody has written that (core/migrations/receivers.ts). So it stays when the receiver is saved without `security`. */
export const INHERITED = 'inherited';

const writtenSecurity = ({ searchParams }: URL): string | undefined => searchParams.getAll('security').at(-1);

const isInherited = (url: URL): boolean => writtenSecurity(url) === INHERITED;

export function securityOf(url: URL): Security {
  if (url.protocol === 'smtps:') return 'tls';
  return writtenSecurity(url) === 'none' || isInherited(url) ? 'none' : 'starttls';
}

export const portOf = (url: URL): number => Number(url.port) || PORTS[securityOf(url)];

/** Null if the URL has none, or one that is valid. */
function wrongSecurity(url: URL): string | null {
  const written = writtenSecurity(url);
  return written === undefined || ['starttls', 'none', INHERITED].includes(written) ? null : written;
}

/** True if only `security` keeps its mail from going to another host in the clear, and the URL does not give it. */
export function lacksSecurity({ url: text, ca, proxy = 'none', alertmanager }: Receiver): boolean {
  // An integration of alertmanager.yml has `require_tls`.
  if (text === '' || ca !== undefined || alertmanager !== undefined) return false;
  const url = toUrl(text);
  const isThisHost = proxy === 'none' && ['localhost', '127.0.0.1', '[::1]'].includes(url.hostname);
  const isGiven = writtenSecurity(url) !== undefined && wrongSecurity(url) === null;
  return url.protocol === 'smtp:' && url.password === '' && !isThisHost && !isGiven;
}

export function withSecurity(receiver: Receiver, security: 'starttls' | typeof INHERITED): Receiver {
  const url = toUrl(receiver.url);
  url.search += `&security=${security}`;
  return { ...receiver, url: url.href };
}

/**
 * Writes the default into the URL, because a stored URL without it is one of an earlier release.
 * @param before the receiver that it replaces. A file that is applied again must not stop its mail.
 * @throws VedetteError INVALID_ARGUMENT
 */
export function withDefaultSecurity(receiver: Receiver, before: Receiver | undefined): Receiver {
  if (!lacksSecurity(receiver)) return receiver;
  const url = toUrl(receiver.url);
  if (wrongSecurity(url) !== null)
    throw invalidArgument('url', 'security in url must be starttls or none. For TLS from the start, write smtps://');
  const inherits = before !== undefined && inheritsAt(before.url, url.hostname, portOf(url));
  return withSecurity(receiver, inherits ? INHERITED : 'starttls');
}

/** True if the stored URL has inherited `none`, and names this server. */
export function inheritsAt(storedUrl: string, server: string, port: unknown): boolean {
  if (storedUrl === '') return false;
  const url = toUrl(storedUrl);
  return isInherited(url) && url.hostname.toLowerCase() === server.toLowerCase() && portOf(url) === port;
}
