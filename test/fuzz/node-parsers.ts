// The collectors of --node-metrics. Each input replaces one file of a made-up host, and the lines that follow from it must be valid.
import { mkdirSync, unlinkSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { COLLECTORS, hostOf } from '../../src/actors/agent/watch/node-metrics/node-page.ts';
import { ABSENT, Page } from '../../src/actors/agent/watch/node-metrics/page.ts';
import { createThreadReads } from '../../src/actors/base/stores/disk/isolated-reads.ts';
import { present } from '../../src/core/base/assert.ts';
import { readSample, readSeries } from '../../src/core/data/protocols/scrape/exposition.ts';
import { createVirtualClock } from '../../src/streams/time/virtual-clock.ts';
import { DISK, ETH0, STAT } from '../support/fake-host.ts';
import { tempDirectory } from '../support/temp.ts';
import type { Parser } from './fuzz.ts';
import { mutateText } from './mutate.ts';

const CGROUP = `sys/fs/cgroup/docker/${'ab'.repeat(32)}`;
const ZFS = 'proc/spl/kstat/zfs';

const FILES: readonly (readonly [collector: string, path: string, text: string])[] = [
  ['cpu', 'proc/stat', STAT(5, 40)],
  ['cpu', 'sys/devices/system/cpu/isolated', '0,1-3\n'],
  ['schedstat', 'proc/schedstat', 'version 15\ncpu0 0 0 0 0 0 0 7 8 9\n'],
  ['meminfo', 'proc/meminfo', 'Active(anon): 16 kB\nHugePages_Total: 2\n'],
  ['vmstat', 'proc/vmstat', 'pgmajfault 4\noom_kill 1\n'],
  ['filefd', 'proc/sys/fs/file-nr', '750\t0\t1000\n'],
  ['netdev', 'proc/net/dev', ETH0],
  ['netstat', 'proc/net/snmp', 'Tcp: CurrEstab InErrs\nTcp: 1 2\n'],
  ['netstat', 'proc/net/snmp6', 'Udp6InErrors  3\nIp6InOctets  4\n'],
  ['sockstat', 'proc/net/sockstat', 'sockets: used 30\nTCP: inuse 20 mem 1\n'],
  ['softnet', 'proc/net/softnet_stat', '0000000a 00000001 0 0 0 0 0 0 0 0 0 0 00000002\n'],
  ['conntrack', 'proc/sys/net/netfilter/nf_conntrack_count', '64\n'],
  ['conntrack', 'proc/net/stat/nf_conntrack', 'entries searched found\n00000021 0 0000000f\n'],
  ['arp', 'proc/net/arp', 'IP address HW type\n10.0.0.1 0x1 0x2 aa:bb * eth0\n'],
  ['udp_queues', 'proc/net/udp', ' 1: 00000000:0016 00000000:0000 07 00000015:00000002 00:0\n'],
  ['diskstats', 'proc/diskstats', DISK('vda', 10)],
  ['diskstats', 'run/udev/data/b254:0', 'E:ID_MODEL=A\nE:ID_FS_TYPE=xfs\nE:DM_NAME=b\nE:ID_ATA=1\n'],
  ['mdadm', 'proc/mdstat', 'md0 : active raid1 sdb1[1](F) sda1[0]\n  9 blocks [2/1] [U_]\n  recovery = 1.0% (1/9)\n'],
  ['xfs', 'sys/fs/xfs/sda1/stats/stats', 'rw 28 3\ndir 1 2 3 4\n'],
  ['zfs', `${ZFS}/arcstats`, '6 1 0x01\nname type data\nc_max 4 4096\n'],
  ['zfs', `${ZFS}/tank/io`, '12 3 0x00\nnread nwritten\n1 2\n'],
  ['zfs', `${ZFS}/tank/objset-1`, 'dataset_name 7 tank/a b\nwrites 4 5\n'],
  ['nfs', 'proc/net/rpc/nfs', 'net 1 2 3 4\nrpc 5 6 7\nproc3 22 1 20\n'],
  ['nfsd', 'proc/net/rpc/nfsd', 'th 8 0\nrc 1 2 3\nproc4ops 72 0 0 0 9\n'],
  ['os', 'etc/os-release', 'NAME="A \\"B\\""\nVERSION_ID=12\nSUPPORT_END=2030-01-01\n'],
  ['time', 'etc/localtime', 'TZif\nCET-1CEST,M3.5.0,M10.5.0/3\n'],
  ['cadvisor', 'sys/fs/cgroup/cgroup.controllers', 'cpu memory\n'],
  ['cadvisor', `${CGROUP}/cpu.max`, '50000 100000\n'],
  ['cadvisor', `${CGROUP}/io.stat`, '254:0 rbytes=10 wbytes=20 rios=1 wios=2\n'],
];

let root: string | undefined;

function madeUpHost(): string {
  const directory = tempDirectory('fuzz-node');
  for (const [, path, text] of FILES) {
    mkdirSync(dirname(`${directory}/${path}`), { recursive: true });
    writeFileSync(`${directory}/${path}`, text);
  }
  return directory;
}

/** Overwriting a file would make ext4 write it to the disk. */
function replace(path: string, text: string): void {
  unlinkSync(path);
  writeFileSync(path, text);
}

async function collect([path, text]: readonly [string, string]): Promise<void> {
  root ??= madeUpHost();
  const [name, , original] = present(
    FILES.find((file) => file[1] === path),
    'the file is known',
  );
  const ports = { clock: createVirtualClock(), reads: createThreadReads(), kernelClock: () => undefined };
  const page = new Page();
  replace(`${root}/${path}`, text);
  try {
    const run = present(COLLECTORS[name], name)(hostOf({ ...ports, root, listContainers: async () => [] }));
    await run(page, async function* (items) {
      yield* items;
    });
  } catch (error) {
    if (error !== ABSENT) throw error;
  } finally {
    replace(`${root}/${path}`, original);
  }
  for (const line of page.text.split('\n').filter((one) => one !== '' && !one.startsWith('# TYPE '))) {
    const sample = readSample(line);
    const labels = typeof sample === 'string' ? sample : readSeries(sample.series);
    if (typeof labels === 'string') throw new Error(`${labels}: ${line}`);
  }
}

export const nodeParser: Parser = {
  name: 'files of --node-metrics',
  input(draws) {
    const [, path, text] = draws.pick(FILES);
    return [path, mutateText(draws, [text])];
  },
  parse: collect as Parser['parse'],
};
