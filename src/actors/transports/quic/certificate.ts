// The certificate for WebTransport. Browsers accept a certificate that no authority has signed if the page names its hash, the key is P-256, and
// it is valid for two weeks at most. So the dashboard creates its own, and replaces it every few days.
import { createHash } from 'node:crypto';

const VALID_DAYS = 13;

export interface Certificate {
  /** PEM */
  readonly certificate: string;
  readonly key: string;
  /** The SHA-256 of the certificate in DER. */
  readonly hash: Buffer;
}

export async function createCertificate(): Promise<Certificate> {
  // This module takes a while to load, so it is loaded only for WebTransport.
  const { createSelfSigned } = await import('../sign-certificates.ts');
  const { certificate, key, der } = await createSelfSigned(VALID_DAYS);
  return { certificate, key, hash: createHash('sha256').update(der).digest() };
}
