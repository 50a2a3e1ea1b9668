// The containers of one engine: which must be inspected, what has happened to each, and which are reported.
//
// Invariants
//   1. Events are only noted. The state of a container comes from an inspection, so a lost or repeated event cannot make it wrong.
//   2. Of the containers with one name, the newest counts, unless it has ended and an older one runs.
//      It inherits the crashes of the one before, and the duty to run.
//   3. Short-lived containers take no lasting room, and get no series unless they have a problem.
import { BoundedMap } from '../../base/bounded-map.ts';
import type { Millis } from '../../base/ids.ts';
import { isObject } from '../../base/is-object.ts';
import { limits } from '../../base/limits.ts';
import { type Container, type ContainerEvent, hasEnded, lastingName, type Listed } from './container.ts';
import { expectProjects, expectStart, type Known, runningAtShutdown } from './expected.ts';
import {
  failureOf,
  hear,
  type History,
  isJob,
  judge,
  newHistory,
  noteChange,
  noteEnd,
  type Problem,
  runOf,
} from './problem.ts';
import { createSwarmView, type Lack, type SwarmView } from './swarm-view.ts';

interface Followed {
  /** Null until it has been inspected. */
  container: Container | null;
  readonly history: History;
  /** True once it has been reported while it ran. */
  hasRun: boolean;
  /** True after the engine has removed it because of `--rm`, or Swarm during a loop. */
  isRemoved: boolean;
}

export interface Judged {
  readonly container: Container;
  readonly problem: Problem | null;
  readonly unit?: string | undefined;
}

export interface Tracker {
  /** Up to this time, all events were heard; 0 before the first list of this boot. */
  heardMs(): Millis;
  /** True after the first list, also if that was before a reboot. */
  hasAnswered(): boolean;
  hear(event: ContainerEvent): void;
  /** Marks the containers that run: `interrupted` when the engine has ended the events, and `lost` when it has crashed. */
  interrupt(how: 'interrupted' | 'lost', nowMs: Millis): void;
  /** @param list newest first. @param isAfterGap true if events may have been lost. */
  listed(list: readonly Listed[], isAfterGap: boolean, nowMs: Millis): void;
  /** Takes the next container that must be inspected. */
  takeDue(): string | undefined;
  /** @param container null if it does not exist. */
  inspected(id: string, container: Container | null): void;
  /** The next list makes it due again. */
  failedToInspect(id: string): void;
  /** The containers that are old enough or have a problem. Those with a problem come first, and those that have ended last. */
  judge(nowMs: Millis): Judged[];
  containers(): Container[];
  readonly swarm: SwarmView;
  /** The text for the next `createTracker`. */
  save(nowMs: Millis): string;
}

interface Saved {
  readonly boot: string;
  readonly heardMs: Millis;
  /** The time of the first list. */
  readonly firstMs: Millis;
  readonly followed: readonly (readonly [string, Followed])[];
  readonly savedMs?: Millis;
  readonly lacks?: readonly Lack[];
}

const { followedMax, youngMs, removedMs, startMs, loopWithinMs } = limits.containers;
const { containersMax } = limits.agent;
/** A container that fails this shortly before a reboot has lost what it needs in the shutdown. */
const SHUTDOWN_MS: Millis = 30_000;
/** The time from the attaching of a client to the start of its container. */
const ATTACH_MS: Millis = 2_000;

const isFollowed = (value: unknown): boolean =>
  isObject(value) &&
  isObject(value['container']) &&
  typeof value['container']['name'] === 'string' &&
  isObject(value['history']) &&
  isObject(value['history']['heard']) &&
  Array.isArray(value['history']['crashes']) &&
  value['history']['crashes'].every(isObject);

const isKnown = (one: Followed): one is Followed & Known => one.container !== null;

/** A damaged text counts as none. */
function restore(text: string, boot: string): Saved {
  try {
    const saved = JSON.parse(text) as Saved;
    if (!(saved.heardMs >= 0 && saved.followed.every(([, one]) => isFollowed(one)))) throw new TypeError('damaged');
    if (saved.lacks?.every(isObject) === false) throw new TypeError('damaged');
    if (saved.boot === boot) return saved;
    const all = saved.followed.map(([, one]) => one).filter(isKnown);
    const running = new Set(runningAtShutdown(all, saved.savedMs ?? saved.heardMs));
    for (const one of all) {
      const { container, history } = one;
      const hasFailed = failureOf(container, history) !== null;
      if (hasFailed && container.finishedMs < saved.heardMs - SHUTDOWN_MS) continue;
      history.excused = runOf(container);
      if (hasFailed || running.has(one) || history.dueMs)
        Object.assign(history, { interrupted: runOf(container), dueMs: 0 });
    }
    return { ...saved, heardMs: 0 };
  } catch {
    return { boot, heardMs: 0, firstMs: 0, followed: [] };
  }
}

