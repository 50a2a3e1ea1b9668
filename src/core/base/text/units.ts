// Parses and formats durations, sizes, addresses and lists.
import { invalidArgument } from '../errors.ts';
import type { Millis } from '../ids.ts';
import { quotedAddress } from '../net/secrets.ts';

export { sizeText } from './rounding.ts';

export const MINUTE_MS = 60_000;
export const HOUR_MS = 60 * MINUTE_MS;
export const DAY_MS = 24 * HOUR_MS;

const DURATIONS: Readonly<Record<string, number>> = { ms: 1, s: 1_000, m: MINUTE_MS, h: HOUR_MS, d: DAY_MS };
const SIZES: Readonly<Record<string, number>> = { '': 1, B: 1, K: 1024, M: 1024 ** 2, G: 1024 ** 3, T: 1024 ** 4 };

/** Weeks are read, but never written, because earlier releases do not know them. */
const READ_DURATIONS: Readonly<Record<string, number>> = { ...DURATIONS, w: 7 * DAY_MS };
const UNITS_DESCENDING = ['w', 'd', 'h', 'm', 's', 'ms'];
const DURATION = new RegExp(`^${UNITS_DESCENDING.map((unit) => String.raw`(?:(\d+(?:\.\d+)?)${unit} ?)?`).join('')}$`);

/** `500ms`, `1s`, `15m`, `7d`, `2w`, `1h30m`; null if the text is not a duration. Larger units come first. */
export function durationOf(text: string): Millis | null {
  const match = DURATION.exec(text.trim());
  if (match === null || match[0] === '') return null;
  return UNITS_DESCENDING.reduce((sum, unit, at) => sum + Number(match[at + 1] ?? 0) * (READ_DURATIONS[unit] ?? 0), 0);
}

/** `90s`, `2m`, `6h`: the largest unit that needs no fraction. The inverse of `durationOf`. Documents are stored in this form, which every release reads. */
export function durationText(ms: Millis): string {
  const [unit, size] = Object.entries(DURATIONS).findLast(([name, each]) =>
    ms === 0 ? name === 's' : ms % each === 0,
  ) ?? ['ms', 1];
  return `${ms / size}${unit}`;
}

/** `9 s`, `3 min`, `5 h`, `9 d`: a rounded age for display. */
export function ageText(ms: Millis): string {
  const seconds = Math.max(0, Math.round(ms / 1000));
  if (seconds < 100) return `${seconds} s`;
  const minutes = Math.round(seconds / 60);
  if (minutes < 100) return `${minutes} min`;
  const hours = Math.round(minutes / 60);
  return hours < 48 ? `${hours} h` : `${Math.round(hours / 24)} d`;
}

/** @throws VedetteError INVALID_ARGUMENT naming `field`. */
export function parseDuration(text: string, field: string): Millis {
  const duration = durationOf(text);
  if (duration !== null) return duration;
  const number = text.trim();
  const hint = /^\d+$/.test(number)
    ? `it has no unit: write ${number}s for seconds, ${number}ms or ${number}m`
    : 'write 500ms, 1s, 15m, 2h or 7d';
  throw invalidArgument(field, `--${field} ${JSON.stringify(text)} is not a duration: ${hint}`);
}

/**
 * Like `Date.parse`, but NaN for a day that does not exist, and for a zone that can mean several. `Date.parse` reads 2026-02-31 as March 3,
 * and the CST of China as that of Chicago.
 */
export function parseDate(text: string): Millis {
  const [, year, month, day] = /^(\d{4})-(\d\d?)-(\d\d?)/.exec(text) ?? [];
  const exists =
    day === undefined || Date.UTC(Number(year), Number(month) - 1, Number(day)) < Date.UTC(Number(year), Number(month));
  return exists && !/(?:CST|PST)(?!\))/i.test(text) ? Date.parse(text) : Number.NaN;
}

/** `512M`, `10 GiB`, Kubernetes's `512Mi`, `4096`; powers of 1024. Null if the text is not a size. */
export function sizeOf(text: string): number | null {
  const match = /^(\d+(?:\.\d+)?)\s*([BKMGT]?)(?:i?B|(?<=[KMGT])i)?$/.exec(text.trim());
  const unit = SIZES[match?.[2] ?? '-'];
  return match === null || unit === undefined ? null : Math.floor(Number(match[1]) * unit);
}

