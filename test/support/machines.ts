// Machines in a simulated world. Each has an agent with a directory, and may scrape a prometheus.yml, whose pages are those of that machine.
import { createMemoryDisk } from '../../scenarios/engine/world/memory-disk.ts';
import { createWorld } from '../../scenarios/engine/world/create-world.ts';
import type { StartChange, World, WorldOptions } from '../../scenarios/engine/world/world.ts';
import { startMachineAgent } from '../../scenarios/engine/model/machine-agent.ts';
import type { Json } from '../../src/actors/base/api/table/json.ts';
import { compressSnappy } from '../../src/actors/base/stores/snappy.ts';
import type { BrokerId } from '../../src/core/base/ids.ts';
import { prometheus, vedette } from '../../src/core/data/proto/proto.ts';
import { createClockView } from '../../src/streams/time/clock-view.ts';
import { createRandom } from '../../src/streams/random.ts';
import { CALL } from './calls.ts';
import { switchOffRulesWithoutData } from './rules-off.ts';
import { allReady, answerOf } from './scenes.ts';

export const MINUTE = 60_000;
const SERIES = [
  { metric: 'system.uptime', labels: {}, unit: 's', kind: 'gauge' },
  { metric: 'system.memory.utilization', labels: {}, unit: '1', kind: 'gauge' },
] as const;

export interface MachineOptions {
  readonly hostname?: string;
  readonly bootMs?: number;
  readonly machineId?: string;
  readonly jobs?: readonly object[];
  /** The growth of `orders_total` in a second. */
  readonly rate?: number;
  readonly isNear?: (url: string) => Promise<boolean>;
}

let count = 0;

function machineIn(cluster: World, name: string, options: MachineOptions = {}) {
  const { jobs = [], rate = 1 } = options;
  const state = {
    hostname: options.hostname ?? name,
    bootMs: options.bootMs ?? cluster.clock.now() - 1_000 * MINUTE - 10_000 * ++count,
    memory: 0.5,
    hasExporter: true,
    disk: createMemoryDisk(cluster.clock),
    saved: '',
    lastUsedMs: 0,
    /** The hosts that its token allows. */
    token: [] as string[],
  };
  const said: string[] = [];
  let stop = () => {};
  const page = (): Record<string, number> => ({
    node_boot_time_seconds: Math.floor(state.bootMs / 1000),
    [`node_uname_info{nodename="${state.hostname}"}`]: 1,
    node_memory_MemTotal_bytes: 1000,
    node_memory_MemAvailable_bytes: 1000 * (1 - state.memory),
  });
  function start(hostId = name): void {
    const clock = createClockView(cluster.clock);
    const plain = cluster.clientsOf({ name: `agent:${name}`, clock });
    const broker = () => cluster.broker(cluster.ids[0] as BrokerId);
    const withToken: typeof plain = (address) => ({
      ...plain(address),
      renameHost: (request) =>
        broker()
          .service.renameHost(vedette.v1.HostRenaming.create(request), { ...CALL, hosts: state.token })
          .then((answer) => vedette.v1.RenameHostResponse.create(answer)),
    });
    startMachineAgent({
      hostId,
      hostname: state.hostname,
      brokers: cluster.addresses,
      clients: state.token.length > 0 ? withToken : plain,
      clock,
      random: createRandom(`${name}/${++count}`),
      disk: state.disk,
      file: { load: () => state.saved, save: (_, text) => void (state.saved = text) },
      lastUsedMs: state.lastUsedMs,
      machineId: options.machineId,
      log: (line) => void said.push(line),
      collect: (timestamp) => ({
        timestamp,
        series: SERIES,
        values: Float64Array.of(Math.round((timestamp - state.bootMs) / 1000), state.memory),
      }),
      everyMs: 5_000,
      jobs,
      isNear: options.isNear,
      pageAt(url) {
        if (!url.includes(':9100')) return `orders_total ${(rate * (clock.now() - state.bootMs)) / 1000}\n`;
        if (!state.hasExporter) throw new Error('connection refused');
        return Object.entries(page())
          .map((line) => `${line.join(' ')}\n`)
          .join('');
      },
    });
    stop = () => {
      clock.revoke();
      cluster.links.reset(`agent:${name}`, '*');
      state.disk = state.disk.copy();
    };
  }
  return { state, said, page, start, stop: () => stop() };
}

