// systems: linux
// The collector on the kinds of hosts that people have: stacked devices, ZFS, containers, odd mounts, and parts that hang or fail.
import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { diskSizeSync } from '../../../src/actors/base/stores/disk/disk-size.ts';
import { join } from 'node:path';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import type { Collector } from '../../../src/actors/agent/collector.ts';
import { counterFileAt } from '../../../src/actors/agent/watch/host/counter-file.ts';
import { checkHostRoot } from '../../../src/actors/agent/watch/host/host-root.ts';
import {
  createShellReads,
  createThreadReads,
  type IsolatedReads,
} from '../../../src/actors/base/stores/disk/isolated-reads.ts';
import { parseMdstat } from '../../../src/core/data/linux/arrays.ts';
import { collectorOf, fakeHost, NOW, STAT, systemctlWith, valuesBySeries } from '../../support/fake-host.ts';
import { tempDirectory } from '../../support/temp.ts';
import { until } from '../../support/until.ts';

const test = suite('real hosts');

const read = (collector: Collector) => valuesBySeries(collector.collect(NOW));
/** The values of a metric, by the values of its labels. */
const valuesOf = (values: ReadonlyMap<string, number>, metric: string) =>
  Object.fromEntries(
    [...values]
      .filter(([key]) => key.startsWith(`${metric}{`))
      .map(([key, value]) => [
        key
          .slice(metric.length + 1, -1)
          .replace(/(^|,)[\w.]+=/g, ' ')
          .trim(),
        value,
      ]),
  );
const turn = () => new Promise((resolve) => setImmediate(resolve));

const netLine = (name: string, bytes: number, packets = 1) =>
  `${name}: ${bytes} ${packets} 0 0 0 0 0 0 0 0 0 0 0 0 0 0\n`;
const diskLine = (name: string, sectors: number, busyMs = 0) => `8 0 ${name} 0 0 0 0 1 0 ${sectors} 0 0 ${busyMs} 0\n`;
const RECEIVED = 'system.network.host.io{network.io.direction=receive}';
const WRITTEN = 'system.disk.host.io{disk.io.direction=write}';

/** Devices by their path below /sys/devices, with their files. A star marks those that count. */
type Devices = Record<string, Record<string, string>>;
const on = (...lower: string[]) => Object.fromEntries(lower.map((name) => [`lower_${name}`, '']));
const over = (...slaves: string[]) => Object.fromEntries(slaves.map((name) => [`slaves/${name}`, '']));

const NETWORKS: Record<string, Devices> = {
  'a VLAN on a bridge on a bond, with misleading names': {
    '*pci0/net/wan': {},
    '*pci1/net/vethlike': {},
    'virtual/net/eth0': on('wan', 'vethlike'),
    'virtual/net/eno1': on('eth0', 'tap1'),
    'virtual/net/eno1.5': on('eno1'),
    'virtual/net/tap1': { tun_flags: '0x1002' },
    'virtual/net/lo': { type: '772' },
  },
  'virtio with tunnels and containers': {
    '*pci0/virtio2/net/ens3': {},
    'virtual/net/wg0': { type: '65534' },
    'virtual/net/cali1': {},
    'virtual/net/flannel.1': { uevent: 'DEVTYPE=vxlan' },
  },
  'Hyper-V with an SR-IOV function beneath its card': { '*vmbus/net/eth0': on('enP1s0'), 'pci0/net/enP1s0': {} },
  'SR-IOV functions, and the ports of guests': {
    '*pci0/net/p0': { phys_port_name: 'p0' },
    '*pci1/net/p0v0': {},
    'pci0/net/eth3': { phys_port_name: 'pf0vf0' },
    'vif-3-0/net/vif3.0': {},
  },
  'a container with only a veth': { '*virtual/net/veth0': {}, 'virtual/net/lo': { type: '772' } },
  'a container with a tunnel and containers of its own': {
    '*virtual/net/eth0': {},
    '*virtual/net/eth1': {},
    'virtual/net/tun0': { type: '65534' },
    'virtual/net/ifb0': { flags: '0x83' },
    'virtual/net/docker0': on('veth1'),
    'virtual/net/veth1': { master: '' },
  },
  'a container whose veth is in a bridge': {
    'virtual/net/inner': { master: '', ifindex: '9' },
    '*virtual/net/eth0': { master: '', ifindex: '2' },
    'virtual/net/br0': on('eth0', 'inner'),
  },
  OpenVZ: { 'virtual/net/lo': { type: '772' }, '*virtual/net/venet0': { type: '65535' } },
};

