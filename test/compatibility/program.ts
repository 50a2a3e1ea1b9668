// Runs a built checkout of vedette from outside: this one in tests, and that of a release when it is recorded.
import { type ChildProcess, execFile, fork, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { packageRoot } from '../../src/actors/base/stores/package-root.ts';
import { until } from '../support/until.ts';

export const HERE = fileURLToPath(new URL('test/compatibility/', packageRoot));
export const THIS_CHECKOUT = join(HERE, '../..');
/** Each release has a folder that is named after its version. */
export const RELEASES = readdirSync(HERE).filter((name) => /^\d+\.\d+\.\d+$/.test(name));
/** Only its interfaces and scenario files are recorded. */
export const LAST_RELEASE = RELEASES.at(-1) ?? '';
const PATIENCE_MS = 60_000;

/** Finds the version of a checkout that is to be recorded, and the folder for its files. */
export function releaseIn(path: string | undefined): { checkout: string; version: string; folder: string } {
  if (path === undefined) throw new Error('name the directory of a built checkout of the release');
  const { version } = JSON.parse(readFileSync(join(path, 'package.json'), 'utf8')) as { version: string };
  return { checkout: resolve(path), version, folder: join(HERE, version) };
}

export interface Program {
  readonly checkout: string;
  readonly env?: Readonly<Record<string, string>>;
}

export interface Server {
  readonly pid: number | undefined;
  /** Waits for a condition. Fails with the server's output if it ends first, or if the wait is too long. */
  until(what: string, condition: (output: string) => boolean | Promise<boolean>): Promise<void>;
  stop(signal?: NodeJS.Signals): Promise<void>;
}

export interface Outcome {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

const running = new Set<ChildProcess>();
process.on('exit', () => running.forEach((child) => child.kill('SIGKILL')));

export function start({ checkout, env }: Program, ...args: string[]): Server {
  const child = spawn(process.execPath, [join(checkout, 'bin/vedette.mjs'), ...args], {
    env: { ...process.env, ...env },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  running.add(child);
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk: Buffer) => (output += chunk.toString()));
  const closed = new Promise((resolve) => child.once('close', resolve)).then(() => void running.delete(child));
  return {
    pid: child.pid,
    async until(what, condition) {
      const isOver = async () => {
        if (await (async () => condition(output))().catch(() => false)) return true;
        if (running.has(child)) return false;
        throw new Error(`it ended with ${child.exitCode ?? child.signalCode} before this: ${what}`);
      };
      await until(what, isOver, PATIENCE_MS).catch((error: Error) => {
        throw new Error(`vedette ${args[0]}: ${error.message}\n${output}`);
      });
    },
    stop(signal = 'SIGTERM') {
      child.kill(signal);
      return closed;
    },
  };
}

export interface Shell {
  /** Runs commands one after another. */
  runAll(commands: readonly (readonly string[])[]): Promise<Outcome[]>;
  close(): void;
}

/** Its commands share a process, because loading the program for each would take ten times as long. */
export function openShell({ checkout, env }: Program): Shell {
  const child = fork(join(HERE, 'run-commands.mjs'), [checkout], { env: { ...process.env, ...env }, execArgv: [] });
  running.add(child);
  const ended = new AbortController();
  child.once('exit', (code) => ended.abort(new Error(`the process of the commands has ended with ${code}`)));
  return {
    async runAll(commands) {
      child.send(commands);
      const [outcomes] = await once(child, 'message', { signal: ended.signal });
      return outcomes as Outcome[];
    },
    close: () => void child.kill('SIGKILL'),
  };
}

/** Runs one command in a process of its own. Rejects if it fails. */
export async function run({ checkout, env }: Program, ...args: string[]): Promise<string> {
  const program = join(checkout, 'bin/vedette.mjs');
  return (await promisify(execFile)(process.execPath, [program, ...args], { env: { ...process.env, ...env } })).stdout;
}

export function request(url: string, method = 'GET', body?: unknown): Promise<Response> {
  if (body === undefined) return fetch(url, { method, redirect: 'manual' });
  if (body instanceof URLSearchParams) return fetch(url, { method, body, redirect: 'manual' });
  if (body instanceof Uint8Array)
    return fetch(url, { method, body: new Uint8Array(body), headers: { 'Content-Type': 'application/x-protobuf' } });
  return fetch(url, { method, body: JSON.stringify(body), headers: { 'Content-Type': 'application/json' } });
}

/** Rejects unless the request succeeds. */
export async function json<T = unknown>(url: string, method?: string, body?: unknown): Promise<T> {
  const response = await request(url, method, body);
  if (!response.ok) throw new Error(`${method ?? 'GET'} ${url}: ${response.status} ${await response.text()}`);
  return (await response.json()) as T;
}

/** A request of OTLP as JSON, with one gauge. */
export const otlpGauge = (host: string, name: string, timeMs: number, value: number) => ({
  resourceMetrics: [
    {
      resource: { attributes: [{ key: 'host.name', value: { stringValue: host } }] },
      scopeMetrics: [
        { metrics: [{ name, gauge: { dataPoints: [{ timeUnixNano: `${timeMs}000000`, asDouble: value }] } }] },
      ],
    },
  ],
});
