// Tells the brokers at once when the host shuts down, boots or installs packages, so that its alerts get time (machines/host-plan.ts).
//
// Invariants
//   1. Announcements arrive in their order, each with its age. So one that is late gains no time.
//   2. A shutdown is saved, and announced again before its boot, because the network or the broker may have gone first.
//   3. While no unit starts or stops and no package changes, a look costs only a few calls of `stat`.
import { existsSync } from 'node:fs';
import { hasCode } from '../../../../core/base/errors.ts';
import type { HostId, Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import type { AnnouncedEvent } from '../../../../core/features/annotations/announcement.ts';
import { parseUnitStates, PROPERTIES } from '../../../../core/host/systemd/unit-state.ts';
import type { Clock, Timer } from '../../../../streams/time/clock.ts';
import { unlessBusy } from '../../../../streams/time/poll.ts';
import { repeat } from '../../../../streams/time/repeat.ts';
import type { MonitorClient } from '../../../base/api/monitor-client.ts';
import { type AnyBrokerPorts, createAnyBroker } from '../../link/any-broker.ts';
import type { CounterFile } from '../host/counter-file.ts';
import { lastChangeOfRuns } from '../units/runs.ts';
import type { Systemctl } from '../units/watch-units.ts';
import { secondsSinceBoot } from './find-boots.ts';
import { arePackagesLocked, isRpmLocked, lastChangeOfPackages } from './find-packages.ts';
import { bootIdOf, modifiedMs, openMemory } from './finder.ts';

export interface AnnouncerPorts extends Omit<AnyBrokerPorts<Pick<MonitorClient, 'announceChange'>>, 'broker'> {
  readonly hostId: HostId;
  /** The directory with /proc, /run and /var; usually ''. */
  readonly root?: string | undefined;
  readonly file: CounterFile;
  readonly systemctl?: Systemctl | undefined;
  readonly clock: Clock;
}

export interface Announcer {
  /** @param broker returns the address of the broker that has the agent's session. That one is asked first. */
  useSession(broker: () => string | null): void;
  /** True while the host boots or installs packages, unless the brokers have taken that announcement. Older ones take none. */
  readonly isChangeUnheard: () => boolean;
  /** Ends the looks. If the host shuts down, it resolves when the brokers know that, or after `leaveMs`. */
  readonly leave: () => Promise<void>;
}

interface Unsent {
  readonly event: AnnouncedEvent;
  readonly key: string;
  /** Monotonic. */
  readonly at: Millis;
}

interface Saved {
  readonly boot: string;
  readonly shutdownMs?: Millis;
  readonly isInstalling?: boolean;
}

const { announceEveryMs, progressEveryMs, installedAfterMs, leaveMs, bootedEveryMs, loopMs } = limits.hostChanges;
/** The directory in /run that an installed unit touches when a shutdown begins (cli/install/shutdown-unit.ts). */
export const SHUTDOWN_SIGN = 'vedette-shutdown';
const RETRY_MS: Millis = 200;
const QUESTIONS_MAX = 5;
const NEVER = Number.NEGATIVE_INFINITY;

const pause = (clock: Clock) => new Promise<void>((done) => clock.after(RETRY_MS, done));

const isRefusal = (error: unknown): boolean =>
  hasCode(error, 'UNIMPLEMENTED', 'FAILED_PRECONDITION', 'INVALID_ARGUMENT');

function createOutbox(ports: AnnouncerPorts, broker: () => string | null) {
  const { clock, hostId } = ports;
  const anyBroker = createAnyBroker({ ...ports, broker }, { isRare: true });
  const taken = new Set<AnnouncedEvent>();
  let unsent: Unsent[] = [];
  let sending: Promise<void> | null = null;

  async function sendAll(): Promise<void> {
    for (let first = unsent[0]; first !== undefined; first = unsent[0]) {
      const { event, key, at } = first;
      const message = { hostId, event, key, ageMs: Math.max(0, Math.round(clock.monotonic() - at)) };
      try {
        await anyBroker((client) => client.announceChange(message, { deadlineMs: leaveMs / 2 }));
        taken.add(event);
      } catch (error) {
        // The session tells of brokers that cannot be reached.
        if (!isRefusal(error)) return;
      }
      unsent = unsent.filter((one) => one !== first);
    }
  }

  return {
    /** @param atMs by the wall clock. */
    add(event: AnnouncedEvent, atMs: Millis): void {
      const at = clock.monotonic() - Math.max(0, clock.now() - atMs);
      unsent = [...unsent.filter((one) => one.event !== event), { event, key: `${atMs}`, at }];
      taken.delete(event);
    },
    isTaken: (event: AnnouncedEvent): boolean => taken.has(event),
    isEmpty: (): boolean => unsent.length === 0,
    flush: (): Promise<void> => (sending ??= sendAll().finally(() => (sending = null))),
  };
}

/** Null if systemd does not answer. */
async function isShuttingDown({ systemctl }: AnnouncerPorts): Promise<boolean | null> {
  const shown = await systemctl?.(['show', `--property=${PROPERTIES.join()}`, '--', 'shutdown.target']);
  return parseUnitStates(shown ?? '')[0]?.hasJob ?? null;
}

/** The signal that stops the agent may also kill its first question. */
async function isStoppedByShutdown(ports: AnnouncerPorts): Promise<boolean> {
  const { root = '', clock } = ports;
  for (let tries = 0; tries < QUESTIONS_MAX; tries++) {
    const answer = await isShuttingDown(ports);
    if (answer !== null || !existsSync(`${root}/run/systemd/system`)) return answer === true;
    // Without D-Bus, or from a container, the only sign is that systemd has closed the logins.
    if (existsSync(`${root}/run/nologin`)) return true;
    if (tries > 0) await pause(clock);
  }
  return false;
}

/** Calls `booted` when systemd has started all units of the boot. Without systemd, it never does. */
function awaitEndOfBoot({ clock, systemctl }: AnnouncerPorts, booted: () => void): Timer {
  const endAt = clock.monotonic() + loopMs;
  const ask = unlessBusy(async () => {
    const hasEnded = /^SystemState=(?:running|degraded)$/m.test(
      (await systemctl?.(['show', '--property=SystemState'])) ?? '',
    );
    if (hasEnded) booted();
    if (hasEnded || clock.monotonic() > endAt) timer.cancel();
  });
  const timer = repeat(clock, bootedEveryMs, ask);
  return timer;
}

export function announceChanges(ports: AnnouncerPorts): Announcer {
  const { clock, root = '' } = ports;
  const memory = openMemory<Saved>(ports.file);
  let broker = (): string | null => null;
  const outbox = createOutbox(ports, () => broker());
  const before = memory.load();
  const boot = bootIdOf(root);
  const bootMs = Math.max(before?.shutdownMs ?? 0, Math.round(clock.now() - 1_000 * secondsSinceBoot(root)));
  const hasBooted = before !== null && (before.boot !== boot || before.shutdownMs !== undefined);
  let saved: Saved = { boot, isInstalling: !hasBooted && before?.isInstalling === true };
  let packagesMs = lastChangeOfPackages(root);
  const lastChangeOfUnits = () => Math.max(lastChangeOfRuns(root), modifiedMs(`${root}/run/${SHUTDOWN_SIGN}`));
  let runsMs = lastChangeOfUnits();
  let announcedAt = NEVER;
  let busyAt = clock.monotonic();

  function save(change: Partial<Saved>): void {
    saved = { ...saved, ...change };
    memory.save(saved);
  }

  function lookAtPackages(haveRunsChanged: boolean): void {
    const at = clock.monotonic();
    const changedMs = lastChangeOfPackages(root);
    // A script of rpm may stop a service before the database changes. dpkg writes first, and apt also takes its lock just to look.
    const isBusy = changedMs !== packagesMs || (haveRunsChanged && !saved.isInstalling && isRpmLocked(root));
    packagesMs = changedMs;
    if (isBusy) busyAt = at;
    if (isBusy && (!saved.isInstalling || at - announcedAt >= progressEveryMs)) {
      announcedAt = at;
      outbox.add('installing', clock.now());
      save({ isInstalling: true });
    }
    if (!saved.isInstalling || at - busyAt < installedAfterMs) return;
    busyAt = at;
    if (arePackagesLocked(root)) return;
    outbox.add('installed', clock.now());
    save({ isInstalling: false });
  }

  function shutDown(): void {
    if (saved.shutdownMs !== undefined) return;
    const shutdownMs = clock.now();
    outbox.add('shutdown', shutdownMs);
    save({ shutdownMs });
    void outbox.flush();
  }

  const lookAtSystemd = unlessBusy(async () => {
    if (await isShuttingDown(ports)) shutDown();
  });

  function look(): void {
    const changedMs = lastChangeOfUnits();
    lookAtPackages(changedMs !== runsMs);
    // Other units may stop long before the agent.
    if (changedMs !== runsMs) lookAtSystemd();
    runsMs = changedMs;
    if (!outbox.isEmpty()) void outbox.flush();
  }

  if (before?.shutdownMs !== undefined) outbox.add('shutdown', before.shutdownMs);
  if (hasBooted) outbox.add('boot', bootMs);
  const booting = hasBooted ? awaitEndOfBoot(ports, () => outbox.add('booted', clock.now())) : null;
  save({});
  clock.defer(look);
  const timer = repeat(clock, announceEveryMs, look);
  return {
    useSession: (current) => void (broker = current),
    isChangeUnheard: () =>
      (hasBooted && clock.now() - bootMs < limits.services.excuseMs && !outbox.isTaken('boot')) ||
      (saved.isInstalling === true && !outbox.isTaken('installing')),
    async leave() {
      timer.cancel();
      booting?.cancel();
      // The session ends meanwhile.
      const last = broker();
      broker = () => last;
      if (await isStoppedByShutdown(ports)) shutDown();
      const endAt = clock.monotonic() + leaveMs;
      while (saved.shutdownMs !== undefined && !outbox.isEmpty() && clock.monotonic() < endAt) {
        await outbox.flush();
        if (!outbox.isEmpty()) await pause(clock);
      }
    },
  };
}
