// Sizes the heap of a server by its load. V8 reads both flags that are set here each time it resizes the heap.
//
// The young generation may reach the size that bin/vedette allows, but it grows only while the process is busy. V8 itself shrinks it when
// the load has passed. Left alone, V8 would grow it in any process that runs long enough.
//
// By default, V8 lets the old generation grow to four times its live size before a full collection, and dead buffers stay as long. A fixed
// lower factor saves memory in a large heap. But new buffers count as growth, so a small heap would then be collected several times a second
// under load. So a busy process gets a minimum of room.
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8';
import { trimMemory } from '../../actors/stores/native-functions.ts';
import type { Clock } from '../../streams/clock.ts';
import { repeat } from '../../streams/repeat.ts';

const PERCENT_MIN = 40;
/** An idle broker then has a full collection every few minutes. V8 allows 8 MB in any case. */
const PERCENT_IDLE = 20;
/** With this much room, full collections take less than a tenth of a broker's time in `bench ingest`. */
const ROOM_MIN_BYTES = 80 * 1024 * 1024;
/** V8's own factor. */
const PERCENT_MAX = 300;
/** An idle broker takes 2 to 3 % of a core, and one that gets a row a second from 1,000 hosts at least 10 %. */
const BUSY_CORES = 0.08;
const IDLE_CORES = 0.05;
/** The weight of the last interval in the mean load. */
const WEIGHT = 0.2;
/** The young generation reaches its full size in two steps, instead of V8's five. */
const BUSY_FACTOR = 8;
const ADJUST_EVERY_MS = 1_000;
/** Rows that have left memory, and the buffers of a peak, leave holes in the heap of malloc. Pages that are soon needed again cost a fault each. */
const TRIM_EVERY_MS = 30_000;

function busyPercent(): number {
  const oldSpaces = getHeapSpaceStatistics().filter(({ space_name: name }) => !name.startsWith('new_'));
  const used = oldSpaces.reduce((sum, space) => sum + space.space_used_size, 0);
  return Math.min(PERCENT_MAX, Math.max(PERCENT_MIN, Math.round((100 * ROOM_MIN_BYTES) / used)));
}

function setGrowth(isBusy: boolean): void {
  const [percent, factor] = isBusy ? [busyPercent(), BUSY_FACTOR] : [PERCENT_IDLE, 1];
  setFlagsFromString(`--heap-growing-percent=${percent} --semi-space-growth-factor=${factor}`);
}

function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

/** A process becomes busy with two busy intervals in a row, so that a single query does not count. It stays so until its mean load is low. */
export function sizeHeapByLoad(clock: Clock): void {
  let [before, beforeMs] = [cpuMs(), clock.monotonic()];
  let [lastCores, meanCores, isBusy] = [0, 0, false];
  setGrowth(isBusy);
  repeat(clock, TRIM_EVERY_MS, trimMemory);
  repeat(clock, ADJUST_EVERY_MS, () => {
    const [used, atMs, wasBusy] = [cpuMs(), clock.monotonic(), isBusy];
    const cores = (used - before) / (atMs - beforeMs);
    meanCores += WEIGHT * (cores - meanCores);
    isBusy = Math.min(cores, lastCores) > BUSY_CORES || (wasBusy && meanCores > IDLE_CORES);
    [before, beforeMs, lastCores] = [used, atMs, cores];
    if (isBusy || wasBusy) setGrowth(isBusy);
  });
}