const DISKS: Record<string, Devices> = {
  'LVM on RAID on partitions': {
    '*pci0/block/sda': {},
    '*pci1/block/cciss!c0d0': {},
    'virtual/block/md0': over('sda1', 'cciss!c0d0p1'),
    'virtual/block/dm-0': over('md0'),
  },
  'multipath, bcache, a zvol and a loop device': {
    '*pci0/block/sda': {},
    '*pci1/block/sdb': {},
    '*rbd/0/block/rbd0': {},
    'virtual/block/dm-0': over('sda', 'sdb'),
    'virtual/block/bcache0': over('dm-0'),
    'virtual/block/zd0': {},
    'virtual/block/loop1': {},
  },
  'NVMe with two paths': {
    '*pci0/nvme/nvme0/nvme0c0n1': { hidden: '1', device: '' },
    '*virtual/nvme-fabrics/ctl/nvme1/nvme0c1n1': { hidden: '1', device: '' },
    'virtual/nvme-subsystem/nvme-subsys0/nvme0n1': { hidden: '0', device: '' },
  },
  'NVMe whose paths are not listed': {
    '*virtual/nvme-subsystem/nvme-subsys0/nvme0n1': { device: '' },
    '*pci0/block/sda': {},
  },
  'a host without disks': { '*virtual/block/nbd0': {}, 'virtual/block/dm-0': over('nbd0') },
};

for (const [kinds, directory, file, line, total, unit] of [
  [NETWORKS, 'sys/class/net', 'proc/net/dev', netLine, RECEIVED, 1],
  [DISKS, 'sys/block', 'proc/diskstats', diskLine, WRITTEN, 512],
] as const)
  for (const [kind, devices] of Object.entries(kinds))
    test(`a byte counts once: ${kind}`, () => {
      const host = fakeHost();
      let [text, expected] = [diskLine('sda1', 999), 0];
      // Each device has another power of two, so only the right ones give the sum.
      Object.entries(devices).forEach(([path, files], at) => {
        host.addDevice(directory, path.replace('*', ''), files);
        text += line((path.split('/').at(-1) ?? '').replace('!', '/'), 2 ** at);
        if (path.startsWith('*')) expected += unit * 2 ** at;
      });
      host.write(file, text);
      assert.is(read(collectorOf(host.root)).get(total), expected);
    });

test('traffic never goes back or jumps when cards come, go, wrap or are created again, or when the agent restarts', () => {
  const host = fakeHost();
  host.write('proc/sys/kernel/random/boot_id', 'first\n');
  for (const name of ['a', 'b']) host.addDevice('sys/class/net', `pci0/net/${name}`);
  let now = 0;
  const start = () =>
    collectorOf(host.root, () => (now += 60_000), { counterFile: counterFileAt(join(host.root, 'counters')) });
  let collector = start();
  const after = (...lines: string[]) => {
    host.write('proc/net/dev', lines.join(''));
    const values = read(collector);
    return [values.get(RECEIVED), valuesOf(values, 'system.network.io')['a receive']].map(
      (bytes = 0) => bytes - 2 ** 32,
    );
  };
  assert.equal(after(netLine('a', 2 ** 32 - 100, 900)), [-100, -100]);
  assert.equal(after(netLine('a', 50, 901)), [50, 50], 'a wraps');
  assert.equal(after(netLine('a', 60, 902), netLine('b', 7e9)), [60, 60], 'b comes');
  assert.equal(after(netLine('a', 70, 903), netLine('b', 7e9 + 5)), [75, 70]);
  assert.equal(after(netLine('a', 4e9, 904)), [4e9 + 5, 4e9], 'b goes');
  assert.equal(after(netLine('a', 20, 1)), [4e9 + 25, 4e9 + 20], 'a is created again');
  assert.equal(after(netLine('a', 19, 1)), [4e9 + 25, 4e9 + 20], 'its driver corrects itself');
  collector = start();
  assert.equal(after(netLine('a', 29, 2)), [4e9 + 35, 4e9 + 30], 'the agent restarts');
  host.write('proc/sys/kernel/random/boot_id', 'second\n');
  collector = start();
  assert.equal(after(netLine('a', 2 ** 32, 2)), [0, 0], 'the host restarts');
});

