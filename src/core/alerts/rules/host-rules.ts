// The built-in rules about the resources and parts of a host. Thresholds follow the mixin of node_exporter where it has the same rule.
//
// Invariant: a selector also matches the series of release 0.1.0, and a message can be read without the labels that these lack.
import { CONFIG_ERROR } from '../../host/scrape-targets/config-series.ts';
import { type Entries, type Entry, HIGH_USE, IS_SET, UNIT, withFailure } from './things/entry.ts';

const MOUNT = '{labels.system.filesystem.mountpoint}';
const DEVICE = '{labels.system.device}';
const INTERFACE = '{labels.network.interface.name}';

/** Nothing can fill a read-only mount, and images are full by design. */
const unless = 'system.filesystem.readonly';
const SPACE = {
  metric: 'system.filesystem.utilization',
  each: 'series',
  related: { free: 'system.filesystem.usage{system.filesystem.state=free}', unless },
};
const INODES = { metric: 'system.filesystem.inodes.utilization', each: 'series', related: { unless } };
/** The window holds a sample even if an exporter is scraped once a minute. */
const FULL: Entry = {
  fn: 'last',
  window: '2m',
  threshold: 0.95,
  recover: 0.93,
  for: '1m',
  severity: 'critical',
  about: 'disk',
  usedUpAt: 0.999,
};
const FULL_SOON = { fn: 'max', window: '1h', ahead: '1d', threshold: 1, recover: 0.95, for: '10m' };
/** A rate needs two samples, also of a host that reports once a minute. */
const RATE = { each: 'series', fn: 'rate', window: '3m', for: '15m' };
const STAYS_SET = { ...IS_SET, for: '1m' };
const DEGRADED = { ...STAYS_SET, severity: 'critical', staysIfGone: true };

