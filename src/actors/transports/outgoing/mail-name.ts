// The name with which this host greets a mail server. Some relays refuse `localhost`, `[127.0.0.1]`, and any name without a dot.
import { hostname } from 'node:os';
import { parseUrl } from '../../../core/base/net/url.ts';

/** @param domain is used if the name of this host has no dot. */
export function mailName(domain = ''): string {
  const names = [hostname(), domain]
    .map((name) => parseUrl(`http://${name}`)?.hostname ?? '')
    .filter((name) => /^(?!localhost\b)[\w.-]*[a-z][\w.-]*$/.test(name));
  // The domain `internal` is reserved for private networks.
  return names.find((name) => name.includes('.')) ?? `${names[0] ?? 'vedette'}.internal`;
}