test("a disk's busy time goes on after 49 days", () => {
  const host = fakeHost();
  const collector = collectorOf(host.root);
  const busy = [2 ** 32 - 296, 704].map((ms) => {
    host.write('proc/diskstats', diskLine('vda', 8, ms));
    return read(collector).get('system.disk.io_time{system.device=vda}');
  });
  assert.equal(busy, [4_294_967, 4_294_968]);
});

test('CPU times never go back, and a CPU that goes offline or comes back makes no step', () => {
  const host = fakeHost();
  const collector = collectorOf(host.root);
  const after = (...lines: [name: string, user: number, idle: number, iowait: number][]) => {
    host.write(
      'proc/stat',
      lines.map(([name, user, idle, iowait]) => `${name} ${user} 0 0 ${idle} ${iowait} 0 0 0\n`).join(''),
    );
    const values = read(collector);
    const { idle, iowait } = valuesOf(values, 'system.cpu.time');
    return [idle, iowait, values.get('system.cpu.utilization{}')];
  };
  after(['cpu', 0, 20_000, 500], ['cpu0', 0, 10_000, 500], ['cpu1', 0, 10_000, 0]);
  assert.equal(after(['cpu', 50, 20_150, 499], ['cpu0', 50, 10_050, 499], ['cpu1', 0, 10_100, 0]), [201.5, 5, 0.25]);
  assert.equal(after(['cpu', 100, 10_100, 499], ['cpu0', 100, 10_100, 499]), [202, 5, 0.5]);
  assert.equal(after(['cpu', 150, 20_250, 499], ['cpu0', 150, 10_150, 499], ['cpu1', 0, 10_100, 0]), [202.5, 5, 0.5]);
});

const ARC = (kib: number) => ({
  'proc/spl/kstat/zfs/arcstats': `name type data\nc_min 4 51200\nsize 4 ${kib * 1024}\n`,
});
const lxcMeminfo = (free: number, cached: number, slabs: number) => ({
  'proc/meminfo': `MemTotal: 2000 kB\nMemFree: ${free} kB\nMemAvailable: 1500 kB\nCached: ${cached} kB\nSReclaimable: ${slabs} kB\n`,
});
const MEMORIES: Record<
  string,
  readonly [files: Record<string, string>, limit: number, utilization: number, used: number]
> = {
  "ZFS's cache above its minimum is available": [ARC(300), 1_000, 0.15, 150],
  'a container with cgroup v2': [
    {
      ...ARC(300),
      'sys/fs/cgroup/memory.max': '204800\n',
      'sys/fs/cgroup/memory.current': '153600\n',
      'sys/fs/cgroup/memory.stat': 'file 70000\ninactive_file 51200\n',
    },
    ...([200, 0.5, 100] as const),
  ],
  'a container with cgroup v1': [
    {
      'sys/fs/cgroup/memory/memory.limit_in_bytes': '204800\n',
      'sys/fs/cgroup/memory/memory.usage_in_bytes': '153600\n',
      'sys/fs/cgroup/memory/memory.stat': 'inactive_file 1\ntotal_inactive_file 51200\n',
    },
    ...([200, 0.5, 100] as const),
  ],
  'a container without a limit': [{ 'sys/fs/cgroup/memory.max': 'max\n' }, 1_000, 0.4, 400],
  "lxcfs, which shows the host's ZFS": [
    { ...ARC(300), 'proc/self/mounts': 'lxcfs /proc/meminfo fuse.lxcfs rw 0 0\n' },
    ...([1_000, 0.4, 400] as const),
  ],
  "an old lxcfs, which shows the host's caches": [
    { 'proc/meminfo': 'MemTotal: 100 kB\nMemFree: 40 kB\nMemAvailable: 900 kB\nCached: 20 kB\nSReclaimable: 800 kB\n' },
    ...([100, 0, 0] as const),
  ],
  "an LXC guest that shows its host's slabs": [lxcMeminfo(1_000, 500, 1_500), 2_000, 0.25, 500],
  'an LXC guest whose host has few slabs': [lxcMeminfo(1_000, 500, 300), 2_000, 0.25, 500],
  'an LXC guest that cannot drop all its cache': [lxcMeminfo(1_000, 700, 1_500), 2_000, 0.25, 500],
  'a kernel without MemAvailable': [
    { 'proc/meminfo': 'MemTotal: 100 kB\nMemFree: 40 kB\nCached: 20 kB\n' },
    100,
    0.4,
    40,
  ],
};
for (const [kind, [files, limit, utilization, used]] of Object.entries(MEMORIES))
  test(`memory: ${kind}`, () => {
    const host = fakeHost();
    for (const [path, text] of Object.entries(files)) host.write(path, text);
    const values = read(collectorOf(host.root));
    const states = valuesOf(values, 'system.memory.usage');
    assert.equal(
      [values.get('system.memory.limit{}'), values.get('system.memory.utilization{}'), states['used']],
      [limit * 1024, utilization, used * 1024],
    );
    assert.is(
      Object.values(states).reduce((sum, bytes) => sum + Math.abs(bytes), 0),
      limit * 1024,
    );
  });

