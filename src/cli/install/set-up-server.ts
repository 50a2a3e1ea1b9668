// Carries out the plan of a server: certificates, the broker, the dashboard, the agent with its token, and a token for the first login.
// Each step looks at what is there, so a run that has failed can be repeated.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { idIn } from '../../actors/cluster/access/tokens.ts';
import { createNodeDisk } from '../../actors/base/stores/disk/node-disk.ts';
import { waitingFiles } from '../../actors/storage/history/parquet/old-files.ts';
import { createRealClock } from '../../streams/time/real-clock.ts';
import { openCertificates } from '../../actors/transports/certificates.ts';
import { isLoopback } from '../../actors/transports/loopback.ts';
import { describeError, failedPrecondition, VedetteError } from '../../core/base/errors.ts';
import { limits } from '../../core/base/limits.ts';
import { splitAddress } from '../../core/base/text/units.ts';
import { toUrl } from '../../core/base/net/url.ts';
import { createCertificates } from '../manage/access/certs.ts';
import { findBrokers } from '../common/ask-brokers.ts';
import { checkNames, isFromOtherAuthority, missingNames } from '../common/process/check-names.ts';
import { credentialsOf } from '../common/connect.ts';
import type { Values } from '../common/flags.ts';
import { checkHeartbeat } from '../doctor/check-upkeep.ts';
import { watchConversion } from './conversion-wait.ts';
import { renewAgentToken } from './agent-token.ts';
import { createToken, retry } from './create-token.ts';
import { broughtName } from './dashboard-url.ts';
import type { Settings } from './installed.ts';
import type { Role } from './roles.ts';
import type { ServerFacts, ServerPlan } from './server-plan.ts';

export interface ServerPorts {
  /** Returns the flags of a service: these, and the installed ones. */
  valuesOf(role: Role, flags: Settings): Values;
  /** Installs a service. At least the broker runs afterwards. */
  install(role: Role, flags: Settings): Promise<void>;
  report(line: string): void;
}

/** @returns the text that tells the user how to log in. */
export async function setUpServer(plan: ServerPlan, facts: ServerFacts, ports: ServerPorts): Promise<string> {
  const { flags, certs } = plan;
  if (needsCertificates(plan)) {
    // An agent that was uninstalled leaves only ca.crt, a copy.
    const isNewAuthority = !existsSync(join(certs, 'ca.key'));
    const { names } = await createCertificates(certs, plan.names, isNewAuthority);
    ports.report(`${isNewAuthority ? 'created' : 'renewed'} the certificates for ${names.join(', ')} in ${certs}`);
  }
  await ports.install('broker', flags.broker);
  ports.report('waiting for the broker …');
  const asBroker = ports.valuesOf('broker', flags.broker);
  const { ask, tokens } = await reachBroker(plan, ports.report, {
    ...asBroker,
    text: (name) => (name === 'brokers' ? plan.local : asBroker.text(name)),
  });
  function tokenOf(role: Role): string | null {
    const installed = facts.installed[role];
    return installed === undefined ? null : credentialsOf(installed).token;
  }
  const needsToken = hasOtherAuthority(plan) && !tokens.some(({ id }) => id === idIn(tokenOf('dashboard') ?? ''));
  await ports.install('dashboard', {
    ...flags.dashboard,
    ...(needsToken && { token: await createToken(ask, 'dashboard', `dashboard of ${facts.hostname}`) }),
  });
  const renewal = await renewAgentToken(ask, tokens, tokenOf('agent'), ports.valuesOf('agent', flags.agent));
  await ports.install('agent', { ...flags.agent, ...renewal.flags });
  await renewal.revokeOld();
  const heartbeat = await retry(() => checkHeartbeat(ask));
  const hasDomain = ports.valuesOf('dashboard', flags.dashboard).optional('domain') !== undefined;
  const url = toUrl(plan.url);
  if (!hasDomain && !isLoopback(url.hostname)) url.hostname = broughtName(certs) || url.hostname;
  const warning = `Your browser warns you until you import the authority, ${facts.certificateDirectory}/ca.crt. --domain NAME avoids that.\n`;

  // This comes last, because the token is shown only once.
  const login = tokens.some(({ role, expiresMs }) => role === 'admin' && expiresMs === undefined)
    ? 'Log in with your token. For a new one, run: sudo vedette tokens create --role admin'
    : `Log in with this token. It is shown only once:\n\n  ${await createToken(ask, 'admin', 'first login')}`;
  return `
The dashboard is at ${url.href}

${login}

${hasDomain || hasOtherAuthority(plan) ? '' : warning}Agents of other hosts report to ${plan.advertised}; "Add a host" in the dashboard shows their command.
${historyLimitText(asBroker.optional('retention-bytes'))}${heartbeat.advice === undefined ? '' : `\nSo far, ${heartbeat.text}. ${heartbeat.advice}\n`}`;
}

