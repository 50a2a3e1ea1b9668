// Keeps the list of this host's services, and with --services auto, the targets that the scraper gets for them.
//
//   /proc ─▶ scan ─┐                  ┌▶ list ─▶ heartbeats
//   remembered ────┼▶ plan ─▶ service ┤
//   --service ─────┘                  └▶ targets ─▶ scraper
//
// Each round reads only the listeners. The processes are read when these have changed, and now and then.
import { describeError } from '../../../core/errors.ts';
import type { Millis } from '../../../core/ids.ts';
import { limits } from '../../../core/limits.ts';
import type { HostService, PortUnits } from '../../../core/services/host-service.ts';
import { endpointOf, type ServiceSettings } from '../../../core/services/settings.ts';
import { keepClosedPorts, parsePortUnits, SS_ARGUMENTS } from '../../../core/systemd/port-units.ts';
import { isUrl, toUrl } from '../../../core/url.ts';
import type { Timer } from '../../../streams/clock.ts';
import { alignedDelay } from '../../../streams/repeat.ts';
import { createPace } from '../../../streams/run-work.ts';
import type { AgentServices } from '../agent.ts';
import type { ListContainers } from '../host/container-names.ts';
import { createProblemLog } from '../problem-log.ts';
import type { FoundTargets } from '../scrape/scraper.ts';
import { ownersAt } from './owners.ts';
import { idOf, type PlannedService, planServices, SCRAPED, type ScrapedPort } from './plan.ts';
import type { KnownService } from './reader.ts';
import type { Remembered } from './remembered.ts';
import type { RunningService, RunningServicePorts } from './running-service.ts';
import { type FoundService, readListeners, scanHost } from './scan-host.ts';

export interface ServicesPorts extends Pick<RunningServicePorts, 'clock' | 'warn' | 'intervalMs'> {
  /** The directory that stands for `/`; '' except in tests. */
  readonly root: string;
  readonly services: readonly KnownService[];
  readonly settings: readonly ServiceSettings[];
  /** Tells whether a name or an address means this host. */
  readonly isOwnHost: (host: string) => boolean;
  readonly listContainers?: ListContainers;
  /** Resolves to the output of that program; to null if it fails. */
  readonly ss?: (args: readonly string[]) => Promise<string | null>;
  /** How the user turns --services auto on. */
  readonly consent: Pick<HostService, 'reason' | 'remedy'>;
  /** Null unless the user has done that. */
  readonly reading: {
    readonly remembered: Remembered;
    readonly start: (plan: PlannedService, changed: () => void) => RunningService;
  } | null;
}

export type Services = AgentServices & FoundTargets;

const { listenersEveryMs, waitingScanMs, scanMs } = limits.services;

/** Returns a function that takes a text which changes with the listeners. Only a change starts a process. */
function followPorts({ ss, clock }: ServicesPorts): (listeners: string) => Promise<PortUnits> {
  const withClosed = keepClosedPorts();
  let known = { listeners: '', open: new Map<string, string>(), retryAt: Number.POSITIVE_INFINITY };
  return async (listeners) => {
    const now = clock.monotonic();
    if (listeners !== known.listeners || now >= known.retryAt) {
      const output = await ss?.(SS_ARGUMENTS);
      known = {
        listeners,
        open: parsePortUnits(output ?? ''),
        retryAt: output === null ? now + scanMs : Number.POSITIVE_INFINITY,
      };
    }
    return withClosed(known.open, now);
  };
}

const withTies =
  (plan: PlannedService, service: RunningService | undefined) =>
  (how: HostService): HostService => ({ ...how, ...plan.runsIn, ...service?.needs });

