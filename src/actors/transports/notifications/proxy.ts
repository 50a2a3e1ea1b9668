// Chooses the proxy for a receiver, or for the provider of single sign-on: its field `proxy`, or the usual variables of the environment.
import { BlockList, isIP } from 'node:net';
import { NO_PROXY } from '../../../core/alerts/receivers/parse-receiver.ts';
import { toUrl } from '../../../core/base/net/url.ts';
import { isLoopback } from '../loopback.ts';
import { hostOf, portOf } from '../outgoing/url-parts.ts';
import type { Receiver } from '../../../core/alerts/receivers/receiver.ts';

export const isThisHost = (host: string): boolean => host === 'localhost' || (isIP(host) !== 0 && isLoopback(host));

/** @param entry of NO_PROXY: `*`, a domain with its subdomains, an address or a network. A domain or an address may have a port. */
function isExempt(entry: string, url: URL): boolean {
  const host = hostOf(url);
  const [, name = entry, port] = /^\[(.*)\](?::(\d+))?$/.exec(entry) ?? /^([^:]*):(\d+)$/.exec(entry) ?? [];
  if (port !== undefined && Number(port) !== portOf(url)) return false;
  const [address = '', bits] = name.split('/');
  const version = isIP(address);
  if (version === 0) return name === '*' || `.${host}`.endsWith(name.replace(/^\*?\.?/, '.'));
  const [family, bitsMax] = version === 6 ? (['ipv6', 128] as const) : (['ipv4', 32] as const);
  if (isIP(host) !== version || !/^\d+$/.test(bits ?? '0') || Number(bits) > bitsMax) return false;
  const network = new BlockList();
  network.addSubnet(address, Number(bits ?? bitsMax), family);
  return network.check(host, family);
}

/** Returns '' for a direct connection. As in Go, the environment never applies to this host. Nor does it to e-mail. */
export function proxyFor(
  { url: text, proxy }: Pick<Receiver, 'url' | 'proxy'>,
  env: Readonly<Record<string, string | undefined>>,
): string {
  if (proxy !== undefined) return proxy === NO_PROXY ? '' : proxy;
  const url = toUrl(text);
  if (url.protocol.startsWith('smtp') || isThisHost(hostOf(url))) return '';
  const variable = (name: string): string => (env[name] || env[name.toUpperCase()] || '').trim();
  const exempt =
    variable('no_proxy')
      .toLowerCase()
      .match(/[^\s,]+/g) ?? [];
  const found = variable(url.protocol === 'https:' ? 'https_proxy' : 'http_proxy');
  if (found === '' || exempt.some((entry) => isExempt(entry, url))) return '';
  return found.includes('://') ? found : `http://${found}`;
}
