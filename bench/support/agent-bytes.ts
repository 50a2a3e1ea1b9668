// Measures an agent that runs as an installed one does: its processor time, its TCP payload, through a relay, and what a disk writes for it, on a
// file system of its own.
//
// The agent has a broker of its own, TLS and a token. The payload counts in both directions. The file system is ext4 on a loop device,
// whose counters include the journal. It is synced every 30 s, as Linux does by default.
import { type ChildProcess, execFile, execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, realpathSync, truncateSync, writeFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer } from 'node:net';
import { createTls, freePorts, launcher } from '../agents/tls.ts';
import { sleep, start, stop } from './children.ts';
import { now, type Report } from './figures.ts';
import { footprintOf } from './process-usage.ts';
import { runtimeVariable } from './real-agent.ts';

export interface CountedAgent {
  /** Begins the measurement. */
  begin(netdata: ChildProcess | null): void;
  /** Prints the processor time since `begin`, and the bytes for a day. */
  print(report: Report, name: string): void;
  stop(): Promise<void>;
}

interface Counter {
  bytes(): number;
  close(): void;
}

const DAY_MS = 86_400_000;
const SECTOR_BYTES = 512;
const IMAGE_BYTES = 600 * 2 ** 20;
/** By default, Linux writes changed pages after 30 seconds. Syncing that often makes the figure independent of this host's setting. */
const WRITE_BACK_MS = 30_000;

/** The agent gets a broker of its own, with TLS and a token, so that it adds nothing to the other figures. */
export async function startAgentWithBroker(directory: string): Promise<CountedAgent> {
  const data = `${directory}/agent`;
  mkdirSync(data, { recursive: true });
  const tls = createTls(`${directory}/certs`);
  const [grpc = 0, http = 0] = await freePorts(2);
  const relay = await openRelay(grpc);
  const run = (command: string, flags: Record<string, string>, text: string) =>
    startUntil(
      [command, `--certs=${tls.directory}`, ...Object.entries(flags).map(([name, value]) => `--${name}=${value}`)],
      `${directory}/${command}.log`,
      text,
    );
  // The broker names the relay as its address. Otherwise the agent would find the way around it.
  const addresses = { grpc: `127.0.0.1:${grpc}`, http: `127.0.0.1:${http}`, advertise: relay.address };
  const cluster = { id: 'b1', peers: `b1=${relay.address}`, shards: '1', data: `${directory}/broker` };
  const broker = await run('broker', { ...addresses, ...cluster }, ' ready');
  const { token } = JSON.parse(await tls.ask(http, '/api/v1/tokens', { role: 'agent', hosts: [] })) as {
    token: string;
  };
  const disk = mountDisk(`${directory}/disk.img`, data);
  const agent = await run('agent', { brokers: relay.address, data, token, watch: 'all' }, 'reports to');
  let peer: ChildProcess | null = null;
  const read = () => ({
    atMs: now(),
    network: relay.bytes(),
    disk: disk?.bytes() ?? 0,
    cpuSeconds: footprintOf(agent.pid).cpuSeconds,
    peerSeconds: peer === null ? 0 : footprintOf(peer.pid).cpuSeconds,
  });
  let first = read();
  return {
    begin(netdata) {
      peer = netdata;
      first = read();
    },
    print(report, name) {
      const last = read();
      const row = (what: string, bytes: number) => {
        const perDay = (bytes * DAY_MS) / (last.atMs - first.atMs);
        report.row(`${name}, ${what}`, `${(perDay / 1e6).toFixed(0).padStart(7)} MB a day`, Math.round(perDay));
      };
      const seconds = last.cpuSeconds - first.cpuSeconds;
      const cores = (1000 * seconds) / (last.atMs - first.atMs);
      const ratio = seconds / (last.peerSeconds - first.peerSeconds);
      report.row(`${name} with --watch all`, `${(100 * cores).toFixed(2).padStart(7)} % of a core`, cores);
      if (peer !== null) report.row(`${name} / Netdata, CPU`, ratio.toFixed(2).padStart(7), ratio);
      row('TCP payload', last.network - first.network);
      if (disk !== null) row('written to its disk', last.disk - first.disk);
      else report.row(`${name}, written to its disk`, 'needs root, mkfs.ext4 and a loop device', null);
    },
    async stop() {
      await stop(agent);
      await stop(broker);
      relay.close();
      disk?.close();
    },
  };
}

/** Starts a command, and waits until its log has the text. */
async function startUntil(args: readonly string[], log: string, text: string): Promise<ChildProcess> {
  const own = args[0] === 'agent' ? [runtimeVariable()] : [];
  // A service gets none of the user's variables.
  const child = start('env', ['-i', `PATH=${process.env['PATH']}`, ...own, launcher, ...args], log);
  for (const began = now(); !readFileSync(log, 'utf8').includes(text); await sleep(100))
    if (child.exitCode !== null || now() - began > 60_000)
      throw new Error(`${log} lacks "${text}":\n${readFileSync(log, 'utf8')}`);
  return child;
}

async function openRelay(port: number): Promise<Counter & { readonly address: string }> {
  let bytes = 0;
  const server = createServer({ noDelay: true }, (near) => {
    const far = connect({ host: '127.0.0.1', port, noDelay: true });
    for (const [from, to] of [[near, far] as const, [far, near] as const])
      from
        .on('data', ({ length }) => (bytes += length))
        .on('error', () => to.destroy())
        .pipe(to);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  return { address, bytes: () => bytes, close: () => server.close() };
}

/** Null if this user cannot mount a file system. The counters of a process will not do: they count pages that never reach the disk. */
function mountDisk(image: string, path: string): Counter | null {
  const run = (program: string, ...args: string[]) => execFileSync(program, args, { encoding: 'utf8', stdio: 'pipe' });
  try {
    writeFileSync(image, '');
    truncateSync(image, IMAGE_BYTES);
    // Otherwise the kernel fills the tables of inodes during the measurement.
    run('mkfs.ext4', '-q', '-b', '4096', '-E', 'lazy_itable_init=0', image);
    run('mount', '-o', 'loop', image, path);
  } catch {
    return null;
  }
  const device = run('findmnt', '-n', '-o', 'MAJ:MIN', '-M', realpathSync(path)).trim();
  const timer = setInterval(() => execFile('sync', ['-f', path], () => {}), WRITE_BACK_MS);
  function close(): void {
    clearInterval(timer);
    process.off('exit', close);
    run('umount', '--lazy', path);
  }
  // The benchmark's directory can be removed only after this.
  process.prependListener('exit', close);
  const sectors = () => Number(readFileSync(`/sys/dev/block/${device}/stat`, 'latin1').trim().split(/\s+/)[6]);
  return { bytes: () => sectors() * SECTOR_BYTES, close };
}
