// Starts the engine: the child process that writes a broker's history (history/engine).
import { fork } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import type { EngineAnswer } from '../../storage/history/engine/engine-messages.ts';
import type { EngineProcesses } from '../../storage/history/engine/engine-client.ts';

const isSource = import.meta.url.endsWith('.ts');
const program = fileURLToPath(
  new URL(isSource ? '../../storage/history/engine/main.ts' : '../../../../bundle/history.cjs', import.meta.url),
);
/** Pauses do no harm in the child, and collecting garbage in one go takes the least processor time. */
const THRIFTY_GC = ['--single-threaded-gc', '--no-incremental-marking'];
const OUTPUT_KEPT = 4_000;

export const engineProcesses: EngineProcesses = {
  parentBytes: () => process.memoryUsage.rss(),
  spawn(on) {
    const child = fork(program, {
      // Sends typed arrays as binary data. JSON would be much slower.
      serialization: 'advanced',
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
      // Most objects of a file live until it is written, so a larger young generation would only take memory. So would a heap for each thread.
      env: { MALLOC_ARENA_MAX: '1', ...process.env },
      execArgv: [...THRIFTY_GC, '--max-semi-space-size=4', ...(isSource ? ['--import', 'tsx'] : [])],
    });
    let errorOutput = '';
    child.stderr?.on('data', (chunk: Buffer) => {
      errorOutput = (errorOutput + chunk.toString('utf8')).slice(-OUTPUT_KEPT);
    });
    child.on('message', (message) => {
      if (message === 'ready') on.ready();
      else on.answer(message as EngineAnswer);
    });
    let isOver = false;
    const end = (reason: string) => {
      const error = errorOutput.split('\n').find((line) => line.includes('Error:'));
      if (!isOver) on.exited(error ?? reason);
      isOver = true;
    };
    // 'close' comes after the error output was read, 'exit' may come before.
    child.on('close', (code, signal) => end(signal === null ? `exit code ${code}` : `killed by ${signal}`));
    child.on('error', (error) => end(error.message));
    return {
      send: (call) => void child.send(call, () => {}),
      kill: () => child.kill('SIGKILL'),
    };
  },
};
