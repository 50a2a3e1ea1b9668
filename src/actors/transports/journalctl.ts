// Runs `journalctl`, for agent/last-words.ts.
import { execFile } from 'node:child_process';
import { unavailable } from '../../core/errors.ts';
import { limits } from '../../core/limits.ts';
import { plainText } from '../../core/log-lines/lines.ts';
import { whenAborted } from '../../streams/run-work.ts';

function problemOf(code: unknown, said: string): string | null {
  if (code === 'ENOENT') return 'there is no journalctl on PATH. Install systemd, or leave out --journal';
  if (/insufficient permissions|permission denied/i.test(said))
    return 'this user may not read the journal. Add it to the group systemd-journal and restart the agent, or run "vedette install agent --journal"';
  if (/no journal files were found/i.test(said))
    return 'this host has no journal. Start systemd-journald; in a container, mount /var/log/journal, /run/log/journal and /etc/machine-id';
  // The newest lines come first, so a cut output is of use.
  if (code === 0 || code === 'ERR_CHILD_PROCESS_STDIO_MAXBUFFER') return null;
  return `journalctl has failed (${plainText(said) || code}). Try "journalctl --system --lines=1" as the agent's user`;
}

export function createJournalctl(): (args: readonly string[], signal: AbortSignal) => Promise<string> {
  // A process that waits for a broken disk cannot be killed. More would pile up.
  let isRunning = false;
  return (args, signal) =>
    new Promise((resolve, reject) => {
      if (isRunning) return reject(unavailable('an earlier journalctl still hangs. Check the disk of the journal'));
      const env = { ...process.env, LC_ALL: 'C', SYSTEMD_COLORS: '0' };
      const options = { env, maxBuffer: limits.logLines.outputBytesMax, killSignal: 'SIGKILL' } as const;
      const child = execFile('journalctl', args, options, (error, output, said) => {
        isRunning = false;
        release();
        const problem = problemOf(error === null ? 0 : (error.code ?? error.signal), said);
        if (problem === null) resolve(output);
        else reject(unavailable(problem));
      });
      isRunning = true;
      const release = whenAborted(signal, () => {
        child.kill('SIGKILL');
        // A child of it may hold the pipes.
        for (const pipe of [child.stdout, child.stderr]) pipe?.destroy();
      });
    });
}
