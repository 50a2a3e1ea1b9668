// `vedette dashboard --domain NAME`: a certificate that browsers trust. Only clients that ask for this name get it. All others, and the
// brokers, still see the certificate of the cluster's own authority.
import { isIP } from 'node:net';
import type { SecureContext } from 'node:tls';
import { keepRenewed } from '../../../actors/dashboard/renewal.ts';
import { openCertificateStore } from '../../../actors/transports/acme/certificate-store.ts';
import { startChallengeServer } from '../../../actors/transports/acme/challenge-server.ts';
import { describeError, invalidArgument } from '../../../core/base/errors.ts';
import type { CertificateReport } from '../../../core/features/upkeep/reports.ts';
import { parseAddress, splitAddress } from '../../../core/base/text/units.ts';
import { parseUrl, toUrl } from '../../../core/base/net/url.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import type { Flags, Values } from '../../common/flags.ts';
import { say, warn } from '../../common/process/log.ts';

/** A dashboard that listens on IPv6 may have no other address. `[::]` takes IPv4, too. */
export const challengeAddress = (listen = ''): string => (listen.startsWith('[') ? '[::]:80' : '0.0.0.0:80');

export const domainFlags: Flags = {
  domain: {
    value: 'NAME',
    help: 'get a certificate that browsers trust for this name, and renew it; you agree to the terms of its authority',
  },
  'acme-url': {
    value: 'URL',
    default: 'https://acme-v02.api.letsencrypt.org/directory',
    help: 'with --domain: the ACME directory of the authority',
  },
  'acme-listen': {
    value: 'ADDR',
    default: challengeAddress(),
    help: 'with --domain: the address at which requests for port 80 of that name arrive; [::]:80 if --listen is IPv6',
  },
  'acme-dir': {
    value: 'DIR',
    default: './.vedette/acme',
    help: 'with --domain: directory for the certificate and the account',
  },
};

export interface DomainSettings {
  readonly domain: string;
  readonly directoryUrl: string;
  readonly address: string;
  readonly directory: string;
}

export interface Domain {
  /** Returns the certificate for the name that a client asks for, if it is the domain. */
  contextFor(name: string): SecureContext | undefined;
  report(): CertificateReport;
  stop(): void;
}

/** @throws VedetteError INVALID_ARGUMENT */
export function parseDomain(text: string): string {
  const domain = /^[^\s/:*@?#\\]+$/.test(text) ? parseUrl(`https://${text.replace(/\.$/, '')}`)?.hostname : undefined;
  if (domain !== undefined && isIP(domain) === 0 && /^[a-z\d-]+(?:\.[a-z\d-]+)+$/.test(domain)) return domain;
  throw invalidArgument(
    'domain',
    `--domain ${JSON.stringify(text)} should be one name in the DNS, without scheme and port, such as vedette.example.com`,
  );
}

/** Null without --domain. @throws VedetteError INVALID_ARGUMENT */
export function domainSettingsOf(values: Values): DomainSettings | null {
  const text = values.optional('domain');
  if (text === undefined) return null;
  const directoryUrl = values.text('acme-url');
  if (!/^https?:$/.test(parseUrl(directoryUrl)?.protocol ?? ''))
    throw invalidArgument('acme-url', `--acme-url ${JSON.stringify(directoryUrl)} should begin with https://`);
  const written = values.isSet('acme-listen') ? values.text('acme-listen') : challengeAddress(values.text('listen'));
  const address = parseAddress(written, 'acme-listen');
  return { domain: parseDomain(text), directoryUrl, address, directory: values.text('acme-dir') };
}

/** @param listen the address for browsers. */
export async function startDomain(
  settings: DomainSettings,
  listen: string,
  clock: Clock,
  isHeld: () => Promise<boolean>,
): Promise<Domain> {
  const { domain, directoryUrl, address, directory } = settings;
  const challenges = new Map<string, string>();
  const { origin } = toUrl(`https://${domain}:${splitAddress(listen).port}`);
  let server: { stop(): void } | null = null;
  async function listenForChallenges(): Promise<void> {
    server ??= await startChallengeServer(address, origin, challenges);
  }
  // If another program has taken the port, the dashboard still works. Each renewal tries again, and its failure raises the alert.
  await listenForChallenges().catch((error: unknown) => warn(`--acme-listen: ${describeError(error)}`));
  const store = openCertificateStore(directory, { domain, directoryUrl, challenges });
  const renew = () => listenForChallenges().then(store.renew);
  const renewal = keepRenewed({ domain, stored: store.read(), renew, isHeld, clock, say, warn });
  return {
    contextFor: (name) => (name.toLowerCase() === domain ? renewal.current()?.context : undefined),
    report: renewal.report,
    stop() {
      renewal.stop();
      server?.stop();
    },
  };
}
