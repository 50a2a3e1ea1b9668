// Keeps the list of this host's services, and with --services auto, the targets that the scraper gets for them.
//
//   /proc ─▶ scan ─┐                  ┌▶ list ─▶ heartbeats
//   remembered ────┼▶ plan ─▶ service ┤
//   --service ─────┘                  └▶ targets ─▶ scraper
//
// Each round reads only the listeners. The processes are read when these have changed, and now and then.
import { describeError } from '../../../../core/base/errors.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import type { Forgetting, HostService, PortUnits } from '../../../../core/data/model/host-service.ts';
import { endpointOf, type ServiceSettings } from '../../../../core/host/services/settings.ts';
import { keepClosedPorts, parsePortUnits, SS_ARGUMENTS } from '../../../../core/host/systemd/port-units.ts';
import { isUrl, toUrl } from '../../../../core/base/net/url.ts';
import { poll } from '../../../../streams/time/poll.ts';
import { alignedDelay } from '../../../../streams/time/repeat.ts';
import { createPace } from '../../../../streams/run-work.ts';
import type { AgentServices } from '../../agent.ts';
import type { ListContainers } from '../host/container-names.ts';
import { createProblemLog } from '../../../../streams/problem-log.ts';
import type { FoundTargets } from '../scrape/scraper.ts';
import { Departures } from './departures.ts';
import { identified, Sightings } from './identity.ts';
import { ownersAt } from './owners.ts';
import { idOf, type PlannedService, planServices, SCRAPED, type ScrapedPort } from './plan.ts';
import type { KnownService } from './reader.ts';
import type { Remembered } from './remembered.ts';
import type { RunningService, RunningServicePorts } from './running-service.ts';
import { type FoundService, readListeners, readSocketPaths, scanHost } from './scan-host.ts';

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

/** Returns a function that tells what runs on the host. @param isWaiting true while somebody may be repairing a service. */
function followHost(ports: ServicesPorts) {
  const { clock, root, services, reading, listContainers } = ports;
  const readPortUnits = followPorts(ports);
  let found: readonly FoundService[] = [];
  let scanned = { at: 0 as Millis, sockets: '', isSettled: false };
  return async (isWaiting: boolean, signal: AbortSignal) => {
    const at = clock.monotonic();
    const listeners = readListeners(root);
    const inodes = listeners.map(({ inode }) => inode).join();
    const sockets = `${inodes} ${reading === null ? '' : readSocketPaths(root).join()}`;
    const portUnits = await readPortUnits(inodes);
    const isSame = sockets === scanned.sockets;
    // A server that has just begun to listen may not have its title or its socket yet, so the next round looks again.
    if (!isSame || !scanned.isSettled || at - scanned.at >= (isWaiting ? waitingScanMs : scanMs)) {
      found = await scanHost(root, services, listeners, createPace(clock, signal), listContainers, portUnits);
      scanned = { at, sockets, isSettled: isSame };
    }
    return { found, portUnits };
  };
}

/** A server that still listens is then found anew. Its owner stays known, so that no other user gets its password. */
function forget(
  asked: string,
  planned: ReadonlyMap<string, PlannedService>,
  running: ReadonlyMap<string, RunningService>,
  remembered: Remembered,
): Forgetting {
  const exporter = [...running].find(([, { stoppedServer }]) => stoppedServer && idOf(stoppedServer) === asked);
  const id = planned.has(asked) ? asked : (exporter?.[0] ?? asked);
  const plan = planned.get(id);
  const service = running.get(id);
  if (plan === undefined) return 'unknown';
  if (service === undefined) return 'running';
  if (!service.hasTarget) return 'unknown';
  if (!service.hasTrouble) return 'running';
  remembered.remove(plan);
  if (remembered.list().some((one) => idOf(one) === idOf(plan) && !one.isFormer))
    throw new Error('the agent cannot write to its data directory');
  return 'forgotten';
}

/** It stays in the list, so that its alert is tied to its unit. */
function stoppedServerOf(
  { stoppedServer }: RunningService,
  planned: ReadonlyMap<string, PlannedService>,
): HostService | [] {
  if (stoppedServer === undefined || planned.has(idOf(stoppedServer))) return [];
  const { name, port, runsIn } = stoppedServer;
  return { name, port, state: 'read', down: true, reason: 'It has stopped.', ...runsIn };
}

function scrapedPortOf(url: string, { isOwnHost }: ServicesPorts): ScrapedPort | [] {
  const { host, port = 0 } = endpointOf(url) ?? {};
  if (host === undefined || !isOwnHost(host)) return [];
  return { port, target: isUrl(url) ? (toUrl(url).searchParams.get('target') ?? undefined) : undefined };
}

