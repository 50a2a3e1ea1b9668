// Decides whether a container has a problem. Its state alone does not tell: `docker stop` and a crash may leave the same exit code. Podman's
// own mark or the events do, and without them, a code that a stop would leave counts as a stop.
//
// Invariant: a container has one problem at a time. A restart loop stays one, also between two runs and after the engine has given up.
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import { type Container, type ContainerEvent, hasEnded } from './container.ts';
import type { ServiceState } from './swarm-view.ts';

/** What is known about a container beside its state. The agent saves it. */
export interface History {
  /** The time of the last event of each kind. */
  readonly heard: Partial<Record<ContainerEvent['kind'], Millis>>;
  /** The code in the last event `died`. The engine forgets it when it restarts the container. */
  exitCode: number | null;
  /** The run (`runOf`) whose end or pause is no news: it was before the first watch or a reboot, or Swarm has dealt with it. */
  excused: string;
  /** The run during which the engine or the host went away. It may have stopped the container unheard. */
  interrupted: string;
  /** The run during which the engine crashed. It stops such a container when it returns, but nobody has asked for that. */
  lost: string;
  /** The time of the first signal of the last stop. */
  stopBeganMs?: Millis;
  /** The time by which it must run (expected.ts); 0 for none. */
  dueMs?: Millis;
  /** True from that time on, until it runs. */
  isOverdue?: boolean;
  /** The unit that runs it, if the agent watches that. */
  unit?: string;
  /** The last ones, oldest first. */
  crashes: readonly { readonly atMs: Millis; readonly runMs: Millis; readonly reason: string }[];
  /** The reason with which its restart loop began; null outside of one. */
  loop: string | null;
  isUnhealthy: boolean;
}

export interface Problem {
  readonly kind: 'failed' | 'unreplaced' | 'restarting' | 'unhealthy' | 'paused';
  /** It stays the same while the problem lasts, because it is a label of the alert. */
  readonly reason: string;
}

const { youngMs, loopCrashes, loopWithinMs, loopSpanMs, burstMs, plannedRunMs, stableMs, startMs } = limits.containers;
/** The events and the engine's own times of one change may differ by this much. */
const SKEW_MS: Millis = 2_000;
/** A container that ends this long after a signal has not ended because of it. */
const STOP_MS: Millis = 2 * 60_000;
/** A container may be between two runs for this long. */
const BETWEEN_MS: Millis = 10_000;
/** 128 and the signal. */
const KILLED = 137;
const INTERRUPTED_OR_TERMINATED = [130, 143];
/** Docker gives it to the containers that it has lost in its own crash. */
const LOST = 255;

export const newHistory = (): History => ({
  heard: {},
  exitCode: null,
  excused: '',
  interrupted: '',
  lost: '',
  crashes: [],
  loop: null,
  isUnhealthy: false,
});

export const runOf = ({ startedMs, cannotStart }: Container): string => `${startedMs} ${cannotStart}`;

export function hear(history: History, { kind, atMs, exitCode }: ContainerEvent): void {
  const { heard } = history;
  // Docker forgets its events when it ends. So only the connection was lost.
  if (kind === 'died') Object.assign(history, { interrupted: '', dueMs: 0 });
  // After a gap, the engine repeats events.
  if (atMs <= (heard[kind] ?? 0)) return;
  if (kind === 'stopAsked' && (heard.stopAsked ?? 0) < Math.max(heard.started ?? 0, atMs - STOP_MS))
    history.stopBeganMs = atMs;
  // Podman 4.3 has neither a mark nor an event for `podman stop`. But that cleans up once more than a crash does.
  if (kind === 'cleaned' && (heard.cleaned ?? 0) > (heard.died ?? atMs) && atMs - (heard.died ?? 0) < BETWEEN_MS)
    heard.stopAsked = atMs;
  if (kind === 'died') history.exitCode = exitCode;
  heard[kind] = atMs;
}

/** True if whoever has started the container waits for it, and so gets its exit code. */
export function isJob({ use, startedMs, createdMs }: Container, { heard }: History): boolean {
  if (use !== 'attached' && use !== 'unknown') return use === 'job' || use === 'pod';
  const { attached = 0, started } = heard;
  // `docker create` also prepares for a client, so only the events are certain.
  if (started === undefined) return use === 'attached';
  return attached > Math.max(createdMs, startedMs - STOP_MS) && attached < started + SKEW_MS;
}

const wasOutOfMemory = ({ isOomKilled, finishedMs }: Container, { heard }: History): boolean =>
  isOomKilled || Math.abs((heard.outOfMemory ?? 0) - finishedMs) < SKEW_MS;

function wasStopped(container: Container, history: History): boolean {
  const { exitCode, startedMs, finishedMs, isOfPodman, isAutoRemoved, isStoppedByUser } = container;
  const { stopAsked = 0, died = 0 } = history.heard;
  if (stopAsked > Math.max(startedMs, finishedMs - STOP_MS)) return true;
  // A signal for a reload sets the mark, too.
  if (isStoppedByUser !== undefined && stopAsked <= startedMs) return isStoppedByUser;
  if (wasOutOfMemory(container, history)) return false;
  const hasEvents = died >= Math.max(startedMs, finishedMs - SKEW_MS);
  if (!hasEvents && history.interrupted === runOf(container)) return exitCode !== LOST;
  if (INTERRUPTED_OR_TERMINATED.includes(exitCode)) return !hasEvents || isOfPodman;
  return exitCode === KILLED && (!hasEvents || isStoppedByUser === true || (isOfPodman && isAutoRemoved));
}

