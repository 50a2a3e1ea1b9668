// Runs the child process that converts Parquet files at the start of a broker (broker/migrations/converter-main.ts).
import { type ChildProcess, fork } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { WrittenFile } from '../../../core/data/blocks/block-writer.ts';
import { limits } from '../../../core/base/limits.ts';
import { removeBusyDirectory } from '../../base/stores/disk/remove-busy-directory.ts';
import type { Convert } from '../../broker/migrations/history.ts';

const isSource = import.meta.url.endsWith('.ts');
const program = fileURLToPath(
  new URL(`../../broker/migrations/converter-main.${isSource ? 'ts' : 'js'}`, import.meta.url),
);

export interface Converter {
  /** One call at a time. It starts the process, also after a crash. */
  readonly convert: Convert;
  stop(): void;
}

export function createConverter(): Converter {
  const temporary = join(tmpdir(), `vedette-conversion-${randomUUID()}`);
  let child: ChildProcess | null = null;

  function stop(): void {
    if (child === null) return;
    child.kill('SIGKILL');
    child = null;
    removeBusyDirectory(temporary);
  }

  const convert: Convert = (...call) =>
    new Promise((resolve, reject) => {
      const running = (child ??= fork(program, [temporary], {
        stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
        env: { MALLOC_ARENA_MAX: '1', ...process.env },
        execArgv: ['--expose-gc', ...(isSource ? ['--import', 'tsx'] : [])],
      }));
      function fail(reason: string): void {
        clearTimeout(timeout);
        if (child === running) stop();
        reject(new Error(`the converting process has ended: ${reason}`));
      }
      const { writeMs } = limits.history;
      const timeout = setTimeout(fail, writeMs, `no answer for ${writeMs / 1000} s`).unref();
      for (const event of ['message', 'exit', 'error']) running.removeAllListeners(event);
      running.on('message', (answer) => {
        clearTimeout(timeout);
        if (typeof answer === 'string') reject(new Error(answer));
        else resolve(answer as WrittenFile);
      });
      running.on('exit', (code, signal) => fail(signal === null ? `exit code ${code}` : `killed by ${signal}`));
      running.on('error', (error) => fail(error.message));
      running.send(call);
    });

  return { convert, stop };
}
