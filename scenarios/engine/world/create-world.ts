// Creates a world (world.ts): real brokers on simulated machines, in virtual time.
import { brokerRoutes } from '../../../src/actors/broker/broker-routes.ts';
import { compilePath } from '../../../src/actors/base/api/http-path.ts';
import { isReply } from '../../../src/actors/base/api/http-route.ts';
import type { FetchJson } from '../../../src/actors/dashboard/cluster-routes.ts';
import { faultyClient } from '../../../src/actors/base/faults/faulty-client.ts';
import { createLinkFaults, type LinkFaults } from '../../../src/actors/base/faults/link-faults.ts';
import type { HistoryStore } from '../../../src/actors/storage/history/history-store.ts';
import { remembered } from '../../../src/core/base/cached.ts';
import { unavailable, VedetteError } from '../../../src/core/base/errors.ts';
import type { BrokerId, ClusterId, Millis } from '../../../src/core/base/ids.ts';
import type { Clock } from '../../../src/streams/time/clock.ts';
import { createClockView } from '../../../src/streams/time/clock-view.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import { breakConnections, createMachine, type Machine, runBroker, type RunningBroker } from './machine.ts';
import { createMemoryClient } from './memory-client.ts';
import { createMemoryDisk } from './memory-disk.ts';
import { createHistoryDisk, createMemoryHistory, FOR_EVER } from './memory-history.ts';
import { createMemoryRowStore } from './memory-row-store.ts';
import { memoryRedis } from './memory-redis.ts';
import { createCables } from './cables.ts';
import { settlePromises } from './promises.ts';
import type { Party, StartChange, World, WorldOptions } from './world.ts';
import { loadSchemas } from '../../../src/actors/base/api/check-body.ts';

// A broker loads the schemas for its first request with a body. That takes real time, so a run could not be repeated.
await loadSchemas();

/** The others disconnect from a process that has not answered keepalives for this long. */
const KEEPALIVE_MS = 3_500;
/** Virtual time advances in steps of this length. The continuations of settled promises run after each step. */
const STEP_MS = 5;
const SKIP_MAX_MS = 1_000;
const MEMORY_BYTES = 64 * 1024 * 1024;

const routesOf = remembered(({ broker, clock, inspector }: RunningBroker) =>
  brokerRoutes(broker, clock, inspector, () => ''),
);

function historyOf(node: Machine, clock: Clock, options: WorldOptions, warn: (message: string) => void): HistoryStore {
  const { retentionMs: rawMs = FOR_EVER.rawMs, rollupsMs = rawMs, retentionBytes = FOR_EVER.bytesMax } = options;
  const retention = { rawMs, minuteMs: rollupsMs, bytesMax: retentionBytes };
  const isPadded = options.retentionBytes !== undefined || options.freeBytes !== undefined;
  const store = createMemoryHistory(clock, { disk: node.historyDisk, retention, isPadded, warn });
  return options.aroundHistory?.(store) ?? store;
}

/** The process is gone, and its connections break. Its promises may still go on, so they are left with a disk that nobody else uses. */
function end(node: Machine): void {
  node.running = null;
  node.historyDisk.crash();
  node.historyDisk = node.historyDisk.copy();
  breakConnections(node);
}

/** The machine closes no connection. Others give theirs up when their keepalives get no answer, or when the machine is back and resets them. */
function powerOff(node: Machine, links: LinkFaults, clock: Clock): () => void {
  const cuts = [links.inject(node.address, '*', { cut: true }), links.inject('*', node.address, { cut: true })];
  const open = { breaks: new Set(node.breaks) };
  node.breaks.clear();
  node.running?.clock.revoke();
  node.disk.crash();
  end(node);
  clock.after(KEEPALIVE_MS, () => breakConnections(open));
  return () => {
    breakConnections(open);
    for (const cut of cuts) cut.lift();
  };
}

const fetcherOf =
  (machines: ReadonlyMap<BrokerId, Machine>): FetchJson =>
  async (address, path, change) => {
    const node = [...machines.values()].find(({ http }) => http === address);
    const process = node?.running;
    if (node === undefined || process === null || process === undefined || process.clock.paused)
      throw unavailable(`${address} is silent`);
    const url = new URL(path, 'http://world');
    const method = change?.method ?? 'GET';
    for (const route of routesOf(process)) {
      const params = route.method === method ? compilePath(route.path, route.takesRest)(url.pathname) : null;
      if (params === null) continue;
      let breakIt = () => {};
      const broken = new Promise<never>((_, reject) => (breakIt = () => reject(new Error(`${address} is gone`))));
      node.breaks.add(breakIt);
      try {
        const request = { params, query: url.searchParams, headers: {}, body: change?.body };
        const answer = await Promise.race([broken, route.handle(request)]);
        return isReply(answer) ? { status: answer.status, body: answer.body } : { status: 200, body: answer };
      } catch (error) {
        if (!(error instanceof VedetteError)) throw error;
        return { status: 500, body: { error: { code: error.code, message: error.message } } };
      } finally {
        node.breaks.delete(breakIt);
      }
    }
    return { status: 404, body: null };
  };

