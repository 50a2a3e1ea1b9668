// The collectors for disks, arrays and the sizes of file systems.
import { limits } from '../../../../core/base/limits.ts';
import { parseDiskstats } from '../../../../core/data/linux/linux-proc.ts';
import { parseMdstat } from '../../../../core/data/linux/arrays.ts';
import { type ListedMount, parseMounts } from '../../../../core/data/linux/mounts.ts';
import { namesIn, readText, readWord } from '../host/files.ts';
import { ABSENT, type Collector, labelText, mustRead, numberOf, type Page } from './page.ts';

const SECTOR_BYTES = 512;
/** The columns of /proc/diskstats after the name. Older kernels have fewer. */
const DISK_COLUMNS = [
  'reads_completed_total',
  'reads_merged_total',
  'read_bytes_total',
  'read_time_seconds_total',
  'writes_completed_total',
  'writes_merged_total',
  'written_bytes_total',
  'write_time_seconds_total',
  'io_now',
  'io_time_seconds_total',
  'io_time_weighted_seconds_total',
  'discards_completed_total',
  'discards_merged_total',
  'discarded_sectors_total',
  'discard_time_seconds_total',
  'flush_requests_total',
  'flush_requests_time_seconds_total',
].map((name) => ({
  name: `node_disk_${name}`,
  type: name.endsWith('_total') ? ('counter' as const) : ('gauge' as const),
  factor: name.includes('_bytes') ? SECTOR_BYTES : 1,
  divisor: name.includes('_seconds') ? 1000 : 1,
}));
const NOT_DRIVES = /^(?:fd|loop|ram)\d+$/;
/** Other partitions, such as sdaa1 and mmcblk0p1, have series in node_exporter, and so they have here. */
const PARTITIONS = [/^(?:hd|sd|vd|xvd)[a-z]\d+$/, /^nvme\d+n\d+p\d+$/];
const isReported = (device: string): boolean => ![NOT_DRIVES, ...PARTITIONS].some((names) => names.test(device));

export const diskstats: Collector =
  ({ root }) =>
  async (page, each) => {
    const disks = parseDiskstats(mustRead(`${root}/proc/diskstats`)).filter(({ device }) => isReported(device));
    for await (const { major, minor, device, fields } of each(disks, 'disks')) {
      const labels = labelText({ device });
      DISK_COLUMNS.forEach(({ name, type, factor, divisor }, at) =>
        page.add(type, name, (numberOf(fields[at]) * factor) / divisor, labels),
      );
      addDiskFacts(page, { device, major, minor }, readText(`${root}/run/udev/data/b${major}:${minor}`));
    }
  };

/** @param udev the disk's entry in udev's database. */
function addDiskFacts(page: Page, disk: Readonly<Record<'device' | 'major' | 'minor', string>>, udev: string): void {
  const { device } = disk;
  const facts = new Map(Array.from(udev.matchAll(/^E:(\w+)=(.*)/gm), ([, name, value]) => [name, value]));
  const fact = (name: string) => facts.get(name) ?? '';
  /** Each label has the fact with its name in capitals. */
  const named = (prefix: string, labels: string) =>
    Object.fromEntries(labels.split(' ').map((label) => [label, fact(prefix + label.toUpperCase())]));
  const serial = fact('SCSI_IDENT_SERIAL') || fact('ID_SERIAL_SHORT');
  page.gauge('node_disk_info', 1, labelText({ ...disk, ...named('ID_', 'model path revision wwn'), serial }));
  if (fact('ID_FS_TYPE') !== '')
    page.gauge('node_disk_filesystem_info', 1, labelText({ device, ...named('ID_FS_', 'type usage uuid version') }));
  if (facts.has('DM_NAME')) {
    const labels = { device, ...named('DM_', 'name uuid vg_name lv_name lv_layer') };
    page.gauge('node_disk_device_mapper_info', 1, labelText(labels));
  }
  if (facts.has('ID_ATA'))
    for (const [name, value] of Object.entries(named('ID_ATA_', 'write_cache write_cache_enabled rotation_rate_rpm')))
      page.gauge(`node_disk_ata_${name}`, numberOf(value), labelText({ device }));
}

export const nvme: Collector =
  ({ root }) =>
  (page) => {
    const devices = namesIn(`${root}/sys/class/nvme`);
    if (devices.length === 0) throw ABSENT;
    for (const device of devices) {
      const read = (file: string) => readWord(`${root}/sys/class/nvme/${device}/${file}`);
      const labels = { firmware_revision: read('firmware_rev'), model: read('model'), serial: read('serial') };
      page.gauge('node_nvme_info', 1, labelText({ device, ...labels, state: read('state') }));
    }
  };

const ARRAY_STATES = ['active', 'inactive', 'recovering', 'resync', 'check'];