function reasonOf(container: Container, history: History, exitCode: number | null): string {
  if (exitCode === null) return '';
  if (exitCode !== 0 && wasOutOfMemory(container, history)) return 'out of memory';
  // Podman removes its mark with the container, and has the same events for both.
  if (container.isOfPodman && container.isAutoRemoved) return `exit code ${exitCode}, after a crash or a stop`;
  return exitCode === KILLED ? `killed (exit code ${KILLED})` : `exit code ${exitCode}`;
}

/** The reason why the container is down against its owner's will; null if it is not. */
export function failureOf(container: Container, history: History): string | null {
  const { state, exitCode, startedMs, finishedMs, isAutoRemoved } = container;
  // Such a unit ends with its container, and only systemd knows whether somebody has stopped it.
  if (history.unit && isAutoRemoved) return null;
  if (history.isOverdue && !container.cannotStart)
    return startedMs === 0
      ? 'it was created, but not started'
      : 'it has not returned after a restart of its engine or host';
  if (history.excused === runOf(container) || isJob(container, history)) return null;
  if (container.cannotStart) return 'it cannot start';
  if (state === 'exited' && history.lost === runOf(container)) return 'its engine has crashed';
  if (state !== 'exited' || exitCode === 0 || wasStopped(container, history)) return null;
  return isAutoRemoved && finishedMs - startedMs < youngMs ? null : reasonOf(container, history, exitCode);
}

function addCrash(history: History, crash: History['crashes'][number]): void {
  if (Math.abs(crash.atMs - (history.crashes.at(-1)?.atMs ?? 0)) < burstMs) return;
  const recent = history.crashes.filter(({ atMs }) => Math.abs(crash.atMs - atMs) < loopWithinMs);
  history.crashes = [...recent.slice(-loopSpanMs / burstMs), crash];
  if (history.crashes.length >= loopCrashes && crash.atMs - (history.crashes[0]?.atMs ?? 0) >= loopSpanMs)
    history.loop ??= crash.reason;
}

/** Counts the end of a run that the engine does not restart. Somebody else may. Returns false if it is no crash. */
export function noteEnd(container: Container, history: History): boolean {
  const { startedMs, finishedMs } = container;
  const reason = failureOf(container, history);
  if (reason !== null && container.state === 'exited')
    addCrash(history, { atMs: finishedMs, runMs: finishedMs - startedMs, reason });
  return reason !== null;
}

/** Call this with each new state of a container. */
export function noteChange(before: Container, after: Container, history: History): void {
  if (after.state === 'running') {
    history.excused = '';
    history.interrupted = '';
    history.lost = '';
  }
  if (!hasEnded(after) || after.startedMs !== before.startedMs) Object.assign(history, { dueMs: 0, isOverdue: false });
  const count = after.restarts - before.restarts;
  if (count <= 0) return;
  const isBetweenRuns = after.state === 'restarting' || after.state === 'exited';
  const runMs = isBetweenRuns ? after.finishedMs - after.startedMs : (after.finishedMs - before.startedMs) / count;
  const exitCode = isBetweenRuns ? after.exitCode : history.exitCode;
  if (exitCode !== 0 || runMs < plannedRunMs)
    addCrash(history, { atMs: after.finishedMs, runMs, reason: reasonOf(after, history, exitCode) });
}

/** Also notes in `history` when a problem begins or ends by the passing of time. @param service null unless it is a task of Swarm. */
export function judge(
  container: Container,
  history: History,
  service: ServiceState | null,
  nowMs: Millis,
): Problem | null {
  const { state, health, createdMs, startedMs, finishedMs, use } = container;
  if (history.dueMs && nowMs >= history.dueMs && hasEnded(container) && failureOf(container, history) === null)
    history.isOverdue = true;
  const downMs = hasEnded(container) || state === 'restarting' ? nowMs - (finishedMs || createdMs) : 0;
  const isLeftDown = hasEnded(container) && downMs > (use === 'task' || state === 'created' ? startMs : BETWEEN_MS);
  // Swarm may have replaced a task on another node. A manager knows (swarm.ts). A worker never finds out, so its doubt expires.
  if (service === 'filled' ? isLeftDown : service === 'hidden' && downMs > limits.containers.removedMs)
    history.excused = runOf(container);
  const isManaged =
    service === 'filled' || service === 'unsettled' || (use === 'task' && Math.abs(downMs) < BETWEEN_MS);
  const failure = state === 'running' || isManaged ? null : failureOf(container, history);
  if (downMs > SKEW_MS) noteEnd(container, history);
  // Docker waits so long only after many crashes, which may have been before the first watch.
  if (state === 'restarting' && downMs >= loopSpanMs) history.loop ??= reasonOf(container, history, container.exitCode);
  if (history.loop !== null) {
    const neededMs = Math.max(stableMs, ...history.crashes.slice(-2).map(({ runMs }) => 2 * runMs));
    const isUp = state === 'running' || state === 'paused';
    const shouldRun = failure !== null || service === 'unsettled' || service === 'unknown';
    const isOver = isUp ? nowMs - startedMs > neededMs : isLeftDown && !shouldRun;
    if (!isOver) return { kind: 'restarting', reason: history.loop };
    history.loop = null;
    history.crashes = [];
  }
  // A restart is no cure until a check has passed.
  if (health !== 'starting' && (state === 'running' || isLeftDown)) history.isUnhealthy = health === 'unhealthy';
  if (failure !== null) return { kind: use === 'task' ? 'unreplaced' : 'failed', reason: failure };
  if (state === 'paused' && history.excused !== runOf(container)) return { kind: 'paused', reason: '' };
  return state === 'running' && history.isUnhealthy && !isJob(container, history)
    ? { kind: 'unhealthy', reason: '' }
    : null;
}