/** Every file system is 25 % full, and uses 90 % of its inodes, unless `answers` has another word for it, or null for a hang. */
function readsWith(answers: Readonly<Record<string, string | null>> = {}, asked: string[] = []): IsolatedReads {
  return {
    numbers: async () => [],
    words: async () => [],
    sizes(paths) {
      asked.push(...paths);
      if (paths.some((path) => answers[path] === null)) return new Promise(() => {});
      return Promise.resolve(paths.map((path) => answers[path] ?? '4096,100,75,75,10,1').filter((word) => word !== ''));
    },
  };
}

async function readOnlyFlags(files: Readonly<Record<string, string>>, metric = 'readonly') {
  const host = fakeHost();
  for (const [path, text] of Object.entries(files)) host.write(`proc/${path}`, text);
  const collector = collectorOf(host.root, () => 0, { reads: readsWith() });
  read(collector);
  await turn();
  return valuesOf(read(collector), `system.filesystem.${metric}`);
}

test('each file system with data is measured once, at a mount that nothing covers', async () => {
  const id = 'a'.repeat(64);
  const mounts = `/dev/sda1 / btrfs rw,subvol=/@ 0 0
udev /dev devtmpfs rw 0 0
/dev/sda1 /home btrfs rw,subvol=/@home 0 0
/dev/sdb1 /mnt ext4 rw 0 0
/dev/sdd1 /mnt/below ext4 rw 0 0
/dev/sdc1 /mnt ext4 rw 0 0
/dev/sdc1 /bind ext4 ro 0 0
/dev/sde1 /media/my\\040Bücher fuseblk ro 0 0
a:b /pool fuse.mergerfs rw 0 0
systemd-1 /nas autofs rw 0 0
nas:/export /nas nfs4 rw 0 0
//nas/share /share cifs rw 0 0
tmpfs /tmp tmpfs rw 0 0
tmpfs /dev/shm tmpfs rw 0 0
tank/docker /tank/docker zfs rw 0 0
/dev/sdf /var/lib/docker/volumes/db/_data xfs rw,errors=remount-ro 0 0
tank/docker/${id} /tank/docker/zfs/graph/${id} zfs rw 0 0
tank@daily /tank/.zfs/snapshot/daily zfs ro 0 0
shm /var/lib/docker/containers/${id}/mounts/shm tmpfs rw 0 0
overlay /srv/merged overlay rw 0 0
tmpfs /var/lib/kubelet/pods/1/volumes/kubernetes.io~projected/token tmpfs rw 0 0
tmpfs /run/user/1000 tmpfs rw 0 0
/dev/loop0 /snap/core/1 squashfs ro 0 0
`;
  assert.equal(await readOnlyFlags({ 'self/mounts': mounts }), {
    '/dev/sda1 / btrfs': 0,
    '/dev/sdc1 /mnt ext4': 0,
    '/dev/sde1 /media/my Bücher fuseblk': 1,
    'a:b /pool fuse.mergerfs': 0,
    'nas:/export /nas nfs4': 0,
    '//nas/share /share cifs': 0,
    'tmpfs /tmp tmpfs': 0,
    'tmpfs /dev/shm tmpfs': 0,
    'tank/docker /tank/docker zfs': 0,
    '/dev/sdf /var/lib/docker/volumes/db/_data xfs': 0,
  });
});

