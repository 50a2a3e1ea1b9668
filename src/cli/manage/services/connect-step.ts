// What `vedette services connect` does at one server, and the means that its steps share.
import { spawnSync } from 'node:child_process';
import { isatty } from 'node:tty';
import type { FoundService } from '../../../actors/agent/watch/services/scan-host.ts';
import { run } from '../../install/system.ts';

export interface Step {
  /** Follows "would", such as "create a role". */
  readonly what: string;
  /** The statements or lines, exactly as the server gets them. */
  readonly lines: readonly string[];
  carryOut(): Promise<void>;
}

export interface Agent {
  readonly user: string;
  /** Has the passwords of services. */
  readonly directory: string;
}

/** Looks at a server, and changes nothing. Resolves to null if nothing is left to create. @throws Error with the reason why it cannot help. */
export type Planner = (server: FoundService, agent: Agent) => Promise<Step | null>;

export const ANSWER_MS = 20_000;
const PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

/** Runs a program without root's groups, variables and terminal. @returns its output. @throws Error if it fails. */
export function runAs(user: string, command: readonly string[], input = '', variables: NodeJS.ProcessEnv = {}): string {
  const { status, stdout, stderr, error } = spawnSync('setsid', command, {
    uid: Number(run('id', ['-u', '--', user])),
    gid: Number(run('id', ['-g', '--', user])),
    env: { PATH, ...variables },
    cwd: '/',
    input,
    encoding: 'utf8',
    timeout: ANSWER_MS,
    killSignal: 'SIGKILL',
  });
  if (status === 0) return stdout;
  throw new Error(stderr?.trim() || `${command[0]} has failed: ${error?.message ?? `exit code ${status}`}`);
}

/** Reads a line from the terminal. The shell brings the echo back, also after Ctrl-C. */
export function ask(question: string, isSecret: boolean): string {
  if (!isatty(0)) throw new Error('it needs a password, and there is no terminal to ask at');
  const hide = isSecret ? `trap 'stty echo; echo >&2' EXIT; trap exit INT; stty -echo; ` : '';
  const script = `${hide}printf %s "$0" >&2; IFS= read -r line; printf %s "$line"`;
  return spawnSync('sh', ['-c', script, question], { stdio: ['inherit', 'pipe', 'inherit'], encoding: 'utf8' }).stdout;
}
