// A delta of OTLP says how much a sum or a histogram has grown since its last report. Deltas travel to the leader of their shard as they
// are, because only the leader knows the totals (actors/cluster/shard/series/delta-totals.ts).
import { cached } from '../../base/cached.ts';
import type { HostId, Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import { addHistograms } from '../histograms/arithmetic.ts';
import { bucketCount, type NativeHistogram } from '../histograms/native-histogram.ts';
import { PartJoiner, splitHistogram } from '../histograms/parts.ts';
import type { SeriesDefinition } from '../model/frame.ts';
import { seriesBytes, seriesFromProto, seriesToProto } from '../model/series-codec.ts';
import { identityOf } from '../prometheus/selector.ts';
import type { vedette } from '../proto/proto.ts';
import { RESOURCE_LABEL, type Sender, senderBytes, senderFromProto } from './otlp-sender.ts';

/** One data point. It is added whole or not at all. */
export interface Delta {
  readonly host: HostId;
  /** An explicit histogram has several. */
  readonly series: readonly SeriesDefinition[];
  /** One for each series. */
  readonly values: readonly number[];
  /** Replaces the only value. */
  readonly histogram?: NativeHistogram;
  /** Before `timeMs`. */
  readonly startMs: Millis;
  readonly timeMs: Millis;
  /** A hash of the point and of its sender. It tells a repeat from another delta with the same time. */
  readonly fingerprint: number;
  readonly sender?: Sender;
  /** True if an equal value at its time proves no repeat: it covers no interval, and nobody has tried to store it before. */
  readonly isNew?: boolean;
}

const { spanMaxMs, unknownSpanMs } = limits.deltas;

/** A start that is missing, or further back than PromQL usually looks, would hide the first delta from `increase`. */
export const usableStart = (startMs: Millis, timeMs: Millis): Millis =>
  startMs < timeMs && startMs > timeMs - spanMaxMs ? startMs : timeMs - unknownSpanMs;

/**
 * A sender reports each interval once, but may report a moment many times. For example, the Collector gives a count of log lines their own
 * time, which often has whole seconds. Without a start, only a finer time tells one report from the next.
 */
export const coversNoInterval = (startNanos: number, timeNanos: number, timeMs: Millis): boolean =>
  startNanos === 0 ? timeMs % 1_000 === 0 : startNanos >= timeNanos;

/** The most that a delta takes in a proposal. */
export function deltaBytes({ host, series, histogram, sender }: Delta): number {
  const buckets = histogram === undefined ? 0 : bucketCount(histogram);
  return 150 + (sender ? senderBytes(sender) : 0) + host.length + seriesBytes(series) + 24 * (series.length + buckets);
}

/** The same for the deltas of a host that change the same series. */
export function keyOfSeries({ series, histogram }: Delta): string {
  const others = series.slice(1).map(({ metric, labels }) => labels['le'] ?? metric);
  return `${identityOf(series[0] as SeriesDefinition)} ${histogram !== undefined} ${others.join()}`;
}

/** One attempt to store a request (actors/storage/protocols/request-ids.ts). */
export interface Attempt {
  readonly requestId: number;
  readonly isRepeat: boolean;
}

/** A delta that covers no interval is a repeat only of one from the same request. */
export const inAttempt = (delta: Delta, attempt: Attempt | undefined): Delta =>
  delta.isNew === true && attempt !== undefined
    ? { ...delta, fingerprint: (delta.fingerprint ^ attempt.requestId) >>> 0, isNew: !attempt.isRepeat }
    : delta;

/** The deltas of one request. Those of one series and one millisecond become one. */
export class DeltaList {
  readonly all: Delta[] = [];
  readonly #positions = new Map<object, Map<Millis, number>>();

  /** @param key the same object for all deltas of a host that have the same first series. */
  add(key: object, delta: Delta): void {
    const positions = cached(this.#positions, key, () => new Map<Millis, number>());
    const position = positions.get(delta.timeMs) ?? -1;
    const other = this.all[position];
    const sum = other === undefined ? null : sumOf(other, delta);
    if (sum !== null) this.all[position] = sum;
    else positions.set(delta.timeMs, this.all.push(delta) - 1);
  }
}

/** Null if they differ in their series, as explicit histograms with different bounds do. */
function sumOf(a: Delta, b: Delta): Delta | null {
  if (a.series.length !== b.series.length || a.series.some((series, at) => series !== b.series[at])) return null;
  if (a.sender?.labels[RESOURCE_LABEL] !== b.sender?.labels[RESOURCE_LABEL]) return null;
  const histogram = a.histogram && b.histogram && addHistograms(a.histogram, b.histogram);
  if (!histogram && (a.histogram ?? b.histogram) !== undefined) return null;
  return {
    ...a,
    ...(histogram && { histogram }),
    values: a.values.map((value, at) => value + (b.values[at] ?? 0)),
    startMs: Math.min(a.startMs, b.startMs),
    fingerprint: (a.fingerprint + b.fingerprint) >>> 0,
  };
}

export function deltaToProto({ host, series, values, histogram, ...rest }: Delta): vedette.v1.IProposedDelta {
  const parts = histogram && splitHistogram(histogram);
  return {
    hostId: host,
    series: series.map(seriesToProto),
    values: [...(parts?.values ?? values)],
    parts: [...(parts?.names ?? [])],
    ...rest,
  };
}

/** @throws Error if no broker can have sent it. */
export function deltaFromProto(given: vedette.v1.IProposedDelta): Delta {
  const values = given.values ?? [];
  const delta = {
    host: (given.hostId ?? '') as HostId,
    series: (given.series ?? []).map(seriesFromProto),
    values,
    startMs: given.startMs ?? 0,
    timeMs: given.timeMs ?? 0,
    fingerprint: given.fingerprint ?? 0,
    ...(given.sender && { sender: senderFromProto(given.sender) }),
    ...(given.isNew === true && { isNew: true }),
  };
  const histogram = given.parts?.length ? new PartJoiner(given.parts).join((at) => values[at]) : undefined;
  const hasTimes = [delta.startMs, delta.timeMs].every(Number.isSafeInteger) && delta.startMs < delta.timeMs;
  const seriesCount = histogram === undefined ? Math.max(1, values.length) : 1;
  if (histogram === null || !hasTimes || delta.series.length !== seriesCount) throw new Error('a delta is damaged');
  return histogram === undefined ? delta : { ...delta, values: [0], histogram };
}
