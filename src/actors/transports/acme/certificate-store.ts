// The files of --acme-dir. Each authority has a folder, so that a certificate of a test authority is not taken for a real one.
import { X509Certificate } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createSecureContext, type SecureContext } from 'node:tls';
import { toUrl } from '../../../core/base/net/url.ts';
import type { Validity } from '../../dashboard/renewal.ts';
import type { Order } from './order.ts';
import { replaceNodeFile } from '../../base/stores/disk/replace-node-file.ts';

export interface DomainCertificate extends Validity {
  readonly context: SecureContext;
}

export interface CertificateStore {
  /** Null if there is none, or the file is damaged. */
  read(): DomainCertificate | null;
  /** Orders a new one, and saves it. */
  renew(): Promise<DomainCertificate>;
}

/** @param pem a key and its chain. @throws Error if they do not fit. */
function parse(pem: string): DomainCertificate {
  const { validFrom, validTo } = new X509Certificate(pem);
  const context = createSecureContext({ key: pem, cert: pem });
  return { context, fromMs: Date.parse(validFrom), toMs: Date.parse(validTo) };
}

const save = (path: string, text: string): void => replaceNodeFile(path, text, { permissions: 0o600 });

export function openCertificateStore(directory: string, order: Omit<Order, 'accountKey'>): CertificateStore {
  const folder = join(directory, toUrl(order.directoryUrl).hostname);
  const accountFile = join(folder, 'account.key');
  const file = join(folder, `${order.domain}.pem`);
  return {
    read() {
      try {
        return parse(readFileSync(file, 'utf8'));
      } catch {
        return null;
      }
    },
    async renew() {
      // The library is large, and needed only every few weeks.
      const { createKey, orderCertificate } = await import('./order.ts');
      mkdirSync(folder, { recursive: true, mode: 0o700 });
      // This is written each time, so that a full disk shows before the authority has issued one of the few certificates of a week.
      const accountKey = existsSync(accountFile) ? readFileSync(accountFile, 'utf8') : await createKey();
      save(accountFile, accountKey);
      const pem = await orderCertificate({ ...order, accountKey });
      const certificate = parse(pem);
      save(file, pem);
      return certificate;
    },
  };
}
