// The address at which other hosts reach an installed dashboard, with a name that its certificate has.
import { X509Certificate } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { readPemFile } from '../../actors/base/stores/user-file.ts';
import { parseBasePath } from '../../actors/transports/http/base-path.ts';
import { isOwnCertificate } from '../../actors/transports/certificates.ts';
import { isLoopback } from '../../actors/transports/loopback.ts';
import { localAddress, splitAddress } from '../../core/base/text/units.ts';
import { toUrl } from '../../core/base/net/url.ts';
import { installedSettings } from './installed.ts';

/** The first name in a certificate that the user has brought; '' if it has none, or only wildcards. Null for one of the cluster's authority. */
export function broughtName(certs: string): string | null {
  const path = join(certs, 'dashboard.crt');
  const certificate = existsSync(path) ? new X509Certificate(readPemFile(path)) : null;
  if (certificate === null || isOwnCertificate(certificate)) return null;
  return /(?:^|, )DNS:([\w.-]+)/.exec(certificate.subjectAltName ?? '')?.[1] ?? '';
}

export interface DashboardUrl {
  /** Without a slash at its end. */
  readonly url: string;
  readonly needsAuthority: boolean;
}

/**
 * Null unless these are the brokers of this server, and its dashboard can be reached without a proxy.
 * @param brokerUrl has the name by which other hosts know this server.
 */
export function installedDashboardUrl(brokers: string, brokerUrl: string): DashboardUrl | null {
  if (process.getuid?.() !== 0) return null;
  const [broker] = installedSettings(['broker']);
  const [{ listen, certs, domain, 'base-path': basePath = '' } = {}] = installedSettings(['dashboard']);
  if (brokers !== localAddress(broker?.['grpc'] ?? '') || listen === undefined || certs === undefined) return null;
  const { host, port } = splitAddress(listen);
  const name = domain ?? broughtName(certs);
  if (isLoopback(host) || name === '') return null;
  const own = ['0.0.0.0', '::'].includes(host) ? toUrl(brokerUrl).hostname : listen.replace(/:\d+$/, '');
  const { origin } = toUrl(`https://${name ?? own}:${port}`);
  return { url: origin + parseBasePath(basePath), needsAuthority: name === null };
}