export function createWorld(options: WorldOptions): World {
  const clock = createVirtualClock({ startMs: options.startMs ?? 1_700_000_000_000 });
  const random = createRandom(options.seed);
  const all = Array.from(
    { length: options.brokers + (options.joiners ?? 0) },
    (_, at) => `broker-${at + 1}` as BrokerId,
  );
  const ids = all.slice(0, options.brokers);
  const warnings: string[] = [];
  const failures: VedetteError[] = [];
  const left: BrokerId[] = [];
  const { networkMs, syncMs } = options.latency ?? { networkMs: 0, syncMs: 0 };
  const newDisk = () => createMemoryDisk(clock, syncMs, options.freeBytes, random);
  const machines = new Map(all.map((id, at) => [id, createMachine(id, options.zones?.[at] ?? '', newDisk())]));
  const members = Object.fromEntries(ids.map((id) => [id, `mem-${id}:1`]));
  const links = createLinkFaults(clock, random.fork('links'));
  if (networkMs > 0) links.inject('*', '*', { delayMs: networkMs / 2, jitterMs: networkMs });
  const machineAt = (address: string) => [...machines.values()].find((each) => each.address === address);
  const cables = createCables(clock, links, machineAt, options.onPeerMessage);
  const rows = options.redis ? createMemoryRowStore(clock, 15 * 60_000) : null;
  const nobody: Party = { name: '', clock: createClockView(clock) };
  let callers = 0;

  function machine(id: BrokerId): Machine {
    const found = machines.get(id);
    if (found === undefined) throw new Error(`${id} is not a broker`);
    return found;
  }

  function running(id: BrokerId): RunningBroker {
    const process = machine(id).running;
    if (process === null) throw new Error(`${id} is not running`);
    return process;
  }

  function clientsOf({ name, clock: own }: Party) {
    return (address: string) => {
      const caller = () => (name === '' ? `agent-${++callers}` : name);
      const plain = createMemoryClient(clock, address, machineAt(address), caller);
      return faultyClient(links, own, name, options.aroundClient?.(plain, name) ?? plain);
    };
  }
  const client = clientsOf(nobody);

  function start(id: BrokerId, change: StartChange = {}): void {
    const node = machine(id);
    if (node.running !== null) throw new Error(`${id} is running`);
    if (change.fresh === true)
      Object.assign(node, { disk: newDisk(), historyDisk: createHistoryDisk(options.freeBytes) });
    if (change.disk !== undefined) node.disk = change.disk;
    const life = random.fork(`${id}/${node.starts++}`);
    const founding = { members, shards: change.shards ?? options.shards, replicas: options.replicas };
    const startMode = change.startMode ?? (ids.includes(id) ? { mode: 'found', founding } : { mode: 'restart' });
    const warn = (message: string) => void warnings.push(`${id}: ${message}`);
    const process = runBroker(node, clock, change.as ?? id, startMode, (own) => ({
      ...cables.plugIn(node, own),
      ...(options.snapshots === undefined ? {} : { snapshotOptions: options.snapshots }),
      clients: clientsOf({ name: node.address, clock: own }),
      random: life,
      memoryBytes: options.memoryBytes ?? MEMORY_BYTES,
      sendMessage: options.sendMessage ?? (() => Promise.resolve()),
      ...(options.history === true ? { history: historyOf(node, own, options, warn) } : {}),
      heartbeatMs: options.heartbeatMs ?? 50,
      skewMs: change.skewMs ?? 0,
      formats: { holdsFormats: change.holdsFormats === true, readsFormats: change.readsFormats },
      ownRows: options.ownRows === true,
      ...(rows === null ? {} : { redis: memoryRedis(rows, options.redis === 'read') }),
      ...(options.remoteWrite === undefined ? {} : { remoteWrite: options.remoteWrite }),
      warn,
      crash: () => node.running === process && (change.die ?? crash)(id),
    }));
    const { broker } = process;
    const isCurrent = () => node.running === process;
    broker.failed.subscribe((error) => {
      if (isCurrent()) failures.push(error);
    });
    broker.left.subscribe(() => {
      left.push(id);
      clock.defer(() => {
        if (!isCurrent()) return;
        end(node);
        broker.stop(() => {});
      });
    });
    node.running = process;
    options.onStart?.(broker, process.clock);
  }

  async function join(id: BrokerId, via: BrokerId, replicas = options.replicas): Promise<void> {
    const admitting = running(via).broker.admin.addBroker({
      id,
      grpc: machine(id).address,
      http: machine(id).http,
      zone: machine(id).zone,
    });
    let answer: Awaited<typeof admitting> | undefined;
    let failure: unknown;
    admitting.then(
      (admission) => (answer = admission),
      (error: unknown) => (failure = error),
    );
    await until(`${id} is admitted`, () => answer !== undefined || failure !== undefined);
    if (answer === undefined) throw failure;
    const { clusterId, shards, founders, brokers, membersIndex } = answer;
    const byId = (list: typeof founders) => Object.fromEntries(list.map((member) => [member.id, member.grpc]));
    const memberList = { index: membersIndex, members: byId(brokers) };
    const founding = { members: byId(founders), shards, replicas };
    start(id, { fresh: true, startMode: { mode: 'join', cluster: clusterId as ClusterId, founding, memberList } });
  }

  function crash(id: BrokerId): void {
    const node = machine(id);
    const process = node.running;
    if (process === null) return;
    process.clock.revoke();
    node.disk.crashAtRandom();
    end(node);
  }

  async function until(what: string, condition: () => boolean, withinMs: Millis = 20_000): Promise<void> {
    const deadline = clock.monotonic() + withinMs;
    while (!condition()) {
      if (clock.monotonic() >= deadline)
        throw new Error(`waited ${withinMs} virtual ms without success: ${what}\n${warnings.slice(-8).join('\n')}`);
      // Time in which nothing happens is skipped.
      const steps = Math.ceil(Math.min(clock.idleMs, deadline - clock.monotonic(), SKIP_MAX_MS) / STEP_MS);
      clock.advance(STEP_MS * Math.max(1, steps));
      await settlePromises();
    }
  }

  /** The timers that break the connections of paused brokers. Each belongs to one pause, and must not hit a later one. */
  const keepalives = new Map<BrokerId, { cancel(): void }>();
  const severed = new Map<string, () => void>();
  const pairOf = (one: BrokerId, other: BrokerId) => [one, other].sort().join();

  return {
    clock,
    ids,
    warnings,
    failures,
    left,
    links,
    rows,
    client,
    clientsOf,
    fetchJson: fetcherOf(machines),
    start,
    join,
    crash,
    powerOff: (id) => powerOff(machine(id), links, clock),
    until,
    get snapshotsOffered() {
      return cables.snapshotsOffered;
    },
    broker: (id) => running(id).broker,
    inspector: (id) => running(id).inspector,
    clockOf: (id) => running(id).clock,
    disk: (id) => machine(id).disk,
    historyDisk: (id) => machine(id).historyDisk,
    diskFaults: (id) => machine(id).diskFaults,
    memoryFaults: (id) => machine(id).memoryFaults,
    isRunning: (id) => machine(id).running !== null,
    stop(id, done) {
      const node = machine(id);
      const process = running(id);
      process.broker.stop(() => {
        if (node.running !== process) return;
        process.clock.revoke();
        end(node);
        done();
      });
    },
    pause(id) {
      const process = running(id);
      process.clock.pause();
      const keepalive = clock.after(KEEPALIVE_MS, () => {
        if (machine(id).running === process) breakConnections(machine(id));
      });
      keepalives.get(id)?.cancel();
      keepalives.set(id, keepalive);
    },
    resume(id) {
      keepalives.get(id)?.cancel();
      machine(id).running?.clock.resume();
    },
    cut(one, other) {
      const ends = [machine(one).address, machine(other).address] as const;
      const there = links.inject(ends[0], ends[1], { cut: true, refuse: true });
      const back = links.inject(ends[1], ends[0], { cut: true });
      severed.set(pairOf(one, other), () => [there, back].forEach((fault) => fault.lift()));
      links.reset(...ends);
    },
    heal: (one, other) => severed.get(pairOf(one, other))?.(),
    addresses: ids.map((id) => machine(id).address),
    async advance(ms) {
      const over = clock.monotonic() + ms;
      await until('time passes', () => clock.monotonic() >= over, ms);
    },
  };
}