export const job = (name: string, targets: readonly string[], labels = {}, more = {}) => ({
  job_name: name,
  static_configs: [{ targets, labels }],
  ...more,
});

/** A request of remote write. @param page has series such as `node_uname_info{nodename="web-1"}`. */
export function writeOf(labels: Record<string, string>, page: Record<string, number>, times: readonly number[]) {
  const timeseries = Object.entries(page).map(([series, value]) => {
    const [, __name__ = '', label, text] = /^(\w+)(?:\{(\w+)="(.*)"\})?$/.exec(series) ?? [];
    const all = Object.entries({ __name__, ...labels, ...(label && { [label]: text }) });
    return {
      labels: all.map(([name, one]) => ({ name, value: one ?? '' })),
      samples: times.map((timestamp) => ({ timestamp, value })),
    };
  });
  return { body: compressSnappy(prometheus.WriteRequest.encode({ timeseries }).finish()) };
}

/** A cluster with a receiver. */
export async function watchedWorld(options: Partial<WorldOptions> = {}, firstStart: StartChange = {}) {
  const told: string[] = [];
  const cluster = createWorld({
    brokers: 1,
    shards: 2,
    replicas: 1,
    seed: 1,
    async sendMessage(_, { body }) {
      const { alerts } = JSON.parse(body) as { alerts: { state: string; text: string }[] };
      told.push(...alerts.map(({ state, text }) => (state === 'firing' ? text : `over: ${text}`)));
    },
    ...options,
  });
  for (const id of cluster.ids) cluster.start(id, firstStart);
  await cluster.until('the brokers are ready', allReady(cluster));
  await cluster.advance(3_000);
  await switchOffRulesWithoutData(cluster, ['system.memory.utilization']);
  const id = () => cluster.ids.find((one) => cluster.isRunning(one)) as BrokerId;
  const broker = () => cluster.broker(id());
  const ask = <T>(answer: Promise<T>) => answerOf(cluster, 'the broker answers', answer);
  await ask(broker().alerts.putReceiver('ops', { url: 'https://example.com/ops' }));
  async function get<Answer>(path: string): Promise<Answer> {
    const { body } = await ask(cluster.fetchJson(`http-${id()}:1`, path));
    return (body instanceof Uint8Array ? JSON.parse(new TextDecoder().decode(body)) : body) as Answer;
  }
  const list = async () => (await get<Json<'HostList'>>('/api/v1/hosts')).hosts;
  return {
    cluster,
    broker,
    ask,
    get,
    advance: (ms: number) => cluster.advance(ms),
    machine: (name: string, more?: MachineOptions) => machineIn(cluster, name, more),
    host: (name: string) => get<Json<'Host'>>(`/api/v1/hosts/${encodeURIComponent(name)}`),
    /** The machines, without targets. */
    hosts: async () =>
      (await list()).flatMap(({ kind, hostId, state }) => (kind === 'host' ? `${hostId} ${state}` : [])),
    /** The messages since the last call. */
    news: () => told.splice(0),
    write: (request: vedette.v1.IWriteRequest, caller = {}) =>
      ask(broker().service.write(request, { ...CALL, ...caller })),
    /** The rounded result for each instance. */
    async values(query: string): Promise<Record<string, number>> {
      const path = `/prometheus/api/v1/query?query=${encodeURIComponent(query)}`;
      const { data } = await get<{ data: { result: { metric: { instance: string }; value: [number, string] }[] } }>(
        path,
      );
      return Object.fromEntries(
        data.result.map(({ metric, value }) => [metric.instance, +Number(value[1]).toFixed(2)]),
      );
    },
  };
}
