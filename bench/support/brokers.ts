// Starts brokers on loopback, usually three, with the command that users run.
import type { ChildProcess } from 'node:child_process';
import { mkdirSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { packageRoot } from '../../src/actors/base/stores/package-root.ts';
import { createMonitorClients } from '../../src/actors/transports/grpc/grpc-client.ts';
import { sleep, start, stop } from './children.ts';
import { now } from './figures.ts';
import { openForwarder } from './forwarder.ts';
import { diskUsage, readMetrics, type Store } from './store.ts';
import { startSubscribers } from './subscribers.ts';

export const program = fileURLToPath(new URL('bin/vedette.mjs', packageRoot));
const BROKERS = ['b1', 'b2', 'b3'];
/** Enough for all rows of a run. */
const MEMORY = '4G';
/** Brokers that begin with a kept day apply its log first. */
const READY_WITHIN_MS = 180_000;

/** Returns the gRPC addresses of the brokers. */
export const brokerAddresses = (port: number): string[] => BROKERS.map((_, n) => `127.0.0.1:${port + 2 * n}`);

export interface BrokerOptions {
  /** At most three. */
  readonly count?: number;
  readonly memory?: string;
  /** Additional environment variables. */
  readonly env?: Readonly<Record<string, string>>;
}

export async function startBrokers(
  directory: string,
  port: number,
  shards: number,
  { count = BROKERS.length, memory = MEMORY, env = {} }: BrokerOptions = {},
): Promise<Store> {
  mkdirSync(directory, { recursive: true });
  const ids = BROKERS.slice(0, count);
  const addresses = brokerAddresses(port).slice(0, count);
  const http = ids.map((_, n) => `127.0.0.1:${port + 2 * n + 1}`);
  const peers = ids.map((id, n) => `${id}=${addresses[n]}`).join(',');
  const logOf = (id: string) => `${directory}/${id}.log`;
  const processes = ids.map((id, n) =>
    start(
      program,
      [
        ...[
          'broker',
          '--id',
          id,
          '--grpc',
          addresses[n] ?? '',
          '--http',
          http[n] ?? '',
          '--data',
          `${directory}/${id}`,
        ],
        ...['--peers', peers, '--shards', String(shards), '--memory', memory],
      ],
      logOf(id),
      undefined,
      env,
    ),
  );
  await Promise.all(ids.map((id, n) => ready(`http://${http[n]}/readyz`, processes[n], logOf(id))));
  const clients = createMonitorClients();

  const figures = () => Promise.all(http.map((address) => readMetrics(`http://${address}/metrics`)));

  return {
    processes,
    copies: ids.length,
    openLanes: (fleet) => addresses.map((address, n) => openForwarder(clients.get(address), fleet, `bench-${n}`)),
    subscribe: (count) => startSubscribers(count, addresses, `${directory}/subscribers.log`),
    async memory() {
      return (await figures()).map((of) => ({
        resident: of('process_resident_memory_bytes'),
        rows: of('vedette_window_bytes'),
      }));
    },
    async stored() {
      const applied = (await figures()).map((of) => of('vedette_samples_applied_total'));
      return new Map(ids.map((id, n) => [id, applied[n] ?? 0]));
    },
    bytesOnDisk: () => ids.reduce((sum, id) => sum + diskUsage(`${directory}/${id}`), 0),
    async stop() {
      clients.close();
      await Promise.all(processes.map((child) => stop(child)));
    },
  };
}

async function ready(url: string, child: ChildProcess | undefined, log: string): Promise<void> {
  for (const began = now(); now() - began < READY_WITHIN_MS; await sleep(50)) {
    if (child?.exitCode !== null) throw new Error(`a broker has ended:\n${readFileSync(log, 'utf8')}`);
    const answer = await fetch(url).catch(() => null);
    if (answer?.ok === true) return;
  }
  throw new Error(`${url} does not say that the broker is ready:\n${readFileSync(log, 'utf8')}`);
}
