// The common part of all long-running commands: errors, signals, and the connection to their supervisor (`vedette up`).
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { setDefaultAutoSelectFamilyAttemptTimeout } from 'node:net';
import type { ProcessFigures } from '../../../actors/base/api/metrics-text.ts';
import { errorText } from '../../../actors/base/stores/error-text.ts';
import { packageRoot } from '../../../actors/base/stores/package-root.ts';
import { describeFileError, fileProblem, systemCode, VedetteError } from '../../../core/base/errors.ts';
import { limits } from '../../../core/base/limits.ts';
import { handleBugs } from '../../../streams/caller-error.ts';
import { createRealClock, timerDelays } from '../../../streams/time/real-clock.ts';
import { withBudget } from '../../../streams/warning-budget.ts';
import { isLogging, logLine, warn } from './log.ts';
import { guardOutput, printableLines } from '../print/printable.ts';
import { platform } from '../../../actors/base/stores/platform.ts';

export function randomName(bytes = 8): string {
  return randomBytes(bytes).toString('hex');
}

/** The version from package.json. */
export function programVersion(): string {
  const manifest: unknown = JSON.parse(readFileSync(new URL('package.json', packageRoot), 'utf8'));
  return typeof manifest === 'object' && manifest !== null && 'version' in manifest ? String(manifest.version) : '';
}

export function processFigures(): ProcessFigures {
  const { user, system } = process.cpuUsage();
  return {
    residentBytes: process.memoryUsage.rss(),
    heapBytes: process.memoryUsage().heapUsed,
    cpuSeconds: (user + system) / 1e6,
    uptimeSeconds: process.uptime(),
    eventLoopDelaySeconds: eventLoopDelay(),
  };
}

/** The delay is measured over at least this time. */
const DELAY_WINDOW_MS = 5_000;
let delay: ProcessFigures['eventLoopDelaySeconds'] = { p99: 0, max: 0 };
let delayAt = Number.NEGATIVE_INFINITY;

/** The delay since the last measurement ended. Readers within the same window get the same numbers. */
function eventLoopDelay(): ProcessFigures['eventLoopDelaySeconds'] {
  const now = performance.now();
  if (now - delayAt < DELAY_WINDOW_MS) return delay;
  delay = { p99: timerDelays.percentile(99) / 1e6, max: timerDelays.max / 1e6 };
  delayAt = now;
  timerDelays.reset();
  return delay;
}

/** Prints a message for the user on stderr, so that it is not part of the command's result. */
export function hint(message: string): void {
  process.stderr.write(`${printableLines(message)}\n`);
}

let wasReady = false;

/** Announces that the process is ready: on stdout, for programs that wait for this line, and to the supervisor. */
export function announce(line: string): void {
  wasReady = true;
  process.stdout.write(`${line}\n`);
  if (process.connected) process.send?.({ ready: true });
}

let outputError: Error | null = null;

/** Call this once, before everything else. */
export function prepareProcess(): void {
  guardOutput([process.stdout, process.stderr]);
  process.on('uncaughtException', fail);
  process.on('unhandledRejection', fail);
  const warnOfBug = withBudget(warn, createRealClock());
  handleBugs({ log: (error) => warnOfBug(`a request has failed: ${errorText(error)}`), endProcess: fail });
  // By default, Node.js gives up an address after 250 ms, which is too short for a far server.
  setDefaultAutoSelectFamilyAttemptTimeout(limits.http.addressMs);
  // A closed pipe must not end the process.
  process.stderr.on('error', () => {});
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code !== 'EPIPE') outputError = error;
  });
  if (!isSupervised()) return;
  // A terminal sends these to the whole process group. The supervisor decides when each process stops.
  for (const signal of ['SIGINT', 'SIGHUP'] as const) process.on(signal, () => {});
  // Like the real signal, this ends a process that does not listen for it yet.
  if (platform.isWindows)
    process.on('message', (message) => message !== 'SIGTERM' || process.emit(message) || process.exit(1));
}

