// Sizes the heap of a server by its load. V8 reads the flags that are set here each time it resizes the heap.
//
// A generation gets more room only while the process is busy and collects it often. Processor time alone says too little: on a slow machine,
// heartbeats keep a broker busy, but they make little garbage.
//
// The young generation may reach the size that bin/vedette allows. V8 itself shrinks it when the load has passed. Left alone, V8 would grow
// it in any process that runs long enough.
//
// By default, V8 lets the old generation grow to four times its live size before a full collection, and dead buffers stay as long. A fixed
// lower factor saves memory in a large heap. But new buffers count as growth, so a small heap would then be collected several times a second
// under load. Such a heap gets more room. In an idle process, it gets less, and V8 compacts it.
import { constants, type NodeGCPerformanceDetail, PerformanceObserver } from 'node:perf_hooks';
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8';
import { trimMemory } from '../../../actors/base/stores/native-functions.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { repeat } from '../../../streams/time/repeat.ts';
import { cpuMs } from './baseline-code.ts';
import { isHeapSmall } from './compact-heap.ts';

const PERCENT_MIN = 40;
/** An idle broker then has a full collection every few minutes. V8 allows 8 MB in any case. */
const PERCENT_IDLE = 20;
/** With this much room, full collections take less than a tenth of a broker's time in `bench ingest`. */
const ROOM_MIN_BYTES = 80 * 1024 * 1024;
/** In a process that waits for its core, full collections would take a third of it. */
const PERCENT_STARVED = 150;
/** A process counts as starved for `FULL_APART_MS` after a turn of its event loop took this long at three adjustments in a row. */
const LATE_MS = 100;
/** V8's own factor. */
const PERCENT_MAX = 300;
/** A lone idle broker takes 2 to 3 % of a core, and one that gets a row a second from 1,000 hosts at least 10 %. */
const BUSY_CORES = 0.08;
/** Above this mean, a heap that V8 keeps small costs time, and has higher peaks. A broker that gets 50 scraped targets takes 5 %. */
const RESTING_CORES = 0.04;
/** With fewer collections of the young generation in an interval, a row is acknowledged before it has survived two of them. */
const YOUNG_COLLECTIONS_MIN = 2;
/** V8 sets the room at each full collection. It gives more only if the one before was within this time, so a moderate load gets both in turn. */
const FULL_APART_MS = 30_000;
const ADJUST_EVERY_MS = 1_000;
/** Rows that have left memory, and the buffers of a peak, leave holes in the heap of malloc. Pages that are soon needed again cost a fault each. */
const TRIM_EVERY_MS = 30_000;

function busyPercent(): number {
  const oldSpaces = getHeapSpaceStatistics().filter(({ space_name: name }) => !name.startsWith('new_'));
  const used = oldSpaces.reduce((sum, space) => sum + space.space_used_size, 0);
  return Math.min(PERCENT_MAX, Math.max(PERCENT_MIN, Math.round((100 * ROOM_MIN_BYTES) / used)));
}

/**
 * A load must last two intervals, so a single query does not grow the heap.
 * @param isAlone true for a broker without peers, whose collections may pause it for longer.
 */
export function sizeHeapByLoad(clock: Clock, isAlone: () => boolean = () => false): void {
  let last = { atMs: clock.monotonic(), usedMs: cpuMs(), cores: 0, youngCollections: 0 };
  let youngCollections = 0;
  /** Of the last five intervals, roughly. A start is busy. */
  let meanCores = 1;
  let fullAtMs = Number.NEGATIVE_INFINITY;
  let lateTimes = 0;
  let starvedAtMs = Number.NEGATIVE_INFINITY;
  let flags = '';

  function setGrowth(isOldTight: boolean, isYoungTight: boolean, isResting: boolean): void {
    const least = clock.monotonic() - starvedAtMs < FULL_APART_MS ? PERCENT_STARVED : 0;
    const percent = isOldTight ? Math.max(least, busyPercent()) : PERCENT_IDLE;
    const size = isResting && isAlone() && isHeapSmall() ? '--optimize-for-size' : '--no-optimize-for-size';
    // Waking other threads costs more than collecting the little garbage of a resting process.
    const threads = isResting ? '--no-parallel-scavenge' : '--parallel-scavenge';
    const next = `--heap-growing-percent=${percent} --semi-space-growth-factor=${isYoungTight ? 2 : 1} ${size} ${threads}`;
    if (next !== flags) setFlagsFromString(next);
    flags = next;
  }

  function noteLateness(dueMs: number): void {
    lateTimes = clock.monotonic() - dueMs > LATE_MS ? lateTimes + 1 : 0;
    if (lateTimes >= 3) starvedAtMs = dueMs;
  }

  new PerformanceObserver((list) => {
    for (const entry of list.getEntries()) {
      const { kind } = Reflect.get(entry, 'detail') as NodeGCPerformanceDetail;
      if (kind === constants.NODE_PERFORMANCE_GC_MINOR) youngCollections++;
      if (kind === constants.NODE_PERFORMANCE_GC_MAJOR) fullAtMs = clock.monotonic();
    }
  }).observe({ type: 'gc' });

  setGrowth(false, false, false);
  repeat(clock, TRIM_EVERY_MS, trimMemory);
  repeat(clock, ADJUST_EVERY_MS, () => {
    const atMs = clock.monotonic();
    const usedMs = cpuMs();
    const cores = (usedMs - last.usedMs) / (atMs - last.atMs);
    if (cores > BUSY_CORES) clock.after(0, () => noteLateness(atMs));
    meanCores += (cores - meanCores) / 5;
    const isBusy = Math.min(cores, last.cores) > BUSY_CORES;
    setGrowth(
      isBusy && atMs - fullAtMs < FULL_APART_MS,
      isBusy && Math.min(youngCollections, last.youngCollections) >= YOUNG_COLLECTIONS_MIN,
      meanCores < RESTING_CORES,
    );
    last = { atMs, usedMs, cores, youngCollections };
    youngCollections = 0;
  });
}