/** True if the user has brought the dashboard's certificate. The brokers do not know it, so the dashboard needs a token. */
const hasOtherAuthority = ({ certs }: ServerPlan): boolean =>
  existsSync(join(certs, 'dashboard.crt')) &&
  isFromOtherAuthority(openCertificates({ directory: certs, role: 'dashboard', say() {}, warn() {} }));

export const lacksToken = (plan: ServerPlan, { installed }: ServerFacts): boolean =>
  hasOtherAuthority(plan) && ['token', 'token-file'].every((flag) => installed.dashboard?.optional(flag) === undefined);

function historyLimitText(limit: string | undefined): string {
  if (limit === undefined) return '';
  const size = limit.endsWith('%') ? `${limit} of the disk` : limit;
  return `The history may take ${size}; beyond that, the oldest samples are removed. --retention-bytes changes this.\n`;
}

/** True if certificates must be created or renewed. @throws VedetteError if they do not fit, and this host cannot make others. */
export function needsCertificates({
  certs,
  names,
  isFirst,
  advertised,
}: Pick<ServerPlan, 'certs' | 'names' | 'isFirst' | 'advertised'>): boolean {
  const hasKey = existsSync(join(certs, 'ca.key'));
  if (!existsSync(join(certs, 'broker.crt'))) {
    if (isFirst || hasKey) return true;
    throw failedPrecondition(
      'certs',
      `this server needs the certificates of its cluster, and ${certs} has no broker.crt. Where ca.key is, run "vedette certs init --dir DIR --hosts ${splitAddress(advertised).host}". Copy the other files here, and add --certs DIR`,
    );
  }
  const certificates = openCertificates({ directory: certs, role: 'broker', say() {}, warn() {} });
  if (!hasKey) checkNames(certificates, [advertised]);
  const expiresSoon = (certificates.expiresMs() ?? 0) - Date.now() < limits.certificates.warnBeforeMs;
  return hasKey && (expiresSoon || missingNames(certificates, names).length > 0);
}

/** Waits until the broker's cluster can make changes. */
function reachBroker({ advertised }: ServerPlan, report: ServerPorts['report'], values: Values) {
  async function reach() {
    const ask = await findBrokers(values);
    // Only a cluster with a leader answers this, and only when this broker is up to date.
    await ask('GET /api/v1/cluster/config');
    return { ask, ...(await ask('GET /api/v1/tokens')) };
  }
  const filesLeft = () => waitingFiles(createNodeDisk(), values.text('data')).length;
  return retry(reach, watchConversion(filesLeft, createRealClock(), report)).catch((error: unknown) => {
    throw new VedetteError(
      'UNAVAILABLE',
      `the broker at ${advertised} is not ready: ${describeError(error)}. If this host cannot reach that address, name another with --address. Otherwise see "journalctl -u vedette-broker", and run this command again`,
    );
  });
}
