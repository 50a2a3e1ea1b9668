// The history engine as a broker sees it: calls to child processes that start when they are needed, and end when they are idle. The
// statechart is in machines/on-demand-process.ts.
//
// One process writes, at the lowest priority. Another one reads, so that a query waits neither for a write nor for a busy server.
import { unavailable } from '../../core/errors.ts';
import { limits } from '../../core/limits.ts';
import { type OnDemandProcessEffect, onDemandProcessMachine } from '../../machines/on-demand-process.ts';
import { backoffDelay } from '../../streams/backoff.ts';
import type { Clock, Timer } from '../../streams/clock.ts';
import type { Inspector } from '../../streams/inspector.ts';
import type { Random } from '../../streams/random.ts';
import { runMachine } from '../../streams/run-machine.ts';
import { whenAborted } from '../../streams/run-work.ts';
import { type EngineAnswer, type EngineCall, errorFromMessage } from './engine-messages.ts';
import type { HistoryEngine } from './history-engine.ts';

export interface EngineProcess {
  send(call: EngineCall): void;
  kill(): void;
}

export type EngineRole = 'writer' | 'reader';

/** Starts child processes. transports/engine-processes.ts implements it. */
export interface EngineProcesses {
  spawn(
    on: { ready(): void; answer(answer: EngineAnswer): void; exited(reason: string): void },
    role: EngineRole,
  ): EngineProcess;
}

export interface EngineClientPorts {
  readonly id: string;
  readonly processes: EngineProcesses;
  readonly clock: Clock;
  readonly random: Random;
  readonly inspector: Inspector;
  readonly warn: (message: string) => void;
}

export interface EngineClient extends HistoryEngine {
  stop(): void;
}

interface PendingCall {
  readonly call: EngineCall;
  readonly signal: AbortSignal | undefined;
  readonly timeout: Timer;
  readonly resolve: (result: unknown) => void;
  readonly reject: (error: Error) => void;
}

const { idleMs, readerIdleMs, callMs, writeMs, restartBaseMs: baseMs, restartMaxMs: maxMs } = limits.history;

export function createEngineClient(ports: EngineClientPorts): EngineClient {
  const [writer, reader] = [
    createCaller(ports, 'writer'),
    createCaller({ ...ports, id: `${ports.id}/reader` }, 'reader'),
  ];
  const method = <M extends keyof HistoryEngine>(caller: typeof writer, name: M): HistoryEngine[M] =>
    // The cast is safe because the child process implements the same interface.
    ((...args: readonly unknown[]) => caller.ask(name, args)) as HistoryEngine[M];
  return {
    add: method(writer, 'add'),
    write: method(writer, 'write'),
    forget: method(writer, 'forget'),
    merge: method(writer, 'merge'),
    reduce: method(reader, 'reduce'),
    read: method(reader, 'read'),
    samples: (query, signal) => reader.ask('samples', [query], signal) as ReturnType<HistoryEngine['samples']>,
    hosts: (groups) => reader.ask('hosts', [groups]) as ReturnType<HistoryEngine['hosts']>,
    series: (query, signal) => reader.ask('series', [query], signal) as ReturnType<HistoryEngine['series']>,
    stop() {
      writer.stop();
      reader.stop();
    },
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

const ENDED = {
  writer: 'files are written when it has started again',
  reader: 'queries lack older rows until it has started again',
};

function createCaller({ id, processes, clock, random, inspector, warn }: EngineClientPorts, role: EngineRole) {
  const calls = new Map<number, PendingCall>();
  let child: EngineProcess | null = null;
  let next = 1;
  let reason = '';
  let stopped = false;
  let restTimer: Timer | null = null;

  const machine = runMachine<typeof onDemandProcessMachine, OnDemandProcessEffect>(onDemandProcessMachine, {
    id,
    kind: 'process',
    input: { idleMs: role === 'reader' ? readerIdleMs : idleMs },
    clock,
    inspector,
    onEffect(effect) {
      switch (effect.type) {
        case 'spawn':
          return spawn();
        case 'kill':
          return kill();
        case 'sendWaiting':
          for (const { call, signal } of calls.values()) {
            child?.send(call);
            if (signal?.aborted === true) cancel(call);
          }
          return;
        case 'failCalls':
          warn(`the history process has ended (${reason}): ${ENDED[role]}`);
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
  const sendEvent = (type: 'call' | 'ready' | 'quiet' | 'exited' | 'hung' | 'retry.due') =>
    machine.send({ type, at: clock.monotonic() });
  const cancel = ({ number }: EngineCall) => child?.send({ number, method: 'cancel', args: [] });
  const endedError = () => unavailable(`the history process has ended: ${reason}`);

  function spawn(): void {
    const on: Parameters<EngineProcesses['spawn']>[0] = {
      ready: () => child === started && sendEvent('ready'),
      answer: (answer) => child === started && settle(calls, answer) && sendEvent('quiet'),
      exited: (why) => {
        if (child !== started) return;
        child = null;
        reason = why;
        sendEvent('exited');
      },
    };
    const started: EngineProcess = processes.spawn(on, role);
    child = started;
  }

  function kill(): void {
    child?.kill();
    child = null;
  }

  function ask(method: keyof HistoryEngine, args: readonly unknown[], signal?: AbortSignal): Promise<unknown> {
    if (stopped || machine.snapshot.value === 'resting') return Promise.reject(endedError());
    const call = { number: next++, method, args };
    const stopListening = whenAborted(signal, () => {
      if (machine.snapshot.value === 'working') cancel(call);
    });
    return new Promise((resolve, reject) => {
      const timeoutMs = method === 'write' || method === 'merge' ? writeMs : callMs;
      const timeout = clock.after(timeoutMs, () => {
        reason = `no answer for ${timeoutMs / 1000} s`;
        sendEvent('hung');
      });
      const isWorking = machine.snapshot.value === 'working';
      calls.set(call.number, { call, signal, timeout, resolve, reject });
      if (isWorking) child?.send(call);
      else sendEvent('call');
    }).finally(stopListening);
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
