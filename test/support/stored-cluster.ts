// A cluster under load that writes to Redis. Tests can check that samples are acknowledged and queries succeed, what the brokers report about the
// storage, and whether Redis has the same rows as the brokers.
import { createFleet, type Fleet } from '../../bench/support/fleet.ts';
import { openForwarder } from '../../bench/support/forwarder.ts';
import { type Lane, startLoad } from '../../bench/support/ingest-load.ts';
import { createComparison, differs } from '../../src/actors/storage/redis/compare.ts';
import { createMonitorClients } from '../../src/actors/transports/grpc/grpc-client.ts';
import type { ClusterId, HostId } from '../../src/core/base/ids.ts';
import { vedette } from '../../src/core/data/proto/proto.ts';
import { startCluster } from './cluster-process.ts';
import type { RedisDeployment } from '../../scenarios/engine/live/redis-server.ts';
import { openStore } from './redis-stores.ts';
import { until as untilWithoutRests } from '../../scenarios/engine/live/until.ts';
import { until } from './until.ts';

export interface StoredCluster {
  readonly hosts: readonly HostId[];
  /** The state of the storage as each broker reports it. @throws if a broker is not ready. */
  storage(): Promise<readonly { readonly state: string; readonly reason: string }[]>;
  /** Checks that, while `what` runs, samples are acknowledged and queries succeed without long delays. */
  whileServing(what: () => Promise<void>): Promise<void>;
  /** Waits until Redis has all rows that the brokers have now. Resolves with the time that it took, in seconds. */
  untilInSync(): Promise<number>;
  stop(): Promise<void>;
}

export interface StoredClusterOptions {
  readonly hosts: number;
  /** The number of seconds of history that the first hosts have. The others have one minute. */
  readonly history: number;
  readonly hostsWithHistory: number;
  readonly brokers: number;
  /** For `vedette up`. */
  readonly flags: readonly string[];
  /** Whether `untilInSync` repeats a comparison without rests. Its time is exact then, but the comparisons take a whole core. */
  readonly isTimed: boolean;
}

const METRICS = 10;
const TTL_S = 900;
const HEALED_WITHIN_MS = 60_000;
/** Rows of each host in one batch of the history. */
const HISTORY_ROWS = 60;
const COMPARED_AT_ONCE = 8;
/** The hosts are queried in turn, each once in this time. */
const QUERY_ROUND_MS = 20_000;

const pause = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

/** Retries, because on a busy machine a shard may briefly have no leader. */
async function fetchJson<T>(url: string, isComplete: (body: T) => boolean = () => true): Promise<T> {
  let body: T | undefined;
  let last = '';
  const isAnswered = async (): Promise<boolean> => {
    try {
      const response = await fetch(url);
      last = await response.text();
      body = response.ok ? (JSON.parse(last) as T) : undefined;
    } catch (error) {
      last = String(error);
      body = undefined;
    }
    return body !== undefined && isComplete(body);
  };
  await until(`${url} answers`, isAnswered).catch((error: Error) => {
    throw new Error(`${error.message}: ${last}`);
  });
  return body as T;
}

/** A lane that works like an agent: if its session ends, it sends the batch to another broker. */
function reconnectingLane(open: () => Lane): Lane {
  let lane = open();
  function replaceLane(used: Lane): void {
    if (lane === used) lane = open();
  }
  /** Senders wait in line, because a session notifies only one waiting sender when there is room. */
  let turn = Promise.resolve(lane);
  const withRoom = (): Promise<Lane> => (turn = turn.then(nextWithRoom));
  async function nextWithRoom(): Promise<Lane> {
    for (;;) {
      const used = lane;
      try {
        await used.room();
        return used;
      } catch {
        await pause(100);
        replaceLane(used);
      }
    }
  }
  return {
    room: async () => void (await withRoom()),
    async send(batch) {
      for (;;) {
        const used = await withRoom();
        try {
          return await used.send(batch);
        } catch {
          replaceLane(used);
        }
      }
    },
    close: () => lane.close(),
  };
}

function openLanes(brokers: readonly string[], clients: ReturnType<typeof createMonitorClients>, fleet: Fleet): Lane[] {
  let opened = 0;
  return brokers.map(() =>
    reconnectingLane(() => {
      const address = brokers[opened % brokers.length] ?? '';
      return openForwarder(clients.get(address), fleet, `load-${opened++}`);
    }),
  );
}

