// Measures each turn of the event loop, and records the long ones (core/data/cluster/pauses.ts).
//
// Invariant: it never wakes an idle process. An immediate without a reference runs only in turns that happen anyway.
import { openSync, readSync } from 'node:fs';
import { PerformanceObserver, performance } from 'node:perf_hooks';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { type Activity, type Pause, PauseRecord, type PauseTotals } from '../../../core/data/cluster/pauses.ts';
import { currentActivity, doing, watchActivity } from '../../../streams/activity.ts';
import type { RealClock } from '../../../streams/time/real-clock.ts';

interface Span {
  readonly from: Millis;
  readonly to: Millis;
}

interface NamedSpan extends Span {
  readonly activity: Activity;
}

type ThreadTimes = Pick<Pause, 'runningMs' | 'waitingMs'>;

/** Short turns share one reading of the thread's times, until they add up to this. So these may be too long by this much. */
const READ_EVERY_MS: Millis = 5;
/** Node.js reports a garbage collection a few turns after it. */
const REPORTED_AFTER_MS: Millis = 50;
const COLLECTIONS_KEPT = 256;

const overlapMs = (a: Span, b: Span): Millis => Math.max(0, Math.min(a.to, b.to) - Math.max(a.from, b.from));

/** Without Linux's figures, the time of all threads stands in, and time without a core counts as blocked. */
function openThreadTimes(): () => ThreadTimes {
  try {
    const file = openSync('/proc/thread-self/schedstat', 'r');
    const bytes = Buffer.alloc(64);
    return () => {
      const [running, waiting] = bytes.toString('latin1', 0, readSync(file, bytes, 0, bytes.length, 0)).split(' ');
      return { runningMs: Number(running) / 1e6, waitingMs: Number(waiting) / 1e6 };
    };
  } catch {
    return () => {
      const { user, system } = process.cpuUsage();
      return { runningMs: (user + system) / 1e3, waitingMs: 0 };
    };
  }
}

/** Returns the latest garbage collections. */
function watchCollections(): readonly Span[] {
  const collections: Span[] = [];
  new PerformanceObserver((list) => {
    for (const { startTime, duration } of list.getEntries())
      collections.push({ from: startTime, to: startTime + duration });
    collections.splice(0, collections.length - COLLECTIONS_KEPT);
  }).observe({ type: 'gc' });
  return collections;
}

/** Returns a function that takes the named work since its last call. */
function watchNamedWork(): () => readonly NamedSpan[] {
  let spans: NamedSpan[] = [];
  let from = 0;
  let willEnd = false;

  function end(): void {
    doing('other');
    willEnd = false;
  }

  watchActivity((next) => {
    const to = performance.now();
    const activity = currentActivity();
    if (activity !== 'other') spans.push({ activity, from, to });
    from = to;
    if (willEnd || next === 'other') return;
    willEnd = true;
    // A tick that a microtask has queued runs after all promises of this callback.
    void Promise.resolve().then(() => process.nextTick(end));
  });
  return () => {
    const taken = spans;
    spans = [];
    return taken;
  };
}

function partsOf(turn: Span, named: readonly NamedSpan[], collections: readonly Span[]): Pause['parts'] {
  const inTurn = collections.filter((collection) => overlapMs(collection, turn) > 0);
  const collectingMs = (span: Span) => inTurn.reduce((sum, collection) => sum + overlapMs(collection, span), 0);
  const parts = new Map<Activity | 'garbage_collection', Millis>([['garbage_collection', collectingMs(turn)]]);
  for (const span of named)
    parts.set(span.activity, (parts.get(span.activity) ?? 0) + span.to - span.from - collectingMs(span));
  return parts;
}

/** @param clock has the timers of the process. */
export function watchPauses(
  clock: RealClock,
  say: (message: string) => void,
  paused?: (ms: Millis) => void,
): PauseTotals {
  const record = new PauseRecord();
  const readTimes = openThreadTimes();
  const collections = watchCollections();
  const takeNamedWork = watchNamedWork();
  let times = readTimes();
  let unreadMs: Millis = 0;
  let turnAt = performance.now();
  let idleMs = performance.nodeTiming.idleTime;

  function report(turn: Span, ms: Millis, named: readonly NamedSpan[], before: ThreadTimes): void {
    const runningMs = Math.min(ms, times.runningMs - before.runningMs);
    const waitingMs = Math.min(ms - runningMs, times.waitingMs - before.waitingMs);
    paused?.(ms);
    clock.after(REPORTED_AFTER_MS, () => {
      const line = record.add({ ms, parts: partsOf(turn, named, collections), runningMs, waitingMs }, turn.to);
      if (line !== null) say(line);
    });
  }

  function endTurn(): void {
    const at = performance.now();
    const { idleTime } = performance.nodeTiming;
    // A process that is stopped, or gets no core, while it waits for events seems idle. Only a timer that is overdue shows that it was not.
    const ms = Math.max(at - turnAt - (idleTime - idleMs), at - Math.max(turnAt, clock.dueAt()));
    const named = takeNamedWork();
    const before = times;
    unreadMs += ms;
    if (unreadMs >= READ_EVERY_MS) {
      times = readTimes();
      unreadMs = 0;
    }
    if (ms > limits.overload.pauseMs) report({ from: turnAt, to: at }, ms, named, before);
    turnAt = at;
    idleMs = idleTime;
    setImmediate(endTurn).unref();
  }

  setImmediate(endTurn).unref();
  return record.totals;
}
