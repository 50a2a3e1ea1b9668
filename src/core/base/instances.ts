// Other programs may call a host anything: Prometheus's label `instance` is any text. Host ids appear in logs, URLs and keys of Redis, so
// they are ASCII. An id holds the whole name, escaped as in a URL, but with `~` for `%`:
//
//   web-1:9100           ─▶ web-1:9100
//   [2001:db8::7]:9100   ─▶ ~5B2001:db8::7~5D:9100
//   ..                   ─▶ .~2E       a name that cannot be an id for another reason has its last character escaped
//
// Invariant: each name has one id, and each id one name. Stored data depends on this mapping.
import { hash32 } from './hash.ts';
import type { HostId } from './ids.ts';
import { frames } from './limits/rows.ts';
import { isLongerThan, isUnicode } from './text/unicode.ts';

/** Holds the series that belong to no host, such as the results of recording rules. In PromQL, they have no label `instance`. */
export const NO_HOST = 'vedette/no-host' as HostId;

/** The length of an id without escapes. */
export const PLAIN_ID_MAX = 128;
const UNSAFE = /[^A-Za-z0-9._:\-@/]/g;
const UNSAFE_RUNS = /[^A-Za-z0-9._:\-@/]+/g;

const isPlain = (name: string): boolean =>
  name.length <= PLAIN_ID_MAX && name !== '.' && name !== '..' && name.search(UNSAFE) < 0;

/** True if a host can have this name. It has the limits of any label's value. */
export const isInstance = (name: string): boolean => !isLongerThan(name, frames.labelValueMax) && isUnicode(name);

const encoder = new TextEncoder();
const escaped = (text: string): string =>
  Array.from(encoder.encode(text), (byte) => `~${byte.toString(16).toUpperCase().padStart(2, '0')}`).join('');

/** The id of the host with this name; `NO_HOST` for ''. A text that fails `isInstance` gets an id, too, but cannot be read from it. */
export function hostIdFrom(name: string): HostId {
  if (name === '') return NO_HOST;
  if (isPlain(name) && name !== NO_HOST) return name as HostId;
  if (!isInstance(name)) return hashedId(name);
  const id = name.replace(UNSAFE_RUNS, escaped);
  return (id === name ? name.slice(0, -1) + escaped(name.slice(-1)) : id) as HostId;
}

/** The inverse of `hostIdFrom`. Returns any other text unchanged. */
export function instanceName(host: string): string {
  if (!host.includes('~')) return host;
  try {
    return decodeURIComponent(host.replaceAll('~', '%'));
  } catch {
    return host;
  }
}

/** True for an id with escapes, if it is the one that `hostIdFrom` gives. */
export const isEscapedId = (text: string): boolean => text.includes('~') && hostIdFrom(instanceName(text)) === text;

const hashedId = (name: string): HostId =>
  `${name.replace(UNSAFE, '_').slice(0, 119)}-${hash32(name).toString(16)}` as HostId;

/**
 * The id that release 0.1.0 gives to the same host: `_` for other characters, and a hash. Its data has that id, and its brokers accept no
 * escapes. For most hosts, it is the same id. `.` and `..` get a hash, too, because they may not report.
 */
export function formerHostId(host: string): HostId {
  const name = instanceName(host);
  return name === host || name === NO_HOST ? (name as HostId) : hashedId(name);
}

/** False if `formerHostId` never changes an id into this text. */
export const mayBeFormerId = (text: string): boolean =>
  /-[0-9a-f]{1,8}$/.test(text.slice(-9)) && (text.includes('_') || text.length > 120 || text.startsWith('.'));

/** The instance of an OTLP resource that has neither a host's name nor a service. Stored data depends on it. */
export const UNNAMED_RESOURCE = 'opentelemetry';
