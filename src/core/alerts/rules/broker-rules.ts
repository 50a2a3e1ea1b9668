// The built-in rules about the brokers and their work: the cluster, its storage, its rules and its receivers.
import { MINUTE_MS } from '../../base/text/units.ts';
import type { Cause } from '../../data/protocols/refusals.ts';
import { type Entries, type Entry, isTrue } from './things/entry.ts';

/** Selects the hosts under which the brokers report their own metrics (core/data/model/own-hosts.ts). */
const ofEachBroker = (metric: string): Entry => ({ metric, hosts: ['vedette/*'] });
const ofAllBrokers = (metric: string): Entry => ({ ...ofEachBroker(metric), together: true });
const SURGE = { window: '1h', threshold: 3, recover: 1.5 };

export const OVERLOAD_RULE = 'brokers-overloaded';
export const OVER_LIMIT_METRIC = 'vedette_refused_samples_total';
export const REFUSING_METRIC = 'vedette.cluster.refusing';

/** A subject that has the form of a label belongs to no host. */
export const refusalSubject = (cause: Cause): string => `cause=${cause}`;

export const BROKER_RULES: Entries = {
  'broker-down': {
    ...isTrue('vedette.broker.down'),
    for: '1m',
    about: 'broker',
    words: 'A broker does not answer',
    message: 'Broker {host} does not answer',
    resolved: 'Broker {host} answers again',
    why: 'The cluster works without it, but tolerates one failure less.',
  },
  'broker-clock-in-doubt': {
    ...isTrue('vedette.broker.clock_in_doubt'),
    about: 'broker',
    words: 'The clock of a broker has jumped, or the broker was stopped for long',
    message: 'The clock of broker {host} may be wrong: check it within a day',
    why: 'It has jumped, or the broker was stopped for long. If it is wrong, set it: after a day the broker believes it, and removes the history that has expired by it. If it is right, this alert ends by then.',
  },
  [OVERLOAD_RULE]: {
    metric: 'vedette.cluster.overloaded_brokers',
    threshold: 0,
    staysMs: 5 * MINUTE_MS,
    words: 'The work of a broker keeps waiting for the processor',
    message: 'The brokers are overloaded',
    why: 'Their work waits for the processor, so rows are late, and so are alerts about silent hosts. `vedette cluster status` names the brokers. Other programs of their hosts may take the processor. Give the brokers more of it, or add brokers.',
  },
  'receiver-failing': {
    ...isTrue('vedette.receiver.failing'),
    for: '30s',
    words: 'A receiver accepts no messages',
    message: 'Alerts do not reach {host}: {reason}',
    resolved: 'Alerts reach {host} again',
    why: 'People who rely on this receiver get no alerts. Messages are sent again until it accepts them.',
  },
  'rule-failing': {
    ...isTrue('vedette.rule.failing'),
    // A failover fails some evaluations.
    for: '1m',
    afterOverloadMs: MINUTE_MS,
    words: 'A rule cannot be evaluated',
    message: 'Rule {host} fails: {reason}',
    why: 'While an alert rule fails, its alerts may neither begin nor end. A recording rule stores nothing. Repair the rule, or switch it off.',
  },
  'rule-blind': {
    ...isTrue('vedette.rule.blind'),
    // After a restart, a program may report some metrics only once it has had work.
    for: '10m',
    words: 'A metric that a rule needs has lost all its series',
    message: 'Rule {host} is blind: {reason} has no series any more',
    why: 'The rule cannot fire, although the hosts that had the metric still report. An upgrade may have renamed it. Change the rule, or switch it off. If node_exporter or cAdvisor is gone, start the agents with --node-metrics.',
  },
  'frequent-elections': {
    metric: 'vedette.cluster.elections',
    threshold: 3,
    recover: 1,
    afterOverloadMs: 10 * MINUTE_MS,
    words: 'The brokers have elected more than {n} leaders within 10 min',
    message: 'Leaders that the brokers elected within 10 minutes: {value}',
    why: 'Their network, their disks or their processors are too slow for the heartbeats.',
  },
  'shards-without-leader': {
    severity: 'critical',
    metric: 'vedette.cluster.leaderless_shards',
    threshold: 0,
    for: '15s',
    afterOverloadMs: MINUTE_MS / 4,
    words: 'A shard has no leader',
    message: 'Shards without a leader: {value}',
    why: 'Too few of their replicas are up. Rows of their hosts wait at the agents, and cannot be read.',
  },
  'broker-cut-off': {
    ...ofEachBroker('vedette_peers_lost'),
    fn: 'min',
    window: '30s',
    // After an outage, old samples arrive first. `for` gives the current ones time to arrive.
    for: '30s',
    threshold: 0,
    afterOverloadMs: MINUTE_MS,
    words: 'A broker cannot reach another one that is up',
    message: 'Brokers that {host} cannot reach, though they are up: {value}',
    why: 'The network between them is broken, or a firewall blocks one direction. Other brokers forward their messages.',
  },
  'slow-writes': {
    ...ofEachBroker('vedette_write_duration_seconds{quantile=0.5}'),
    fn: 'p50',
    window: '5m',
    for: '2m',
    threshold: 1,
    recover: 0.5,
    afterOverloadMs: 5 * MINUTE_MS,
    words: 'Half of the writes take a broker longer than {n} s',
    message: 'Broker {host} takes {value} to acknowledge rows',
    why: 'Its disk, its processor or the network is too slow. Charts lag, and agents begin to keep rows.',
  },
  'slow-queries': {
    ...ofEachBroker('vedette_query_duration_seconds{quantile=0.5}'),
    fn: 'p50',
    // Only times with queries have a value. So a few slow ones must leave the window before the alert fires.
    window: '1m',
    for: '2m',
    // Most queries give up after 1.8 s, so a threshold above that would hardly ever be reached.
    threshold: 1,
    recover: 0.5,
    afterOverloadMs: MINUTE_MS,
    words: 'Half of the queries take a broker longer than {n} s',
    message: 'Queries to broker {host} take {value}',
    why: 'Pages load slowly. Look for a slow connection between brokers, or for a program that asks for too much.',
  },
  timeouts: {
    ...ofEachBroker('vedette_failed_operations_total'),
    fn: 'increase',
    window: '1m',
    // A failover fails some queries at once. These leave the window before the alert fires.
    for: '90s',
    threshold: 0,
    afterOverloadMs: MINUTE_MS,
    words: 'Queries, or commands to Redis, keep failing at a broker',
    message: 'Queries or Redis commands of broker {host} keep timing out or failing',
    why: 'Pages and programs get errors instead of data. Look for a slow or lost broker, a slow Redis, or queries that ask for too much.',
  },
  'fewer-rows': {
    metric: 'vedette.cluster.rows_change',
    window: '1h',
    when: 'below',
    threshold: 0.5,
    recover: 0.7,
    afterOverloadMs: 10 * MINUTE_MS,
    words: "Rows arrive at less than {share} of the last hour's lowest rate",
    message: 'The cluster receives rows at {value} of the usual rate',
    why: 'Many hosts have stopped reporting: look for a broken network, or a faulty update of the agents.',
  },
  'more-rows': {
    metric: 'vedette.cluster.rows_change',
    ...SURGE,
    afterOverloadMs: 10 * MINUTE_MS,
    words: "Rows arrive at more than {n} times the last hour's highest rate",
    message: 'The cluster receives rows at {value} of the usual rate',
    why: 'If nobody has added hosts, something reports too often, and fills memory and disks.',
  },
  'more-queries': {
    metric: 'vedette.cluster.queries_change',
    ...SURGE,
    words: "Queries arrive at more than {n} times the last hour's highest rate",
    message: 'The cluster answers queries at {value} of the usual rate',
    why: 'A program may ask in a loop. It uses processor time that is needed to store rows.',
  },
  'redis-away': {
    ...ofAllBrokers('vedette_storage_ready{kind=redis}'),
    fn: 'min',
    window: '30s',
    when: 'below',
    threshold: 0.5,
    for: '1m',
    afterOverloadMs: MINUTE_MS,
    words: "The brokers' Redis accepts no rows",
    message: "The brokers' Redis does not accept rows",
    why: 'It is down, refuses commands or is too slow; `vedette doctor` says why. The brokers keep the rows, and write them when it is back.',
  },
  'remote-write-failing': {
    ...ofAllBrokers('vedette_remote_write_failing'),
    fn: 'max',
    window: '1m',
    threshold: 0.5,
    // After an election, a request may be refused once, because it repeats rows.
    for: '5m',
    rests: true,
    words: 'The system of --remote-write fails, or keeps refusing samples',
    message: 'The system of --remote-write does not accept samples',
    why: "It is down, or refuses them. Samples that it refuses as invalid are not sent again. The brokers' logs have its answer.",
  },
  'redis-full': {
    ...ofAllBrokers('vedette_storage_memory_ratio'),
    fn: 'max',
    threshold: 0.9,
    recover: 0.8,
    words: "The brokers' Redis uses more than {share} of its memory",
    message: 'Redis uses {value} of its memory',
    why: 'When it is full, Redis refuses rows or removes keys. Raise maxmemory, or keep rows for a shorter time.',
  },
  'samples-refused': {
    ...isTrue(REFUSING_METRIC),
    words: 'A broker has refused samples, or a whole request, within 10 min',
    message: 'The brokers have refused {reason}',
    resolved: 'The brokers have refused no more of these samples for 10 minutes',
    why: 'These samples are lost, so charts have gaps, and alerts about them cannot fire. Their sender was told the same reason.',
  },
  'too-many-series': {
    ...ofAllBrokers(OVER_LIMIT_METRIC),
    fn: 'rate',
    window: '5m',
    threshold: 0,
    words: 'A broker refuses samples because of a limit on series',
    message: 'The brokers refuse samples of new series',
    messageWithReason: 'The brokers have refused {reason}',
    why: 'A host or a broker is at its limit of active series. /prometheus/api/v1/status/tsdb shows what has the most. Send fewer, or raise series.perHostMax or series.perBrokerMax.',
  },
  'history-fills-disk': {
    ...ofEachBroker('vedette_history_days_until_full'),
    fn: 'max',
    when: 'below',
    threshold: 7,
    recover: 10,
    words: 'The history of a broker will fill its disk within {n} days',
    message: 'The history of broker {host} will fill its disk in {value} days: set or lower --retention-bytes',
    resolved: 'The history of broker {host} no longer fills its disk soon',
    why: 'A broker with a full disk refuses rows, and replicas grow alike. Limit the history with --retention-bytes, such as 50%, shorten --retention or --retention-rollups, or add space.',
  },
  'history-removed-early': {
    ...ofEachBroker('vedette_history_removed_early'),
    fn: 'max',
    threshold: 0.5,
    words: 'The size limit of a broker removes samples before their time',
    message: 'Broker {host} removes samples before their time, because its history has reached --retention-bytes',
    why: 'The oldest samples are lost, and queries of their time give estimates or nothing. Raise --retention-bytes, or shorten --retention or --retention-rollups to what fits.',
  },
  'history-missing': {
    ...ofEachBroker('vedette_history_damaged_files'),
    fn: 'min',
    threshold: 0,
    // A copy from another broker usually arrives within a minute.
    for: '5m',
    words: 'A broker lacks files of its history',
    message: 'Broker {host} lacks history files, and has got no copies',
    why: 'The files are damaged or lost; vedette cluster status names their times. Take them from a backup, or run vedette cluster accept-loss.',
  },
  'broker-disk-full': {
    severity: 'critical',
    ...ofEachBroker('vedette_disk_free_bytes'),
    fn: 'min',
    when: 'below',
    threshold: 1024 ** 3,
    recover: 1.5 * 1024 ** 3,
    words: 'Less than {size} is left for the data of a broker',
    message: 'The disk of broker {host} has only {value} left',
    resolved: 'The disk of broker {host} has {value} free again',
    why: 'Below 256 MiB the broker refuses rows.',
  },
};
