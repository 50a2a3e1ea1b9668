// Lets systemd restart an installed process that hangs. The process turns the watchdog on itself, once it has started: a broker may read its
// log for minutes before that, and a release without this code may run under the same unit.
//
// Node.js cannot send to systemd's socket. A shell does it for each line that it reads, because starting a program would pause a large process.
import { spawn } from 'node:child_process';
import type { Writable } from 'node:stream';
import { limits } from '../../../core/base/limits.ts';

const { hangMs } = limits.upkeep;

/** Before version 246, which brought --no-block, systemd often lost such messages, and would have killed a healthy process. */
const SCRIPT = `systemd-notify --help | grep -q no-block || exec cat
while read -r _; do systemd-notify WATCHDOG_USEC=${hangMs * 1_000} WATCHDOG=1; done`;

export function feedWatchdog(): void {
  if (process.env['NOTIFY_SOCKET'] === undefined) return;
  let lines: Writable | null = null;
  function startShell(): Writable {
    const shell = spawn('sh', ['-c', SCRIPT], { stdio: ['pipe', 'ignore', 'ignore'] });
    const forget = () => void (lines = null);
    shell.on('error', forget).on('exit', forget).unref();
    return shell.stdin.on('error', () => {});
  }
  const feed = () => void (lines ??= startShell()).write('\n');
  setInterval(feed, hangMs / 4).unref();
}