/** @throws VedetteError INVALID_ARGUMENT that names `field`. */
export function parseSize(text: string, field: string): number {
  const size = sizeOf(text);
  if (size !== null) return size;
  throw invalidArgument(field, `--${field} ${JSON.stringify(text)} is not a size: write 512M or 10G`);
}

/** `host:port`, `[::1]:port`. @throws VedetteError INVALID_ARGUMENT that names `field`. */
export function parseAddress(text: string, field: string): string {
  const match = /^(\[[0-9a-fA-F:]+\]|[A-Za-z0-9._-]+):(\d{1,5})$/.exec(text.trim());
  const port = Number(match?.[2]);
  if (match === null || port > 65_535)
    throw invalidArgument(
      field,
      `--${field} ${quotedAddress(text)} is not an address: write host:port, for example 127.0.0.1:7411`,
    );
  return `${match[1]}:${port}`;
}

export function splitAddress(address: string): { readonly host: string; readonly port: number } {
  const colon = address.lastIndexOf(':');
  return { host: address.slice(0, colon).replace(/^\[(.*)\]$/, '$1'), port: Number(address.slice(colon + 1)) };
}

export function parseAddresses(text: string, field: string): string[] {
  const parts = text.split(',').filter((part) => part.trim() !== '');
  if (parts.length === 0) throw invalidArgument(field, `--${field} must have at least one address`);
  return parts.map((part) => parseAddress(part, field));
}

/** `a.example.com,b`; may be empty. @throws VedetteError INVALID_ARGUMENT that names `field`. */
export function parseHostNames(text: string, field: string): string[] {
  const names = text.split(',').flatMap((part) => (part.trim() === '' ? [] : [part.trim()]));
  const wrong = names.find((name) => !/^[A-Za-z0-9._-]+$/.test(name));
  if (wrong === undefined) return names;
  throw invalidArgument(
    field,
    `--${field} ${JSON.stringify(wrong)} is not a host name: write it without scheme and port, for example vedette.example.com`,
  );
}

/** `a=host:port,b=host:port`. @throws VedetteError INVALID_ARGUMENT that names `field`. */
export function parsePeers(text: string, field: string): Record<string, string> {
  const peers: Record<string, string> = {};
  for (const part of text.split(',').filter((item) => item.trim() !== '')) {
    const equals = part.indexOf('=');
    if (equals <= 0) throw invalidArgument(field, `--${field}: ${JSON.stringify(part)} should be id=host:port`);
    const id = part.slice(0, equals).trim();
    if (Object.hasOwn(peers, id)) throw invalidArgument(field, `--${field} has ${id} twice`);
    peers[id] = parseAddress(part.slice(equals + 1), field);
  }
  const addresses = Object.values(peers);
  const twice = addresses.find((address, at) => addresses.indexOf(address) !== at);
  if (twice !== undefined) throw invalidArgument(field, `--${field} has the address ${twice} for two brokers`);
  return peers;
}

export function parseCount(text: string, field: string, low: number, high: number): number {
  const value = Number(text);
  if (!/^\d+$/.test(text.trim()) || value < low || value > high)
    throw invalidArgument(field, `--${field} ${JSON.stringify(text)} must be a whole number from ${low} to ${high}`);
  return value;
}

/** @throws VedetteError INVALID_ARGUMENT that names `field` and the nearest powers of two. */
export function parsePowerOfTwo(text: string, field: string, low: number, high: number): number {
  const value = parseCount(text, field, low, high);
  const below = 2 ** Math.floor(Math.log2(value));
  if (below === value) return value;
  throw invalidArgument(
    field,
    `--${field} must be a power of two, not ${value}; the nearest are ${below} and ${below * 2}`,
  );
}

/** The address at which other processes on this host reach a server: `127.0.0.1` if it listens on all addresses, `0.0.0.0`. */
export const localAddress = (address: string): string =>
  address.replace(/^0\.0\.0\.0:/, '127.0.0.1:').replace(/^\[::\]:/, '[::1]:');

/** Lists the first `most` items for a message: `a, b, c and 4 more`. */
export const shortList = (items: readonly (string | number)[], most: number): string =>
  items.slice(0, most).join(', ') + (items.length > most ? ` and ${items.length - most} more` : '');

/** `1 host`, `2 hosts`. */
export const countText = (count: number, one: string, many = `${one}s`): string =>
  `${count} ${count === 1 ? one : many}`;
