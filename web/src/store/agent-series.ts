// Tells which series mean what the agent's mean.
import { COUNT_PART, PART_LABEL, partOf } from '../../../src/core/data/histograms/parts.ts';
import { COLLECTOR_LABELS, SHARES } from '../../../src/core/data/host-figures/derived.ts';
import { OLD_DISKS, OLD_INTERFACES } from '../../../src/core/data/host-figures/devices.ts';
import type { Series } from '../stream/rows.ts';

export { DERIVED_FROM, isDerived } from '../../../src/core/data/host-figures/derived.ts';

/** True for a series with the name of an agent's metric, but the labels of the OpenTelemetry Collector, or a share of only one state. */
export function isForeign({ metric, labels }: Pick<Series, 'metric' | 'labels'>): boolean {
  if (!metric.startsWith('system.')) return false;
  const isOfState = (label: string) => SHARES.includes(metric) && /\.(?:state|mode)$/.test(label);
  return Object.keys(labels).some((label) => COLLECTOR_LABELS.includes(label) || label === 'type' || isOfState(label));
}

/** A native histogram is stored as several series. They are no measurements, and only the count means something by itself. */
export const isHistogramPart = (series: Pick<Series, 'labels'>): boolean => partOf(series) !== undefined;
export const countPartOf = (metric: string): string => `${metric}{${PART_LABEL}=${COUNT_PART}}`;

/** Agents of release 0.1.0 report no totals. For them, the devices count whose names begin like those of physical ones. */
const DEVICES = {
  network: { label: 'network.interface.name', globs: OLD_INTERFACES },
  disk: { label: 'system.device', globs: OLD_DISKS },
} as const;

export type Traffic = keyof typeof DEVICES;

export const totalOf = (kind: Traffic, direction = '*'): string =>
  `system.${kind}.host.io{${kind}.io.direction=${direction}}`;

/** The selectors of the devices that stand in for a total. */
export const devicesOf = (kind: Traffic, direction = '*'): string[] =>
  DEVICES[kind].globs.map(
    (glob) => `system.${kind}.io{${kind}.io.direction=${direction},${DEVICES[kind].label}=${glob}}`,
  );

/** The selectors for the traffic of a whole host. */
export const TRAFFIC = (['network', 'disk'] as const).flatMap((kind) => [totalOf(kind), ...devicesOf(kind)]);
