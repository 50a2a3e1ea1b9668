// The addresses that a check may connect to. Link-local ones are refused, because clouds serve the credentials of a machine there.
// A probe judges IP addresses, never names, and connects only to what `usableAddresses` returns.
import { isUrl, toUrl } from '../../base/net/url.ts';

const IPV4 = /^\d+\.\d+\.\d+\.\d+$/;

/**
 * The usual spelling of a host: lower case, punycode, an IPv4 address in four decimals, an IPv6 address without brackets and zone.
 * `URL` does this only for schemes that it knows, so not for `tcp:`. Returns null if the text is not a host.
 */
export function canonicalHost(text: string): string | null {
  const isIpv6 = text.includes(':');
  const host = isIpv6 ? `[${text.replace(/^\[|\]$/g, '').replace(/%.*$/, '')}]` : text;
  if (/[\s/\\?#@]/.test(host) || !isUrl(`http://${host}`)) return null;
  const { hostname } = toUrl(`http://${host}`);
  return isIpv6 ? hostname.slice(1, -1) : hostname;
}

/** @param host in its usual spelling. Returns the 4 or 16 bytes of an address, or null for a name. */
function bytesOf(host: string): number[] | null {
  if (IPV4.test(host)) return host.split('.').map(Number);
  if (!host.includes(':')) return null;
  const [head = [], tail = []] = host.split('::').map((part) => (part === '' ? [] : part.split(':')));
  return [...head, ...Array<string>(8 - head.length - tail.length).fill('0'), ...tail]
    .map((group) => Number.parseInt(group, 16))
    .flatMap((group) => [group >> 8, group & 0xff]);
}

/** IPv6 prefixes that lead to an IPv4 address, with the position of that address. */
const EMBEDDINGS: readonly (readonly [prefix: readonly number[], at: number])[] = [
  [[0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff], 12], // mapped
  [[0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff, 0, 0], 12], // translated
  [[0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0], 12], // compatible
  [[0, 0x64, 0xff, 0x9b], 12], // NAT64
  [[0x20, 0x02], 2], // 6to4
];

const startsWith = (bytes: readonly number[], prefix: readonly number[]): boolean =>
  prefix.every((byte, at) => bytes[at] === byte);

function hasLinkScope(bytes: readonly number[]): boolean {
  if (bytes.length === 4) return startsWith(bytes, [169, 254]) || startsWith(bytes, [224, 0, 0]);
  const [first, second = 0] = bytes;
  if (first === 0xfe) return (second & 0xc0) === 0x80;
  if (first === 0xff) return (second & 0x0f) === 2;
  return EMBEDDINGS.some(([prefix, at]) => startsWith(bytes, prefix) && hasLinkScope(bytes.slice(at, at + 4)));
}

/** True for 169.254.0.0/16, fe80::/10 and link-local multicast, in any spelling. False for a name. */
export function isLinkLocal(host: string): boolean {
  const bytes = bytesOf(canonicalHost(host) ?? '');
  return bytes !== null && hasLinkScope(bytes);
}

/**
 * The addresses of a host that a probe may try, in their usual spelling. IPv4 and IPv6 take turns, so that a broken network of one kind
 * costs one attempt. Whatever is not an address is left out, because a socket would look it up.
 */
export function usableAddresses(found: readonly string[]): string[] {
  const usable = [...new Set(found.map((address) => canonicalHost(address) ?? ''))].filter(
    (address) => bytesOf(address) !== null && !isLinkLocal(address),
  );
  const [v4, v6] = [usable.filter((address) => IPV4.test(address)), usable.filter((address) => !IPV4.test(address))];
  return usable.flatMap((_, at) => [v4[at] ?? [], v6[at] ?? []].flat());
}
