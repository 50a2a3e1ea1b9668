// The flags that say how to reach the servers of --scrape and --remote-write.
import { createSecureContext } from 'node:tls';
import type { HttpOptions } from '../../actors/transports/outgoing/http-client.ts';
import { isProxyUrl } from '../../core/alerts/receiver.ts';
import { describeError, invalidArgument } from '../../core/errors.ts';
import { ESCAPE_LOGIN, hasUnescapedLogin } from '../../core/url-login.ts';
import type { Flags, Values } from './flags.ts';
import { readTextFile } from './read-file.ts';

type Purpose = 'scrape' | 'remote-write';

const commonFlags = (purpose: Purpose): Flags => ({
  [`${purpose}-ca`]: {
    value: 'FILE',
    help: `certificates to trust for --${purpose}, instead of the host's authorities`,
  },
  [`${purpose}-proxy`]: { value: 'URL', help: `HTTP proxy for --${purpose}; HTTP_PROXY and HTTPS_PROXY do not apply` },
});

export const scrapeHttpFlags: Flags = commonFlags('scrape');

export const remoteWriteHttpFlags: Flags = {
  ...commonFlags('remote-write'),
  'remote-write-cert': { value: 'FILE', help: 'client certificate for --remote-write' },
  'remote-write-key': { value: 'FILE', help: 'key of this certificate, if it is in another file' },
  'remote-write-token-file': { value: 'FILE', help: 'file with a bearer token for --remote-write' },
  'remote-write-header': {
    value: 'NAME=VALUE',
    repeats: true,
    help: 'header for --remote-write, such as X-Scope-OrgID=ops; can be repeated',
  },
};

function fileOf(values: Values, flag: string, expected: RegExp, what: string): string | undefined {
  const path = values.optional(flag);
  const text = path === undefined ? undefined : readTextFile(path, flag, { keepsWrongBytes: true }).trim();
  if (text === undefined || expected.test(text)) return text;
  throw invalidArgument(flag, `--${flag}: ${path} must contain ${what}`);
}

const certificatesOf = (values: Values, flag: string) =>
  fileOf(values, flag, /-BEGIN (?:TRUSTED )?CERTIFICATE-/, 'a certificate in PEM');

function commonOptions(values: Values, purpose: Purpose, flags: Flags): Partial<HttpOptions> {
  const given = Object.keys(flags).find((flag) => values.optional(flag) !== undefined);
  if (given !== undefined && values.optional(purpose) === undefined)
    throw invalidArgument(given, `--${given} has no effect without --${purpose}`);
  const flag = `${purpose}-proxy`;
  const proxy = values.optional(flag);
  if (proxy !== undefined && (!isProxyUrl(proxy) || hasUnescapedLogin(proxy)))
    throw invalidArgument(flag, `--${flag} should be http://USER:PASSWORD@HOST:PORT. ${ESCAPE_LOGIN}`);
  return { proxy, ca: certificatesOf(values, `${purpose}-ca`) };
}

/** @throws VedetteError INVALID_ARGUMENT */
export const scrapeOptions = (values: Values): Partial<HttpOptions> => commonOptions(values, 'scrape', scrapeHttpFlags);

function clientCertificate(values: Values): Pick<HttpOptions, 'cert' | 'key'> {
  const cert = certificatesOf(values, 'remote-write-cert');
  const key = fileOf(values, 'remote-write-key', /PRIVATE KEY-/, 'a private key in PEM') ?? cert;
  if (key === undefined) return {};
  try {
    createSecureContext({ cert: cert ?? key, key });
    return { cert: cert ?? key, key };
  } catch (error) {
    const problem = `must be a certificate and its key, without a passphrase (${describeError(error)})`;
    throw invalidArgument('remote-write-cert', `--remote-write-cert and --remote-write-key ${problem}`);
  }
}

function headerOf(text: string): [name: string, value: string] {
  const [, name, value = ''] = /^\s*([\w-]+)\s*[=:]([ -~]*)$/.exec(text) ?? [];
  if (name !== undefined) return [name, value.trim()];
  // The text may be a secret, so the message does not quote it.
  throw invalidArgument('remote-write-header', '--remote-write-header should be NAME=VALUE, in ASCII');
}

/** @throws VedetteError INVALID_ARGUMENT */
export function remoteWriteOptions(values: Values): Partial<HttpOptions> {
  const headers = values.optional('remote-write-header')?.split(/,(?=\s*[\w-]+\s*[=:])/) ?? [];
  return {
    ...commonOptions(values, 'remote-write', remoteWriteHttpFlags),
    ...clientCertificate(values),
    bearerToken: fileOf(values, 'remote-write-token-file', /^[!-~]+$/, 'only the token'),
    headers: Object.fromEntries(headers.map(headerOf)),
  };
}

/** Checks the flags, and passes them to child processes. They may have secrets, and arguments are visible in process lists. */
export function passHttpFlags(values: Values): void {
  scrapeOptions(values);
  remoteWriteOptions(values);
  for (const flag of Object.keys({ ...scrapeHttpFlags, ...remoteWriteHttpFlags })) {
    const value = values.optional(flag);
    if (value !== undefined) process.env[`VEDETTE_${flag.toUpperCase().replaceAll('-', '_')}`] = value;
  }
}
