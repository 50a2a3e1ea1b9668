// A Redis server for tests, scenarios and `vedette up`. It can be killed, frozen and restarted on the same port. It needs redis-server and redis-cli 6.2
// or newer, so test files that use it have the line `// needs: redis-server`.
import { type ChildProcess, type ChildProcessByStdio, execFile, spawn, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Readable, Writable } from 'node:stream';
import { promisify } from 'node:util';
import { freePortBase } from './ports.ts';
import { tempDirectory } from './temp.ts';
import { until } from './until.ts';

const run = promisify(execFile);
const SHELL = '/bin/sh';
/** The shell becomes the server. It leaves a watcher behind, which kills their process group when the pipe from this process closes. */
const WATCHED = 'exec 3<&0; (read -r _ <&3; kill -s KILL -- "-$$") >/dev/null 2>&1 & exec "$@"';
export const HOW_TO_INSTALL =
  'install version 6.2 or newer (apt install redis-server on Debian 12 or Ubuntu 24.04 and later, or brew install redis; on Windows, use WSL)';
/** With these options, a server keeps its data when it restarts. */
export const KEEPS_DATA = ['--appendonly', 'yes', '--appendfsync', 'no'];

let found: string | undefined;

function isNewEnough(name: string): boolean {
  const [, major, minor] = / v=(\d+)\.(\d+)/.exec(`${spawnSync(name, ['--version']).stdout}`) ?? [];
  return Number(major) > 6 || (Number(major) === 6 && Number(minor) >= 2);
}

/** Returns the program of the installed server, or undefined if there is none, or it is too old. */
export function findRedis(): string | undefined {
  const chosen = process.env['VEDETTE_REDIS_SERVER'];
  const names = chosen === undefined ? ['redis-server', 'valkey-server'] : [chosen];
  found ??= names.find(isNewEnough);
  return found;
}

const program = (): string => findRedis() ?? 'redis-server';

/** Starts a server that cannot outlive this process, even if this one is killed while the server is frozen. */
export function spawnRedis(args: readonly string[]): ChildProcessByStdio<Writable, Readable, Readable> {
  // Windows has no such shell, and ends the children of Node.js by itself.
  if (!existsSync(SHELL)) return spawn(program(), args);
  return spawn(SHELL, ['-c', WATCHED, 'sh', program(), ...args], { detached: true });
}

/** Runs a command at the server on this port. @param args the options of that server. */
export async function askRedis(port: number, args: readonly string[], command: readonly string[]): Promise<string> {
  const env = { ...process.env, REDISCLI_AUTH: valueOf('--requirepass', args) };
  const [cert, key, ca] = ['cert', 'key', 'ca-cert'].map((name) => valueOf(`--tls-${name}-file`, args));
  const tls = cert ? ['--tls', '--cert', cert, '--key', key ?? '', '--cacert', ca ?? ''] : [];
  const options = { timeout: 2_000, killSignal: 'SIGKILL', maxBuffer: 1 << 28, env } as const;
  const cli = program().replace(/-server(?=(?:\.exe)?$)/, '-cli');
  const { stdout } = await run(cli, ['-e', '-p', `${port}`, ...tls, ...command], options);
  return stdout.trimEnd();
}

export interface RedisServer {
  readonly port: number;
  /** Runs a command with redis-cli. @throws if Redis returns an error, or does not respond within two seconds. */
  cli(...args: readonly (string | number)[]): Promise<string>;
  /** Kills the server with SIGKILL. Resolves when it has exited. */
  kill(): Promise<void>;
  /** Restarts the server. It is empty, unless it runs with `--appendonly yes`. */
  restart(): Promise<void>;
  /** Freezes the server: connections stay open, but it does not respond. */
  freeze(): void;
  thaw(): void;
}

export interface RedisDeployment {
  readonly servers: readonly RedisServer[];
  /** The URL for `--storage`. */
  readonly url: string;
  stop(): Promise<void>;
}

export async function startRedis(
  ...args: readonly string[]
): Promise<RedisDeployment & { readonly server: RedisServer }> {
  const port = (await freePortBase(1)) + 1;
  const server = await startServer(port, [...DATA_SERVER_OPTIONS, ...args]);
  return { server, servers: [server], url: `redis://127.0.0.1:${port}`, stop: () => server.kill() };
}

/** Saves no snapshots. Replicas start to sync at once; by default, the primary waits 5 s for more of them. */
export const DATA_SERVER_OPTIONS = [
  '--save',
  '',
  '--repl-diskless-sync-delay',
  '0',
  '--repl-diskless-load',
  'swapdb',
] as const;

/** @param args options, or a configuration file followed by options. */
export async function startServer(port: number, args: readonly string[]): Promise<RedisServer> {
  const directory = join(tempDirectory('redis'), `${port}`);
  mkdirSync(directory);
  const [file, ...options] = args[0]?.endsWith('.conf') === true ? args : ['', ...args];
  const ports = args.includes('--tls-cert-file') ? ['--port', '0', '--tls-port', `${port}`] : ['--port', `${port}`];
  const common = [...ports, '--bind', '127.0.0.1', '--dir', directory];
  const server = createServer(port, [...(file ? [file] : []), ...common, ...options]);
  await server.restart();
  return server;
}

const valueOf = (option: string, args: readonly string[]): string => {
  const at = args.indexOf(option);
  return at < 0 ? '' : (args[at + 1] ?? '');
};

function createServer(port: number, args: readonly string[]): RedisServer {
  let child: ChildProcess | undefined;

  const cli: RedisServer['cli'] = (...command) => askRedis(port, args, command.map(String));

  async function kill(): Promise<void> {
    const victim = child;
    if (victim === undefined || victim.exitCode !== null || victim.signalCode !== null) return;
    const gone = new Promise((resolve) => victim.once('exit', resolve));
    victim.kill('SIGKILL');
    await gone;
  }

  return {
    port,
    cli,
    kill,
    async restart() {
      await kill();
      const started = spawnRedis(args);
      started.stderr.resume();
      let output = '';
      started.stdout.on('data', (chunk: Buffer) => {
        output = (output + chunk.toString()).slice(-4_000);
      });
      child = started;
      await until(`redis-server on ${port}`, async () => {
        if (started.exitCode !== null) throw new Error(`redis-server on ${port} ended:\n${output}`);
        return (await cli('ping').catch(() => '')) === 'PONG';
      });
    },
    freeze: () => void child?.kill('SIGSTOP'),
    thaw: () => void child?.kill('SIGCONT'),
  };
}

/** Returns an id for a Cluster node or a Sentinel: 40 hexadecimal digits. */
export const nodeId = (port: number): string => port.toString(16).padStart(40, 'a');