/** The engine has no event for a start that fails, nor for a check that fails again after a pause. */
const mayHaveChanged = (known: Container, { state, exitCode }: Listed): boolean =>
  known.state !== state ||
  state === 'created' ||
  known.health === 'starting' ||
  (state === 'exited' && known.exitCode !== exitCode);

/** A container may be gone before it can be inspected, so the event about its end must do. */
function lastStateOf({ container, history }: Known): Container {
  const { died = 0 } = history.heard;
  if (hasEnded(container) || died < container.startedMs) return container;
  return { ...container, state: 'exited', health: '', exitCode: history.exitCode ?? 0, finishedMs: Math.floor(died) };
}

/** Such a loop belongs to the task's slot. It goes on when Swarm or the engine stops or removes one of its containers. */
const isLoopingTask = ({ container, history }: Known): boolean => container.use === 'task' && history.loop !== null;

function asRemoved(one: Followed): Container | null {
  if (!isKnown(one)) return null;
  const last = lastStateOf(one);
  if (isLoopingTask(one)) {
    one.history.excused = runOf(last);
    return { ...last, state: 'exited', finishedMs: last.finishedMs || last.createdMs };
  }
  return last.isAutoRemoved && last.state === 'exited' && failureOf(last, one.history) !== null ? last : null;
}

function inherit(heir: Known, before: Known): void {
  const last = lastStateOf(before);
  const { createdMs, startedMs } = heir.container;
  const ranLately = !hasEnded(last) || createdMs - last.finishedMs < startMs;
  // Podman's mark of a stop is removed with the container.
  const isUnclear = last.isOfPodman && last !== before.container;
  const hasCrashed = !isUnclear && noteEnd(last, before.history);
  if (isLoopingTask(before) || (hasCrashed && createdMs - last.finishedMs < loopWithinMs))
    Object.assign(heir.history, { crashes: before.history.crashes, loop: before.history.loop });
  if (startedMs === 0 && (ranLately || hasCrashed || before.history.dueMs)) expectStart(heir, createdMs);
}

/** Keeps invariant 2, also if the one before was removed first. */
function createNames(followed: Map<string, Followed>) {
  /** The last ones by their names, oldest first. */
  const removed = new BoundedMap<string, Known>(containersMax);
  return {
    free({ container, history }: Known): void {
      if (!isJob(container, history)) removed.set(lastingName(container.name), { container, history });
    },
    /** An inspection may find a container gone before its last events arrive. Only they tell how it has ended. */
    withUnheardEnd(id: string): Known | undefined {
      for (const one of removed.values()) if (one.container.id === id && !hasEnded(lastStateOf(one))) return one;
      return undefined;
    },
    take(heir: Known): void {
      const { id, createdMs, state } = heir.container;
      const name = lastingName(heir.container.name);
      let before = removed.get(name);
      removed.delete(name);
      for (const [otherId, other] of followed) {
        if (!isKnown(other) || otherId === id || lastingName(other.container.name) !== name) continue;
        const outlives = state === 'running' && (other.container.state === 'exited' || other.container.cannotStart);
        if (other.container.createdMs > createdMs && !outlives) return void followed.delete(id);
        followed.delete(otherId);
        before = other;
      }
      if (before !== undefined) inherit(heir, before);
    },
  };
}

function judgeAll(followed: Map<string, Followed>, swarm: SwarmView, nowMs: Millis): Judged[] {
  const troubled: Judged[] = [];
  const running: Judged[] = [];
  const stopped: Judged[] = [];
  const others: Judged[] = [];
  expectProjects([...followed.values()].filter(isKnown), nowMs);
  for (const [id, one] of followed) {
    const { container, history } = one;
    if (container === null) continue;
    const problem = judge(container, history, container.use === 'task' ? swarm.stateOf(container) : null, nowMs);
    const isOld =
      Math.abs(nowMs - Math.max(container.createdMs, hasEnded(container) ? container.finishedMs : 0)) >= youngMs;
    if (one.isRemoved && (problem === null || nowMs - container.finishedMs > removedMs)) followed.delete(id);
    else if (container.use === 'pod') {
      if (hasEnded(container) && isOld) followed.delete(id);
    } else if (problem !== null) troubled.push({ container, problem, unit: history.unit });
    else if (!isOld && !one.hasRun) continue;
    else if (!hasEnded(container)) {
      one.hasRun = true;
      running.push({ container, problem });
    } else if (history.dueMs) running.push({ container, problem });
    else (one.hasRun && !isJob(container, history) ? stopped : others).push({ container, problem });
  }
  // The others keep their places, or a host that keeps all its finished jobs would get new series all the time.
  const ended = [...stopped.sort((a, b) => b.container.finishedMs - a.container.finishedMs), ...others];
  const room = Math.max(0, containersMax - troubled.length - running.length);
  for (const { container } of ended.splice(room)) followed.delete(container.id);
  return [...troubled, ...running, ...ended];
}

