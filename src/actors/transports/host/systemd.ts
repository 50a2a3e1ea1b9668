// Asks systemd about the host.
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { nativeIsClockSynchronized } from '../../base/stores/native-functions.ts';

const TIMEOUT_MS = 5_000;
/** Each question starts systemd-timedated, which writes to the journal. */
const CLOCK_EVERY_MS = 10 * 60_000;

/** The same test as in systemd's sd_booted(). */
export const isSystemdRunning = (): boolean => existsSync('/run/systemd/system');

/** Null if this host does not run systemd, or systemd does not answer. */
function ask(program: string, args: readonly string[]): Promise<string | null> {
  if (!isSystemdRunning()) return Promise.resolve(null);
  return new Promise((resolve) =>
    execFile(program, args, { timeout: TIMEOUT_MS }, (error, output) => resolve(error === null ? output : null)),
  );
}

export const systemctl = (args: readonly string[]): Promise<string | null> => ask('systemctl', args);

export const ss = (args: readonly string[]): Promise<string | null> => ask('ss', args);

let clockAnswer: { readonly at: number; readonly output: string | null } | null = null;

/** Asks the kernel, or systemd if the addon is missing or may not. */
export async function isClockSynchronized(): Promise<boolean | null> {
  const ofKernel = nativeIsClockSynchronized();
  if (ofKernel !== undefined) return ofKernel;
  const at = performance.now();
  if (clockAnswer === null || at - clockAnswer.at >= CLOCK_EVERY_MS)
    clockAnswer = { at, output: await ask('timedatectl', ['show', '--property=NTPSynchronized', '--value']) };
  return clockAnswer.output === null ? null : clockAnswer.output.trim() === 'yes';
}
