// Starts services with systemd, and finds out whether they stay up.
import { spawnSync } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { VedetteError } from '../../core/base/errors.ts';
import { run } from './system.ts';

const MESSAGES_TIMEOUT_MS = 30_000;
/** After its first messages, a service must run this long before its start counts as successful. */
const SETTLE_MS = 2_000;
const POLL_MS = 250;

export const isActive = (unit: string): boolean => spawnSync('systemctl', ['is-active', unit]).status === 0;

/** False for a unit that keeps failing: a new version may be the remedy. */
export const isStopped = (unit: string): boolean =>
  ['inactive', 'failed'].includes(run('systemctl', ['show', '--property=ActiveState', '--value', unit]).trim());

/** The id of the unit's present run. */
export const invocationOf = (unit: string): string =>
  run('systemctl', ['show', '--property=InvocationID', '--value', unit]).trim();

/**
 * Starts or restarts a service. Waits for its first messages, because a busy host needs many seconds to load the program.
 * @returns the first messages of the service. @throws VedetteError UNAVAILABLE if it has exited.
 */
export async function restartService(unit: string, messageCount: number): Promise<string> {
  run('systemctl', ['restart', unit]);
  const started = invocationOf(unit);
  const isUp = () => invocationOf(unit) === started && isActive(unit);
  const journal = [`_SYSTEMD_INVOCATION_ID=${started}`, '--lines=5', '--output=cat', '--quiet'];
  const messages = () => spawnSync('journalctl', journal, { encoding: 'utf8' }).stdout ?? '';
  const deadline = performance.now() + MESSAGES_TIMEOUT_MS;
  while (messages().split('\n').length <= messageCount && isUp() && performance.now() < deadline) await sleep(POLL_MS);
  await sleep(SETTLE_MS);
  const indented = messages().replace(/^(?=.)/gm, '  ');
  if (isUp()) return indented;
  throw new VedetteError('UNAVAILABLE', `${unit} has exited. See "journalctl -u ${unit}"\n${indented}`.trim());
}
