// The containers of one engine: which must be inspected, what has happened to each, and which are reported.
//
// Invariants
//   1. Events are only noted. The state of a container comes from an inspection, so a lost or repeated event cannot make it wrong.
//   2. Of the containers with one name, the newest counts. It inherits the crashes of the one before.
//   3. Short-lived containers take no lasting room, and get no series unless they have a problem.
import type { Millis } from '../ids.ts';
import { isObject } from '../is-object.ts';
import { limits } from '../limits.ts';
import { type Container, type ContainerEvent, lastingName, type Listed } from './container.ts';
import { failureOf, hear, type History, isJob, judge, newHistory, noteChange, type Problem, runOf } from './problem.ts';

interface Followed {
  /** Null until it has been inspected. */
  container: Container | null;
  readonly history: History;
  /** True once it has been reported while it ran. */
  hasRun: boolean;
  /** True after the engine has removed it because of `--rm`. */
  isRemoved: boolean;
}

export interface Judged {
  readonly container: Container;
  readonly problem: Problem | null;
}

export interface Tracker {
  /** Up to this time, all events were heard; 0 before the first list of this boot. */
  heardMs(): Millis;
  /** True after the first list, also if that was before a reboot. */
  hasAnswered(): boolean;
  hear(event: ContainerEvent): void;
  /** Marks the containers that run: `interrupted` when the engine has ended the events, and `lost` when it has crashed. */
  interrupt(how: 'interrupted' | 'lost'): void;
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
  /** The text for the next `createTracker`. */
  save(): string;
}

interface Saved {
  readonly boot: string;
  readonly heardMs: Millis;
  /** The time of the first list. */
  readonly firstMs: Millis;
  readonly followed: readonly (readonly [string, Followed])[];
}

const { followedMax, youngMs, removedMs } = limits.containers;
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

/** A damaged text counts as none. */
function restore(text: string, boot: string): Saved {
  try {
    const saved = JSON.parse(text) as Saved;
    if (!(saved.heardMs >= 0 && saved.followed.every(([, one]) => isFollowed(one)))) throw new TypeError('damaged');
    if (saved.boot === boot) return saved;
    for (const [, { container, history }] of saved.followed) {
      if (container === null) continue;
      const hasFailed = failureOf(container, history) !== null && container.finishedMs < saved.heardMs - SHUTDOWN_MS;
      if (!hasFailed) history.excused = runOf(container);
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

const hasEnded = ({ state }: Listed): boolean => state === 'exited' || state === 'created';

/** A container with `--rm` is gone before it can be inspected, so the event about its end must do. */
function asRemoved({ container, history }: Followed): Container | null {
  const { died = 0 } = history.heard;
  if (container?.isAutoRemoved !== true || died < container.startedMs) return null;
  const exitCode = history.exitCode ?? 0;
  const last: Container = { ...container, state: 'exited', health: '', exitCode, finishedMs: Math.floor(died) };
  return failureOf(last, history) === null ? null : last;
}

function judgeAll(followed: Map<string, Followed>, nowMs: Millis): Judged[] {
  const troubled: Judged[] = [];
  const running: Judged[] = [];
  const stopped: Judged[] = [];
  const others: Judged[] = [];
  for (const [id, one] of followed) {
    const { container, history } = one;
    if (container === null) continue;
    const problem = judge(container, history, nowMs);
    const isOld =
      Math.abs(nowMs - Math.max(container.createdMs, hasEnded(container) ? container.finishedMs : 0)) >= youngMs;
    if (one.isRemoved && (problem === null || nowMs - container.finishedMs > removedMs)) followed.delete(id);
    else if (container.use === 'pod') {
      if (hasEnded(container) && isOld) followed.delete(id);
    } else if (problem !== null) troubled.push({ container, problem });
    else if (!isOld && !one.hasRun) continue;
    else if (!hasEnded(container)) {
      one.hasRun = true;
      running.push({ container, problem });
    } else (one.hasRun && !isJob(container, history) ? stopped : others).push({ container, problem });
  }
  // The others keep their places, or a host that keeps all its finished jobs would get new series all the time.
  const ended = [...stopped.sort((a, b) => b.container.finishedMs - a.container.finishedMs), ...others];
  const room = Math.max(0, containersMax - troubled.length - running.length);
  for (const { container } of ended.splice(room)) followed.delete(container.id);
  return [...troubled, ...running, ...ended];
}

/** @param text from `save`, or ''. @param boot the id of this boot of the host. */
export function createTracker(text: string, boot: string): Tracker {
  const saved = restore(text, boot);
  const followed = new Map(saved.followed);
  const due = new Set<string>();
  const failed = new Set<string>();
  let { heardMs, firstMs } = saved;
  /** A container that is not followed, and has ended before this time, has been judged already or is no news. */
  let newsFromMs = heardMs;

  function follow(id: string): Followed | undefined {
    if (!followed.has(id) && followed.size < followedMax)
      followed.set(id, { container: null, history: newHistory(), hasRun: false, isRemoved: false });
    if (followed.has(id)) due.add(id);
    return followed.get(id);
  }

  function takeName(one: Followed, container: Container): void {
    const name = lastingName(container.name);
    for (const [id, { container: other, history }] of followed) {
      if (other === null || id === container.id || lastingName(other.name) !== name) continue;
      if (other.createdMs > container.createdMs) return void followed.delete(container.id);
      followed.delete(id);
      if (failureOf(other, history) === null) continue;
      one.history.crashes = history.crashes;
      one.history.loop = history.loop;
    }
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
    interrupt(how) {
      for (const { container, history } of followed.values())
        if (container !== null && !hasEnded(container)) history[how] = runOf(container);
    },
    listed(list, isAfterGap, nowMs) {
      firstMs ||= nowMs;
      newsFromMs = heardMs || nowMs;
      heardMs = nowMs;
      const ids = new Set(list.map(({ id }) => id));
      for (const [id, { isRemoved }] of followed) if (!isRemoved && (!ids.has(id) || failed.has(id))) due.add(id);
      failed.clear();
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
      one.container = container ?? asRemoved(one);
      one.isRemoved = container === null;
      if (one.container === null) followed.delete(id);
      if (container === null) return;
      const changedMs = Math.max(container.createdMs, container.finishedMs);
      const isOld = container.state === 'paused' ? changedMs < firstMs : hasEnded(container) && changedMs < newsFromMs;
      if (before !== null) noteChange(before, container, one.history);
      // An engine replays events from a full second on, so also some from before the first watch.
      else if (isOld && (one.history.heard.died ?? 0) < Math.max(1, firstMs)) one.history.excused = runOf(container);
      if (before?.name !== container.name) takeName(one, container);
    },
    failedToInspect: (id) => void failed.add(id),
    judge: (nowMs) => judgeAll(followed, nowMs),
    containers: () => [...followed.values()].flatMap(({ container }) => container ?? []),
    save: () =>
      JSON.stringify({
        boot,
        heardMs,
        firstMs,
        followed: [...followed].filter(([, { container }]) => container !== null),
      } satisfies Saved),
  };
}
