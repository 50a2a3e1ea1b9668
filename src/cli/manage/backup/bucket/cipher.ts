// Encrypts the objects of a bucket. scrypt makes the keys from the passphrase. An object is:
//
//   nonce (12 bytes) │ AES-256-GCM of: 1 if deflated, or 0 │ contents │ tag (16 bytes)
//
// The tag also covers the object's key, so one object cannot take the place of another.
import { createCipheriv, createDecipheriv, createHmac, randomBytes, scryptSync } from 'node:crypto';
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import { limits } from '../../../../core/base/limits.ts';

export interface Cipher {
  /** Equal contents get equal names. Without the passphrase, a name says nothing about them. */
  nameOf(contents: Buffer): string;
  encrypt(key: string, contents: Buffer, deflates: boolean): Buffer;
  /** Null if the object is damaged. */
  decrypt(key: string, object: Buffer): Buffer | null;
}

const NONCE_BYTES = 12;
const TAG_BYTES = 16;
export const ADDED_BYTES = NONCE_BYTES + 1 + TAG_BYTES;

/** Part of the format. It takes 32 MiB, so that it fits beside a broker on a small server. */
const SCRYPT = { N: 2 ** 15, r: 8, p: 3, maxmem: 2 ** 26 };

/** @param cluster a random id, which serves as the salt. So brokers that begin at the same time agree on the keys. */
export function createCipher(passphrase: string, cluster: string): Cipher {
  const keys = scryptSync(passphrase.normalize('NFC'), `vedette backup ${cluster}`, 64, SCRYPT);
  const contentKey = keys.subarray(0, 32);
  const nameKey = keys.subarray(32);
  return {
    nameOf: (contents) => createHmac('sha256', nameKey).update(contents).digest().toString('hex', 0, 16),
    encrypt(key, contents, deflates) {
      const nonce = randomBytes(NONCE_BYTES);
      const cipher = createCipheriv('aes-256-gcm', contentKey, nonce).setAAD(Buffer.from(key));
      const mark = cipher.update(Buffer.of(Number(deflates)));
      const body = cipher.update(deflates ? deflateRawSync(contents, { level: 1 }) : contents);
      return Buffer.concat([nonce, mark, body, cipher.final(), cipher.getAuthTag()]);
    },
    decrypt(key, object) {
      if (object.length < ADDED_BYTES) return null;
      try {
        const decipher = createDecipheriv('aes-256-gcm', contentKey, object.subarray(0, NONCE_BYTES));
        decipher.setAAD(Buffer.from(key)).setAuthTag(object.subarray(-TAG_BYTES));
        const plain = decipher.update(object.subarray(NONCE_BYTES, -TAG_BYTES));
        decipher.final();
        const maxOutputLength = limits.upkeep.bucket.objectBytesMax;
        return plain[0] === 1 ? inflateRawSync(plain.subarray(1), { maxOutputLength }) : plain.subarray(1);
      } catch {
        return null;
      }
    },
  };
}
