// Makes sure that the cluster can take an import, and will keep it.
import { failedPrecondition } from '../../core/base/errors.ts';
import type { Millis } from '../../core/base/ids.ts';
import { limits } from '../../core/base/limits.ts';
import type { vedette } from '../../core/data/proto/proto.ts';
import { ageText, DAY_MS, durationText, HOUR_MS, MINUTE_MS, sizeText } from '../../core/base/text/units.ts';
import { type BrokerRetention, retentionsOf } from '../manage/cluster/retentions.ts';
import type { Values } from '../common/flags.ts';
import { hint } from '../common/process/process.ts';
import type { Prometheus } from './systems.ts';

export interface Range {
  readonly fromMs: Millis;
  readonly toMs: Millis;
}

const PROBE_MS = 10 * MINUTE_MS;
/** The count, the first sample, and the first step. */
const CHUNK_HEAD_BYTES = 19;
/** The size of native histograms in the files, for each byte in Prometheus. Each bucket is a series of its own there. */
const HISTOGRAM_FACTOR = 3;

/** Estimates the size of the files from three short ranges. The brokers watch the real size. */
async function estimateBytes(from: Prometheus, { fromMs, toMs }: Range, values: Values): Promise<number> {
  const histogramFactor = values.switch('skip-native-histograms') ? 0 : HISTOGRAM_FACTOR;
  if (toMs - fromMs <= HOUR_MS) return bytesOf(from, fromMs, toMs, histogramFactor);
  let bytes = 0;
  for (const share of [1 / 6, 3 / 6, 5 / 6]) {
    const startMs = Math.round(fromMs + share * (toMs - fromMs));
    bytes += await bytesOf(from, startMs, startMs + PROBE_MS - 1, histogramFactor);
  }
  return (bytes * (toMs - fromMs)) / (3 * PROBE_MS);
}

/**
 * A sample takes about as much as in Prometheus, and the rollup of a minute about as much as three samples. Prometheus cuts its chunks to the
 * range, so the first sample of each says nothing about their compression.
 */
async function bytesOf(from: Prometheus, startMs: Millis, endMs: Millis, histogramFactor: number): Promise<number> {
  let bytes = 0;
  for await (const { chunks } of from.read(startMs, endMs)) {
    let samples = 0;
    let packed = 0;
    let packedSamples = 0;
    for (const { encoding, data } of chunks) if (encoding === 'histogram') bytes += histogramFactor * data.length;
    for (const chunk of chunks.filter(({ encoding }) => encoding !== 'histogram')) {
      samples += chunk.samples;
      packed += Math.max(0, chunk.data.length - CHUNK_HEAD_BYTES);
      packedSamples += chunk.samples - 1;
    }
    const minutes = Math.min(samples, Math.ceil((endMs - startMs) / MINUTE_MS));
    const sampleBytes = packed / Math.max(1, packedSamples);
    bytes += samples * sampleBytes + minutes * (1 + 3 * sampleBytes);
  }
  return bytes;
}

const refused = (field: string, message: string) => failedPrecondition(field, message);

/**
 * @param range the samples that are still to be copied.
 * @returns the smallest size limit of a broker; infinite if none has one.
 * @throws VedetteError FAILED_PRECONDITION, which names the setting to change.
 */
export async function checkCluster(values: Values, status: vedette.v1.ClusterStatus, from: Prometheus, range: Range) {
  const found = await retentionsOf(values, status);
  checkAllKnown(status, found);
  const all = found.length === 0 && status.retention ? [{ id: 'the broker', retention: status.retention }] : found;
  const spanMs = range.toMs - range.fromMs;
  for (const { id, retention } of all) {
    const keptMs = retention.samplesMs ?? 0;
    if (spanMs <= keptMs) continue;
    const needed = `${Math.ceil(spanMs / DAY_MS)}d`;
    const rollups = spanMs > (retention.minutesMs ?? 0) ? ` and --retention-rollups ${needed}` : '';
    throw refused(
      'retention',
      `retention would delete imported samples: they begin at ${new Date(range.fromMs).toISOString()}, but ${id} keeps samples for ${durationText(keptMs)}. ` +
        `Start the brokers with --retention ${needed}${rollups} or more (for vedette up, VEDETTE_RETENTION=${needed}), or import less with --since ${durationText(keptMs)}`,
    );
  }
  checkRemoved(values, Math.max(0, ...all.map(({ retention }) => retention.removedBeforeMs ?? 0)), range);
  const limited = all.filter(({ retention }) => (retention.bytesMax ?? 0) > 0);
  const estimate = limited.length === 0 ? 0 : await estimateBytes(from, range, values);
  for (const broker of limited) {
    const held = status.shards.filter(({ replicas }) => found.length === 0 || replicas?.includes(broker.id));
    checkSize(broker, Math.round((estimate * held.length) / status.shards.length), spanMs);
  }
  return Math.min(...limited.map(({ retention }) => retention.bytesMax ?? 0));
}

/** A broker that returns applies the import, however little room it has. */
function checkAllKnown({ brokers, shards }: vedette.v1.ClusterStatus, found: readonly BrokerRetention[]): void {
  const unknown = brokers.filter(({ id }) => !found.some((broker) => broker.id === id));
  for (const { id, state } of unknown)
    if (state !== 'up' && shards.some(({ replicas }) => replicas?.includes(id ?? '')))
      throw refused(
        'brokers',
        `${id} does not answer, so its retention is unknown. Start it, or remove it from the cluster`,
      );
}

/** Queries take no samples from the time before the newest one that retention has removed. */
function checkRemoved(values: Values, removedBeforeMs: Millis, { fromMs }: Range): void {
  // That time is rounded up to a minute.
  if (removedBeforeMs <= fromMs + MINUTE_MS) return;
  const time = new Date(removedBeforeMs).toISOString();
  const problem = `retention has already removed the samples before ${time}, so queries of that time would not see imported ones, only estimates from their rollups`;
  if (values.switch('accept-estimates')) return hint(`warning: ${problem}.`);
  throw refused('since', `${problem}. Import less with --since ${time}, or add --accept-estimates`);
}

/** @param bytes the estimated size of the samples of `spanMs` at this broker. */
function checkSize({ id, retention }: BrokerRetention, bytes: number, spanMs: Millis): void {
  const used = retention.bytesUsed ?? 0;
  const max = retention.bytesMax ?? 0;
  const { oldSamplesShare } = limits.history;
  if (used + bytes > oldSamplesShare * max)
    throw refused(
      'retention-bytes',
      `retention would delete samples: the import takes about ${sizeText(bytes)} at ${id}, whose history has ${sizeText(used)}. An import may fill ${100 * oldSamplesShare} % of its ${sizeText(max)}. ` +
        'Start the brokers with a larger --retention-bytes, or import less with --since',
    );
  // The same targets usually go on, and imported files stay until the live ones from before them expire.
  const fullInMs = (spanMs * (max - used - bytes)) / bytes;
  if (fullInMs < (retention.samplesMs ?? 0))
    hint(
      `warning: if samples keep coming at the rate of the imported ones, ${id} reaches its --retention-bytes in about ${ageText(fullInMs)}, and then removes the oldest ones early.`,
    );
}
