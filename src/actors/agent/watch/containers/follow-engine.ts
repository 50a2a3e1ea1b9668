// Keeps a tracker up to date with one engine. It asks the questions that src/machines/container-engine.ts chooses.
import { firstValueFrom, type Observable } from 'rxjs';
import type { ContainerEvent } from '../../../../core/host/containers/container.ts';
import type { Tracker } from '../../../../core/host/containers/tracker.ts';
import { describeError, unavailable } from '../../../../core/base/errors.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import {
  type ContainerEngineEffect,
  type ContainerEngineEvent,
  containerEngineMachine,
  type EngineAnswer,
} from '../../../../machines/container-engine.ts';
import { Channel } from '../../../../streams/channel.ts';
import type { Clock } from '../../../../streams/time/clock.ts';
import type { Inspector } from '../../../../streams/charts/inspector.ts';
import { repeat } from '../../../../streams/time/repeat.ts';
import { runMachine, type Untimed } from '../../../../streams/charts/run-machine.ts';
import { withDeadline } from '../../../../streams/run-work.ts';
import type { Engine } from './engine.ts';

export interface FollowPorts {
  /** The id of the chart. */
  readonly id: string;
  readonly engine: Engine;
  readonly tracker: Tracker;
  readonly clock: Clock;
  readonly inspector: Inspector;
  /** Takes the error of each question about Swarm, or ''. */
  readonly reportSwarm: (problem: string) => void;
}

export interface Following {
  /** Has one message for each round of questions. */
  readonly answers: Observable<EngineAnswer>;
  /** Resolves when the containers that are known to have changed have been inspected, or the engine has failed to answer. */
  settled(): Promise<void>;
  stop(): void;
}

type Event = Untimed<ContainerEngineEvent>;

const { askEveryMs, answerMs, listMs, inspectsMax, swarmEveryMs } = limits.containers;
/** Podman reads its whole log of events from that time on. */
const REPLAY_MAX_MS: Millis = 24 * 60 * 60_000;

export function followEngine({ id, engine, tracker, clock, inspector, reportSwarm }: FollowPorts): Following {
  const stopping = new AbortController();
  const answers = new Channel<EngineAnswer>();
  let swarmAt = Number.NEGATIVE_INFINITY;
  const send = (event: Event): void => chart.send({ ...event, at: clock.monotonic() });
  const fail = (error: unknown): void => send({ type: 'failed', problem: describeError(error) });

  function ask<T>(question: (signal: AbortSignal) => Promise<T>, timeoutMs: Millis = answerMs): Promise<T> {
    const timedOut = () => unavailable(`no answer within ${timeoutMs / 1000} s`);
    return withDeadline(clock, { timeoutMs, timedOut, signal: stopping.signal }, question);
  }

  async function ping(): Promise<Event> {
    const status = await ask(engine.status);
    if (status !== 'crashed') return { type: status === 'running' ? 'engine.runs' : 'engine.stopped' };
    tracker.interrupt('lost', clock.now());
    return { type: 'failed', problem: 'it has crashed' };
  }

  function hear(event: ContainerEvent): void {
    tracker.hear(event);
    send({ type: 'changed' });
  }

  async function followEvents(): Promise<void> {
    const sinceMs = Math.min(clock.now(), Math.max(tracker.heardMs() || clock.now(), clock.now() - REPLAY_MAX_MS));
    // The next ping finds out why they have ended.
    await engine.follow(sinceMs, hear, stopping.signal).catch(() => {});
    if (!stopping.signal.aborted) tracker.interrupt('interrupted', clock.now());
    send({ type: 'events.ended' });
  }

  async function list(isAfterGap: boolean): Promise<Event> {
    const nowMs = clock.now();
    const all = await ask(engine.list, listMs);
    tracker.listed(all, isAfterGap, nowMs);
    return { type: 'listed', count: all.length };
  }

  /** A manager without a quorum does not answer, but its engine works. */
  async function askSwarm(): Promise<void> {
    try {
      tracker.swarm.hear(await ask(engine.swarm, listMs), clock.now());
      reportSwarm('');
    } catch (error) {
      tracker.swarm.noteGap();
      reportSwarm(describeError(error));
    }
    swarmAt = clock.monotonic() + swarmEveryMs;
  }

  async function inspect(): Promise<Event> {
    if (clock.monotonic() >= swarmAt) await askSwarm();
    for (let count = 0; count < inspectsMax; count++) {
      const due = tracker.takeDue();
      if (due === undefined) return { type: 'inspected' };
      try {
        tracker.inspected(due, await ask((signal) => engine.inspect(due, signal)));
      } catch {
        // One container may hang while the engine works. The next round tells.
        tracker.failedToInspect(due);
        break;
      }
    }
    send({ type: 'changed' });
    return { type: 'inspected' };
  }

  function onEffect(effect: ContainerEngineEffect): void {
    if (effect.type === 'report') answers.next(effect.params);
    else if (effect.type === 'list') list(effect.params.isAfterGap).then(send, fail);
    else if (effect.type === 'ping') ping().then(send, fail);
    else if (effect.type === 'inspect') inspect().then(send, fail);
    else void followEvents();
  }

  const chart = runMachine(containerEngineMachine, {
    id,
    kind: 'containers',
    input: undefined,
    clock,
    inspector,
    onEffect,
  });
  const timer = repeat(clock, askEveryMs, () => send({ type: 'due' }));
  return {
    answers,
    async settled() {
      if (chart.snapshot.matches({ changes: 'gathering' })) send({ type: 'due' });
      if (!chart.snapshot.matches({ round: 'idle' })) await firstValueFrom(answers, { defaultValue: null });
    },
    stop() {
      timer.cancel();
      chart.stop();
      stopping.abort();
      answers.complete();
    },
  };
}
