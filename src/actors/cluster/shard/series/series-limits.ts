// The limits on active series. Only the leader of a shard applies them, so its replicas always store the same samples.
import type { HostId } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { withSpare } from '../../../../core/data/cluster/spare-room.ts';
import { sizeText } from '../../../../core/base/text/units.ts';

export interface SeriesLimits {
  readonly perHost: number;
  /** For all replicas on this broker. */
  readonly perBroker: number;
  /** For the labels and the index of all series in this broker's memory. */
  readonly bytes: number;
  /** True if the host may exceed the limits of the broker a little (core/data/cluster/spare-room.ts). */
  readonly hasSpare?: (host: HostId) => boolean;
}

export type LimitName = Exclude<keyof SeriesLimits, 'hasSpare'>;

export interface SeriesUse {
  readonly host: HostId;
  readonly ofHost: number;
  readonly ofBroker: number;
  readonly bytes: number;
}

const { memoryBytesEach, perBrokerMin, labelBytesEach } = limits.series;

/** @param perBroker 0 derives the limit from `memoryBytes`. */
export function seriesLimitsOf(perHost: number, perBroker: number, memoryBytes: number): SeriesLimits {
  const byMemory = Math.max(perBrokerMin, Math.floor(memoryBytes / memoryBytesEach));
  return { perHost, perBroker: perBroker || byMemory, bytes: Math.max(perBroker, byMemory) * labelBytesEach };
}

/** The limit that keeps a further series out, or null. */
export function reachedLimit(use: SeriesUse, { perHost, perBroker, bytes, hasSpare }: SeriesLimits): LimitName | null {
  if (use.ofHost >= perHost) return 'perHost';
  if (use.ofBroker < perBroker && use.bytes < bytes) return null;
  if (use.ofBroker < withSpare(perBroker) && use.bytes < withSpare(bytes) && hasSpare?.(use.host) === true) return null;
  return use.ofBroker >= perBroker ? 'perBroker' : 'bytes';
}

/** The limit that `count` more series would exceed, or null. */
export function limitOfMore(use: SeriesUse, count: number, values: SeriesLimits): LimitName | null {
  if (count === 0) return null;
  return reachedLimit({ ...use, ofHost: use.ofHost + count - 1, ofBroker: use.ofBroker + count - 1 }, values);
}

/** Tells the sender which limit refused the new series of a host, and how to raise it. */
export function limitText(reached: LimitName, values: SeriesLimits, host: HostId, broker: string): string {
  const refused = `new series of ${JSON.stringify(host)} were refused`;
  const raise = (key: string, value: number) =>
    `Send fewer series (/prometheus/api/v1/status/tsdb shows what has the most), or raise the limit: vedette cluster config set ${key}=${2 * value}`;
  const { perHost, perBroker, bytes } = values;
  if (reached === 'perHost')
    return `${refused}: a host may have ${perHost} active series. ${raise('series.perHostMax', perHost)}`;
  if (reached === 'perBroker')
    return `${refused}: the broker ${broker} may have ${perBroker} active series. ${raise('series.perBrokerMax', perBroker)}`;
  return `${refused}: the labels of all series at the broker ${broker} may take ${sizeText(bytes)}. ${raise('series.perBrokerMax', bytes / labelBytesEach)}`;
}
