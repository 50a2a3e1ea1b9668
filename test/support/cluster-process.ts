// Starts `vedette up` as users do, on free ports.
import { type ChildProcess, spawn } from 'node:child_process';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { freePortBase } from '../../scenarios/engine/live/ports.ts';
import { packageRoot } from '../../src/actors/base/stores/package-root.ts';
import { tempDirectory } from './temp.ts';
import { until } from './until.ts';
import { basicAgentEnv } from './vedette-process.ts';

export const program = fileURLToPath(new URL('bin/vedette.mjs', packageRoot));

export interface ClusterProcess {
  readonly url: string;
  /** gRPC addresses. */
  readonly brokers: readonly string[];
  /** The HTTP addresses of the brokers. */
  readonly http: readonly string[];
  readonly data: string;
  readonly process: ChildProcess;
  readonly output: () => string;
  /** Returns the process id of a child. */
  pid(name: string): Promise<number>;
  json(path: string): Promise<unknown>;
  /** Sends SIGTERM. Resolves with the exit code. */
  stop(): Promise<number | null>;
}

/** @param command starts the program; by default that of this checkout. */
export async function startCluster(
  args: readonly string[] = [],
  [executable = '', ...words]: readonly string[] = [process.execPath, program],
): Promise<ClusterProcess> {
  const base = await freePortBase(20);
  const dataIndex = args.indexOf('--data');
  const data = (dataIndex < 0 ? undefined : args[dataIndex + 1]) ?? tempDirectory('cluster');
  const url = `http://127.0.0.1:${base + 20}`;
  const ports = ['--grpc-base', String(base), '--http-base', String(base + 8), '--dashboard', `127.0.0.1:${base + 20}`];
  // Without QUIC, unless a test asks for it: all clusters would want the same UDP port.
  const child = spawn(executable, [...words, 'up', '--data', data, ...ports, '--quic', 'off', ...args], {
    env: basicAgentEnv(),
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  let output = '';
  const collect = (chunk: Buffer) => {
    output += chunk.toString('utf8');
  };
  child.stdout.on('data', collect);
  child.stderr.on('data', collect);
  process.on('exit', () => child.kill('SIGKILL'));
  await until('vedette up is ready', () => output.includes('vedette ready') || child.exitCode !== null, 60_000);
  if (child.exitCode !== null) throw new Error(`vedette up ended with ${child.exitCode}:\n${output}`);
  return {
    url,
    brokers: [1, 2, 3].map((at) => `127.0.0.1:${base + at}`),
    http: [1, 2, 3].map((at) => `127.0.0.1:${base + 8 + at}`),
    data,
    process: child,
    output: () => output,
    pid: (name) => childPid(child.pid ?? 0, name),
    async json(path) {
      const response = await fetch(`${url}${path}`);
      return response.json();
    },
    stop() {
      return new Promise((resolve) => {
        if (child.exitCode !== null || child.signalCode !== null) return resolve(child.exitCode);
        child.once('exit', (code) => resolve(code));
        child.kill('SIGTERM');
      });
    },
  };
}

/** Finds the child of `parent` that has `name` in its command line. */
async function childPid(parent: number, name: string): Promise<number> {
  const { readdirSync, readFileSync } = await import('node:fs');
  for (const entry of readdirSync('/proc')) {
    if (!/^\d+$/.test(entry)) continue;
    try {
      const stat = readFileSync(join('/proc', entry, 'stat'), 'utf8');
      if (Number(stat.slice(stat.lastIndexOf(')') + 2).split(' ')[1]) !== parent) continue;
      const words = readFileSync(join('/proc', entry, 'cmdline'), 'utf8').split('\0');
      if (words.includes(name)) return Number(entry);
    } catch {
      // The process has ended in the meantime.
    }
  }
  throw new Error(`${name} is not running`);
}
