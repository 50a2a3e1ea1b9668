// A feature is a set of formats that older brokers cannot read. A cluster turns it on once, for good (actors/control/feature-switch.ts).
import { VedetteError } from '../errors.ts';

/**
 * `samples`: records of samples in proposals, log entries and snapshots (core/series).
 * `alerts`: checks, dashboards, and more fields of rules, alerts, silences and receivers. Entries before its switch are applied as 0.1.0 did.
 * `token-labels`: tokens that are bound to labels. Release 0.2.0 would ignore them, and give such a token the secrets of all checks.
 * `pagerduty-keys`: the former keys of a receiver, for which release 0.2.0 would ignore it; and the key of each delivery (alerts/former-keys.ts).
 * `matchers`: the fields `matchers` and `fallback`. Release 0.2.0 would ignore a silence or a receiver that has one.
 * `schema-changes`: schemas as changes of others, in proposals, log entries and snapshots (shard/schema-codec.ts).
 * `targets`: entries that drop the record of a target, or keep that of a deleted host. Release 0.2.0 reads files only for hosts with a record.
 * `jobs`: the jobs in the records of hosts, and the alerts about them. Release 0.2.0 would drop the first, and end the second.
 * `imports`: entries with imported samples, which end parts by their own rule; and names of history files with two ranges of time.
 * `grafana-dashboards`: dashboards with more fields, kinds, units or size than release 0.2.0 has. It would ignore them, or refuse their entries.
 * `service-alerts`: the alerts of the built-in rules about PostgreSQL, Redis and nginx. Release 0.2.0 lacks these rules, and would end them.
 * `log-lines`: the journal's lines about failures, whose entries release 0.2.0 cannot apply; and the field `logLines` of receivers.
 * `built-in-alerts`: the alerts of the other built-in rules that release 0.2.0 lacks, such as `oom-kill`. It would end them.
 * `people`: the role `operator`, tokens that expire, logins, the authors of silences, and a longer audit log. Release 0.2.0 would never end a token.
 * `probes`: checks with `method`, `body`, `expect.absent`, a range of statuses, `smtp://`, `imap://` or `ping://`. Release 0.2.0 would ignore them.
 * `cron`: paused checks; and the schedules, failures and secret URLs of jobs. Release 0.2.0 would ignore such a check, and take a failure for a success.
 * `status-pages`: status pages and their notes. A broker of release 0.2.0 would tell a dashboard that there are none.
 * `release-0.4`: all that release 0.4.0 adds to the control group, such as built-in rules. Release 0.3.0 would end their alerts.
 * `blocks`: history files that are blocks, and not Parquet. Release 0.3.0 would take their rows for lost.
 */
export const FEATURES = [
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
] as const;
export type Feature = (typeof FEATURES)[number];

/** A broker turns these on when it starts, so --hold-formats cannot hold them. Only release 0.1.0 cannot read them, and it cannot be a peer. */
export const REQUIRED_FEATURES: readonly Feature[] = ['samples', 'alerts'];

export const isFeature = (name: unknown): name is Feature => FEATURES.some((feature) => feature === name);

/** The features in a broker's hello. A newer version may name some that this one does not know. Release 0.1.0 sends none. */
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
  new VedetteError(
    'FAILED_PRECONDITION',
    `${what} needs the new formats, because older brokers cannot read it: the format "${feature}" is off. Upgrade every broker, and start none with --hold-formats; "vedette cluster status" names those that are in the way`,
    { field },
  );
