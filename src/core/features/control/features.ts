// A feature is a set of formats that older brokers cannot read. A cluster turns it on once, for good (actors/cluster/control/feature-switch.ts).
import { failedPrecondition, VedetteError } from '../../base/errors.ts';

/**
 * The formats of releases 0.2.0 to 0.7.0. A broker turns them on when it starts, so --hold-formats cannot hold them, and a broker that
 * cannot read them cannot be a peer. Only the replay of old logs asks for them (control-state.ts).
 */
export const REQUIRED_FEATURES = [
  'samples',
  'alerts',
  'token-labels',
  'pagerduty-keys',
  'matchers',
  'schema-changes',
  'targets',
  'jobs',
  'imports',
  'grafana-dashboards',
  'service-alerts',
  'log-lines',
  'built-in-alerts',
  'people',
  'probes',
  'cron',
  'status-pages',
  'release-0.4',
  'blocks',
  'release-0.5',
  'release-0.6',
  'release-0.7',
] as const;

/** Each names all that its release adds to the control group, such as rules, fields and documents that the release before would refuse. */
export const FEATURES = [...REQUIRED_FEATURES, 'release-0.8'] as const;
export type Feature = (typeof FEATURES)[number];

export const isFeature = (name: unknown): name is Feature => FEATURES.some((feature) => feature === name);

/** The features in a broker's hello. A newer version may name some that this one does not know. */
export interface BrokerFeatures {
  readonly readable: readonly string[];
  /** The sender knows that its cluster has turned these on. */
  readonly enabled: readonly string[];
  /** True if an operator keeps the cluster from turning on more. */
  readonly isHeld: boolean;
}

/** Returns those of the features that a broker cannot read. */
export const unreadable = (features: readonly string[], broker: BrokerFeatures | undefined): string[] =>
  features.filter((feature) => broker?.readable.includes(feature) !== true);

/** The error for a field that cannot be stored until the cluster has turned on this feature. */
export const needsFormat = (feature: Feature, field: string, what = field): VedetteError =>
  failedPrecondition(
    field,
    `${what} needs the new formats, because older brokers cannot read it: the format "${feature}" is off. Upgrade every broker, and start none with --hold-formats; "vedette cluster status" names those that are in the way`,
  );
