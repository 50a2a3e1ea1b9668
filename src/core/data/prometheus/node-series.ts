// Recognizes the series of node_exporter and cAdvisor in a user's queries, for the hints that name --node-metrics.
import { shortList } from '../../base/text/units.ts';

const anyOf = (words: string): string => `(?:${words.trim().split(/\s+/).join('|')})`;

/** The beginnings of the names that the agent has (actors/agent/watch/node-metrics). */
const REPORTED = new RegExp(
  `^(?:node_${anyOf(`arp_ bonding_ boot_time_seconds context_switches_total cooling_device_ cpu_(?:seconds|guest|scaling|frequency|core|package)
    disk_ dmi_ edac_ entropy_ filefd_ filesystem_ forks_total hwmon_ intr_total load\\d md_ memory_(?:\\w+_bytes|HugePages_) netstat_ network_
    nf_conntrack_ nfsd?_ nvme_ os_ pressure_ procs_ schedstat_ sockstat_ softnet_ thermal_zone_ time_ timex_ udp_queues uname_info vmstat_ xfs_
    zfs_`)}|container_${anyOf('cpu_(?:usage|user|system|cfs) memory_(?!fail) spec_ network_(?:receive|transmit) fs_(?:reads|writes) last_seen start_time oom_')}|machine_(?:cpu_cores|memory_bytes))`,
);
const LEFT_OUT = new RegExp(
  `^(?:node_${anyOf('bcache btrfs fibrechannel infiniband interrupts ipvs processes rapl systemd tape tcp_connection watchdog')}_|container_fs_(?:usage|limit)_bytes)`,
);
/** A name with a colon is the result of a recording rule. */
const NAME = /(?<![\w:])(?:node|container|machine)_\w+(?![\w:])/g;

/** Returns '' if the agent has none of the series that the queries read. */
export function nodeMetricsHint(queries: readonly string[]): string {
  const names = [...new Set(queries.flatMap((query) => query.match(NAME) ?? []))];
  const example = names.find((name) => REPORTED.test(name));
  if (example === undefined) return '';
  const leftOut = names.filter((name) => LEFT_OUT.test(name));
  const exporter = example.startsWith('node_') ? 'node_exporter' : 'cAdvisor';
  const exception = leftOut.length === 0 ? '' : `, but not ${shortList(leftOut, 3)}`;
  return `agents report ${exporter}'s series, such as ${example}, with --node-metrics${exception}`;
}
