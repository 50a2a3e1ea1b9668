// The authorities that checks trust: those of the system, as for curl, and those in NODE_EXTRA_CA_CERTS. Node.js alone would not know a
// company's own authority that is installed on the host.
import { rootCertificates } from 'node:tls';
import { readPemFile } from '../../stores/user-file.ts';

/** Debian, Red Hat, SUSE; Alpine and macOS. */
const BUNDLES = [
  '/etc/ssl/certs/ca-certificates.crt',
  '/etc/pki/tls/certs/ca-bundle.crt',
  '/etc/ssl/ca-bundle.pem',
  '/etc/ssl/cert.pem',
];

function firstOf(paths: readonly (string | undefined)[]): string[] | null {
  for (const path of paths)
    try {
      const text = path === undefined ? '' : readPemFile(path).toString();
      if (text.includes('CERTIFICATE-----')) return [text];
    } catch {
      // The next file may exist.
    }
  return null;
}

/** Returns texts in PEM. */
export const systemAuthorities = (env: NodeJS.ProcessEnv = process.env): string[] => [
  ...(firstOf([env['SSL_CERT_FILE'], ...BUNDLES]) ?? rootCertificates),
  ...(firstOf([env['NODE_EXTRA_CA_CERTS']]) ?? []),
];
