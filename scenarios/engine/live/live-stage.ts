// Real processes as a stage for scenarios. The cluster runs under `vedette up`, whose dashboard crashes, stops and freezes brokers; faults of
// links, disks, clocks and memory go to the brokers themselves, which need --allow-faults. Additional processes (own-processes.ts) get
// their signals directly from this one.
//
//   scenario ──▶ dashboard ──▶ vedette up ──signals──▶ brokers
//      ├──────── faults over HTTP ─────────────────────▶ brokers
//      └──────── agents, in this process, over gRPC ───▶ brokers
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { Subject } from 'rxjs';
import type { NodeStatus } from '../../../src/actors/base/api/admin-service.ts';
import { faultyClient } from '../../../src/actors/base/faults/faulty-client.ts';
import { createLinkFaults, injectOnLinks } from '../../../src/actors/base/faults/link-faults.ts';
import type { Json } from '../../../src/actors/base/api/table/json.ts';
import { createNodeDisk } from '../../../src/actors/base/stores/disk/node-disk.ts';
import { createMonitorClients } from '../../../src/actors/transports/grpc/grpc-client.ts';
import { VedetteError } from '../../../src/core/base/errors.ts';
import type { Millis } from '../../../src/core/base/ids.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { repeat } from '../../../src/streams/time/repeat.ts';
import type { Clock } from '../../../src/streams/time/clock.ts';
import { createRealClock } from '../../../src/streams/time/real-clock.ts';
import {
  type Effect,
  effectOf,
  type ResolvedFault,
  type MachineChange,
  type Stage,
  type StageBroker,
} from '../run/stage.ts';
import { eventually } from '../run/waiting.ts';
import { corruptLog } from '../world/corrupt-log.ts';
import { copyDirectory } from './copy-directory.ts';
import { askJson, askWithRetries, fetchJson, isRefused } from './http.ts';
import { openLiveViewer } from './live-viewer.ts';
import { openWebhook } from './webhook.ts';
import type { OwnCluster } from './own-cluster.ts';
import type { LiveRedis } from './own-redis.ts';
import { createProcessFaults } from './process-faults.ts';
import { followMachines } from './machine-feed.ts';

export interface LiveStage extends Stage {
  /** @param roundMs the time between two looks at the statecharts of a broker. */
  start(roundMs?: Millis): Promise<void>;
  stop(): void;
}

/** A fault that was sent to a broker ends by itself after this time, in case nobody heals it. */
const LEASE_MS: Millis = 10 * 60_000;
/** Disk faults that kill a broker. */
const DEADLY: readonly string[] = ['fsync-error', 'torn-write'];
/** A broker lists the statecharts of its agents, but only while they are connected. Those of the run are followed in this process. */
const OWN_AGENTS = /^agent\/(?:host|probe)-\d+$/;
const NODES = '/api/v1/cluster/nodes';
const ROUND_MS: Millis = 100;
const MEMBERS_MS: Millis = 1_000;
const TIMEOUT_MS: Millis = 10_000;
const FIRST_NODES_MS: Millis = 60_000;

/** Numbers the faults of all stages in this process, so that their names differ. */
let faults = 0;

interface NodeList {
  readonly nodes: readonly NodeStatus[];
}

function rethrowIfRejected(error: unknown): false {
  if (error instanceof VedetteError) throw error;
  return false;
}

/** A dashboard that has just started does not know the brokers yet, so requests are repeated for a while. */
async function listNodes(clock: Clock, dashboard: string): Promise<NodeList> {
  let nodes: NodeList | null = null;
  let reason: unknown;
  await eventually(clock, FIRST_NODES_MS, async () => {
    nodes = await askJson<NodeList>(dashboard, NODES).catch((error: unknown) => {
      reason = error;
      return null;
    });
    return nodes !== null;
  });
  if (nodes === null) throw reason;
  return nodes;
}

/**
 * On a busy machine, the time of a fault can pass before a broker does anything that it would affect. So a fault stays until it has had an
 * effect, or until TIMEOUT_MS more have passed. Returns the number of affected operations at each broker.
 */
