// Tells from which time on the samples of a replica have changed since some earlier moment. The step cache of PromQL relies on it
// (docs/decisions/0021-kept-steps-follow-the-shard.md).
//
//   mark() ─── entries, each with the oldest time that it changes ───▶ changedFromMs(mark): the oldest of these times
//
// Invariant: a result that needs only times before `changedFromMs(mark)` is the same now as it was at `mark()`. The time may be too early,
// but never too late. Retention and lost files are not seen here: `Reader.hasAll` tells of those.
import type { AppliedEntry, HostChange, HostRecord } from '../../../core/data/model/frame.ts';
import type { HostId, Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { isImpossible } from '../../../core/base/trusted-time.ts';
import type { Shard } from './shard.ts';

export interface SampleChanges {
  /** Names the present moment. */
  mark(): number;
  /** Infinity if nothing has changed, and -Infinity if anything may have. */
  changedFromMs(mark: number): Millis;
}

export interface ChangeRecorder extends SampleChanges {
  /** Call it before the entry is applied. */
  noteEntry(entry: AppliedEntry): void;
  /** Call it before the samples after `latestMs` are forgotten. */
  noteClock(latestMs: Millis): void;
  noteEverything(): void;
}

const EVERYTHING = Number.NEGATIVE_INFINITY;
const NOTHING = Number.POSITIVE_INFINITY;
const { grainMs, keptMs } = limits.stepCache;
/** While times advance with the clock, these cover more than the time for which steps are kept. */
const CHANGES_MAX = (2 * keptMs) / grainMs;

export interface RecordedShard extends Pick<Shard, 'window' | 'hosts'> {
  readonly series: () => Shard['series'];
}

export function createChangeRecorder({ window, series, hosts: records }: RecordedShard): ChangeRecorder {
  /** Each holds for all marks before its own. Both fields ascend. */
  const changes = [{ mark: 0, fromMs: EVERYTHING }];
  /** The oldest time that has changed since the last mark. It begins at its lowest, so entries cost nothing until there is a mark. */
  let recentMs = EVERYTHING;
  let marks = 0;

  const note = (time: Millis): void => void (recentMs = Math.min(recentMs, time));
  const newestRow = (host: HostId): Millis => window.newest(host) ?? EVERYTHING;
  const newestSample = (host: HostId): Millis => series().hosts.get(host)?.newest ?? EVERYTHING;
  /** Where the series of a silent host end depends on its state and on its next row (core/data/promql/staleness.ts). */
  const silentFrom = (host: HostId): Millis => Math.max(newestRow(host), newestSample(host));

  return {
    noteEntry({ hosts, rows, samples, imported = [] }) {
      if (recentMs === EVERYTHING) return;
      for (const change of hosts) {
        const before = records.get(change.host);
        if (before === undefined || !showsSameSamples(before, change)) note(EVERYTHING);
        else if (before.state !== change.state) note(silentFrom(change.host));
      }
      // The first row or record of a host changes everything, because it decides how the series in files end (reader/read-series.ts).
      for (const { host, timestamps } of rows) note(Math.min(timestamps[0] ?? NOTHING, newestRow(host)));
      for (const { host, times } of [...samples, ...imported]) note(Math.min(times[0] ?? NOTHING, newestSample(host)));
    },
    noteClock(latestMs) {
      if (recentMs === EVERYTHING) return;
      for (const host of records.keys()) if (isImpossible(silentFrom(host), latestMs)) note(EVERYTHING);
    },
    noteEverything: () => note(EVERYTHING),
    mark() {
      if (recentMs === NOTHING) return marks;
      let fromMs = recentMs;
      while (changes.length > 1 && (changes.at(-1)?.fromMs ?? 0) > fromMs - grainMs)
        fromMs = Math.min(fromMs, changes.pop()?.fromMs ?? fromMs);
      changes.push({ mark: ++marks, fromMs });
      if (changes.length > CHANGES_MAX) changes.splice(0, 2, { mark: changes[1]?.mark ?? marks, fromMs: EVERYTHING });
      recentMs = NOTHING;
      return marks;
    },
    changedFromMs: (mark) => Math.min(recentMs, changes.find((change) => change.mark > mark)?.fromMs ?? NOTHING),
  };
}

/** Compares the fields by which the reader hides the samples of a deleted host, and tells how its series end. */
const showsSameSamples = (before: HostRecord, after: HostChange): boolean =>
  after.isDropped !== true &&
  after.isDeleted !== true &&
  (before.state === 'retired') === (after.state === 'retired') &&
  before.firstSeenMs === after.firstSeenMs &&
  (before.isForwarded === true) === (after.isForwarded === true);
