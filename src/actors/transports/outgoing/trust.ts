// Decides which servers vedette trusts, for checks, scrapes, remote write and notifications. It is those that curl trusts: any certificate of
// a server's chain may be the trusted one, also an intermediate or the server's own. Node.js wants a root, and has an option against that
// only from 20.18 on.
//
// Invariant: a handshake accepts any certificate. Nothing is sent before `problemOf` has returned null.
import { constants, X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import {
  checkServerIdentity,
  type ConnectionOptions,
  createSecureContext,
  type SecureContext,
  type TLSSocket,
} from 'node:tls';
import { BoundedMap } from '../../../core/base/bounded-map.ts';
import { systemAuthorities, versionOfSystemAuthorities } from './authorities.ts';

/** Certificates and keys are texts in PEM. */
export interface TlsOptions {
  /** The certificates to trust, instead of the host's authorities. */
  readonly ca?: string | undefined;
  /** A copy of the host's authorities, so that no file is read. */
  readonly authorities?: { readonly version: string; readonly texts: readonly string[] } | undefined;
  /** A client certificate, and its key. */
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
  /** The only version of TLS that is allowed. */
  readonly tlsVersion?: 'TLSv1.2' | 'TLSv1.3' | undefined;
}

export interface Trust {
  /** The options of `tls.connect` for a server that must have this name or address. */
  optionsFor(name: string): ConnectionOptions;
  /** The error has a code of OpenSSL or Node.js. */
  problemOf(socket: TLSSocket, name: string): (Error & { readonly code: string }) | null;
  /** The trusted certificates with this subject. */
  anchorsNamed(subject: string): X509Certificate[];
}

const BLOCK = /-----BEGIN ((?:TRUSTED |X509 )?CERTIFICATE)-----[^-]*-----END \1-----/g;
const SERVER_AUTH = '1.3.6.1.5.5.7.3.1';
/** In DER, what `openssl x509 -addtrust serverAuth` appends to a certificate. OpenSSL lets a chain end at such a certificate. */
const TRUSTED_FOR_SERVERS = Buffer.from('300c300a06082b06010505070301', 'hex');
const WRONG_NAME = 'ERR_TLS_CERT_ALTNAME_INVALID';
/** The wording of OpenSSL, which users search for. */
const MESSAGES: Readonly<Record<string, string>> = {
  DEPTH_ZERO_SELF_SIGNED_CERT: 'self-signed certificate',
  SELF_SIGNED_CERT_IN_CHAIN: 'self-signed certificate in certificate chain',
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: 'unable to verify the first certificate',
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: 'unable to get local issuer certificate',
  CERT_HAS_EXPIRED: 'certificate has expired',
  CERT_NOT_YET_VALID: 'certificate is not yet valid',
};
/** One with the host's authorities takes megabytes, and a tenth of a second to make. */
const KEPT_MAX = 64;

const withoutDot = (name: string): string => name.replace(/\.$/, '');

/** Returns each certificate once. */
export const blocksIn = (texts: readonly string[]): string[] => [
  ...new Set(texts.flatMap((text) => text.match(BLOCK) ?? [])),
];

function certificateIn(block: string): X509Certificate | null {
  try {
    return new X509Certificate(block);
  } catch {
    // A damaged certificate costs only itself.
    return null;
  }
}

/** `untilMs` is the time at which a certificate that is no root begins or ends. OpenSSL does not check their times. */
function anchorsIn(texts: readonly string[], now: number) {
  const [ca, fingerprints] = [[] as string[], new Set<string>()];
  const bySubject = new Map<string, string[]>();
  let untilMs = Number.POSITIVE_INFINITY;
  for (const block of blocksIn(texts)) {
    const certificate = certificateIn(block);
    if (certificate === null) continue;
    const { subject, issuer, keyUsage, raw } = certificate;
    bySubject.set(subject, [...(bySubject.get(subject) ?? []), block]);
    const [fromMs, toMs] = [Date.parse(certificate.validFrom), Date.parse(certificate.validTo)];
    // A block that says TRUSTED has settings of its own.
    const needsMark = subject !== issuer && !block.includes('TRUSTED ') && (keyUsage?.includes(SERVER_AUTH) ?? true);
    if (needsMark) untilMs = Math.min(untilMs, ...[fromMs, toMs].filter((ms) => ms > now));
    if (needsMark && fromMs <= now && now < toMs) {
      const marked = Buffer.concat([raw, TRUSTED_FOR_SERVERS])
        .toString('base64')
        .replace(/.{64}(?!$)/g, '$&\n');
      ca.push(`-----BEGIN TRUSTED CERTIFICATE-----\n${marked}\n-----END TRUSTED CERTIFICATE-----\n`);
      fingerprints.add(certificate.fingerprint256);
    } else ca.push(block);
  }
  return { ca, fingerprints, bySubject, untilMs };
}

function createTrust(secureContext: SecureContext, { fingerprints, bySubject }: ReturnType<typeof anchorsIn>): Trust {
  return {
    anchorsNamed: (subject) => (bySubject.get(subject) ?? []).flatMap((block) => certificateIn(block) ?? []),
    optionsFor(name) {
      const host = withoutDot(name);
      // TLS allows no address as the name of a server.
      return { host, secureContext, rejectUnauthorized: false, ...(isIP(host) === 0 && { servername: host }) };
    },
    problemOf(socket, name) {
      if (socket.authorized) return null;
      // Despite its type, this is the code of the error.
      const code = String(socket.authorizationError);
      const own = socket.getPeerCertificate();
      // OpenSSL never lets a chain end at the server's own certificate, unless that is self-signed.
      if (code !== WRONG_NAME && !fingerprints.has(own.fingerprint256))
        return Object.assign(new Error(MESSAGES[code] ?? `certificate not valid: ${code}`), { code });
      // Old certificates have only a common name. Node.js accepts a host name there, and curl also an address.
      if (own.subjectaltname === undefined && own.subject?.CN === name) return null;
      const error = checkServerIdentity(withoutDot(name), own);
      return error === undefined ? null : Object.assign(error, { code: WRONG_NAME });
    },
  };
}

const kept = new BoundedMap<string, { readonly trust: Trust; readonly version: string; readonly untilMs: number }>(
  KEPT_MAX,
);

/** @param withSystem true to trust the host's authorities besides `ca`. @throws if `cert` and `key` are no pair. */
export function trustOf({ ca = '', cert, key, tlsVersion, authorities }: TlsOptions, withSystem = ca === ''): Trust {
  const id = JSON.stringify([ca, cert, key, tlsVersion, withSystem]);
  const version = withSystem ? (authorities?.version ?? versionOfSystemAuthorities()) : '';
  let entry = kept.get(id);
  if (entry?.version !== version || Date.now() >= entry.untilMs) {
    const anchors = anchorsIn([ca, ...(withSystem ? (authorities?.texts ?? systemAuthorities()) : [])], Date.now());
    const versions = tlsVersion && { minVersion: tlsVersion, maxVersion: tlsVersion };
    // Older appliances lack secure renegotiation (RFC 5746). Browsers and Go connect to them.
    const secureOptions = constants.SSL_OP_LEGACY_SERVER_CONNECT;
    const trust = createTrust(createSecureContext({ ca: anchors.ca, cert, key, secureOptions, ...versions }), anchors);
    entry = { trust, version, untilMs: anchors.untilMs };
  }
  kept.set(id, entry);
  return entry.trust;
}

/** This switch of Node.js holds for scrapes, remote write and notifications. Checks ignore it, because they test certificates. */
export const acceptsAnyCertificate = (): boolean => process.env['NODE_TLS_REJECT_UNAUTHORIZED'] === '0';