export function watchServices(ports: ServicesPorts): Services {
  const { clock, root, reading } = ports;
  const stopping = new AbortController();
  const report = createProblemLog('finding services', ports);
  const running = new Map<string, RunningService>();
  let planned = new Map<string, PlannedService>();
  /** Null until the first scan has ended. */
  let found: readonly FoundService[] | null = null;
  let scraped: readonly ScrapedPort[] = [];
  let scanned = { at: 0 as Millis, listeners: '', isSettled: false };
  const readPortUnits = followPorts(ports);
  let portUnits: PortUnits = {};
  let changed = () => {};
  let timer: Timer;

  function plan(): void {
    if (found === null || stopping.signal.aborted) return;
    const fails = (id: string) => running.get(id)?.shown.reason !== undefined;
    const remembered = reading?.remembered.list() ?? [];
    planned = planServices({ ...ports, found, scraped, fails, remembered, ownersAt: (at) => ownersAt(root, at) });
    for (const before of remembered) {
      const { runsIn = {} } = planned.get(idOf(before)) ?? {};
      const isSame = runsIn.unit === before.runsIn?.unit && runsIn.container === before.runsIn?.container;
      if (!isSame && !before.isFormer && planned.has(idOf(before))) reading?.remembered.add({ ...before, runsIn });
    }
    const wanted = new Map([...planned].filter(([, { wasRead, readBy }]) => wasRead || readBy === undefined));
    for (const [id, service] of running) if (!wanted.has(id) && running.delete(id)) service.stop();
    for (const [id, one] of wanted) {
      const service = running.get(id) ?? reading?.start(one, planAndTell);
      if (service !== undefined) running.set(id, service);
      service?.follow(one);
    }
  }

  function planAndTell(): void {
    plan();
    if (!stopping.signal.aborted) changed();
  }

  function shown(id: string, { name, port, readBy, isLeaving }: PlannedService): HostService[] {
    if (isLeaving) return [];
    if (readBy === SCRAPED) return [{ name, port, state: 'read', reason: 'The agent has it as a target already.' }];
    if (readBy === undefined) return [running.get(id)?.shown ?? { name, port, state: 'found', ...ports.consent }];
    const exporter = [...planned].find(([, other]) => other.name === readBy && !other.isLeaving);
    const [how] = exporter === undefined ? [] : shown(...exporter);
    const isRead = how === undefined || how.state === 'read';
    return [isRead ? { name, port, state: 'read', reason: `${readBy} reads it.` } : { ...how, name, port }];
  }

  async function round(): Promise<void> {
    const all = readListeners(root);
    const [at, listeners] = [clock.monotonic(), all.map(({ inode }) => inode).join()];
    const isWaiting = [...running.values()].some(({ shown }) => shown.state !== 'read' || shown.reason !== undefined);
    const isSame = listeners === scanned.listeners;
    // A server that has just begun to listen may not have its title or its socket yet, so the next round looks again.
    if (found === null || !isSame || !scanned.isSettled || at - scanned.at >= (isWaiting ? waitingScanMs : scanMs)) {
      found = await scanHost(root, ports.services, all, createPace(clock, stopping.signal), ports.listContainers);
      scanned = { at, listeners, isSettled: isSame };
    }
    planAndTell();
    portUnits = await readPortUnits(listeners);
  }

  function roundAfter(delayMs: Millis): Timer {
    return clock.after(delayMs, () => {
      void round()
        .then(() => '', describeError)
        .then((problem) => {
          if (stopping.signal.aborted) return;
          report(problem);
          timer = roundAfter(alignedDelay(clock, Math.min(listenersEveryMs, ports.intervalMs)));
        });
    });
  }
  timer = roundAfter(0);

  return {
    list: () => found && [...planned].flatMap(([id, one]) => shown(id, one).map(withTies(one, running.get(id)))),
    portUnits: () => portUnits,
    targets: () => [...running.values()].flatMap((service) => (service.hasTarget ? [service.target] : [])),
    follow(onChange) {
      changed = onChange;
    },
    leaveOut(urls) {
      scraped = urls.flatMap((url) => {
        const { host, port = 0 } = endpointOf(url) ?? {};
        if (host === undefined || !ports.isOwnHost(host)) return [];
        return { port, target: isUrl(url) ? (toUrl(url).searchParams.get('target') ?? undefined) : undefined };
      });
      plan();
    },
    stop() {
      stopping.abort();
      timer.cancel();
      for (const service of running.values()) service.stop();
    },
  };
}
