// Starts a set of processes, restarts them when they crash, and stops them all at the end.
import { Subject } from 'rxjs';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import {
  type ChildProcessEffect,
  type ChildProcessEvent,
  childProcessMachine,
} from '../../../machines/child-process.ts';
import type { Timer } from '../../../streams/time/clock.ts';
import { statePaths } from '../../../streams/charts/transition.ts';
import { backoffDelay } from '../../../streams/time/backoff.ts';
import { runMachine } from '../../../streams/charts/run-machine.ts';
import type { ActorPorts } from '../../../streams/actor-ports.ts';

export interface ChildSpec {
  readonly name: string;
  readonly args: readonly string[];
  /** The minimum delay before a restart. Starting keeps a core busy for a second, which the other processes need to take over the work. */
  readonly restartDelayMs?: Millis;
}

export interface ChildExit {
  /** If both are null, the process could not be started. */
  readonly code: number | null;
  readonly signal: string | null;
  /** The last lines that the process wrote to stderr. */
  readonly stderrTail: string;
}

/** A child process. transports/host/child-processes.ts implements it with node:child_process. */
export interface Child {
  readonly pid: number;
  terminate(): void;
  kill(): void;
  suspend(): void;
  resume(): void;
}

export interface ChildProcesses {
  spawn(spec: ChildSpec, on: { ready(): void; exited(exit: ChildExit): void }): Child;
}

export interface ChildView {
  readonly name: string;
  readonly state: string;
  readonly pid: number | null;
  readonly restarts: number;
  /** The time of the last start, in milliseconds since 1970. */
  readonly since: Millis;
}

/** Faults that a user can cause, to see how the cluster reacts. */
export type Fault = 'crash' | 'halt' | 'freeze' | 'heal';

export interface Supervisor {
  readonly children: readonly ChildView[];
  /** True if each process is ready or has stopped for good, for example because it has left the cluster. */
  readonly allReady: boolean;
  /** Messages about starts, crashes and restarts. */
  readonly messages: Subject<string>;
  /** The name of a process that has left the cluster, and is not restarted. */
  readonly finished: Subject<string>;
  /** A process that refused its flags before it was ever ready, with its message. It is not restarted. */
  readonly failed: Subject<{ readonly name: string; readonly message: string }>;
  /**
   * Crashes a process, stops it gracefully, freezes it, or heals it. @returns false if the process is unknown, or its state does not allow
   * this: for example, only a ready process can be frozen.
   */
  inject(name: string, fault: Fault): boolean;
  /** Asks all processes to stop, the last one first, without waiting in between. Calls `done` when all have ended. */
  stop(done: () => void): void;
}

export interface SupervisorPorts extends ActorPorts {
  readonly specs: readonly ChildSpec[];
  /** Called for a process that exited normally. If it has not left the cluster, it is restarted. */
  readonly hasLeft: (name: string) => boolean;
  readonly processes: ChildProcesses;
}

const EXIT_OK = 0;
const EXIT_USAGE = 2;

interface ChildEntry {
  readonly spec: ChildSpec;
  child: Child | null;
  lastExit: ChildExit | null;
  since: Millis;
}

