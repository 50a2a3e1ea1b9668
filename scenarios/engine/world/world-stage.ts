// The simulated world as a stage for scenarios.
import { Subject } from 'rxjs';
import { NO_FIGURES } from '../../../src/actors/base/api/metrics-text.ts';
import { createDashboard, type Dashboard } from '../../../src/actors/dashboard/dashboard.ts';
import { injectOnLinks } from '../../../src/actors/base/faults/link-faults.ts';
import type { Recorder } from '../../../src/actors/base/inspector/recorder.ts';
import type { BrowserConnection } from '../../../src/actors/dashboard/live/browser-connection.ts';
import type { BrokerId, Millis } from '../../../src/core/base/ids.ts';
import { type ClockView, createClockView } from '../../../src/streams/time/clock-view.ts';
import { createInspector, type Inspector } from '../../../src/streams/charts/inspector.ts';
import { createRandom, type Random } from '../../../src/streams/random.ts';
import { disturbClocks } from '../run/clocks.ts';
import {
  type Effect,
  type ResolvedFault,
  type MachineChange,
  NO_EFFECT,
  type Stage,
  type WebhookStatus,
  type StageBroker,
  effectOf,
  together,
  type Viewer,
} from '../run/stage.ts';
import { followInspector } from '../run/timeline.ts';
import { corruptLog } from './corrupt-log.ts';
import { createViewerPair } from './memory-viewer.ts';
import { applyToRedis } from './redis-faults.ts';
import type { World } from './world.ts';

/** About the time for which `vedette up` leaves a dead broker down. */
const RESTART_MS: Millis = 1_000;

/** The time that a process takes to start. */
const BOOT_MS: Millis = 300;

interface DashboardProcess {
  readonly dashboard: Dashboard;
  readonly clock: ClockView;
  readonly connections: Subject<BrowserConnection>;
  /** Each of these breaks the connection of one viewer. */
  readonly breaks: Set<() => void>;
}

/** The open webhooks by URL. Each takes the body of a message, and returns false to refuse it. */
export type Webhooks = Map<string, (body: string) => WebhookStatus>;

function pause(world: World, ids: readonly BrokerId[]): Effect {
  const hit = ids.filter((id) => world.isRunning(id));
  for (const id of hit) world.pause(id);
  return { touched: () => hit.length, heal: () => hit.forEach(world.resume) };
}

/** @param crash ends a broker that is still shutting down when the copy is put back. */
function copyDisks(world: World, id: BrokerId, crash: (id: BrokerId) => void): Effect {
  const data = world.disk(id).image();
  const history = world.historyDisk(id).image();
  return {
    touched: () => 1,
    heal() {
      crash(id);
      world.disk(id).restore(data);
      world.historyDisk(id).restore(history);
    },
  };
}

function startDashboard(world: World, random: Random, follow: (inspector: Inspector) => void): DashboardProcess {
  const { clock } = world;
  const own = createClockView(clock, { leaps: true });
  const connections = new Subject<BrowserConnection>();
  const inspector = createInspector({ clock: own });
  const dashboard = createDashboard({
    say: () => {},
    warn: () => {},
    seeds: world.addresses,
    clients: world.clientsOf({ name: 'dashboard', clock: own }),
    fetchJson: world.fetchJson,
    connections,
    processFigures: () => NO_FIGURES,
    askSupervisor: null,
    drawChart: async () => '',
    clock: own,
    random: random.fork(`dashboard/${clock.monotonic()}`),
    inspector,
  });
  follow(inspector);
  return { dashboard, clock: own, connections, breaks: new Set() };
}