/** @param text from `save`, or ''. @param boot the id of this boot of the host. @param runsUnit true for a watched unit that runs now. */
export function createTracker(text: string, boot: string, runsUnit: (unit: string) => boolean): Tracker {
  const saved = restore(text, boot);
  const followed = new Map(saved.followed);
  const due = new Set<string>();
  const failed = new Set<string>();
  const names = createNames(followed);
  const all = () => [...followed.values()].filter(isKnown);
  const swarm = createSwarmView(saved.lacks ?? [], () =>
    all().flatMap((one) => (isLoopingTask(one) ? one.container : [])),
  );
  let { heardMs, firstMs } = saved;
  /** A container that is not followed, and has ended before this time, has been judged already or is no news. */
  let newsFromMs = heardMs;

  function follow(id: string): Followed | undefined {
    if (!followed.has(id) && followed.size < followedMax) {
      const known = names.withUnheardEnd(id) ?? { container: null, history: newHistory() };
      followed.set(id, { ...known, hasRun: false, isRemoved: false });
    }
    if (followed.has(id)) due.add(id);
    return followed.get(id);
  }

  return {
    heardMs: () => heardMs,
    hasAnswered: () => firstMs > 0,
    hear(event) {
      const one = follow(event.id);
      // The client of a job may have attached before the first event that was heard. Without the start, the container's settings decide.
      const isCut = event.kind === 'started' && (firstMs === 0 || event.atMs < firstMs + ATTACH_MS);
      if (one !== undefined && !(isCut && one.history.heard.attached === undefined)) hear(one.history, event);
    },
    interrupt(how, nowMs) {
      // The containers of Podman do not end with its service.
      for (const { container, history } of runningAtShutdown(all(), nowMs))
        if (!container.isOfPodman) history[how] = runOf(container);
    },
    listed(list, isAfterGap, nowMs) {
      if (isAfterGap) swarm.noteGap();
      firstMs ||= nowMs;
      newsFromMs = heardMs || nowMs;
      heardMs = nowMs;
      const ids = new Set(list.map(({ id }) => id));
      for (const [id, { isRemoved }] of followed) if (!isRemoved && (!ids.has(id) || failed.has(id))) due.add(id);
      failed.clear();
      for (const one of all())
        if (isAfterGap && one.history.interrupted === runOf(one.container)) expectStart(one, nowMs);
      let room = isAfterGap ? containersMax : 0;
      for (const entry of list) {
        const known = followed.get(entry.id)?.container;
        if (known ? isAfterGap || mayHaveChanged(known, entry) : !hasEnded(entry) || room-- > 0) follow(entry.id);
      }
    },
    takeDue() {
      const [id] = due;
      if (id !== undefined) due.delete(id);
      return id;
    },
    inspected(id, container) {
      const one = followed.get(id);
      if (one === undefined) return;
      const before = one.container;
      if (container === null && isKnown(one)) names.free(one);
      if (container?.unit && runsUnit(container.unit)) one.history.unit = container.unit;
      one.container = container ?? asRemoved(one);
      one.isRemoved = container === null;
      if (one.container === null) followed.delete(id);
      if (container === null) return;
      const changedMs = Math.max(container.createdMs, container.finishedMs);
      const isOld = container.state === 'paused' ? changedMs < firstMs : hasEnded(container) && changedMs < newsFromMs;
      if (before !== null) noteChange(before, container, one.history);
      // An engine replays events from a full second on, so also some from before the first watch.
      else if (isOld && (one.history.heard.died ?? 0) < Math.max(1, firstMs)) one.history.excused = runOf(container);
      if (before?.name !== container.name) names.take({ container, history: one.history });
    },
    failedToInspect: (id) => void failed.add(id),
    judge: (nowMs) => judgeAll(followed, swarm, nowMs),
    containers: () => all().map(({ container }) => container),
    swarm,
    save: (savedMs) =>
      JSON.stringify({
        boot,
        heardMs,
        firstMs,
        savedMs,
        lacks: swarm.lacks(),
        followed: [...followed].filter(([, { container }]) => container !== null),
      } satisfies Saved),
  };
}
