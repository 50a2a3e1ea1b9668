// `vedette certs init`: creates a certificate authority, and signs certificates for brokers and dashboards with it.
import { createPrivateKey } from 'node:crypto';
import { chmodSync, existsSync, mkdirSync, statSync, writeFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { join } from 'node:path';
import { readPemFile } from '../../../actors/base/stores/user-file.ts';
import { describeError, invalidArgument, VedetteError } from '../../../core/base/errors.ts';
import type { Command, Values } from '../../common/flags.ts';
import { isOwnCertificate, parseCertificate } from '../../../actors/transports/certificates.ts';
import type { Authority } from '../../../actors/transports/sign-certificates.ts';
import { SUMMARIES } from '../../summaries.ts';

export const certsCommand: Command = {
  name: 'certs',
  summary: SUMMARIES.certs,
  words: 'init',
  flags: {
    dir: { value: 'DIR', required: true, help: 'directory for the files' },
    hosts: {
      value: 'NAME,…',
      help: 'names and IP addresses of all brokers and dashboards; the names of earlier certificates are kept',
    },
    'new-authority': { help: 'create a new authority; all hosts then need the new files' },
  },
  run: runCerts,
};

const LOCAL = ['localhost', '127.0.0.1', '::1'];
const ROLES = ['broker', 'dashboard'] as const;

async function runCerts(values: Values): Promise<number> {
  const [verb, extra] = values.words;
  if (verb !== 'init' || extra !== undefined)
    throw invalidArgument('words', 'use: vedette certs init --dir DIR --hosts NAME,…');
  const directory = values.text('dir');
  const hosts = parseNames(values.optional('hosts') ?? '');
  const { names, hasAuthority, keepsDashboard } = await createCertificates(
    directory,
    hosts,
    values.switch('new-authority'),
  );
  process.stdout.write(
    `${hasAuthority ? 'Renewed' : 'Created'} the certificates for ${names.join(', ')} in ${directory}. Copy to each

  broker      ca.crt  broker.crt  broker.key
  dashboard   ca.crt  dashboard.crt  dashboard.key
  agent       ca.crt

and start it with --certs and the name of that directory. Keep ca.key in a safe place: it can make more certificates.
`,
  );
  if (keepsDashboard)
    process.stdout.write(
      'dashboard.crt is from another authority, so it and its key were not changed. To replace them, delete both first.\n',
    );
  return 0;
}

/** Creates the certificates in a directory, or renews them with further hosts. */
export async function createCertificates(directory: string, hosts: readonly string[], isNewAuthority: boolean) {
  // Loaded on demand, because it takes a while and most commands do not need it.
  const { createAuthority, hostsOf, openAuthority } = await import('../../../actors/transports/sign-certificates.ts');
  const file = (name: string) => join(directory, name);
  const write = (name: string, text: string) => writeFileSync(file(name), text, { mode: 0o644 });
  const hasAuthority = existsSync(file('ca.key')) && !isNewAuthority;
  if (!hasAuthority && existsSync(file('ca.crt')) && !isNewAuthority)
    throw new VedetteError(
      'FAILED_PRECONDITION',
      `${file('ca.key')} is missing: copy it back, or start a new authority with --new-authority. Then all hosts need the new files`,
    );
  // The names in dashboard.crt are not used, because it may be a public certificate.
  const earlierNames = existsSync(file('broker.crt')) ? readNames(file('broker.crt'), hostsOf) : [];
  if (hosts.length === 0 && earlierNames.length === 0)
    throw invalidArgument('hosts', 'vedette certs init needs --hosts NAME,…: all brokers and dashboards');
  mkdirSync(directory, { recursive: true });
  let authority: Authority;
  if (hasAuthority) {
    checkKey(file('ca.crt'), file('ca.key'));
    authority = await openAuthority(String(readPemFile(file('ca.crt'))), String(readPemFile(file('ca.key'))));
  } else {
    authority = await createAuthority();
    writeKey(file('ca.key'), authority.key);
    write('ca.crt', authority.certificate);
  }
  const names = [...new Set([...LOCAL, ...earlierNames, ...hosts])];
  const keepsDashboard = isFromOtherAuthority(file('dashboard.crt'));
  for (const role of ROLES) {
    if (role === 'dashboard' && keepsDashboard) continue;
    const { certificate, key } = await authority.sign(role, names);
    writeKey(file(`${role}.key`), key);
    write(`${role}.crt`, certificate);
  }
  return { names, hasAuthority, keepsDashboard };
}

/** A file that exists keeps its owner and group, so that an installed service can still read it. */
function writeKey(path: string, key: string): void {
  if (existsSync(path)) chmodSync(path, statSync(path).mode & 0o640);
  writeFileSync(path, key, { mode: 0o600 });
}

function isFromOtherAuthority(path: string): boolean {
  try {
    return !isOwnCertificate(parseCertificate(readPemFile(path), path));
  } catch {
    // A missing or damaged file is replaced.
    return false;
  }
}

/** With a wrong key, nobody would accept the new certificates. */
function checkKey(certificatePath: string, keyPath: string): void {
  try {
    const certificate = parseCertificate(readPemFile(certificatePath), certificatePath);
    if (!certificate.checkPrivateKey(createPrivateKey(readPemFile(keyPath))))
      throw new Error(`it is not the key of ${certificatePath}`);
  } catch (error) {
    throw new VedetteError(
      'FAILED_PRECONDITION',
      `${keyPath} cannot be used: ${describeError(error)}. Copy both files back, or use --new-authority`,
    );
  }
}

function readNames(path: string, hostsOf: (certificate: string) => string[]): string[] {
  const text = String(readPemFile(path));
  try {
    return hostsOf(text);
  } catch {
    throw new VedetteError('FAILED_PRECONDITION', `${path} is not a certificate. Delete it, and give all --hosts`);
  }
}

export const isCertificateName = (name: string): boolean =>
  isIP(name) !== 0 || (/^(\*\.)?[a-z\d]([\w.-]*[a-z\d])?$/i.test(name) && !/^[\d.]+$/.test(name));

function parseNames(text: string): string[] {
  const names = text
    .split(',')
    .map((name) => name.trim())
    .filter((name) => name !== '');
  const wrong = names.find((name) => !isCertificateName(name));
  if (wrong !== undefined)
    throw invalidArgument(
      'hosts',
      `--hosts: ${JSON.stringify(wrong)} is neither a host name nor an IP address. Write no ports`,
    );
  return names;
}