async function sendHistory(lane: Lane, fleet: Fleet, options: StoredClusterOptions) {
  const { hosts, history, hostsWithHistory } = options;
  const sent: Promise<void>[] = [];
  const start = Math.floor(Date.now() / 1000) - history;
  for (let from = start; from < start + history; from += HISTORY_ROWS) {
    const rows = Math.min(HISTORY_ROWS, start + history - from);
    const timestamps = Array.from({ length: rows }, (_, row) => (from + row) * 1000);
    const isLast = from + HISTORY_ROWS >= start + history;
    for (let host = 0; host < (isLast ? hosts : hostsWithHistory); host++) {
      await lane.room();
      sent.push(lane.send(fleet.report([host], timestamps)));
    }
  }
  await Promise.all(sent);
}

export async function startStoredCluster(
  { url }: RedisDeployment,
  options: StoredClusterOptions,
): Promise<StoredCluster> {
  const { hosts: count, history, brokers, flags, isTimed } = options;
  const cluster = await startCluster([...flags, '--brokers', String(brokers), '--storage', url]);
  const clients = createMonitorClients();
  const fleet = createFleet(count, METRICS);
  const hosts = Array.from({ length: count }, (_, host) => `host-${host}` as HostId);
  const lanes = openLanes(cluster.brokers.slice(0, brokers), clients, fleet);

  const [first] = lanes;
  if (first === undefined) throw new Error('the cluster has no brokers');
  await sendHistory(first, fleet, options);
  const load = startLoad(fleet, lanes, 'once a second');

  // A separate connection. It fails and reconnects together with those of the brokers.
  const { clusterId } = (await cluster.json('/api/v1/cluster/status')) as { clusterId: ClusterId };
  const redis = await openStore(url, 'away');
  const client = clients.get(cluster.brokers[0] ?? '');
  const { compare } = createComparison({
    cluster: clusterId,
    store: redis.store,
    ask: async (request) => vedette.v1.MetricsResponse.create(await client.getMetrics(request, { deadlineMs: 5_000 })),
  });

  const poll = isTimed ? untilWithoutRests : until;
  const query = (host: HostId) =>
    fetchJson<{ timestamps: number[] }>(
      `${cluster.url}/api/v1/hosts/${host}/metrics`,
      (row) => row.timestamps.length === 1,
    );

  return {
    hosts,
    async storage() {
      const answers = await Promise.all(
        cluster.http
          .slice(0, brokers)
          .map((address) => fetchJson<{ storage: { state: string; reason: string } }>(`http://${address}/readyz`)),
      );
      return answers.map(({ storage }) => storage);
    },
    async whileServing(what) {
      load.takeLatencies();
      const before = load.acked;
      let isOver = false;
      const querying = (async () => {
        for (let at = 0; !isOver; at = (at + 1) % count) {
          await query(hosts[at] as HostId);
          await pause(QUERY_ROUND_MS / count);
        }
      })();
      const ended = what().finally(() => {
        isOver = true;
      });
      await Promise.all([ended, querying]).catch((error: Error) => {
        throw new Error(`${error.message}\n${cluster.output()}`, { cause: error });
      });
      if (load.acked === before) throw new Error('no sample was acknowledged');
      const worst = Math.max(...load.takeLatencies());
      if (worst > 10_000) throw new Error(`an acknowledgement took ${Math.round(worst)} ms\n${cluster.output()}`);
    },
    async untilInSync() {
      const began = performance.now();
      const now = Math.floor(Date.now() / 1000);
      // Leaves out rows that may expire during the comparison.
      const range = { fromSecond: now - TTL_S + HEALED_WITHIN_MS / 1000, toSecond: now - 1 };
      const waiting = [...hosts];
      let comparedRows = 0;
      const lane = async (): Promise<void> => {
        for (let host = waiting.shift(); host !== undefined; host = waiting.shift()) {
          const currentHost = host;
          let last = '';
          const hasAllRows = async (): Promise<boolean> => {
            try {
              const comparison = await compare(currentHost, range);
              last = JSON.stringify({ ...comparison, right: undefined }).slice(0, 300);
              if (!differs(comparison)) comparedRows += comparison.seconds;
              return !differs(comparison);
            } catch (error) {
              last = String(error);
              return false;
            }
          };
          const left = HEALED_WITHIN_MS - (performance.now() - began);
          await poll(`Redis holds ${currentHost}`, hasAllRows, left).catch((error: Error) => {
            throw new Error(`${error.message}: ${last}`);
          });
        }
      };
      await Promise.all(Array.from({ length: COMPARED_AT_ONCE }, lane));
      if (comparedRows < count * Math.min(history, 1)) throw new Error(`only ${comparedRows} rows were compared`);
      return (performance.now() - began) / 1000;
    },
    async stop() {
      await load.stop().catch(() => {});
      redis.stop();
      clients.close();
      await cluster.stop();
    },
  };
}