test('with --host-root, file systems have the paths of the host, and one that the agent cannot see has no figures', async () => {
  const { root, write } = fakeHost();
  const kubelet = `5 1 8:5 / /var/lib/kubelet/plugins/kubernetes.io/csi/disk/${'a'.repeat(64)}/globalmount rw - ext4 /dev/sde rw
6 1 8:5 / /var/lib/kubelet/pods/1/volumes/kubernetes.io~csi/pvc-1/mount rw - ext4 /dev/sde rw
7 1 0:70 / /run/containerd/io.containerd.grpc.v1.cri/sandboxes/1/shm rw - tmpfs shm rw`;
  write(
    'proc/1/mountinfo',
    `1 0 8:1 / / rw - ext4 /dev/sda rw
2 1 8:2 / /data rw - xfs /dev/sdb rw
3 1 8:3 / /late rw - xfs /dev/sdc rw
4 1 8:4 / /swapped rw - xfs /dev/sdd rw
${kubelet}`,
  );
  write(
    'proc/self/mountinfo',
    `20 19 0:50 / / ro - overlay overlay rw
21 20 8:2 /agent /state rw - xfs /dev/sdb rw
1 20 8:1 / ${root} ro - ext4 /dev/sda rw
2 1 8:2 / ${root}/data ro - xfs /dev/sdb rw
4 1 8:9 / ${root}/swapped ro - xfs /dev/sdz rw
${kubelet.replaceAll(' / /', ` / ${root}/`)}`,
  );
  const [asked, warnings]: [string[], string[]] = [[], []];
  let now = 0;
  const ports = { isHostRoot: true, reads: readsWith({}, asked), warn: (line: string) => warnings.push(line) };
  const collector = collectorOf(checkHostRoot(`${root}/`), () => now, ports);
  read(collector);
  await turn();
  assert.equal(valuesOf(read(collector), 'system.filesystem.readonly'), {
    '/dev/sda / ext4': 0,
    '/dev/sdb /data xfs': 0,
  });
  assert.equal(asked, [root, `${root}/data`]);
  now += 3_600_000;
  read(collector);
  assert.is(warnings.length, 1);
  assert.match(warnings.join(), /lacks the host's mounts at "\/late", "\/swapped".*HostToContainer/);
});

test('a wrong --host-root is refused, with the reason', () => {
  const { root, write } = fakeHost();
  assert.throws(() => checkHostRoot(`${root}/typo`), /--host-root ".*typo": .* does not exist/);
  assert.throws(
    () => checkHostRoot(`${root}/proc`),
    /it has no proc\/stat\. Name the directory at which the host's \/ is mounted/,
  );
  assert.throws(() => checkHostRoot(root), /proc\/1\/mountinfo cannot be read/);
  write('proc/1/mountinfo', '1 0 8:1 / / rw - ext4 /dev/sda rw\n');
  assert.throws(() => checkHostRoot(root), /nothing is mounted there/);
});

test("in systemd's sandbox, only what the host cannot write to is read-only", async () => {
  const mountinfo = (own: string) => `5 4 0:30 / /srv/moved ${own} - tmpfs tmpfs rw
1 1 8:1 / / ${own} shared:1 - ext4 /dev/sda1 rw
2 1 8:2 / /broken ${own} - ext4 /dev/sda2 ro
3 1 8:3 / /archive ro - xfs /dev/sda3 rw
4 1 8:4 / /srv ${own} - xfs /dev/sda4 rw
6 1 0:30 /part /bound ${own} - tmpfs tmpfs rw
`;
  const expected = {
    'tmpfs /srv/moved tmpfs': 0,
    '/dev/sda1 / ext4': 0,
    '/dev/sda2 /broken ext4': 1,
    '/dev/sda3 /archive xfs': 1,
    '/dev/sda4 /srv xfs': 0,
  };
  assert.equal(await readOnlyFlags({ 'self/mountinfo': mountinfo('ro'), '1/mountinfo': mountinfo('rw') }), expected);
  const withHidepid = { ...expected, '/dev/sda3 /archive xfs': 0 };
  assert.equal(await readOnlyFlags({ 'self/mountinfo': mountinfo('ro') }), withHidepid);
});

test('a disk that the kernel has made read-only is told from one that somebody has', async () => {
  const mountinfo = (own: string) => `1 1 8:1 / / ${own} - ext4 /dev/sda1 rw,errors=remount-ro
2 1 8:2 / /broken ${own} - btrfs /dev/sda2 ro
3 1 8:2 / /broken-too ro - btrfs /dev/sda2 ro
4 1 8:3 / /failed ${own} - ext4 /dev/sda3 rw,emergency_ro
5 1 8:4 / /remounted ro - xfs /dev/sda4 ro
6 1 8:4 /part /bound ${own} - xfs /dev/sda4 ro
7 1 0:40 / /replica ${own} - zfs tank/replica ro
`;
  const files = { 'self/mountinfo': mountinfo('ro'), '1/mountinfo': mountinfo('rw') };
  const expected = {
    '/dev/sda1 / ext4': 0,
    '/dev/sda2 /broken btrfs': 1,
    '/dev/sda3 /failed ext4': 1,
    '/dev/sda4 /remounted xfs': 0,
  };
  assert.equal(await readOnlyFlags(files, 'forced_readonly'), expected);
  const withHidepid = { ...expected, '/dev/sda2 /broken btrfs': 0 };
  assert.equal(await readOnlyFlags({ 'self/mountinfo': mountinfo('ro') }, 'forced_readonly'), withHidepid);
});

test('a damaged ext4 is found though its mount says rw, until it is repaired; an old error is not', async () => {
  const host = fakeHost();
  const BOOT = 1_700_000_000;
  host.write('proc/stat', `${STAT(500, 4_000)}btime ${BOOT}\n`);
  const disks = { root: 'dm-0', old: 'sdb', goes: 'sdc' };
  host.write(
    'proc/self/mountinfo',
    `1 1 253:0 / /root rw - ext4 /dev/mapper/root rw
2 1 8:16 / /old rw - ext4 /dev/sdb rw,errors=remount-ro
3 1 8:32 / /goes rw - ext4 /dev/sdc rw
`,
  );
  host.addDevice('sys/class/block', 'virtual/block/dm-0', { dev: '253:0' });
  function errors(disk: string, count: number, lastSeconds: number): void {
    host.write(`sys/fs/ext4/${disk}/errors_count`, `${count}\n`);
    host.write(`sys/fs/ext4/${disk}/last_error_time`, `${lastSeconds}\n`);
    host.write(`proc/fs/ext4/${disk}/options`, `rw\nerrors=${disk === disks.goes ? 'continue' : 'remount-ro'}\n`);
  }
  let now = 0;
  const collector = collectorOf(host.root, () => now, { reads: readsWith() });
  async function alerts(): Promise<string[]> {
    now += 10_000;
    read(collector);
    await turn();
    const values = read(collector);
    return ['forced_readonly', 'damaged'].flatMap((metric) =>
      Object.entries(valuesOf(values, `system.filesystem.${metric}`)).flatMap(([mount, flag]) =>
        flag === 1 ? `${mount.split(' ')[1]} ${metric}` : [],
      ),
    );
  }
  errors(disks.root, 1, BOOT + 60);
  errors(disks.old, 7, BOOT - 86_400);
  errors(disks.goes, 0, 0);
  assert.equal(await alerts(), ['/root forced_readonly']);
  errors(disks.root, 0, 0);
  errors(disks.goes, 2, BOOT + 4_000);
  assert.equal(await alerts(), ['/goes damaged']);
  errors(disks.old, 8, 5);
  assert.equal(await alerts(), ['/old forced_readonly', '/goes damaged'], 'a new error counts, even by a wrong clock');
});

test('mounts that hang or fail are marked, are not asked again while they hang, and delay no other', async () => {
  const host = fakeHost();
  const paths = Array.from({ length: 40 }, (_, at) => `/n${at}`);
  host.write('proc/self/mounts', paths.map((path) => `nas:${path} ${path} nfs rw 0 0\n`).join(''));
  const answers: Record<string, string | null> = {};
  const asked: string[] = [];
  const warnings: string[] = [];
  let now = 0;
  const collector = collectorOf(host.root, () => now, {
    reads: readsWith(answers, asked),
    warn: (text) => warnings.push(text),
  });
  const after = async (seconds: number, metric: string) => {
    for (const end = now + 1_000 * seconds; now < end; now += 1_000) {
      read(collector);
      await turn();
    }
    const values = valuesOf(read(collector), `system.filesystem.${metric}`);
    return [0, 1, 35, 36].map((at) => values[`nas:/n${at} /n${at} nfs`]);
  };
  assert.equal(await after(1, 'inodes.utilization'), [0.9, 0.9, 0.9, 0.9]);
  for (const path of paths.slice(1, 30)) answers[path] = null;
  Object.assign(answers, { '/n0': '4096,100,50,50,0,0', '/n35': '', '/n36': 'denied' });
  assert.equal(await after(6, 'utilization'), [0.5, 0.25, Number.NaN, undefined]);
  asked.length = 0;
  assert.equal(await after(20, 'unreadable'), [0, 1, 1, undefined]);
  assert.not.ok(asked.includes('/n1'));
  assert.equal(warnings, [`measuring file systems: the agent's user may not enter the directories above "/n36"`]);
});

test('with 500 datasets, each still has the series that its alerts need', async () => {
  const host = fakeHost();
  const mounts = Array.from({ length: 500 }, (_, at) => `t/${at} /t/${at} zfs ${at === 499 ? 'ro' : 'rw'} 0 0\n`);
  host.write('proc/self/mounts', mounts.join(''));
  const warnings: string[] = [];
  const collector = collectorOf(host.root, () => 0, { reads: readsWith(), warn: (text) => warnings.push(text) });
  read(collector);
  await turn();
  const values = read(collector);
  assert.is(Object.keys(valuesOf(values, 'system.filesystem.utilization')).length, 500);
  assert.is(Object.keys(valuesOf(values, 'system.filesystem.usage')).filter((key) => /free/.test(key)).length, 500);
  assert.is(valuesOf(values, 'system.filesystem.readonly')['t/499 /t/499 zfs'], 1);
  assert.equal([values.get(RECEIVED), values.has('vedette.agent.series.omitted{}')], [1_000, true]);
  assert.match(warnings.join(), `sampling: ${values.get('vedette.agent.series.omitted{}')} series left out`);
});

test('of 1,000 datasets with long names, a full one has its free space, and the last read-only one its flag', async () => {
  const host = fakeHost();
  const pathOf = (at: number) => `/var/lib/machines/${'d'.repeat(60)}/${at}`;
  const lineOf = (at: number) => `t/${at} ${pathOf(at)} zfs ${at >= 900 ? 'ro' : 'rw'} 0 0\n`;
  host.write('proc/self/mounts', Array.from({ length: 1000 }, (_, at) => lineOf(at)).join(''));
  const reads = readsWith({ [pathOf(800)]: '4096,100,2,2,10,1' });
  const collector = collectorOf(host.root, () => 0, { reads, warn: () => {} });
  read(collector);
  await turn();
  const values = read(collector);
  assert.is(valuesOf(values, 'system.filesystem.utilization')[`t/800 ${pathOf(800)} zfs`], 0.98);
  assert.is(valuesOf(values, 'system.filesystem.usage')[`t/800 ${pathOf(800)} free zfs`], 2 * 4096);
  assert.is(valuesOf(values, 'system.filesystem.readonly')[`t/999 ${pathOf(999)} zfs`], 1);
});

test('eight sensors that hang delay neither another sensor nor the file systems, nor the end of this process', async () => {
  const host = fakeHost();
  const pipes = [2, 3, 4, 5, 6, 7, 8, 9].map((number) => join(host.root, `sys/class/hwmon/hwmon0/temp${number}_input`));
  execFileSync('mkfifo', pipes);
  host.write('sys/class/hwmon/hwmon0/temp10_input', '-5000\n');
  const collector = collectorOf(host.root);
  await until('the others have answered', () => {
    const values = read(collector);
    return (
      Object.keys({ ...valuesOf(values, 'hw.temperature'), ...valuesOf(values, 'system.filesystem.limit') }).length ===
      3
    );
  });
  assert.equal(valuesOf(read(collector), 'hw.temperature'), { 'coretemp/Package id 0': 41.5, 'coretemp/temp10': -5 });
});

for (const create of [createShellReads, createThreadReads])
  test(`${create.name}: a path may have any bytes, and one that fails costs only its word`, async () => {
    const { sizes, numbers, words } = create();
    const directory = tempDirectory('reads');
    const odd = `${directory}/it's "$HOME" *\n\xff`;
    mkdirSync(Buffer.from(odd, 'latin1'));
    writeFileSync(Buffer.from(`${odd}/n`, 'latin1'), '42\n');
    const none = `${directory}/none`;
    let answers: (readonly string[])[] = [];
    void Promise.all([
      sizes([odd, directory]),
      sizes([none]),
      numbers([`${odd}/n`, none]),
      words([none, `${odd}/n`]),
    ]).then((all) => (answers = all));
    await until('they have answered', () => answers.length > 0);
    const [both = [], ...others] = answers;
    const { totalBytes } = diskSizeSync(directory);
    const bytesIn = (word: string) => Number(word.split(',')[0]) * Number(word.split(',')[1]);
    assert.equal([both.map(bytesIn), ...others], [[totalBytes, totalBytes], ['missing'], ['42'], ['missing', '42']]);
  });

test('a server in trouble shows it', async () => {
  const host = fakeHost();
  host.addServerParts();
  let [now, failed] = [0, ['backup.service']];
  const collector = collectorOf(host.root, () => now, { systemctl: systemctlWith(() => failed) });
  const after = async (minutes: number) => {
    now += minutes * 60_000;
    read(collector);
    await turn();
    return read(collector);
  };
  const values = await after(0);
  const expected = {
    'system.pressure.time': {
      'some cpu': 2.5,
      'some memory': 2.5,
      'full memory': 1.25,
      'some io': 2.5,
      'full io': 1.25,
    },
    'system.paging.operations': { in: 11, out: 12 },
    'system.paging.faults': { major: 40, minor: 860 },
    'system.memory.oom_kills': { '': 2 },
    'system.network.connection.count': { 'established tcp': 17, 'time_wait tcp': 9 },
    'system.network.tcp.segments': { receive: 5_000, transmit: 6_000 },
    'system.network.tcp.retransmits': { '': 60 },
    'system.network.conntrack.utilization': { '': 0.25 },
    'system.file_handle.utilization': { '': 0.75 },
    'system.disk.operation_time': { 'read vda': 0.25, 'write vda': 0.75 },
    'system.disk.weighted_io_time': { vda: 2 },
    'hw.network.up': { eth0: 1, eth1: 0, bond0: 1 },
    'system.network.bond.ports': { 'bond0 up': 1, 'bond0 down': 1 },
    'system.raid.disks': { 'md0 active': 1, 'md0 failed': 1, 'md0 spare': 0, 'md0 missing': 1 },
    'system.raid.sync.progress': { md0: 0.25 },
    'system.clock.synchronized': { '': 0 },
    'systemd.unit.failed': { '': 1 },
    'systemd.unit.state': { 'failed backup.service': 1 },
  };
  assert.equal(Object.fromEntries(Object.keys(expected).map((metric) => [metric, valuesOf(values, metric)])), expected);
  assert.equal(
    Object.entries(valuesOf(values, 'hw.status')).flatMap(([labels, value]) => (value === 1 ? [labels] : [])),
    ['md0 degraded logical_disk', 'zfs/tank degraded logical_disk'],
  );
  failed = [];
  assert.equal(valuesOf(await after(1), 'systemd.unit.state'), { 'failed backup.service': 0 });
  assert.equal(valuesOf(await after(11), 'systemd.unit.state'), {});
});

test('an array has failed if it is inactive or lacks too many disks', () => {
  const arrays = parseMdstat(`md1 : active raid5 sda[0] sdb[1](F) sdc[2](F)
      8 blocks level 5 [3/1] [U__]
md2 : active raid0 sda[0] sdb[1]
      8 blocks 512k chunks
md3 : inactive sdd[0](S)
      8 blocks super 1.2
md4 : inactive sde[0](S)
      8 blocks super external:imsm
`);
  assert.equal(
    arrays.map(({ device, health }) => `${device} ${health}`),
    ['md1 failed', 'md2 ok', 'md3 failed'],
  );
});

test.run();
