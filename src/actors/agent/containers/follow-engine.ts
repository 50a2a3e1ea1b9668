// Keeps a tracker up to date with one engine.
//
//   every 10 s: does it run? ─▶ open the events, if they have ended ─▶ list, if that is due ─┐
//   an event:   wait a second ───────────────────────────────────────────────────────────────┴─▶ inspect what has changed
//
// Invariants
//   1. One question is asked at a time.
//   2. The events are opened before the list that follows a gap, so no change falls between the two.
import type { Tracker } from '../../../core/containers/tracker.ts';
import { describeError, unavailable } from '../../../core/errors.ts';
import type { Millis } from '../../../core/ids.ts';
import { limits } from '../../../core/limits.ts';
import type { Clock, Timer } from '../../../streams/clock.ts';
import { repeat } from '../../../streams/repeat.ts';
import { withDeadline } from '../../../streams/run-work.ts';
import type { Engine } from './engine.ts';

export type EngineStatus = 'unknown' | 'running' | 'stopped' | 'failing';

export interface FollowPorts {
  readonly engine: Engine;
  readonly tracker: Tracker;
  readonly clock: Clock;
  /** Called after each round of questions. @param problem the reason for `failing`, or ''. */
  readonly asked: (status: EngineStatus, problem: string) => void;
}

export interface Following {
  /** Resolves when the containers that are known to have changed have been inspected, or the engine has failed to answer. */
  settled(): Promise<void>;
  stop(): void;
}

const { askEveryMs, answerMs, listMs, listEveryMs, listPerContainerMs, gatherMs, inspectsMax } = limits.containers;
/** Podman reads its whole log of events from that time on. */
const REPLAY_MAX_MS: Millis = 24 * 60 * 60_000;

export function followEngine({ engine, tracker, clock, asked }: FollowPorts): Following {
  const stopping = new AbortController();
  let events: AbortController | null = null;
  let isAfterGap = true;
  let listAt: Millis = 0;
  let gathering: Timer | null = null;
  let round: Promise<void> | null = null;

  const ask = <T>(question: (signal: AbortSignal) => Promise<T>, timeoutMs: Millis = answerMs) => {
    const timedOut = () => unavailable(`no answer within ${timeoutMs / 1000} s`);
    return withDeadline(clock, { timeoutMs, timedOut, signal: stopping.signal }, question);
  };

  function gather(): void {
    if (stopping.signal.aborted) return;
    gathering ??= clock.after(gatherMs, () => {
      gathering = null;
      if (round === null) void run();
      else gather();
    });
  }

  function openEvents(): void {
    const own = new AbortController();
    const openedAt = clock.monotonic();
    const sinceMs = Math.min(clock.now(), Math.max(tracker.heardMs() || clock.now(), clock.now() - REPLAY_MAX_MS));
    const hear: Parameters<Engine['follow']>[1] = (event) => {
      tracker.hear(event);
      gather();
    };
    const ended = () => {
      events = null;
      if (!stopping.signal.aborted) tracker.interrupt('interrupted');
      // systemd restarts a crashed engine before the next round. Events that cannot be opened must not cause more rounds.
      if (clock.monotonic() - openedAt > askEveryMs) gather();
    };
    events = own;
    isAfterGap = true;
    engine.follow(sinceMs, hear, own.signal).then(ended, ended);
  }

  async function inspectDue(): Promise<void> {
    for (let count = 0; count < inspectsMax; count++) {
      const id = tracker.takeDue();
      if (id === undefined) return;
      try {
        tracker.inspected(id, await ask((signal) => engine.inspect(id, signal)));
      } catch {
        // One container may hang while the engine works. The next round tells.
        tracker.failedToInspect(id);
        break;
      }
    }
    gather();
  }

  async function askAll(): Promise<EngineStatus> {
    const status = await ask(engine.status);
    if (status === 'stopped') return status;
    if (status === 'crashed') {
      tracker.interrupt('lost');
      throw unavailable('it has crashed');
    }
    if (events === null) openEvents();
    if (isAfterGap || clock.monotonic() >= listAt) {
      const nowMs = clock.now();
      const list = await ask(engine.list, listMs);
      tracker.listed(list, isAfterGap, nowMs);
      isAfterGap = false;
      listAt = clock.monotonic() + Math.max(listEveryMs, list.length * listPerContainerMs);
    }
    await inspectDue();
    return 'running';
  }

  const run = (): Promise<void> =>
    (round ??= askAll()
      .then(
        (status) => [status, ''] as const,
        (error: unknown) => ['failing', describeError(error)] as const,
      )
      .then(([status, problem]) => {
        round = null;
        if (!stopping.signal.aborted) asked(status, problem);
      }));

  void run();
  const timer = repeat(clock, askEveryMs, () => void run());
  return {
    settled: () => round ?? (gathering === null ? Promise.resolve() : run()),
    stop() {
      timer.cancel();
      gathering?.cancel();
      events?.abort();
      stopping.abort();
    },
  };
}