export const mdadm: Collector =
  ({ root }) =>
  (page) => {
    for (const block of mustRead(`${root}/proc/mdstat`).split(/\n(?=md)/)) {
      // `parseMdstat` would leave out a container of external metadata, which has series here.
      const [array] = parseMdstat(block.replace('super external:', ''));
      if (array === undefined) continue;
      const { device, disks } = array;
      const isActive = block.startsWith(`${device} : active`);
      const active = isActive ? disks.active : 0;
      const work = /(recovery|resync|check) *=/.exec(block)?.[1]?.replace('recovery', 'recovering');
      const now = work ?? (isActive ? 'active' : 'inactive');
      for (const state of ARRAY_STATES)
        page.gauge('node_md_state', Number(state === now), labelText({ device, state }));
      for (const [state, count] of Object.entries({ active, failed: disks.failed, spare: disks.spare }))
        page.gauge('node_md_disks', count, labelText({ device, state }));
      const labels = labelText({ device });
      const blocks = numberOf(/(\d+) blocks/.exec(block)?.[1]);
      page.gauge('node_md_disks_required', isActive ? active + disks.missing : 0, labels);
      page.gauge('node_md_blocks', blocks, labels);
      page.gauge('node_md_blocks_synced', work ? Number(/% \((\d+)\//.exec(block)?.[1] ?? 0) : blocks, labels);
    }
  };

const WITHOUT_SIZE = new Set(
  `autofs binfmt_misc bpf cgroup cgroup2 configfs debugfs devpts devtmpfs erofs fusectl hugetlbfs iso9660 mqueue nsfs overlay proc
  procfs pstore rpc_pipefs securityfs selinuxfs squashfs sysfs tracefs`.split(/\s+/),
);
/** Only root can reach the mounts of containers, and each would cost a process at every scrape. */
const NOT_MEASURED =
  /^\/(?:dev|proc|sys)(?:\/|$)|^\/run\/(?:credentials|containerd|containers|docker|k3s)\/|^\/var\/lib\/(?:docker|containers\/storage|kubelet\/(?:pods|plugins))\//;

/** A later mount covers an earlier one at the same path. */
const byMountpoint = (text: string) => new Map(parseMounts(text).map((mount) => [mount.mountpoint, mount]));
const asText = (bytes: string): string => Buffer.from(bytes, 'latin1').toString();

interface Measured {
  readonly labels: string;
  readonly isReadOnly: boolean;
  /** Null if the agent does not have this mount. Its path would lead into another file system. */
  readonly path: string | null;
}

/** The mounts are those of process 1, because systemd's sandbox makes the agent's own read-only. */
function measuredMounts(root: string, own: string, ofInit: string): Measured[] {
  const prefix = Buffer.from(root).toString('latin1');
  const visible = byMountpoint(own);
  const isWanted = ({ type, mountpoint }: ListedMount) => !WITHOUT_SIZE.has(type) && !NOT_MEASURED.test(mountpoint);
  const mounts = [...byMountpoint(ofInit || own).values()].filter(isWanted).slice(0, limits.agent.filesystemsMax);
  return mounts.map(({ device, type, mountpoint, filesystem, isReadOnly, isReadOnlyEverywhere }) => {
    const path = mountpoint === '/' ? prefix || '/' : prefix + mountpoint;
    return {
      labels: labelText({ device: asText(device), fstype: asText(type), mountpoint: asText(mountpoint) }),
      isReadOnly: ofInit === '' ? isReadOnlyEverywhere : isReadOnly,
      path: visible.get(path)?.filesystem === filesystem ? path : null,
    };
  });
}

export const filesystem: Collector = ({ root, watchSizes }) => {
  const readSizes = watchSizes();
  let last = { own: '', ofInit: '', mounts: [] as readonly Measured[] };
  return async (page) => {
    const own = readText(`${root}/proc/self/mountinfo`, 'latin1');
    const ofInit = readText(`${root}/proc/1/mountinfo`, 'latin1');
    if (own === '') throw ABSENT;
    if (own !== last.own || ofInit !== last.ofInit) last = { own, ofInit, mounts: measuredMounts(root, own, ofInit) };
    const { mounts } = last;
    const words = await readSizes(mounts.flatMap(({ path }) => path ?? []));
    for (const { labels, isReadOnly, path } of mounts) {
      const word = path === null ? null : words.shift();
      const [size = Number.NaN, blocks = 0, free = 0, available = 0, files, freeFiles] = (word ?? '')
        .split(',')
        .map(numberOf);
      page.gauge('node_filesystem_device_error', Number(Number.isNaN(size)), labels);
      page.gauge('node_filesystem_readonly', Number(isReadOnly), labels);
      page.gauge('node_filesystem_size_bytes', blocks * size, labels);
      page.gauge('node_filesystem_free_bytes', free * size, labels);
      page.gauge('node_filesystem_avail_bytes', available * size, labels);
      page.gauge('node_filesystem_files', files, labels);
      page.gauge('node_filesystem_files_free', freeFiles, labels);
    }
  };
};
