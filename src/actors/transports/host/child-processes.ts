// Starts processes for the supervisor. Each writes its output to a log file. It reports over the IPC channel when it is ready, and stops
// when the channel closes.
import { type ChildProcess, fork } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { limits } from '../../../core/base/limits.ts';
import type { ChildProcesses } from '../../base/processes/supervisor.ts';
import { openLogFile } from './log-file.ts';
import { platform } from '../../base/stores/platform.ts';

/**
 * @param program the module to run with each child's arguments.
 * @param logDirectory created if it does not exist. With null, the output goes to this process's stderr.
 * @param answer handles requests from a child over the channel (`supervisorChannel` in cli/common/process/process.ts).
 */
export function createChildProcesses(
  program: string,
  logDirectory: string | null,
  answer: (name: string, question: unknown) => unknown,
): ChildProcesses {
  if (logDirectory !== null) mkdirSync(logDirectory, { recursive: true });
  return {
    spawn({ name, args }, on) {
      const log =
        logDirectory === null
          ? OWN_OUTPUT
          : openLogFile(join(logDirectory, `${name}.log`), limits.supervisor.logBytesMax);
      let errorOutput = '';
      const child = fork(program, [...args], {
        stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
        execArgv: [...(args[0] === 'agent' ? agentV8Flags() : V8_FLAGS), ...ownLoaders()],
        env: environment(),
      });
      child.stdout?.on('data', (chunk: Buffer) => log.write(chunk));
      child.stderr?.on('data', (chunk: Buffer) => {
        log.write(chunk);
        errorOutput = lastLines(errorOutput + chunk.toString('utf8'));
      });
      child.on('message', (message) => {
        if (typeof message !== 'object' || message === null) return;
        if ('ready' in message) on.ready();
        if ('question' in message && 'number' in message && child.connected)
          child.send({ number: message.number, answer: answer(name, message.question) });
      });
      let isOver = false;
      const end = (code: number | null, signal: string | null) => {
        if (isOver) return;
        isOver = true;
        log.close();
        on.exited({ code, signal, stderrTail: errorOutput.trimEnd() });
      };
      // 'close' is emitted when all output was read. 'error' means that the process could not be started, or that a signal or message could
      // not be sent because it is ending.
      child.on('close', end);
      child.on('error', (error) => {
        if (child.pid !== undefined) return;
        errorOutput = error.message;
        end(null, null);
      });
      return {
        pid: child.pid ?? 0,
        terminate: () => terminate(child),
        kill: () => child.kill('SIGKILL'),
        suspend: () => child.kill('SIGSTOP'),
        resume: () => child.kill('SIGCONT'),
      };
    },
  };
}

/** Asks a supervised process to stop. On Windows, every signal kills at once, so this one goes over the channel (`prepareProcess`). */
export function terminate(child: ChildProcess): void {
  if (platform.isWindows) child.send('SIGTERM', () => {});
  else child.kill('SIGTERM');
}

const OWN_OUTPUT = { write: (chunk: Buffer) => void process.stderr.write(chunk), close() {} };

/** The environment of this process without the configuration file, because children have other flags. */
function environment(): NodeJS.ProcessEnv {
  const { VEDETTE_CONFIG: _, ...rest } = process.env;
  return { ...rest, VEDETTE_SUPERVISED: '1' };
}

/** The same flags as in bin/vedette, where they are explained. */
const V8_FLAGS = ['--max-semi-space-size=32'];
const agentV8Flags = (): string[] => [
  `--max-semi-space-size=${process.env['VEDETTE_SCRAPE_CONFIG'] ? 8 : 1}`,
  '--no-opt',
  '--no-maglev',
];

/** The `--import` option of this process, which loads TypeScript; empty if it has none. */
function ownLoaders(): string[] {
  const at = process.execArgv.indexOf('--import');
  return at < 0 ? [] : process.execArgv.slice(at, at + 2);
}

function lastLines(text: string): string {
  const lines = text.split('\n').filter((line) => line !== '');
  const kept = lines.slice(-limits.supervisor.stderrTailLines).join('\n');
  return text.endsWith('\n') ? `${kept}\n` : kept;
}
