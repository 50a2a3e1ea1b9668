// Predicts when the history will fill its disk. New files are assumed to come as in the last day, and retention removes the old ones.
import type { Millis } from '../../base/ids.ts';
import { DAY_MS, HOUR_MS } from '../../base/text/units.ts';
import { timesOfFiles } from './gaps.ts';
import type { SizedFile } from './merge-plan.ts';
import type { KeptFiles, Retention } from './retention.ts';

/** The prediction ends here. */
export const HORIZON_MS = 30 * DAY_MS;

/** Returns the time until the files will have grown by more than `roomBytes`; at most `HORIZON_MS`. */
export function timeUntilFull(kept: KeptFiles, retention: Retention, roomBytes: number, now: Millis): Millis {
  const raw = sizeAfter(kept.raw, retention.rawMs, now);
  const minute = sizeAfter(kept.minute, retention.minuteMs, now);
  const fullBytes = bytesOf(kept.raw) + bytesOf(kept.minute) + Math.max(0, roomBytes);
  if (retention.bytesMax <= fullBytes) return HORIZON_MS;
  for (let ms = 0; ms < HORIZON_MS; ms += HOUR_MS) if (raw(ms + HOUR_MS) + minute(ms + HOUR_MS) > fullBytes) return ms;
  return HORIZON_MS;
}

const bytesOf = (files: readonly SizedFile[]): number => files.reduce((sum, { bytes }) => sum + bytes, 0);

/** Returns a function for the size of the files after some time. Call it with ascending times. */
function sizeAfter(files: readonly SizedFile[], keptMs: Millis, now: Millis): (ms: Millis) => number {
  // Nearly all of a file with a gap is imported, which says nothing about the growth to come.
  const timed = files.map((file) => (file.gap === undefined ? file : { ...file, toMs: file.gap.afterMs }));
  const perMs = bytesPerMs(timed, now);
  // A file stays until its newest row has expired.
  const longestMs = timed.reduce((most, { fromMs, toMs }) => Math.max(most, toMs - fromMs), 0);
  const staysMs = keptMs + Math.min(longestMs, keptMs / 4);
  const left = files.toSorted((a, b) => b.toMs - a.toMs);
  let bytes = bytesOf(files);
  return (ms) => {
    while ((left.at(-1)?.toMs ?? Number.POSITIVE_INFINITY) < now + ms - keptMs) bytes -= left.pop()?.bytes ?? 0;
    return bytes + perMs * Math.min(ms, staysMs);
  };
}

/** Returns 0 if the files cover less than an hour, because the size of a short file says little. */
function bytesPerMs(files: readonly SizedFile[], now: Millis): number {
  const recent = files.filter(({ fromMs, toMs }) => toMs > now - DAY_MS && fromMs <= now);
  const times = timesOfFiles(recent);
  const [startMs, endMs] = [Math.max(times.fromMs, now - DAY_MS), Math.min(times.toMs, now)];
  if (endMs - startMs < HOUR_MS) return 0;
  const shareOf = ({ fromMs, toMs }: SizedFile) =>
    toMs === fromMs ? 1 : (Math.min(toMs, endMs) - Math.max(fromMs, startMs)) / (toMs - fromMs);
  return recent.reduce((sum, file) => sum + file.bytes * shareOf(file), 0) / (endMs - startMs);
}