export function createSupervisor({ specs, hasLeft, processes, clock, random, inspector }: SupervisorPorts): Supervisor {
  const messages = new Subject<string>();
  const finished = new Subject<string>();
  const failed = new Subject<{ readonly name: string; readonly message: string }>();
  const timers = new Set<Timer>();
  const { steadyMs, graceMs, restartBaseMs: baseMs, restartMaxMs: maxMs, faultMs } = limits.supervisor;
  let stopped: (() => void) | null = null;

  const entries = specs.map((spec) => {
    const entry: ChildEntry = { spec, child: null, lastExit: null, since: clock.now() };
    const machine = runMachine<typeof childProcessMachine, ChildProcessEffect>(childProcessMachine, {
      id: `up/${spec.name}`,
      kind: 'process',
      input: { steadyMs, graceMs, faultMs },
      clock,
      inspector,
      onEffect: (effect) => carryOut(entry, effect),
    });
    return { entry, machine };
  });
  const sendEvent = (entry: ChildEntry, type: ChildProcessEvent['type']) => {
    entries.find((other) => other.entry === entry)?.machine.send({ type, at: clock.monotonic() });
    if (stopped !== null && entries.every(({ machine }) => ended(statePaths(machine.snapshot.value)))) stopped();
  };

  function carryOut(entry: ChildEntry, effect: ChildProcessEffect): void {
    switch (effect.type) {
      case 'spawn':
        return spawn(entry);
      case 'terminate':
        entry.child?.terminate();
        return;
      case 'kill':
        messages.next(`${entry.spec.name} did not stop in time and was killed`);
        entry.child?.kill();
        return;
      case 'crash':
        messages.next(`${entry.spec.name} was killed on request, and stays down until it is healed`);
        entry.child?.kill();
        return;
      case 'suspend':
        messages.next(`${entry.spec.name} was frozen on request`);
        entry.child?.suspend();
        return;
      case 'resume':
        entry.child?.resume();
        return;
      case 'scheduleRestart':
        return restartLater(entry, effect.params.deaths);
      case 'announceFinished':
        finished.next(entry.spec.name);
        return;
      case 'announceFailed':
        failed.next({ name: entry.spec.name, message: entry.lastExit?.stderrTail ?? '' });
        return;
    }
  }

  function spawn(entry: ChildEntry): void {
    entry.since = clock.now();
    const child = processes.spawn(entry.spec, {
      ready: () => {
        if (entry.child === child) sendEvent(entry, 'ready');
      },
      exited: (exit) => {
        if (entry.child !== child) return;
        entry.child = null;
        entry.lastExit = exit;
        sendEvent(
          entry,
          eventOf(exit, () => hasLeft(entry.spec.name)),
        );
      },
    });
    entry.child = child;
  }

  function restartLater(entry: ChildEntry, deaths: number): void {
    const { restartDelayMs = 0 } = entry.spec;
    const delay = restartDelayMs + Math.round(backoffDelay(deaths, { baseMs, maxMs }, random));
    const { code, signal, stderrTail } = entry.lastExit ?? { code: null, signal: null, stderrTail: '' };
    const lastErrorLine = signal !== null || stderrTail === '' ? '' : ` (${stderrTail.split('\n').at(-1)})`;
    messages.next(`${entry.spec.name} ${howItEnded(code, signal)}${lastErrorLine}; restarting in ${delay} ms`);
    const timer = clock.after(delay, () => {
      timers.delete(timer);
      sendEvent(entry, 'retry.due');
    });
    timers.add(timer);
  }

  return {
    get children() {
      return entries.map(({ entry, machine }) => ({
        name: entry.spec.name,
        state: statePaths(machine.snapshot.value).split('.')[0] ?? '',
        pid: entry.child?.pid ?? null,
        restarts: machine.snapshot.context.restarts,
        since: entry.since,
      }));
    },
    get allReady() {
      return entries.every(({ machine }) => /^(?:ready|stopped)/.test(statePaths(machine.snapshot.value)));
    },
    messages,
    finished,
    failed,
    inject(name, fault) {
      const found = entries.find(({ entry }) => entry.spec.name === name);
      if (found === undefined) return false;
      sendEvent(found.entry, fault);
      return STATES_AFTER[fault].test(statePaths(found.machine.snapshot.value));
    },
    stop(done) {
      stopped = () => {
        stopped = null;
        for (const timer of timers) timer.cancel();
        for (const { machine } of entries) machine.stop();
        done();
      };
      for (const { entry } of entries.toReversed()) sendEvent(entry, 'stop');
    },
  };
}

const STATES_AFTER: Readonly<Record<Fault, RegExp>> = {
  crash: /^crash/,
  halt: /^(?:halting|crashed)/,
  freeze: /^frozen/,
  heal: /^(?:starting|ready|backingOff)/,
};

function eventOf({ code }: ChildExit, hasLeft: () => boolean): ChildProcessEvent['type'] {
  if (code === EXIT_OK && hasLeft()) return 'finished';
  return code === EXIT_USAGE ? 'refused' : 'exited';
}

function howItEnded(code: number | null, signal: string | null): string {
  if (signal !== null) return `was killed by ${signal}`;
  return code === null ? 'could not be started' : `exited with code ${code}`;
}

const ended = (state: string): boolean => state === 'stopped' || state === 'failed';

/** Resolves if a process refuses its flags before it was ever ready. That counts as wrong usage of the command. */
export function refusal(supervisor: Supervisor): Promise<{ reason: string; code: number }> {
  return new Promise((resolve) => {
    supervisor.failed.subscribe(({ name, message }) => {
      resolve({ reason: `${name} cannot be started: ${reasonIn(message)}`, code: 2 });
    });
  });
}

/** The reason in the last lines that a process wrote, which are text or JSON. */
function reasonIn(lines: string): string {
  const last = lines.split('\n').at(-1) ?? '';
  const text = last.startsWith('{') ? String((JSON.parse(last) as { message?: unknown }).message) : lines;
  return text.split('vedette: ').at(-1) || 'no reason given';
}
