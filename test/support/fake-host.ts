// A made-up /proc and /sys for the real collector.
import { mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import * as assert from 'uvu/assert';
import type { Sample } from '../../src/actors/agent/collector.ts';
import { createProcCollector, type ProcCollectorPorts } from '../../src/actors/agent/proc-collector.ts';
import type { Systemctl } from '../../src/actors/agent/watch/units/watch-units.ts';
import { tempDirectory } from './temp.ts';

export const NOW = 1_700_000_000_000;

export const STAT = (user: number, idle: number) => `cpu  ${user} 0 100 ${idle} 0 0 0 0 0 0
cpu0 ${user} 0 100 ${idle} 0 0 0 0 0 0
cpu1 0 0 0 0 0 0 0 0 0 0
processes 7030
procs_running 2
procs_blocked 1
`;
export const DISK = (name: string, reads: number) =>
  ` 254 0 ${name} ${reads} 0 8 250 20 0 16 750 0 1500 2000 0 0 0 0\n`;
export const ETH0 = '  eth0: 1000 10 1 2 0 0 0 0 3000 30 3 4 0 0 0 0\n';

/** Creates the files of a plain virtual machine under `root`. /proc/self/mounts lists `root` itself, because that directory exists. */
export function fakeHost() {
  const root = tempDirectory('proc');
  const prepared = (path: string) => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    return join(root, path);
  };
  const write = (path: string, text: string) => writeFileSync(prepared(path), text);
  /** Creates a device below /sys/devices with its files, and a link to it in `directory`. */
  const addDevice = (directory: string, path: string, files: Readonly<Record<string, string>> = {}) => {
    for (const [name, text] of Object.entries({ uevent: '', ...files }))
      write(`sys/devices/${path}/${name}`, `${text}\n`);
    symlinkSync(relative(directory, `sys/devices/${path}`), prepared(`${directory}/${path.split('/').at(-1)}`));
  };
  write('proc/stat', STAT(500, 4_000));
  write(
    'proc/meminfo',
    'MemTotal: 1000 kB\nMemFree: 300 kB\nMemAvailable: 600 kB\nBuffers: 50 kB\nCached: 200 kB\nSReclaimable: 50 kB\n' +
      'SwapTotal: 400 kB\nSwapFree: 300 kB\n',
  );
  write('proc/loadavg', '0.50 1.25 2.00 2/5 99\n');
  write('proc/uptime', '4711.25 9000.00\n');
  write('proc/diskstats', DISK('vda', 10) + DISK('vda1', 10) + DISK('loop0', 10));
  write('proc/net/dev', `Inter-| Receive | Transmit\n face |bytes packets\n${ETH0}`);
  write('proc/self/mounts', `/dev/vda1 ${root} ext4 rw 0 0\nproc /proc proc rw 0 0\n`);
  for (const pid of [1, 2, 30, 31, 32]) write(`proc/${pid}/comm`, 'x\n');
  for (const device of ['vda', 'loop0']) write(`sys/block/${device}/size`, '8\n');
  for (const kind of ['block', 'net']) mkdirSync(prepared(`sys/devices/virtual/${kind}`));
  write('sys/class/hwmon/hwmon0/name', 'coretemp\n');
  write('sys/class/hwmon/hwmon0/temp1_input', '41500\n');
  write('sys/class/hwmon/hwmon0/temp1_label', 'Package id 0\n');
  write('sys/fs/cgroup/cgroup.controllers', 'cpu memory\n');
  write('sys/fs/cgroup/lxc.payload.mail/cpu.stat', 'usage_usec 1000000\nuser_usec 1\n');
  write('sys/fs/cgroup/lxc.payload.mail/memory.current', '5000000\n');
  write('sys/fs/cgroup/lxc.payload.mail/memory.stat', 'anon 1\nfile 3000000\ninactive_file 2000000\n');

  /** Adds everything else that an agent reads. Each part has some trouble. */
  function addServerParts(): void {
    for (const resource of ['cpu', 'memory', 'io'])
      write(
        `proc/pressure/${resource}`,
        'some avg10=1.00 avg60=0.50 avg300=0.10 total=2500000\nfull avg10=0.00 avg60=0.00 avg300=0.00 total=1250000\n',
      );
    write('proc/vmstat', 'pswpin 11\npswpout 12\npgfault 900\npgmajfault 40\noom_kill 2\n');
    write(
      'proc/net/snmp',
      'Ip: Forwarding\nIp: 1\nTcp: MaxConn CurrEstab InSegs OutSegs RetransSegs\nTcp: -1 17 5000 6000 60\n',
    );
    write('proc/net/sockstat', 'sockets: used 30\nTCP: inuse 20 orphan 0 tw 9 alloc 22 mem 1\n');
    write('proc/sys/fs/file-nr', '750\t0\t1000\n');
    write('proc/sys/net/netfilter/nf_conntrack_count', '64\n');
    write('proc/sys/net/netfilter/nf_conntrack_max', '256\n');
    write('proc/spl/kstat/zfs/arcstats', '9 1 0x01 3 144 1 1\nname type data\nc_min 4 51200\nsize 4 307200\n');
    write('proc/spl/kstat/zfs/tank/state', 'DEGRADED\n');
    write(
      'proc/mdstat',
      `Personalities : [raid1]
md0 : active raid1 sdc1[2] sdb1[1](F) sda1[0]
      1000 blocks super 1.2 [2/1] [U_]
      [====>................]  recovery = 25.0% (250/1000) finish=1.0min speed=10K/sec

unused devices: <none>
`,
    );
    write('proc/net/dev', ETH0 + ETH0.replace('eth0', 'eth1') + ETH0.replace('eth0', 'bond0'));
    addDevice('sys/class/net', 'pci0/net/eth0', { operstate: 'up', 'bonding_slave/mii_status': 'up' });
    addDevice('sys/class/net', 'pci1/net/eth1', { operstate: 'down', 'bonding_slave/mii_status': 'down' });
    const bond = { operstate: 'up', 'bonding/slaves': 'eth0 eth1', lower_eth0: '', lower_eth1: '' };
    addDevice('sys/class/net', 'virtual/net/bond0', bond);
  }

  const remove = (path: string) => rmSync(join(root, path), { recursive: true });
  return { root, write, remove, addDevice, addServerParts };
}

/** Maps each series, written as `metric{label=value,…}`, to its value. */
export function valuesBySeries(sample: Sample): Map<string, number> {
  assert.is(sample.series.length, sample.values.length);
  return new Map(
    sample.series.map(({ metric, labels }, at) => [
      `${metric}{${Object.entries(labels)
        .map((pair) => pair.join('='))
        .join(',')}}`,
      sample.values[at] ?? 0,
    ]),
  );
}

export const namesOf = (sample: Sample) => new Set(sample.series.map(({ metric }) => metric));

export const systemctlWith =
  (failed: () => readonly string[]): Systemctl =>
  async ([command]) =>
    command === 'list-units'
      ? failed()
          .map((name) => `${name} loaded failed failed A job\n`)
          .join('')
      : '';

export const collectorOf = (
  root: string,
  monotonic = () => performance.now(),
  ports: Partial<ProcCollectorPorts> = {},
) =>
  createProcCollector({
    clock: { monotonic },
    systemctl: systemctlWith(() => ['backup.service']),
    isClockSynchronized: async () => false,
    warn(message) {
      throw new Error(`warned: ${message}`);
    },
    root,
    ...ports,
  });