async function waitForEffect(clock: Clock, brokers: readonly string[], name: string): Promise<number[]> {
  const countAt = (http: string): Promise<number> =>
    askJson<Partial<Json<'FaultList'>>>(http, '/api/v1/faults').then(
      ({ touched }) => touched?.[name] ?? 0,
      () => 0,
    );
  let counts: number[] = [];
  await eventually(clock, TIMEOUT_MS, async () => {
    counts = await Promise.all(brokers.map(countAt));
    return counts.some((count) => count > 0);
  });
  return counts;
}

/**
 * @param dashboard the address of the dashboard that carries out the faults.
 * @param own the cluster, if it was started for this run.
 * @param redis the Redis that the brokers also write to.
 */
export async function createLiveStage(
  dashboard: string,
  own: OwnCluster | null,
  redis: LiveRedis | null,
  seed: string,
): Promise<LiveStage> {
  const clock = createRealClock();
  const random = createRandom(`${seed}/stage`);
  const links = createLinkFaults(clock, random.fork('links'));
  const clients = createMonitorClients();
  const changes = new Subject<MachineChange>();
  const listed = await listNodes(clock, dashboard);
  let brokers: readonly StageBroker[] = listed.nodes.map(({ id, grpc, http }) => ({ id, grpc, http }));
  /** Active faults in brokers, by name. A broker that restarts gets them again. */
  const active = new Map<string, { readonly body: Json<'BrokerFault'>; readonly brokers: readonly string[] }>();
  const { applyToProcesses, powerOff } = createProcessFaults(clock, dashboard, own);
  let following: (() => void)[] = [];

  const httpOf = (id: string): string => brokers.find((broker) => broker.id === id)?.http ?? '';
  // A request that has timed out may still take effect. It is repeated, so that the fault cannot begin after it was healed.
  const inject = (id: string, name: string, body: Json<'BrokerFault'>) =>
    askWithRetries(httpOf(id), `/api/v1/faults/${name}`, { method: 'PUT', body });

  /** Starts a fault in the brokers themselves. @param local the same fault for connections of this process. */
  async function applyInBrokers(
    ids: readonly string[],
    body: Json<'BrokerFault'>,
    local: Effect | null = null,
  ): Promise<Effect> {
    const name = `scenario-${process.pid}-${++faults}`;
    active.set(name, { body, brokers: ids });
    // A broker that is down gets the fault when it returns.
    const injected = await Promise.all(ids.map((id) => inject(id, name, body).then(() => true, rethrowIfRejected)));
    const kills = 'disk' in body && DEADLY.includes(body.disk.kind);
    let touched = 0;
    return {
      touched: () => touched + (local?.touched() ?? 0),
      async heal() {
        const addresses = ids.map(httpOf);
        const seen = kills || (local?.touched() ?? 0) > 0 ? [] : await waitForEffect(clock, addresses, name);
        active.delete(name);
        await local?.heal();
        const path = `/api/v1/faults/${name}`;
        const requests = addresses.map((http) =>
          askWithRetries<Json<'HealedFault'>>(http, path, { method: 'DELETE', body: undefined }),
        );
        const answers = await Promise.allSettled(requests);
        const silent: string[] = [];
        answers.forEach((answer, at) => {
          // Without an answer, the count is lost: the fault has killed the process, or the first request has healed it and timed out.
          if (answer.status === 'fulfilled') touched += answer.value.touched;
          else if (kills && injected[at] === true) touched++;
          // A process that is gone, or has restarted, does not have the fault any more.
          else if (isRefused(answer.reason) || answer.reason instanceof VedetteError) touched += seen[at] ?? 0;
          else silent.push(ids[at] ?? '');
        });
        if (silent.length > 0) throw new Error(`${silent.join(', ')} did not answer`);
      },
    };
  }

  function applyToLinks(resolved: Extract<ResolvedFault, { type: 'links' }>): Promise<Effect> {
    const { links: pairs, fault, reset } = resolved;
    const local = effectOf([injectOnLinks(links, resolved)]);
    const body = { links: pairs.map(([from, to]): [string, string] => [from, to]), fault, reset, forMs: LEASE_MS };
    return applyInBrokers(
      brokers.map(({ id }) => id),
      body,
      local,
    );
  }

  /** Removes brokers that have left the cluster from the list, so that nothing waits for them. */
  async function forgetRemovedBrokers(): Promise<void> {
    const before = brokers;
    const answer = await askJson<NodeList>(dashboard, NODES).catch(() => null);
    if (answer === null) return;
    const hasLeft = (broker: StageBroker) =>
      before.includes(broker) && !answer.nodes.some((node) => node.id === broker.id);
    brokers = brokers.filter((broker) => !hasLeft(broker));
  }

  function directoryOf(id: string): string {
    if (own === null)
      throw new VedetteError('FAILED_PRECONDITION', 'this cluster was not started for the run, so its data must stay');
    return join(own.directory, id);
  }

  async function applyFault(resolved: ResolvedFault): Promise<Effect> {
    switch (resolved.type) {
      case 'crash':
        return applyToProcesses(resolved.brokers, 'crash');
      case 'power-off':
        return powerOff(resolved.brokers, (id) => changes.next({ at: clock.monotonic(), id: `${id}/*`, state: null }));
      case 'stop':
        return applyToProcesses(resolved.brokers, 'halt');
      case 'pause':
        return applyToProcesses(resolved.brokers, 'freeze');
      case 'wipe':
        return applyToProcesses(resolved.brokers, 'crash', (id) => {
          rmSync(directoryOf(id), { recursive: true });
          return true;
        });
      case 'copy':
        return copyDirectory(directoryOf(resolved.broker));
      case 'corrupt':
        return applyToProcesses(resolved.brokers, 'crash', (id) =>
          corruptLog(createNodeDisk(), directoryOf(id), random),
        );
      case 'links':
        return applyToLinks(resolved);
      case 'disk':
        return applyInBrokers(resolved.brokers, { disk: resolved.fault, forMs: LEASE_MS });
      case 'memory':
        return applyInBrokers(resolved.brokers, { memoryBytes: resolved.bytes, forMs: LEASE_MS });
      case 'clock': {
        const { skewMs, jumpMs, drift } = resolved;
        return applyInBrokers(resolved.brokers, { clock: { skewMs, jumpMs, drift }, forMs: LEASE_MS });
      }
      case 'redis':
        if (redis === null) throw new VedetteError('FAILED_PRECONDITION', 'this cluster has no Redis');
        return redis.applyFault(resolved.kind);
      case 'suspend':
        throw new VedetteError('FAILED_PRECONDITION', 'real processes cannot skip time');
      case 'dashboard':
        return applyToProcesses(['dashboard'], resolved.how === 'pause' ? 'freeze' : 'crash');
    }
  }

  const follow = (broker: StageBroker, roundMs = ROUND_MS) =>
    followMachines({
      clock,
      broker,
      roundMs,
      changed: (change) => void (OWN_AGENTS.test(change.id) || changes.next(change)),
      returned() {
        for (const [name, fault] of active)
          if (fault.brokers.includes(broker.id)) void inject(broker.id, name, fault.body).catch(() => {});
      },
    });

  return {
    mode: 'live',
    clock,
    get brokers() {
      return brokers;
    },
    changes,
    fetchJson,
    warnings: [],
    redis: redis?.store ?? null,
    applyFault,
    async start(roundMs) {
      const refreshing = repeat(clock, MEMBERS_MS, () => void forgetRemovedBrokers());
      following = [() => refreshing.cancel(), ...brokers.map((broker) => follow(broker, roundMs))];
    },
    clientsOf: (caller) => (address) => faultyClient(links, caller.clock, caller.name, clients.get(address)),
    openWebhook,
    disconnect: (caller) => void links.reset(caller, '*'),
    openViewer: () => openLiveViewer(own?.viewed ?? dashboard),
    async addBroker(id) {
      if (own === null) throw new VedetteError('FAILED_PRECONDITION', 'this cluster was not started for the run');
      const broker = await own.addBroker(id, brokers);
      brokers = [...brokers, broker];
      following.push(follow(broker));
    },
    stop() {
      for (const end of following) end();
      clients.close();
      clock.stop();
    },
  };
}
