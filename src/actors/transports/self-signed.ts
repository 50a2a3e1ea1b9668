// A self-signed X.509 certificate without extensions (RFC 5280, section 4.1). Every dashboard needs one for WebTransport, and the library of
// sign-certificates.ts would take a fifth of its memory.
import { generateKeyPairSync, randomBytes, sign, X509Certificate } from 'node:crypto';
import { DAY_MS } from '../../core/units.ts';
import type { Signed } from './sign-certificates.ts';

const TAG = { integer: 2, bits: 3, id: 6, text: 12, utcTime: 23, time: 24, sequence: 0x30, set: 0x31, version: 0xa0 };
const VERSION_3 = 2;

/** Encodes a value of up to 65,535 bytes in DER. */
function der(tag: number, ...parts: Uint8Array[]): Buffer {
  const body = Buffer.concat(parts);
  const { length } = body;
  const size = length < 0x80 ? [length] : length < 0x100 ? [0x81, length] : [0x82, length >> 8, length & 0xff];
  return Buffer.concat([Buffer.of(tag, ...size), body]);
}

/** Years before 2050 must be written with two digits. */
function time(ms: number): Buffer {
  const text = new Date(ms).toISOString().replace(/[-:T]|\.\d+/g, '');
  return text < '2050' ? der(TAG.utcTime, Buffer.from(text.slice(2))) : der(TAG.time, Buffer.from(text));
}

/** Creates a certificate for a server whose clients know its hash. `der` has the bytes that are hashed. */
export function createSelfSigned(days: number): Signed & { readonly der: Uint8Array } {
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const ecdsaWithSha256 = der(TAG.sequence, der(TAG.id, Buffer.from('2a8648ce3d040302', 'hex')));
  const commonName = der(
    TAG.sequence,
    der(TAG.id, Buffer.from('550403', 'hex')),
    der(TAG.text, Buffer.from('vedette')),
  );
  const name = der(TAG.sequence, der(TAG.set, commonName));
  // It is valid from a day ago, because the clocks of other hosts may be behind.
  const fromMs = Date.now() - DAY_MS;
  const signed = der(
    TAG.sequence,
    der(TAG.version, der(TAG.integer, Buffer.of(VERSION_3))),
    // The serial number must be positive, and must not begin with a zero.
    der(TAG.integer, Buffer.of(1), randomBytes(15)),
    ecdsaWithSha256,
    name,
    der(TAG.sequence, time(fromMs), time(fromMs + days * DAY_MS)),
    name,
    publicKey.export({ type: 'spki', format: 'der' }),
  );
  const bytes = der(
    TAG.sequence,
    signed,
    ecdsaWithSha256,
    der(TAG.bits, Buffer.of(0), sign('sha256', signed, privateKey)),
  );
  return {
    certificate: new X509Certificate(bytes).toString(),
    key: String(privateKey.export({ type: 'pkcs8', format: 'pem' })),
    der: bytes,
  };
}