export function createWorldStage(world: World, seed: string, webhooks: Webhooks, recorder?: Recorder): Stage {
  const { clock, links } = world;
  const changes = new Subject<MachineChange>();
  const random = createRandom(`${seed}/stage`);
  const brokers: StageBroker[] = [];
  /** Brokers that a fault keeps down. */
  const keptDown = new Set<BrokerId>();

  /** Brokers that were removed, and could not learn it before they lost their disks. The others refuse them. */
  const refused = new Set<BrokerId>();
  const hasLeft = (id: BrokerId) => world.left.includes(id) || refused.has(id);

  function follow(inspector: Inspector): void {
    recorder?.watch(inspector);
    followInspector(inspector, clock, (change) => changes.next(change));
  }

  function begin(id: BrokerId, how: Parameters<World['start']>[1] = {}): void {
    if (world.isRunning(id)) return;
    try {
      world.start(id, { ...how, die: crash });
    } catch (error) {
      // A process that cannot write to its disk ends at once, and is started again.
      if (!(error instanceof Error && /\b(?:EIO|ENOSPC)\b/.test(error.message))) throw error;
      return restartSoon(id);
    }
    started(id);
  }

  function restartSoon(id: BrokerId): void {
    clock.after(RESTART_MS, () => {
      if (!keptDown.has(id) && !hasLeft(id)) begin(id);
    });
  }

  function started(id: BrokerId): void {
    if (!brokers.some((broker) => broker.id === id)) brokers.push({ id, grpc: `mem-${id}:1`, http: `http-${id}:1` });
    follow(world.inspector(id));
    // A broker with a fatal error ends its process, and is restarted.
    world.broker(id).failed.subscribe(({ message }) => {
      if (wasRemoved(id) && message.includes(`${id} is not among the peers`)) refused.add(id);
      clock.defer(() => crash(id));
    });
    world.broker(id).left.subscribe(() => changes.next({ at: clock.monotonic(), id: `${id}/*`, state: null }));
  }

  function wasRemoved(id: BrokerId): boolean {
    const others = brokers.map((one) => one.id as BrokerId).filter((other) => other !== id && world.isRunning(other));
    return others.some((other) =>
      world
        .broker(other)
        .view.status()
        .brokers.every((member) => member.id !== id),
    );
  }

  function crash(id: BrokerId): void {
    if (!world.isRunning(id)) return;
    world.crash(id);
    died(id);
    restartSoon(id);
  }

  function died(id: BrokerId): void {
    recorder?.died(id, clock.now());
    changes.next({ at: clock.monotonic(), id: `${id}/*`, state: null });
  }

  function powerOff(ids: readonly BrokerId[]): Effect {
    const switches: (() => void)[] = [];
    function end(id: BrokerId): void {
      switches.push(world.powerOff(id));
      died(id);
    }
    const effect = down(ids, end, false);
    return together([{ touched: () => 0, heal: () => switches.forEach((switchOn) => switchOn()) }, effect]);
  }

  /** Ends brokers, and keeps them down until the fault is healed. @param fresh true to restart them with empty disks. */
  function down(ids: readonly BrokerId[], end: (id: BrokerId) => void, fresh: boolean): Effect {
    const hit = ids.filter((id) => world.isRunning(id));
    for (const id of hit) {
      keptDown.add(id);
      end(id);
    }
    return {
      touched: () => hit.length,
      heal() {
        clock.after(BOOT_MS, () => {
          for (const id of hit) {
            keptDown.delete(id);
            begin(id, { fresh });
          }
        });
      },
    };
  }

  function stop(id: BrokerId): void {
    world.stop(id, () => {
      died(id);
      if (!keptDown.has(id)) begin(id);
    });
  }

  let viewing: DashboardProcess | null = null;

  function applyToDashboard(how: 'crash' | 'pause'): Effect {
    const process = viewing;
    if (process === null) return NO_EFFECT;
    if (how === 'pause') {
      process.clock.pause();
      return { touched: () => 1, heal: () => process.clock.resume() };
    }
    process.clock.revoke();
    links.reset('dashboard', '*');
    for (const breakIt of process.breaks) breakIt();
    viewing = null;
    return {
      touched: () => 1,
      heal() {
        viewing ??= startDashboard(world, random, follow);
      },
    };
  }

  /** The monotonic time of the stage stays, so that the steps of the scenario keep their distances. */
  function suspend(ms: Millis): Effect {
    const running = brokers.map(({ id }) => id as BrokerId).filter((id) => world.isRunning(id));
    const clocks = [...running.map((id) => world.clockOf(id)), ...(viewing === null ? [] : [viewing.clock])];
    clock.jump(ms);
    for (const own of clocks) own.leap(ms);
    return { touched: () => clocks.length, heal() {} };
  }

  function applyFault(resolved: ResolvedFault): Effect {
    switch (resolved.type) {
      case 'crash':
      case 'wipe':
        return down(resolved.brokers as BrokerId[], crash, resolved.type === 'wipe');
      case 'power-off':
        return powerOff(resolved.brokers as BrokerId[]);
      case 'copy':
        return copyDisks(world, resolved.broker as BrokerId, crash);
      case 'stop':
        return down(resolved.brokers as BrokerId[], stop, false);
      case 'corrupt': {
        const hit = resolved.brokers as BrokerId[];
        const effect = down(hit, crash, false);
        const damaged = hit.filter((id) => corruptLog(world.disk(id), '/data', random));
        return { touched: () => damaged.length, heal: effect.heal };
      }
      case 'pause':
        return pause(world, resolved.brokers as BrokerId[]);
      case 'links':
        return effectOf([injectOnLinks(links, resolved)]);
      case 'disk':
        return effectOf(resolved.brokers.map((id) => world.diskFaults(id as BrokerId).inject(resolved.fault)));
      case 'memory':
        return effectOf(resolved.brokers.map((id) => world.memoryFaults(id as BrokerId).inject(resolved.bytes)));
      case 'clock':
        return disturbClocks(
          resolved.brokers.flatMap((id) => (world.isRunning(id as BrokerId) ? [world.clockOf(id as BrokerId)] : [])),
          resolved,
        );
      case 'suspend':
        return suspend(resolved.byMs);
      case 'redis':
        return world.rows === null ? NO_EFFECT : applyToRedis(world.rows, clock, resolved.kind);
      case 'dashboard':
        return applyToDashboard(resolved.how);
    }
  }

  return {
    mode: 'sim',
    clock,
    get brokers() {
      return brokers.filter(({ id }) => !hasLeft(id as BrokerId));
    },
    changes,
    async start() {
      for (const id of world.ids) begin(id);
      viewing = startDashboard(world, random, follow);
    },
    clientsOf: (caller) => world.clientsOf(caller),
    disconnect: (caller) => void links.reset(caller, '*'),
    fetchJson: world.fetchJson,
    warnings: world.warnings,
    redis: world.rows,
    async openWebhook(take) {
      const url = `https://example.com/${webhooks.size}`;
      webhooks.set(url, take);
      return { url, close: () => void webhooks.delete(url) };
    },
    applyFault,
    openViewer(): Viewer {
      const pair = createViewerPair(clock);
      const process = viewing;
      if (process === null) clock.defer(pair.breakLink);
      else {
        process.breaks.add(pair.breakLink);
        clock.defer(() => process.clock.enter(() => process.connections.next(pair.connection)));
      }
      return pair.viewer;
    },
    async addBroker(id) {
      const via = world.ids.find((one) => world.isRunning(one));
      if (via === undefined) throw new Error('no broker is running');
      await world.join(id as BrokerId, via);
      started(id as BrokerId);
    },
  };
}
