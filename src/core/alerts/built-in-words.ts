// The conditions of the built-in rules in words. They follow a changed threshold or waiting time.
import { exact, sizeText } from '../rounding.ts';
import { durationText } from '../units.ts';
import { builtInRules } from './built-in.ts';
import type { Rule } from './rule.ts';
import { SERVICE_RULES, withQueryOfRelease } from './service-rules.ts';
import { THING_RULES } from './things/all.ts';

/** `{n}`, `{share}` and `{size}` stand for the threshold. */
const WORDS: Readonly<Record<string, string>> = {
  'host-offline': 'A host has missed three heartbeats, or its exporters fail',
  'target-down': 'The scrape of a target fails',
  'job-silent': 'A scrape job has stopped reporting',
  'cpu-high': 'The CPU is more than {share} busy',
  'memory-high': 'More than {share} of the memory is in use',
  'disk-full': 'A file system is more than {share} full',
  'disk-full-soon': 'A file system fills fast enough to be {share} full within a day',
  'inodes-full': 'A file system uses more than {share} of its inodes',
  'inodes-full-soon': 'A file system takes inodes fast enough to use {share} of them within a day',
  'disk-read-only': 'The kernel keeps a file system read-only after an error',
  'disk-damaged': 'A file system has had an error, and still takes writes',
  'disk-unreadable': 'A file system hangs or fails',
  'disk-saturated': 'More than {n} requests wait for a disk',
  'raid-degraded': 'A software RAID is degraded or has failed',
  'raid-disk-failed': 'A software RAID has a failed disk',
  'zfs-pool-degraded': 'A ZFS pool is degraded or has failed',
  'major-faults': 'There are more than {n} major page faults a second',
  'network-errors': 'The errors of a network interface exceed {n} a second',
  'bond-degraded': 'A port of a bond is down',
  'conntrack-full': 'The table of tracked connections is more than {share} full',
  'file-handles-full': "More than {share} of the kernel's file handles are in use",
  'unit-failed': 'A systemd unit has failed',
  'oom-kill': 'The kernel has killed a process for lack of memory',
  'clock-not-synchronized': 'Neither NTP nor PTP keeps the clock right',
  'textfile-failing': 'A text file with metrics cannot be read',
  'scrape-config-failing':
    'The scrape configuration has an error, a source of targets fails, or samples of a target are left out',
  'samples-dropped': 'An agent leaves out samples, or its queue has lost some',
  'check-down': 'A check is down, or a scheduled job has not called in time',
  'check-not-run': 'No agent can run a check',
  'certificate-expires': 'The certificate of a check expires within {n} days',
  'clock-skew': 'A clock is wrong by more than {n} s',
  'duplicate-host': 'Several agents report as one host',
  'rows-rejected': 'The brokers reject rows of a host',
  'broker-down': 'A broker does not answer',
  'broker-clock-in-doubt': 'The clock of a broker has jumped, or the broker was stopped for long',
  'brokers-overloaded': 'The work of a broker keeps waiting for the processor',
  'receiver-failing': 'A receiver accepts no messages',
  'rule-blind': 'A metric that a rule needs has lost all its series',
  'rule-failing': 'A rule cannot be evaluated',
  'frequent-elections': 'The brokers have elected more than {n} leaders within 10 min',
  'shards-without-leader': 'A shard has no leader',
  'broker-cut-off': 'A broker cannot reach another one that is up',
  'slow-writes': 'Half of the writes take a broker longer than {n} s',
  'slow-queries': 'Half of the queries take a broker longer than {n} s',
  timeouts: 'Queries, or commands to Redis, keep failing at a broker',
  'fewer-rows': "Rows arrive at less than {share} of the last hour's lowest rate",
  'more-rows': "Rows arrive at more than {n} times the last hour's highest rate",
  'more-queries': "Queries arrive at more than {n} times the last hour's highest rate",
  'redis-away': "The brokers' Redis accepts no rows",
  'remote-write-failing': 'The system of --remote-write fails, or keeps refusing samples',
  'redis-full': "The brokers' Redis uses more than {share} of its memory",
  'too-many-series': 'A broker refuses samples because of a limit on series',
  'history-fills-disk': 'The history of a broker will fill its disk within {n} days',
  'history-removed-early': 'The size limit of a broker removes samples before their time',
  'history-missing': 'A broker lacks files of its history',
  'dashboard-down': 'No installed dashboard has reported within a minute',
  'dashboard-certificate': 'The certificate of a dashboard cannot be renewed, or expires within two weeks',
  'backup-failing': 'A nightly backup has failed, or is late',
  'nothing-watched': 'The brokers are back after all were down for more than five minutes',
  'broker-disk-full': 'Less than {size} is left for the data of a broker',
};

const measureOf = ({ promql, metric, fn, windowMs, when, aheadMs, together, hosts, labels }: Rule): string =>
  JSON.stringify([promql, metric, fn, windowMs, when, aheadMs, together, hosts, labels]);

/** Returns '' for a user's rule, and for a built-in one that was changed in a way that its sentence cannot tell. */
export function builtInWords(rule: Rule): string {
  const { name, threshold, forMs } = rule;
  const usual = builtInRules.get(name);
  const words = WORDS[name] ?? (SERVICE_RULES.get(name) ?? THING_RULES.get(name))?.words;
  if (usual === undefined || words === undefined || measureOf(usual) !== measureOf(withQueryOfRelease(rule, true)))
    return '';
  if (threshold !== usual.threshold && !(words.includes('{') && Number.isFinite(threshold))) return '';
  const condition = words
    .replace('{n}', String(threshold))
    .replace('{share}', () => `${exact(threshold * 100)} %`)
    .replace('{size}', () => sizeText(threshold));
  return forMs === 0
    ? condition
    : `${condition}, for ${durationText(forMs).replace(/\d+/, '$& ').replace(/m$/, 'min')}`;
}
