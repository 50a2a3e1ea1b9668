// The flags that say how to reach the servers of --scrape, --remote-write and `vedette prometheus`.
import { createSecureContext } from 'node:tls';
import type { HttpOptions } from '../../actors/transports/outgoing/http-client.ts';
import { isProxyUrl } from '../../core/base/net/http-url.ts';
import { describeError, invalidArgument } from '../../core/base/errors.ts';
import { ESCAPE_LOGIN, hasUnescapedLogin } from '../../core/base/net/url-login.ts';
import type { Flags, Values } from './flags.ts';
import { readTextFile } from './files/read-file.ts';

type Purpose = 'scrape' | 'remote-write' | 'prometheus';

const flagsOf = (purpose: Purpose, server = `--${purpose}`): Flags => ({
  [`${purpose}-ca`]: {
    value: 'FILE',
    help: `certificates to trust for ${server}, instead of the host's authorities`,
  },
  [`${purpose}-proxy`]: { value: 'URL', help: `HTTP proxy for ${server}; HTTP_PROXY and HTTPS_PROXY do not apply` },
  [`${purpose}-cert`]: { value: 'FILE', help: `client certificate for ${server}` },
  [`${purpose}-key`]: { value: 'FILE', help: 'key of this certificate, if it is in another file' },
  [`${purpose}-token-file`]: { value: 'FILE', help: `file with a bearer token for ${server}` },
  [`${purpose}-header`]: {
    value: 'NAME=VALUE',
    repeats: true,
    help: `header for ${server}, such as X-Scope-OrgID=ops; can be repeated`,
  },
});

export const scrapeHttpFlags: Flags = flagsOf('scrape');
export const remoteWriteHttpFlags: Flags = flagsOf('remote-write');
export const prometheusHttpFlags: Flags = flagsOf('prometheus', 'Prometheus');

function fileOf(values: Values, flag: string, expected: RegExp, what: string): string | undefined {
  const path = values.optional(flag);
  const text = path === undefined ? undefined : readTextFile(path, flag, { keepsWrongBytes: true }).trim();
  if (text === undefined || expected.test(text)) return text;
  throw invalidArgument(flag, `--${flag}: ${path} must contain ${what}`);
}

const certificatesOf = (values: Values, flag: string) =>
  fileOf(values, flag, /-BEGIN (?:TRUSTED )?CERTIFICATE-/, 'a certificate in PEM');

function proxyOf(values: Values, flag: string): string | undefined {
  const proxy = values.optional(flag);
  if (proxy === undefined || (isProxyUrl(proxy) && !hasUnescapedLogin(proxy))) return proxy;
  throw invalidArgument(flag, `--${flag} should be http://USER:PASSWORD@HOST:PORT. ${ESCAPE_LOGIN}`);
}

function clientCertificate(values: Values, purpose: Purpose): Pick<HttpOptions, 'cert' | 'key'> {
  const cert = certificatesOf(values, `${purpose}-cert`);
  const key = fileOf(values, `${purpose}-key`, /PRIVATE KEY-/, 'a private key in PEM') ?? cert;
  if (key === undefined) return {};
  try {
    createSecureContext({ cert: cert ?? key, key });
    return { cert: cert ?? key, key };
  } catch (error) {
    const problem = `must be a certificate and its key, without a passphrase (${describeError(error)})`;
    throw invalidArgument(`${purpose}-cert`, `--${purpose}-cert and --${purpose}-key ${problem}`);
  }
}

function headerOf(text: string, flag: string): [name: string, value: string] {
  const [, name, value = ''] = /^\s*([\w-]+)\s*[=:]([ -~]*)$/.exec(text) ?? [];
  if (name !== undefined) return [name, value.trim()];
  // The text may be a secret, so the message does not quote it.
  throw invalidArgument(flag, `--${flag} should be NAME=VALUE, in ASCII`);
}

/** @throws VedetteError INVALID_ARGUMENT */
export function httpOptionsOf(values: Values, purpose: Purpose): Partial<HttpOptions> {
  const given = Object.keys(flagsOf(purpose)).find((flag) => values.optional(flag) !== undefined);
  if (purpose !== 'prometheus' && given !== undefined && values.optional(purpose) === undefined)
    throw invalidArgument(given, `--${given} has no effect without --${purpose}`);
  const headers = values.optional(`${purpose}-header`)?.split(/,(?=\s*[\w-]+\s*[=:])/) ?? [];
  return {
    proxy: proxyOf(values, `${purpose}-proxy`),
    ca: certificatesOf(values, `${purpose}-ca`),
    ...clientCertificate(values, purpose),
    bearerToken: fileOf(values, `${purpose}-token-file`, /^[!-~]+$/, 'only the token'),
    headers: Object.fromEntries(headers.map((text) => headerOf(text, `${purpose}-header`))),
  };
}

/** Checks the flags, and passes them to child processes. They may have secrets, and arguments are visible in process lists. */
export function passHttpFlags(values: Values): void {
  httpOptionsOf(values, 'scrape');
  httpOptionsOf(values, 'remote-write');
  for (const flag of Object.keys({ ...scrapeHttpFlags, ...remoteWriteHttpFlags })) {
    const value = values.optional(flag);
    if (value !== undefined) process.env[`VEDETTE_${flag.toUpperCase().replaceAll('-', '_')}`] = value;
  }
}
