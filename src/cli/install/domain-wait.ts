// Waits until a dashboard with --domain has its first certificate, or has said why not.
import { spawnSync } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { isSystemdRunning } from '../../actors/transports/host/systemd.ts';
import type { Values } from '../common/flags.ts';
import { report } from './carry-out.ts';
import { unitName } from './paths.ts';
import { invocationOf, isActive } from './systemd.ts';

const WAIT_MS = 90_000;
const POLL_MS = 500;

/** Resolves to the line of the dashboard's log, with advice if it has failed. */
async function awaitCertificate(domain: string): Promise<string> {
  const unit = unitName('dashboard');
  const deadline = performance.now() + WAIT_MS;
  const log = () =>
    spawnSync('journalctl', [`_SYSTEMD_INVOCATION_ID=${invocationOf(unit)}`, '--output=cat'], { encoding: 'utf8' });
  for (; performance.now() < deadline; await sleep(POLL_MS)) {
    const [line, failure] = /(cannot get )?the certificate for .*/.exec(log().stdout ?? '') ?? [];
    if (line === undefined) continue;
    if (failure === undefined) return line;
    return `warning: ${line}\n${domain} must lead to this server, and its port 80 must be open. Until then, browsers warn.`;
  }
  return `warning: there is no certificate for ${domain} yet. See "journalctl -u ${unit}"`;
}

/** @param values the flags of a service that has just been installed. */
export async function reportCertificate(values: Values): Promise<void> {
  const domain = values.optional('domain');
  if (domain === undefined || !isSystemdRunning() || !isActive(unitName('dashboard'))) return;
  report(`waiting for the certificate of ${domain} …`);
  report(await awaitCertificate(domain));
}
