// The two stores of `bench query`, behind one interface. Both use TLS, and are asked over connections that stay open.
import { Agent } from 'node:https';
import { present } from '../../src/core/base/assert.ts';
import type { Millis } from '../../src/core/base/ids.ts';
import type { SeriesDefinition } from '../../src/core/data/model/frame.ts';
import { type Cluster, startCluster, valuesOf } from '../agents/cluster.ts';
import type { BenchHost } from '../agents/hosts.ts';
import { startLazyAgent } from '../agents/lazy-agent.ts';
import { createLightClients } from '../agents/light-client.ts';
import { openPastSession, type PastSession } from '../agents/past-session.ts';
import type { Target } from '../agents/target.ts';
import { openTls, type Tls } from '../agents/tls.ts';
import { requestOf, startVictoria } from '../agents/victoria.ts';
import { fillRequest } from '../peers/remote-write.ts';
import { UNCACHED, VICTORIA_METRICS } from '../peers/time-series.ts';
import { sleep } from '../support/children.ts';

export interface Store {
  readonly name: 'vedette' | 'VictoriaMetrics';
  readonly target: Target;
  ask(path: string): Promise<string>;
  openPast(host: BenchHost): PastSession & { close(): void };
  /** Resolves when the store has done the work that it put off, such as writing files. */
  settle(): Promise<void>;
}

export interface Place {
  readonly directory: string;
  readonly tls: Tls;
  /** The first of the ports. */
  readonly port: number;
}

/** A handshake costs more than the cheaper calls. */
const keptOpen = ({ directory }: Tls): Tls => openTls(directory, new Agent({ keepAlive: true }));

export async function startOwnStore(
  { directory, tls, port }: Place,
  brokers: number,
  shards: number,
): Promise<Store & { readonly target: Cluster }> {
  const open = keptOpen(tls);
  const cluster = await startCluster(directory, open, brokers, shards, { agent: startLazyAgent, port });
  const { brokers: addresses, token } = cluster.access;
  let turn = 0;

  async function isWriting(): Promise<boolean> {
    const texts = await Promise.all(addresses.map((_, n) => cluster.ask('/metrics', n)));
    const hasAny = (name: string) => valuesOf(texts.join(''), name).some(({ value }) => value > 0);
    if (hasAny('vedette_history_failing')) throw new Error('a broker cannot write its history');
    return hasAny('vedette_history_unwritten_files');
  }

  return {
    name: 'vedette',
    target: cluster,
    ask: (path) => cluster.ask(path, 0),
    openPast(host) {
      const clients = createLightClients(null, token);
      const address = present(addresses[turn++ % addresses.length], 'there are brokers');
      return { ...openPastSession(clients.get(address), host), close: clients.close };
    },
    async settle() {
      while (await isWriting()) await sleep(200);
    },
  };
}

export async function startPeerStore({ directory, tls, port }: Place): Promise<Store> {
  const open = keptOpen(tls);
  const target = await startVictoria(VICTORIA_METRICS, directory, tls, { port, more: UNCACHED });

  async function send(host: BenchHost, times: readonly Millis[]): Promise<void> {
    for (const [series, rows] of runsOf(host, times)) {
      const values = new Float64Array(series.length * rows.length);
      for (const [row, one] of rows.entries())
        for (let s = 0; s < series.length; s++) values[s * rows.length + row] = one.values[s] ?? 0;
      const timestamps = rows.map(({ timestamp }) => timestamp);
      await open.ask(
        port,
        '/api/v1/write',
        fillRequest(requestOf(host, series, rows.length), timestamps, [{ values }]),
      );
    }
  }

  return {
    name: 'VictoriaMetrics',
    target,
    ask: (path) => open.ask(port, path),
    openPast: (host) => ({ send: (times) => send(host, times), close() {} }),
    settle: async () => void (await open.ask(port, '/internal/force_flush')),
  };
}

/** The next rows of a host, by their series. */
function runsOf(host: BenchHost, times: readonly Millis[]) {
  const runs = new Map<readonly SeriesDefinition[], { timestamp: Millis; values: Float64Array }[]>();
  for (const timestamp of times) {
    const { series, values } = host.collect(timestamp);
    runs.set(series, [...(runs.get(series) ?? []), { timestamp, values: values.slice() }]);
  }
  return runs;
}
