// The history engine as a broker sees it: calls to a child process that starts when it is needed, and ends when it is idle. The statechart
// is in machines/on-demand-process.ts.
import { unavailable } from '../../../../core/base/errors.ts';
import { limits } from '../../../../core/base/limits.ts';
import { type OnDemandProcessEffect, onDemandProcessMachine } from '../../../../machines/on-demand-process.ts';
import { doing } from '../../../../streams/activity.ts';
import { backoffDelay } from '../../../../streams/time/backoff.ts';
import type { Timer } from '../../../../streams/time/clock.ts';
import { runMachine } from '../../../../streams/charts/run-machine.ts';
import { type EngineAnswer, type EngineCall, errorFromMessage } from './engine-messages.ts';
import type { HistoryEngine } from './history-engine.ts';
import type { ActorPorts } from '../../../../streams/actor-ports.ts';

export interface EngineProcess {
  send(call: EngineCall): void;
  kill(): void;
}

/** Starts child processes. transports/host/engine-processes.ts implements it. */
export interface EngineProcesses {
  /** The resident memory of the broker. A start copies the tables of its pages, and the broker stands still meanwhile. */
  parentBytes?(): number;
  spawn(on: { ready(): void; answer(answer: EngineAnswer): void; exited(reason: string): void }): EngineProcess;
}

export interface EngineClientPorts extends ActorPorts {
  readonly id: string;
  readonly processes: EngineProcesses;
  readonly warn: (message: string) => void;
}

export interface EngineClient extends HistoryEngine {
  stop(): void;
}

interface PendingCall {
  readonly call: EngineCall;
  readonly timeout: Timer;
  readonly resolve: (result: unknown) => void;
  readonly reject: (error: Error) => void;
}

const { idleMs, largeIdleMs, largeBytes, writeMs, restartBaseMs: baseMs, restartMaxMs: maxMs } = limits.history;

const idleMsOf = (processes: EngineProcesses) => ((processes.parentBytes?.() ?? 0) < largeBytes ? idleMs : largeIdleMs);

export function createEngineClient(ports: EngineClientPorts): EngineClient {
  const caller = createCaller(ports);
  const method = <M extends keyof HistoryEngine>(name: M): HistoryEngine[M] =>
    // The cast is safe because the child process implements the same interface.
    ((...args: readonly unknown[]) => caller.ask(name, args)) as HistoryEngine[M];
  return {
    add: method('add'),
    write: method('write'),
    forget: method('forget'),
    merge: method('merge'),
    stop: caller.stop,
  };
}

/** Returns true if this was the answer to the last call. */
function settle(calls: Map<number, PendingCall>, { number, result, error }: EngineAnswer): boolean {
  const pending = calls.get(number);
  if (pending === undefined) return false;
  calls.delete(number);
  pending.timeout.cancel();
  if (error === undefined) pending.resolve(result);
  else pending.reject(errorFromMessage(error));
  return calls.size === 0;
}

function failAll(calls: Map<number, PendingCall>, error: Error): void {
  for (const { timeout, reject } of calls.values()) {
    timeout.cancel();
    reject(error);
  }
  calls.clear();
}

function createCaller({ id, processes, clock, random, inspector, warn }: EngineClientPorts) {
  const calls = new Map<number, PendingCall>();
  let child: EngineProcess | null = null;
  let next = 1;
  let reason = '';
  let stopped = false;
  let restTimer: Timer | null = null;

  const machine = runMachine<typeof onDemandProcessMachine, OnDemandProcessEffect>(onDemandProcessMachine, {
    id,
    kind: 'process',
    input: undefined,
    clock,
    inspector,
    onEffect(effect) {
      switch (effect.type) {
        case 'spawn':
          return spawn();
        case 'kill':
          return kill();
        case 'sendWaiting':
          for (const { call } of calls.values()) child?.send(call);
          return;
        case 'failCalls':
          warn(`the history process has ended (${reason}): files are written when it has started again`);
          return failAll(calls, endedError());
        case 'scheduleRetry':
          restTimer = clock.after(backoffDelay(effect.params.failures, { baseMs, maxMs }, random), () =>
            sendEvent('retry.due'),
          );
          return;
        default:
          effect satisfies never;
      }
    },
  });
  const sendEvent = (type: 'call' | 'ready' | 'exited' | 'hung' | 'retry.due') =>
    machine.send({ type, at: clock.monotonic() });
  const sendQuiet = () => machine.send({ type: 'quiet', idleMs: idleMsOf(processes), at: clock.monotonic() });
  const endedError = () => unavailable(`the history process has ended: ${reason}`);

  function spawn(): void {
    const on: Parameters<EngineProcesses['spawn']>[0] = {
      ready: () => child === started && sendEvent('ready'),
      answer: (answer) => child === started && settle(calls, answer) && sendQuiet(),
      exited: (why) => {
        if (child !== started) return;
        child = null;
        reason = why;
        sendEvent('exited');
      },
    };
    const started: EngineProcess = processes.spawn(on);
    child = started;
  }

  function kill(): void {
    child?.kill();
    child = null;
  }

  function ask(method: keyof HistoryEngine, args: readonly unknown[]): Promise<unknown> {
    if (stopped || machine.snapshot.value === 'resting') return Promise.reject(endedError());
    doing('history');
    const call = { number: next++, method, args };
    return new Promise((resolve, reject) => {
      const timeout = clock.after(writeMs, () => {
        reason = `no answer for ${writeMs / 1000} s`;
        sendEvent('hung');
      });
      const isWorking = machine.snapshot.value === 'working';
      calls.set(call.number, { call, timeout, resolve, reject });
      if (isWorking) child?.send(call);
      else sendEvent('call');
    });
  }

  return {
    ask,
    stop() {
      stopped = true;
      machine.stop();
      restTimer?.cancel();
      kill();
      reason = 'this broker is stopping';
      failAll(calls, endedError());
    },
  };
}
