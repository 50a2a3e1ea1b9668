// Tells which series mean what the agent's mean. src/core/host-figures has the same rules for the brokers.
import type { Series } from '../stream/rows.ts';

type Named = Pick<Series, 'metric' | 'labels'>;

/** The label of the series that the brokers derive for a host without an agent. */
export const DERIVED_FROM = 'vedette.derived_from';
export const isDerived = ({ labels }: Named): boolean => Object.hasOwn(labels, DERIVED_FROM);

const COLLECTOR_LABELS = ['state', 'cpu', 'device', 'direction', 'mountpoint', 'type'];
const SHARE = /^system\.(?:cpu|memory|paging)\.utilization$/;

/** True for a series with the name of an agent's metric, but the labels of the OpenTelemetry Collector, or a share of only one state. */
export function isForeign({ metric, labels }: Named): boolean {
  if (!metric.startsWith('system.')) return false;
  const isOfState = (label: string) => SHARE.test(metric) && /\.(?:state|mode)$/.test(label);
  return Object.keys(labels).some((label) => COLLECTOR_LABELS.includes(label) || isOfState(label));
}

/** Agents of release 0.1.0 report no totals. For them, the devices count whose names begin like those of physical ones. */
const DEVICES = {
  network: { label: 'network.interface.name', globs: ['e*', 'wl*', 'ww*', 'ib*', 'p?p*', 'venet*'] },
  disk: { label: 'system.device', globs: ['sd*', 'vd*', 'xvd*', 'hd*', 'nvme*', 'mmcblk*', 'rbd*', 'dasd*'] },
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
