// By default, V8 lets the heap grow to four times its live size before a full collection, and dead buffers stay as long. A fixed lower factor
// saves memory in a large heap. But new buffers count as growth, so a small heap would then be collected several times a second under load.
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8';

const PERCENT_MIN = 40;
/** With this much room, full collections take less than a tenth of a broker's time in `bench ingest`. */
const ROOM_MIN_BYTES = 80 * 1024 * 1024;
/** V8's own factor. */
const PERCENT_MAX = 300;
const ADJUST_EVERY_MS = 5_000;

function adjust(): void {
  const oldSpaces = getHeapSpaceStatistics().filter(({ space_name: name }) => !name.startsWith('new_'));
  const used = oldSpaces.reduce((sum, space) => sum + space.space_used_size, 0);
  const percent = Math.min(PERCENT_MAX, Math.max(PERCENT_MIN, Math.round((100 * ROOM_MIN_BYTES) / used)));
  setFlagsFromString(`--heap-growing-percent=${percent}`);
}

/** Lets the heap grow by 40 % between two full collections, or by 80 MB if that is more. */
export function limitHeapGrowth(): void {
  adjust();
  setInterval(adjust, ADJUST_EVERY_MS).unref();
}
