// Finds the containers that should run although they have not crashed: those that went down with their engine or host, and those that a
// deploy has created. Each gets a time by which it must run. Swarm and systemd answer for their own containers.
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import { type Container, hasEnded } from './container.ts';
import { type History, runOf } from './problem.ts';

export interface Known {
  readonly container: Container;
  readonly history: History;
}

const { startMs, changeMs } = limits.containers;
/** An engine that shuts down signals all containers within the first time, and is gone within the second after the last has ended. */
const SIGNALS_MS: Millis = 1_000;
const EXIT_MS: Millis = 3_000;

export function expectStart({ container, history }: Known, nowMs: Millis): void {
  if (container.use === 'service') history.dueMs ||= nowMs + startMs;
}

/** Returns those that ran when the engine began to shut down. It stops them with the same events as `docker stop`. */
export function runningAtShutdown(all: readonly Known[], goneMs: Millis): Known[] {
  const ranAt = (atMs: Millis) => all.filter(({ container }) => !hasEnded(container) || container.finishedMs > atMs);
  const signals = ranAt(goneMs - EXIT_MS).flatMap(({ container, history: { stopBeganMs = 0 } }) =>
    stopBeganMs > Math.max(container.startedMs, goneMs - changeMs) ? stopBeganMs : [],
  );
  return ranAt(signals.length === 0 ? goneMs : Math.max(...signals) - SIGNALS_MS);
}

/** `compose up` creates all containers, and starts each when those before it are healthy. `compose create` starts none. */
export function expectProjects(all: readonly Known[], nowMs: Millis): void {
  for (const one of all) {
    const { project, startedMs, createdMs } = one.container;
    if (startedMs > 0 || project === '' || one.history.excused === runOf(one.container)) continue;
    const begun = all
      .map(({ container }) => container)
      .filter((other) => other.project === project && other.use === 'service')
      .filter((other) => other.startedMs >= createdMs && other.startedMs < createdMs + startMs);
    if (begun.length > 0 && !begun.some(({ health }) => health === 'starting')) expectStart(one, nowMs);
  }
}