const withTies =
  (plan: PlannedService, service: RunningService | undefined) =>
  (how: HostService): HostService => ({ ...how, ...plan.runsIn, ...service?.needs });

/** Null until the remembered servers have been tried. Meanwhile, the brokers keep the last agent's list. */
function listOf(
  planned: ReadonlyMap<string, PlannedService>,
  running: ReadonlyMap<string, RunningService>,
  { consent }: ServicesPorts,
): HostService[] | null {
  function shown(id: string, { name, port, readBy, isLeaving }: PlannedService): HostService[] {
    if (isLeaving) return [];
    if (readBy === SCRAPED) return [{ name, port, state: 'read', reason: 'The agent has it as a target already.' }];
    if (readBy === undefined) return [running.get(id)?.shown ?? { name, port, state: 'found', ...consent }];
    const exporter = [...planned].find(([, other]) => other.name === readBy && !other.isLeaving);
    const [how] = exporter === undefined ? [] : shown(...exporter);
    const isRead = how === undefined || how.state === 'read';
    return [isRead ? { name, port, state: 'read', reason: `${readBy} reads it.` } : { ...how, name, port }];
  }

  if ([...running.values()].some(({ isUntried }) => isUntried)) return null;
  const decided = [...planned].filter(([id, { readBy }]) => readBy !== undefined || !running.get(id)?.isUndecided);
  return [
    ...decided.flatMap(([id, one]) => shown(id, one).map(withTies(one, running.get(id)))),
    ...[...running.values()].flatMap((service) => stoppedServerOf(service, planned)),
  ];
}

export function watchServices(ports: ServicesPorts): Services {
  const { clock, root, reading } = ports;
  const stopping = new AbortController();
  const report = createProblemLog('finding services', ports);
  const running = new Map<string, RunningService>();
  let planned = new Map<string, PlannedService>();
  /** Null until the first scan has ended. */
  let found: readonly FoundService[] | null = null;
  let scraped: readonly ScrapedPort[] = [];
  const lookAtHost = followHost(ports);
  const sightings = new Sightings();
  const departures = new Departures();
  let portUnits: PortUnits = {};
  let changed = () => {};

  function plan(): void {
    if (found === null || stopping.signal.aborted) return;
    const fails = (id: string) => running.get(id)?.shown.reason !== undefined;
    const remembered = reading?.remembered.list() ?? [];
    const before = planned;
    planned = planServices({
      ...ports,
      found,
      sightings,
      scraped,
      fails,
      isRemoved: departures.isRemoved,
      remembered,
      ownersAt: (at) => ownersAt(root, at),
    });
    if (reading === null) departures.notePlans(before, planned, clock.monotonic());
    const wanted = new Map([...planned].filter(([, one]) => one.remembered !== undefined || one.readBy === undefined));
    for (const [id, service] of running) {
      const isForgotten = service.hasTarget && wanted.get(id)?.remembered === undefined;
      if ((isForgotten || !wanted.has(id)) && running.delete(id)) service.stop();
    }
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

  async function round(signal: AbortSignal): Promise<void> {
    const isWaiting = [...running.values()].some(({ shown }) => shown.state !== 'read' || shown.reason !== undefined);
    const host = await lookAtHost(isWaiting, signal);
    const remembered = reading?.remembered.list() ?? [];
    await departures.noteContainers([...host.found, ...remembered], ports.listContainers);
    portUnits = host.portUnits;
    found = identified(host.found, remembered);
    sightings.note(found, remembered, clock.monotonic());
    planAndTell();
  }

  const pauseMs = (): Millis => alignedDelay(clock, Math.min(listenersEveryMs, ports.intervalMs));
  const rounds = poll(clock, { pauseMs, first: 0 }, async (signal) => {
    const problem = await round(signal).then(() => '', describeError);
    if (!signal.aborted) report(problem);
  });

  return {
    list: () => found && (listOf(planned, running, ports)?.concat(departures.stopped) ?? null),
    portUnits: () => portUnits,
    targets: () => [...running.values()].flatMap((service) => (service.hasTarget ? [service.target] : [])),
    forget(name, port) {
      const result = reading === null ? 'unknown' : forget(idOf({ name, port }), planned, running, reading.remembered);
      planAndTell();
      return result;
    },
    follow(onChange) {
      changed = onChange;
    },
    leaveOut(urls) {
      scraped = urls.flatMap((url) => scrapedPortOf(url, ports));
      plan();
    },
    stop() {
      stopping.abort();
      rounds.stop();
      for (const service of running.values()) service.stop();
    },
  };
}
