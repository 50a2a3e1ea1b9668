// The step of `vedette services connect` for nginx. Any user can start a process with the name and the title of nginx, even one that runs as
// root by its setuid bit. So the program is the one that the kernel names, and all paths must be root's own.
import { existsSync, readFileSync, readlinkSync, realpathSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { statusFile, statusServer } from '../../../actors/agent/watch/services/readers/nginx.ts';
import { readListeners } from '../../../actors/agent/watch/services/scan-host.ts';
import { describeError } from '../../../core/base/errors.ts';
import { parseNginxConfig } from '../../../core/host/services/nginx-config.ts';
import { createRealClock } from '../../../streams/time/real-clock.ts';
import { sleep } from '../../../streams/time/sleep.ts';
import { ANSWER_MS, type Planner, runAs } from './connect-step.ts';

const LOOK_MS = 200;
const OTHERS_MAY_WRITE = 0o002;
const GROUP_MAY_WRITE = 0o020;

/** @throws Error if somebody else can change the file, or the way to it. */
function checkOnlyRootChanges(path: string): void {
  const { uid, gid, mode } = statSync(path);
  if (uid !== 0 || mode & OTHERS_MAY_WRITE || (gid !== 0 && mode & GROUP_MAY_WRITE))
    throw new Error(`other users than root can change ${path}`);
  if (path === '/') return;
  for (const above of new Set([dirname(path), dirname(realpathSync(path))])) checkOnlyRootChanges(above);
}

function programOf(pid: number): string {
  // After an upgrade of its package, the file of the running program is gone.
  const program = readlinkSync(`/proc/${pid}/exe`).replace(/ \(deleted\)$/, '');
  const isRoot = /^Uid:\s+0\s+0\s/m.test(readFileSync(`/proc/${pid}/status`, 'utf8'));
  if (!isRoot || !/\/(?:nginx|openresty)$/.test(program)) throw new Error('root did not start this nginx');
  checkOnlyRootChanges(program);
  return program;
}

/** A master that cannot bind the port keeps its old configuration, and would fail at its next start. */
async function awaitListener(server: string): Promise<void> {
  for (let waitedMs = 0; waitedMs < ANSWER_MS; waitedMs += LOOK_MS) {
    if (readListeners('').some(({ port }) => server.includes(`:${port};`))) return;
    await sleep(createRealClock(), LOOK_MS);
  }
  throw new Error('nginx does not listen on the new port; its error log has the reason');
}

export const planNginx: Planner = async ({ master, home = '' }) => {
  if (master === undefined) throw new Error('its configuration was not found');
  const program = programOf(master.pid);
  checkOnlyRootChanges(home);
  const file = statusFile(
    home,
    parseNginxConfig(readFileSync(home, 'utf8'), () => []),
  );
  if (file === undefined) throw new Error(`the block "http" of ${home} includes no directory`);
  if (existsSync(file)) return null;
  checkOnlyRootChanges(dirname(file));
  const server = statusServer(readListeners(''));
  return {
    what: `write a status page for this host only to ${file}, check it with nginx -t, and reload nginx. That also loads any other change of its configuration`,
    lines: [server],
    async carryOut() {
      // The agent finds the page by reading this file.
      process.umask(0o022);
      writeFileSync(file, `${server}\n`, { flag: 'wx' });
      try {
        runAs('root', [program, '-t', '-q', '-c', home]);
        // The process may have ended while the user was asked.
        programOf(master.pid);
        process.kill(master.pid, 'SIGHUP');
        await awaitListener(server);
      } catch (error) {
        rmSync(file);
        throw new Error(`${file} is removed again: ${describeError(error)}`);
      }
    },
  };
};
