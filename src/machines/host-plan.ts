// What one host has announced (core/features/annotations/announcement.ts). Every broker runs this chart from the control group's record, so
// a new leader has the same state. The two regions run side by side.
//
//   power      running ──shutdown──▶ down ──boot──▶ booting ──time is up──▶ running        down ──time is up──▶ overdue ──boot──▶ booting
//              booting ──booted──▶ booted ──time is up──▶ running
//              any ──one shutdown too many──▶ looping ──no shutdown for long──▶ running
//   packages   idle ──installing──▶ installing ──installed──▶ installed ──time is up, shutdown, boot──▶ idle
//
// Invariants
//   1. Only a boot that follows a shutdown gets time. A crash announces nothing.
//   2. A shutdown and its boot share one limit, but a late boot gets half of it. After the limit, a boot gets all of it.
//   3. An installation has the limit from its last progress. So a lock that is stuck gets it once.
//   4. Only a change that is under way explains why the host is silent.
//   5. A change that has ended gets only `afterEndMs` more.
import { assign, type SnapshotFrom, setup } from 'xstate';
import type { Millis } from '../core/base/ids.ts';
import { limits } from '../core/base/limits.ts';
import { durationText } from '../core/base/text/units.ts';
import { type AnnouncedEvent, CHANGING_PACKAGES } from '../core/features/annotations/announcement.ts';

/** Times are by the wall clock. */
interface HostPlanContext {
  /** The last ones, newest first. */
  readonly shutdowns: readonly Millis[];
  readonly bootMs: Millis;
  /** The time at which the brokers heard of the boot. */
  readonly returnedMs: Millis;
  /** The time at which it had started its services. */
  readonly bootedMs: Millis;
  /** The last progress of the installation, and its end. */
  readonly installingMs: Millis;
  readonly installedMs: Millis;
}

export type HostPlanEvent = { readonly at: Millis } & (
  | { readonly type: AnnouncedEvent; readonly atMs: Millis; readonly heardMs: Millis }
  | { readonly type: 'time'; readonly nowMs: Millis; readonly plannedMs: Millis }
);

export type HostPlanSnapshot = SnapshotFrom<typeof hostPlanMachine>;
type Scope = { readonly context: HostPlanContext; readonly event: HostPlanEvent };

const { loopShutdowns, loopMs, returnMs, afterEndMs } = limits.hostChanges;

const timeOf = ({ event }: Scope): Millis => (event.type === 'time' ? event.nowMs : event.atMs);
const shutdownMs = ({ shutdowns }: HostPlanContext): Millis => shutdowns[0] ?? 0;

function endOfBoot(context: HostPlanContext, plannedMs: Millis): Millis {
  const sharedMs = shutdownMs(context) + plannedMs;
  return context.bootMs >= sharedMs ? context.bootMs + plannedMs : Math.max(sharedMs, context.bootMs + plannedMs / 2);
}

const isAfter =
  (endOf: (context: HostPlanContext, plannedMs: Millis) => Millis) =>
  ({ context, event }: Scope): boolean =>
    event.type === 'time' && event.nowMs >= endOf(context, event.plannedMs);

const toIdle = { time: { guard: 'installationIsUp', target: 'idle' }, shutdown: 'idle', boot: 'idle' } as const;
const toRunning = { boot: 'running', time: { guard: 'bootIsUp', target: 'running' } } as const;
const boots = { target: 'booting', actions: 'noteBoot' } as const;