/** Exits when the output has left the process. A pipe takes only 64 KiB at once, and `process.exit` would drop the rest. */
export async function finish(code: number): Promise<never> {
  for (const stream of [process.stdout, process.stderr])
    if (stream.writableLength > 0) await new Promise((written) => stream.write('', written));
  // Errors of a stream are emitted after the write.
  await new Promise(setImmediate);
  if (outputError !== null && !wasReady)
    fail(new VedetteError('DATA_LOSS', describeFileError('standard output', outputError)));
  process.exit(code);
}

/** Sends requests to the supervisor; null if there is none. */
export function supervisorChannel(): ((question: unknown) => Promise<unknown>) | null {
  if (!isSupervised()) return null;
  const waiting = new Map<number, (answer: unknown) => void>();
  let lastRequest = 0;
  process.on('message', (message) => {
    if (typeof message !== 'object' || message === null || !('number' in message) || !('answer' in message)) return;
    const number = Number(message.number);
    waiting.get(number)?.(message.answer);
    waiting.delete(number);
  });
  return (question) =>
    new Promise((resolve) => {
      const number = ++lastRequest;
      waiting.set(number, resolve);
      process.send?.({ number, question });
    });
}

const parent = process.ppid;
const PARENT_POLL_MS = 200;
const SAME_SIGNAL_MS = 500;

const isSupervised = (): boolean => process.env['VEDETTE_SUPERVISED'] === '1' && process.send !== undefined;

let reloads = false;

/** Makes SIGHUP call this function, instead of stopping the process. */
export function reloadOnHangUp(listener: () => void): void {
  reloads = true;
  process.on('SIGHUP', listener);
}

/**
 * Resolves when the process should stop: after a signal, or when the supervisor or npx is gone. If the process does not end in time, or on
 * a second Ctrl-C, it exits at once.
 */
export function stopSignal(): Promise<string> {
  return new Promise((resolve) => {
    let stoppedAt: number | null = null;
    const stop = (reason: string) => {
      // A signal to the whole process group arrives twice: directly, and from the supervisor or npm.
      if (stoppedAt !== null && (reason !== 'SIGINT' || performance.now() - stoppedAt < SAME_SIGNAL_MS)) return;
      if (stoppedAt !== null) forceExit('interrupted again');
      stoppedAt = performance.now();
      resolve(reason);
      const timeout = limits.supervisor.stopTimeoutMs;
      setTimeout(() => forceExit(`it did not stop within ${timeout / 1000} s`), timeout).unref();
    };
    const signals = isSupervised() ? (['SIGTERM'] as const) : (['SIGINT', 'SIGTERM', 'SIGHUP'] as const);
    for (const signal of signals) process.on(signal, () => (signal !== 'SIGHUP' || !reloads) && stop(signal));
    // npx sends signals to a shell between it and this process. The shell ends without passing them on.
    if (process.env['npm_command'] === 'exec')
      setInterval(() => {
        if (process.ppid !== parent) stop('npx has ended');
      }, PARENT_POLL_MS).unref();
    if (!isSupervised()) return;
    if (process.connected) process.once('disconnect', () => stop('the supervisor is gone'));
    else stop('the supervisor is gone');
  });
}

function forceExit(why: string): never {
  warn(`exiting at once: ${why}`);
  process.exit(1);
}

/**
 * Errors in the command line or the environment. Like problems with files, they give exit code 2, which tells `vedette up` not to restart
 * the process. If the process was already ready, or its disk is full, a restart may help, so the code is 1.
 */
const USAGE = new Set(['INVALID_ARGUMENT', 'FAILED_PRECONDITION', 'PERMISSION_DENIED', 'UNAUTHENTICATED']);

export function fail(error: unknown): never {
  const isFile = fileProblem(error) !== null;
  const isFull = systemCode(error) === 'ENOSPC';
  const usage = !wasReady && !isFull && (isFile || (error instanceof VedetteError && USAGE.has(error.code)));
  const detail = errorText(error);
  process.stderr.write(isLogging() ? logLine('error', `vedette: ${detail}`) : `vedette: ${printableLines(detail)}\n`);
  process.exit(usage ? 2 : 1);
}

export function hintWarnings(warnings: Iterable<string>): void {
  for (const warning of warnings) hint(`warning: ${warning}`);
}
