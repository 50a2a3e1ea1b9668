// Creates and signs X.509 certificates.
import 'reflect-metadata';
import { isIP } from 'node:net';
import * as x509 from '@peculiar/x509';
import { DAY_MS } from '../../core/base/text/units.ts';
import type { CertificateRole } from '../base/api/caller.ts';
import { AUTHORITY_NAME } from './certificates.ts';

export interface Signed {
  /** PEM. */
  readonly certificate: string;
  /** PEM, PKCS #8. */
  readonly key: string;
}

export interface Authority extends Signed {
  /** @param role the kind of program that the certificate identifies. */
  sign(role: CertificateRole, hosts: readonly string[]): Promise<Signed>;
}

const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };
const AUTHORITY_DAYS = 3650;
/** Apple's browsers refuse certificates that are valid for longer. */
const CERTIFICATE_DAYS = 825;

type Keys = Awaited<ReturnType<typeof makeKeys>>;

const makeKeys = () => crypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify']);

async function selfSigned(name: string, days: number, keys: Keys, extensions: x509.Extension[] = []) {
  return x509.X509CertificateGenerator.createSelfSigned({
    name,
    keys,
    extensions,
    signingAlgorithm: ALGORITHM,
    ...validityOf(days),
  });
}

/** Creates a certificate for a server whose clients know its hash. `der` has the bytes that are hashed. */
export async function createSelfSigned(days: number): Promise<Signed & { readonly der: Uint8Array }> {
  const keys = await makeKeys();
  const certificate = await selfSigned('CN=vedette', days, keys);
  return {
    certificate: certificate.toString('pem'),
    key: await pemOf(keys.privateKey),
    der: new Uint8Array(certificate.rawData),
  };
}

export async function createAuthority(): Promise<Authority> {
  const keys = await makeKeys();
  const certificate = await selfSigned(AUTHORITY_NAME, AUTHORITY_DAYS, keys, [
    new x509.BasicConstraintsExtension(true, 0, true),
    new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign, true),
    await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
  ]);
  return authorityOf(certificate, keys.privateKey);
}

/** Opens an authority from the certificate and the key that `createAuthority` returned. */
export async function openAuthority(certificate: string, key: string): Promise<Authority> {
  const [bytes] = x509.PemConverter.decode(key);
  const privateKey = await crypto.subtle.importKey('pkcs8', bytes ?? new ArrayBuffer(0), ALGORITHM, true, ['sign']);
  return authorityOf(new x509.X509Certificate(certificate), privateKey);
}

/** @returns the host names and IP addresses that a certificate is for. */
export function hostsOf(certificate: string): string[] {
  const names = new x509.X509Certificate(certificate).getExtension(x509.SubjectAlternativeNameExtension)?.names.items;
  return (names ?? []).map(({ value }) => value);
}

async function authorityOf(certificate: x509.X509Certificate, signingKey: Keys['privateKey']): Promise<Authority> {
  return {
    certificate: certificate.toString('pem'),
    key: await pemOf(signingKey),
    async sign(role, hosts) {
      const keys = await makeKeys();
      const uses = [x509.ExtendedKeyUsage.serverAuth, x509.ExtendedKeyUsage.clientAuth];
      const signed = await x509.X509CertificateGenerator.create({
        subject: `CN=vedette ${role}, OU=${role}`,
        issuer: certificate.subject,
        publicKey: keys.publicKey,
        signingKey,
        signingAlgorithm: ALGORITHM,
        ...validityOf(CERTIFICATE_DAYS),
        extensions: [
          new x509.BasicConstraintsExtension(false, undefined, true),
          new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
          new x509.ExtendedKeyUsageExtension(uses),
          new x509.SubjectAlternativeNameExtension(
            hosts.map((value) => ({ type: isIP(value) === 0 ? ('dns' as const) : ('ip' as const), value })),
          ),
          await x509.AuthorityKeyIdentifierExtension.create(certificate.publicKey),
          await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
        ],
      });
      return { certificate: signed.toString('pem'), key: await pemOf(keys.privateKey) };
    },
  };
}

/** Valid from a day ago, because the clocks of other hosts may be behind. */
const validityOf = (days: number) => ({
  notBefore: new Date(Date.now() - DAY_MS),
  notAfter: new Date(Date.now() + (days - 1) * DAY_MS),
});

const pemOf = async (key: Keys['privateKey']): Promise<string> =>
  `${x509.PemConverter.encode(await crypto.subtle.exportKey('pkcs8', key), 'PRIVATE KEY')}\n`;
