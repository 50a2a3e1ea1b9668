// Finds the authorities of this host where curl does, and adds those in NODE_EXTRA_CA_CERTS. Node.js alone would not know a company's own
// authority that is installed on the host.
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { rootCertificates } from 'node:tls';
import { readPemFile } from '../../base/stores/user-file.ts';

/** Debian, Red Hat, SUSE; Alpine and macOS. */
const BUNDLES = [
  '/etc/ssl/certs/ca-certificates.crt',
  '/etc/pki/tls/certs/ca-bundle.crt',
  '/etc/ssl/ca-bundle.pem',
  '/etc/ssl/cert.pem',
];
/** OpenSSL finds a certificate in a directory only by the hash of its name. */
const HASHED = /^[0-9a-f]{8}\.\d+$/;

function orNothing<T>(read: () => T[]): T[] {
  try {
    return read();
  } catch {
    // No host has all of these paths.
    return [];
  }
}

const textsIn = (path: string): string[] =>
  orNothing(() => [readPemFile(path).toString()]).filter((text) => text.includes('CERTIFICATE-----'));

const hashedFilesIn = (directory: string): string[] =>
  orNothing(() => readdirSync(directory)).flatMap((name) => (HASHED.test(name) ? join(directory, name) : []));

function placesOf({ CURL_CA_BUNDLE, SSL_CERT_FILE, SSL_CERT_DIR, NODE_EXTRA_CA_CERTS }: NodeJS.ProcessEnv) {
  return {
    named: [CURL_CA_BUNDLE || [], SSL_CERT_FILE || []].flat(),
    directories: (SSL_CERT_DIR || '/etc/ssl/certs').split(':'),
    extra: [NODE_EXTRA_CA_CERTS || []].flat(),
  };
}

/** Returns texts in PEM. A certificate may be in several of them. */
export function systemAuthorities(): string[] {
  const { named, directories, extra } = placesOf(process.env);
  const bundles = [named, ...BUNDLES.map((path) => [path])].map((paths) => paths.flatMap(textsIn));
  const bundle = bundles.find((texts) => texts.length > 0) ?? rootCertificates;
  return [...bundle, ...[...directories.flatMap(hashedFilesIn), ...extra].flatMap(textsIn)];
}

/** Changes when somebody installs or removes an authority, so that no restart is needed. */
export function versionOfSystemAuthorities(): string {
  const stampOf = (path: string) => orNothing(() => [statSync(path)]).map(({ ctimeMs, size }) => `${ctimeMs} ${size}`);
  return [...Object.values(placesOf(process.env)).flat(), ...BUNDLES].map((path) => [path, ...stampOf(path)]).join();
}
