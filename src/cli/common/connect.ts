// Connects commands to brokers, with the right certificates and token.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { CertificateRole } from '../../actors/base/api/caller.ts';
import { type AdminClient, createAdminClient } from '../../actors/transports/grpc/admin-client.ts';
import { openCertificates } from '../../actors/transports/certificates.ts';
import type { Credentials } from '../../actors/transports/credentials.ts';
import { invalidArgument } from '../../core/base/errors.ts';
import { parseAddresses } from '../../core/base/text/units.ts';
import { createRandom } from '../../streams/random.ts';
import { createRealClock } from '../../streams/time/real-clock.ts';
import type { Flag, Flags, Values } from './flags.ts';
import { say, warn } from './process/log.ts';
import { patiently } from './patience.ts';
import { randomName } from './process/process.ts';
import { readTextFile } from './files/read-file.ts';

export const certsFlag: Flag = {
  value: 'DIR',
  help: 'encrypts connections with the certificates in DIR, made by "vedette certs init"',
};

/** Flags of all commands that connect to brokers. */
export const credentialFlags: Flags = {
  certs: certsFlag,
  token: {
    value: 'TOKEN',
    insteadOf: 'token-file',
    help: 'token for the brokers; use VEDETTE_TOKEN or --token-file instead if others use this host, because they can see arguments',
  },
  'token-file': { value: 'FILE', insteadOf: 'token', help: 'file that contains the token' },
};

/** @param role the role of this process, if it has its own certificate. */
export function credentialsOf(values: Values, role: CertificateRole | null = null): Credentials {
  const directory = values.optional('certs');
  const certificates = directory === undefined ? null : openCertificates({ directory, role, say, warn });
  return { token: tokenOf(values), certificates };
}

function tokenOf(values: Values): string | null {
  const file = values.optional('token-file');
  const token = (file === undefined ? values.optional('token') : readTextFile(file, 'token-file'))?.trim();
  if (token === undefined) return null;
  const [field, source] = file === undefined ? ['token', '--token'] : ['token-file', `--token-file: ${file}`];
  if (token === '' && file !== undefined) throw invalidArgument(field, `${source} is empty`);
  if (token.includes('\n')) throw invalidArgument(field, `${source} has several lines; give only the token`);
  // A header cannot hold other characters, and the error of Node.js or gRPC would show the token.
  const at = token.search(/[^ -~]|["']/);
  if (at < 0) return token;
  const code = (token.codePointAt(at) ?? 0).toString(16).toUpperCase().padStart(4, '0');
  const what = /["']/.test(token.charAt(at)) ? 'a quote' : `the character U+${code}`;
  throw invalidArgument(field, `${source} has ${what} at position ${at + 1}, which no token has; copy the token again`);
}

/** The credentials for admin commands. Without a token, they use broker.key if --certs has it. That is how the first token is created. */
export function adminCredentialsOf(values: Values): Credentials {
  const directory = values.optional('certs');
  const hasKey = directory !== undefined && tokenOf(values) === null && existsSync(join(directory, 'broker.key'));
  return credentialsOf(values, hasKey ? 'broker' : null);
}

/** @param addresses gRPC addresses of brokers; by default those in --brokers. */
export function adminClientOf(
  values: Values,
  addresses: readonly string[] = parseAddresses(values.text('brokers'), 'brokers'),
): AdminClient {
  const client = createAdminClient({
    addresses,
    clock: createRealClock(),
    random: createRandom(randomName()),
    credentials: adminCredentialsOf(values),
  });
  return {
    ask: (...request) => patiently(client.ask(...request)),
    call: () => patiently(client.call()),
    close: () => client.close(),
  };
}