export const HOST_RULES: Entries = {
  'cpu-high': {
    metric: 'system.cpu.utilization',
    threshold: 0.9,
    recover: 0.8,
    ...HIGH_USE,
    rests: false,
    words: 'The CPU is more than {share} busy',
    why: 'Above 90 % work begins to wait, and everything on the host becomes slower.',
  },
  'memory-high': {
    metric: 'system.memory.utilization',
    threshold: 0.95,
    recover: 0.9,
    ...HIGH_USE,
    rests: false,
    words: 'More than {share} of the memory is in use',
    why: 'Little is left for caches, and soon the system ends processes to get memory back.',
  },
  'disk-full': {
    ...SPACE,
    ...FULL,
    words: 'A file system is more than {share} full',
    message: `Disk ${MOUNT} of {host} is {value} full, with {related.free} free`,
    resolved: `Disk ${MOUNT} of {host} has room again: it is {value} full`,
    why: 'When it is full, programs fail to write, and databases stop. `du -xh --max-depth=2` shows what takes the space.',
  },
  'disk-full-soon': {
    ...SPACE,
    ...FULL_SOON,
    words: 'A file system fills fast enough to be {share} full within a day',
    message: `Disk ${MOUNT} of {host} will be full within a day, with {related.free} free now`,
    resolved: `Disk ${MOUNT} of {host} no longer fills up fast`,
    why: 'If it fills up as in the last hour, programs will fail to write before tomorrow.',
  },
  'inodes-full': {
    ...INODES,
    ...FULL,
    words: 'A file system uses more than {share} of its inodes',
    message: `Disk ${MOUNT} of {host} uses {value} of its inodes`,
    why: 'Without inodes no file can be created, however much space is free. `du -x --inodes` shows where the files are.',
  },
  'inodes-full-soon': {
    ...INODES,
    ...FULL_SOON,
    words: 'A file system takes inodes fast enough to use {share} of them within a day',
    message: `Disk ${MOUNT} of {host} will run out of inodes within a day`,
    why: 'If files are added as in the last hour, programs will fail to create any before tomorrow.',
  },
  'disk-read-only': {
    ...STAYS_SET,
    metric: 'system.filesystem.forced_readonly',
    for: '10s',
    severity: 'critical',
    about: 'disk',
    staysIfGone: true,
    words: 'The kernel keeps a file system read-only after an error',
    message: `Disk ${MOUNT} of {host} has become read-only`,
    resolved: `Disk ${MOUNT} of {host} takes writes again`,
    why: 'The kernel does this after an error of the disk or the file system, and programs fail to write. `dmesg` shows the error.',
  },
  'disk-damaged': {
    ...STAYS_SET,
    metric: 'system.filesystem.damaged',
    for: '30s',
    severity: 'critical',
    words: 'A file system has had an error, and still takes writes',
    message: `The file system ${MOUNT} of {host} has errors`,
    why: 'More writes may destroy data. `dmesg` shows the errors, and `e2fsck` repairs the file system while it is unmounted.',
  },
  'disk-unreadable': {
    ...STAYS_SET,
    metric: 'system.filesystem.unreadable',
    for: '30s',
    words: 'A file system hangs or fails',
    message: `Disk ${MOUNT} of {host} hangs or fails`,
    resolved: `Disk ${MOUNT} of {host} answers again`,
    why: 'Programs that use it wait or get errors, and nobody knows how full it is. Check the disk, or the server of the mount.',
  },
  'disk-saturated': {
    metric: 'system.disk.weighted_io_time',
    ...RATE,
    threshold: 10,
    recover: 5,
    words: 'More than {n} requests wait for a disk',
    message: `Requests are piling up at disk ${DEVICE} of {host}`,
    why: 'The disk cannot keep up, so everything that reads or writes is slow.',
  },
  'raid-degraded': {
    ...DEGRADED,
    // `degraded` or `failed`.
    metric: 'hw.status{hw.id=md*,hw.state=*ed}',
    words: 'A software RAID is degraded or has failed',
    message: 'RAID {labels.hw.id} of {host} is not healthy: {labels.hw.state}',
    resolved: 'RAID {labels.hw.id} of {host} is no longer {labels.hw.state}',
    why: 'The array lacks a disk, so another failure may lose its data. /proc/mdstat shows which one.',
  },
  'raid-disk-failed': {
    ...STAYS_SET,
    metric: 'system.raid.disks{system.raid.disk.state=failed}',
    words: 'A software RAID has a failed disk',
    message: `Disks that have failed in RAID ${DEVICE} of {host}: {value}`,
    why: 'Replace the disk, even if a spare one has taken over. /proc/mdstat marks it with (F).',
  },
  'zfs-pool-degraded': {
    ...DEGRADED,
    metric: 'hw.status{hw.id=zfs/*,hw.state=*ed}',
    words: 'A ZFS pool is degraded or has failed',
    message: 'Pool {labels.hw.id} of {host} is not healthy: {labels.hw.state}',
    resolved: 'Pool {labels.hw.id} of {host} is no longer {labels.hw.state}',
    why: 'The pool lacks a disk, so another failure may lose its data. `zpool status` shows which one.',
  },
  'major-faults': {
    metric: 'system.paging.faults{system.paging.fault.type=major}',
    ...RATE,
    threshold: 500,
    recover: 250,
    words: 'There are more than {n} major page faults a second',
    message: 'Programs on {host} wait for pages from disk: {value}',
    why: 'Memory is too small for what is in use, so the kernel keeps dropping pages and reading them again.',
  },
  'network-errors': {
    metric: 'system.network.errors',
    ...RATE,
    threshold: 1,
    recover: 0.1,
    words: 'The errors of a network interface exceed {n} a second',
    message: `Interface ${INTERFACE} of {host} has {labels.network.io.direction} errors: {value}`,
    why: 'Packets are damaged or lost, which slows connections down. Check the cable, the port of the switch, and the MTU.',
  },
  'bond-degraded': {
    ...STAYS_SET,
    metric: 'system.network.bond.ports{system.network.bond.port.state=down}',
    words: 'A port of a bond is down',
    message: `Ports of bond ${INTERFACE} on {host} that are down: {value}`,
    why: 'The bond has lost bandwidth, and may not survive another failure. /proc/net/bonding shows which port.',
  },
  'conntrack-full': {
    metric: 'system.network.conntrack.utilization',
    threshold: 0.75,
    recover: 0.65,
    ...HIGH_USE,
    usedUpAt: 0.98,
    words: 'The table of tracked connections is more than {share} full',
    message: 'The table of connections on {host} is {value} full',
    why: 'When it is full, the firewall drops new connections. Raise net.netfilter.nf_conntrack_max.',
  },
  'file-handles-full': {
    metric: 'system.file_handle.utilization',
    threshold: 0.7,
    recover: 0.6,
    ...HIGH_USE,
    usedUpAt: 0.98,
    words: "More than {share} of the kernel's file handles are in use",
    message: '{host} uses {value} of its file handles',
    why: 'Without handles no program can open a file or a connection. Find the one that leaks them, or raise fs.file-max.',
  },
  'unit-failed': {
    ...STAYS_SET,
    metric: 'systemd.unit.failed',
    related: { unless: 'systemd.unit.terminated' },
    for: '15s',
    means: 'down',
    about: 'unit',
    logsOf: 'units',
    parts: 'systemd.unit.state.part',
    words: 'A systemd unit has failed',
    message: 'A systemd unit has failed on {host}: {labels.systemd.unit.name}',
    ...withFailure(`${UNIT} has failed`),
    resolved: `${UNIT} no longer fails`,
    why: 'systemd does not restart it. `journalctl -u` shows why it has ended.',
  },
  'oom-kill': {
    metric: 'system.memory.oom_kills',
    fn: 'increase',
    window: '5m',
    threshold: 0,
    means: 'killed',
    logsOf: 'kernel',
    words: 'The kernel has killed a process for lack of memory',
    message: 'The kernel of {host} has killed a process for lack of memory',
    resolved: 'The kernel of {host} has killed no further process',
    why: 'The host or a container has run out of memory. `journalctl -k` names the process.',
  },
  'clock-not-synchronized': {
    metric: 'system.clock.synchronized',
    fn: 'max',
    when: 'below',
    threshold: 0.5,
    recover: 0.5,
    for: '10m',
    about: 'clock',
    words: 'Neither NTP nor PTP keeps the clock right',
    message: 'The clock of {host} is not synchronized',
    resolved: 'The clock of {host} is synchronized again',
    why: 'It will drift. Start chrony or systemd-timesyncd, and check that it reaches its servers.',
  },
  'textfile-failing': {
    ...STAYS_SET,
    metric: 'node_textfile_scrape_error',
    each: 'host',
    window: '2m',
    words: 'A text file with metrics cannot be read',
    message: 'A *.prom file on {host} cannot be read',
    why: 'Its metrics are missing, and so are their alerts. The log of the agent or of node_exporter names the file.',
  },
  'scrape-config-failing': {
    ...STAYS_SET,
    metric: CONFIG_ERROR,
    for: '30s',
    words: 'The scrape configuration has an error, a source of targets fails, or samples of a target are left out',
    message: 'Scraping on {host} has a problem: {labels.error}',
    why: 'A change to a scrape job or a monitor does not take effect, or some targets or samples are missing. The page Targets and the log of the agent have the details.',
  },
  'samples-dropped': {
    ...STAYS_SET,
    metric: 'vedette.agent.dropping',
    for: '30s',
    words: 'An agent leaves out samples, or its queue has lost some',
    message: 'The agent of {host} drops samples: {labels.reason}',
    why: 'These samples are missing or have a wrong time, so their alerts may not fire. The log of the agent has the details.',
  },
};

/** These count things. Where a host also reports a series for each thing, a rule with `each: series` judges those instead. */
export const NAMED_BY: ReadonlyMap<string, string> = new Map([['systemd.unit.failed', 'systemd.unit.state']]);
