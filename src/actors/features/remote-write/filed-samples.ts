// Reads the samples of a shard from the files, for the time whose entries left the log before remote write could send them. It reads slices of
// time, oldest first, because a receiver takes the samples of a series only in order.
import type { FoundSamples } from '../../../core/data/history/found-series.ts';
import { joinFiled, type SentSamples, type StoredSamples } from '../../../core/data/protocols/sent-histograms.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { selectSeries } from '../../../core/data/prometheus/selector.ts';
import { finish } from '../../../core/base/work.ts';
import { type Pace, runPaced } from '../../../streams/run-work.ts';
import type { BrokerHistory } from '../../storage/history/broker-history.ts';
import { withGone } from '../../query/reader/gone-targets.ts';
import { storedHosts } from '../../query/reader/sources.ts';
import type { Gap } from '../../cluster/shard/shard-reader.ts';
import type { ReadableShard } from '../../query/reader/reader.ts';

export interface Slice {
  /** Null if the slice could not be read. */
  readonly found: readonly SentSamples[] | null;
  /** Its last millisecond. */
  readonly endMs: Millis;
  /** A part of it whose samples are missing; null if none are. */
  readonly lost: Gap | null;
}

interface FiledSamples {
  /** Null after the last slice. After an error, the next call reads the same slice. */
  next(): Promise<Slice | null>;
}

export interface FiledSamplesPorts {
  readonly history: Pick<BrokerHistory, 'samples' | 'hosts'>;
  readonly shard: ReadableShard;
  readonly gap: Gap;
  /** The time of the first sample to read. It is before the gap, because a sample is older than its entry. */
  readonly startMs: Millis;
  readonly signal: AbortSignal;
  readonly pace: Pace;
}

const { sliceSamples, sliceMinMs, sliceMaxMs } = limits.remoteWrite;

export function readFiledSamples({ history, shard, gap, signal, ...ports }: FiledSamplesPorts): FiledSamples {
  // The clock of a host may be ahead.
  const lastMs = gap.toMs + limits.frames.futureMaxMs;
  let { startMs } = ports;
  let lengthMs = sliceMaxMs / 8;

  async function next(): Promise<Slice | null> {
    if (startMs > lastMs) return null;
    // A new leader may repeat samples from before the gap. They have slices of their own, so a refusal costs no others.
    const endMs = Math.min(startMs + lengthMs - 1, startMs <= gap.fromMs ? gap.fromMs : lastMs);
    const { shards, missingThroughMs } = await withGone(history, [shard], { startMs, endMs });
    const hosts = storedHosts(shards, []);
    const isShortest = lengthMs <= sliceMinMs;
    const max = isShortest ? limits.history.samplesMax : sliceSamples;
    const query = { shard: shard.id, hosts, selector: finish(selectSeries([])), startMs, endMs, seriesMax: max };
    const filed = await history.samples(query, signal);
    const found = filed.kind === 'tooMany' ? null : await readAll(filed, max, ports.pace);
    if (found === null && !isShortest) {
      lengthMs = Math.max(sliceMinMs, Math.floor(lengthMs / 4));
      return next();
    }
    const fromMs = startMs;
    startMs = endMs + 1;
    if (found === null)
      return { found: null, endMs, lost: { fromMs, toMs: endMs, reason: `there are more than ${max} samples` } };
    if (found.count < sliceSamples / 4) lengthMs = Math.min(sliceMaxMs, 2 * lengthMs);
    const toMs = Math.min(Math.max(found.missingThroughMs ?? 0, missingThroughMs ?? 0), endMs);
    const reason = 'their files have expired or are damaged';
    return { found: found.all, endMs, lost: toMs < Math.max(fromMs, gap.fromMs) ? null : { fromMs, toMs, reason } };
  }

  return { next };
}

/** Returns null if there are more than about `max` samples. */
async function readAll(found: FoundSamples, max: number, pace: Pace) {
  const stored: StoredSamples[] = [];
  try {
    if (found.sampleCount > max) return null;
    for await (const batch of found.batches)
      for (const { host, definition, read } of batch) {
        const { times, values, ends } = await runPaced(read(), pace);
        stored.push({ host, definition, times: times.slice(), values: values.slice(), ends: ends.slice() });
      }
    const all = await runPaced(joinFiled(stored), pace);
    return { all, count: found.sampleCount, missingThroughMs: found.missingThroughMs() };
  } finally {
    found.close();
  }
}