export const hostPlanMachine = setup({
  types: { context: {} as HostPlanContext, events: {} as HostPlanEvent },
  guards: {
    isOneTooMany: (scope: Scope) => timeOf(scope) - (scope.context.shutdowns[loopShutdowns - 2] ?? -loopMs) < loopMs,
    shutdownIsUp: isAfter((context, plannedMs) => shutdownMs(context) + plannedMs),
    bootIsUp: isAfter(endOfBoot),
    loopIsOver: isAfter((context) => shutdownMs(context) + loopMs),
    installationIsUp: isAfter(({ installingMs }, plannedMs) => installingMs + plannedMs),
  },
  actions: {
    noteShutdown: assign({
      shutdowns: (scope: Scope) => [timeOf(scope), ...scope.context.shutdowns].slice(0, loopShutdowns),
    }),
    noteBoot: assign({ bootMs: timeOf, returnedMs: ({ event }: Scope) => ('heardMs' in event ? event.heardMs : 0) }),
    noteBooted: assign({ bootedMs: timeOf }),
    noteProgress: assign({ installingMs: timeOf }),
    noteEnd: assign({ installedMs: timeOf }),
  },
}).createMachine({
  id: 'host-plan',
  description: 'The shutdowns, boots and installations that one host has announced.',
  context: { shutdowns: [], bootMs: 0, returnedMs: 0, bootedMs: 0, installingMs: 0, installedMs: 0 },
  type: 'parallel',
  states: {
    power: {
      description: 'Whether it reboots.',
      initial: 'running',
      on: {
        shutdown: [
          { guard: 'isOneTooMany', target: '.looping', actions: 'noteShutdown' },
          { target: '.down', actions: 'noteShutdown' },
        ],
      },
      states: {
        running: { description: 'It has announced no shutdown.' },
        down: {
          description: 'It shuts down, or is off. New alerts wait.',
          on: { boot: boots, time: { guard: 'shutdownIsUp', target: 'overdue' } },
        },
        overdue: { description: 'It has not come back in time.', on: { boot: boots } },
        booting: {
          description: 'It is back, and starts its services. New alerts wait. A second boot means a crash.',
          on: { ...toRunning, booted: { target: 'booted', actions: 'noteBooted' } },
        },
        booted: { description: 'It has started its services. They get a little more time.', on: toRunning },
        looping: {
          description: 'It reboots again and again. No alert waits.',
          on: { time: { guard: 'loopIsOver', target: 'running' } },
        },
      },
    },
    packages: {
      description: 'Whether it installs packages.',
      initial: 'idle',
      on: { installing: { target: '.installing', actions: 'noteProgress' } },
      states: {
        idle: { description: 'It has announced no installation.' },
        installing: {
          description: 'The package manager works. New alerts wait.',
          on: { ...toIdle, installed: { target: 'installed', actions: 'noteEnd' } },
        },
        installed: { description: 'The alerts that began with the installation still wait.', on: toIdle },
      },
    },
  },
});

export interface PlannedChange {
  readonly kind: 'reboot' | 'packages';
  /** A sentence without its full stop. */
  readonly text: string;
  /** The end of its time; 0 if it gets none. */
  readonly untilMs: Millis;
  /** The same for alerts that take long to notice a recovery. It stays when the change ends. */
  readonly limitMs: Millis;
  /** The time at which the change has ended. */
  readonly endedMs: Millis;
  /** It explains a failure that has begun by the first time, and a silence of the host that has begun by the second. */
  readonly failsUntilMs: Millis;
  readonly silentUntilMs: Millis;
}

const OPEN = Number.POSITIVE_INFINITY;
const clockText = (ms: Millis): string => `${new Date(ms).toISOString().slice(11, 16)} UTC`;

const timesOf = (limitMs: Millis, endedMs = OPEN): Pick<PlannedChange, 'untilMs' | 'limitMs' | 'endedMs'> => ({
  untilMs: Math.min(limitMs, endedMs + afterEndMs),
  limitMs,
  endedMs,
});

function rebootOf({ value, context }: HostPlanSnapshot, name: string, plannedMs: Millis): PlannedChange[] {
  const reboot = { kind: 'reboot', failsUntilMs: OPEN, silentUntilMs: OPEN } as const;
  const shutDown = `${name} was shut down at ${clockText(shutdownMs(context))}`;
  switch (value.power) {
    case 'running':
      return [];
    case 'down':
    case 'overdue':
      return [{ ...reboot, text: `${shutDown} and has not come back`, ...timesOf(shutdownMs(context) + plannedMs) }];
    case 'booting':
    case 'booted': {
      const text = `${shutDown} and booted at ${clockText(context.bootMs)}`;
      const times = timesOf(endOfBoot(context, plannedMs), value.power === 'booted' ? context.bootedMs : OPEN);
      return [{ ...reboot, text, ...times, silentUntilMs: context.returnedMs + returnMs }];
    }
    case 'looping': {
      const text = `${name} was shut down ${loopShutdowns} times within ${durationText(loopMs)}`;
      return [{ ...reboot, text, ...timesOf(0) }];
    }
  }
}

/** The changes that the host is in. */
export function changesIn(snapshot: HostPlanSnapshot, name: string, plannedMs: Millis): PlannedChange[] {
  const { value, context } = snapshot;
  const reboot = rebootOf(snapshot, name, plannedMs);
  if (value.packages === 'idle' || value.power === 'looping') return reboot;
  const endMs = value.packages === 'installed' ? context.installedMs : OPEN;
  const packages: PlannedChange = {
    kind: 'packages',
    text: `${name} ${CHANGING_PACKAGES} at ${clockText(context.installingMs)}`,
    ...timesOf(context.installingMs + plannedMs, endMs),
    failsUntilMs: endMs,
    silentUntilMs: endMs,
  };
  return [...reboot, packages];
}
