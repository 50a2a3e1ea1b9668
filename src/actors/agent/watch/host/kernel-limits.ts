// Reads how near the host is to the kernel's limits on tasks, ports and some tables. Each is named by the sysctl that raises it.
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { mostPortsInUse, parseTcpTable } from '../../../../core/data/linux/tcp-table.ts';
import { notableSeries } from '../notable-series.ts';
import { labelSets } from '../../sample-builder.ts';
import type { Watcher } from '../watcher.ts';
import { readText } from './files.ts';
import { readEvery } from './less-often.ts';
import { readTcpTable } from './tcp-table.ts';

const limit = labelSets('system.limit.name');
const EVERY_MS = 10_000;
/** A host with many connections to its own ports has a long table, and no lack of ports. */
const FAR_FROM_LIMIT_MS = 2 * 60_000;
const { notableShare, tcpTableBytesMax } = limits.agent;

const numbersIn = (text: string): number[] => text.match(/\d+/g)?.map(Number) ?? [];
const field = (text: string, name: string): number =>
  Number(new RegExp(`^TCP6?:.* ${name} (\\d+)`, 'm').exec(text)?.[1]);

export function watchKernelLimits(root: string): Watcher {
  const series = notableSeries('system.limit.utilization', notableShare);
  const read = (path: string) => readText(`${root}/proc/${path}`);
  const setting = (name: string) => numbersIn(read(`sys/${name.replaceAll('.', '/')}`));
  let ports = { share: 0, dueAt: Number.NEGATIVE_INFINITY };

  /** Reads the table only if the host has enough sockets to fill much of the range. */
  function countPorts(now: Millis, sockets: number): void {
    const [low = 0, high = Number.NaN] = setting('net.ipv4.ip_local_port_range');
    const size = high - low + 1;
    if (!(sockets >= notableShare * size)) ports.share = 0;
    else if (now >= ports.dueAt) {
      ports.dueAt = Number.POSITIVE_INFINITY;
      void readTcpTable(root, tcpTableBytesMax).then(({ text }) => {
        const [reuse = 0] = setting('net.ipv4.tcp_tw_reuse');
        const share = mostPortsInUse(parseTcpTable(text), low, high, reuse) / size;
        const isCostly = share < notableShare / 2 && text.length > tcpTableBytesMax / 8;
        ports = { share, dueAt: now + (isCostly ? FAR_FROM_LIMIT_MS : 0) };
      });
    }
  }

  const look = readEvery(EVERY_MS, (now) => {
    const sockets = read('net/sockstat');
    countPorts(now, field(sockets, 'inuse') + field(sockets, 'tw') + (field(read('net/sockstat6'), 'inuse') || 0));
    const shareOf = (name: string, used: number | undefined) => ({
      labels: limit(name),
      value: (used ?? Number.NaN) / (setting(name).at(-1) || Number.NaN),
    });
    const tasks = Number(/\/(\d+)/.exec(read('loadavg'))?.[1]);
    const byPids = shareOf('kernel.pid_max', tasks);
    const byThreads = shareOf('kernel.threads-max', tasks);
    series.update(now, [
      byThreads.value > byPids.value ? byThreads : byPids,
      { labels: limit('net.ipv4.ip_local_port_range'), value: ports.share },
      shareOf('net.ipv4.tcp_mem', field(sockets, 'mem')),
      shareOf('net.ipv4.tcp_max_orphans', field(sockets, 'orphan')),
      shareOf('kernel.pty.max', setting('kernel.pty.nr')[0]),
      shareOf('fs.aio-max-nr', setting('fs.aio-nr')[0]),
      // The last number is the limit on arrays of semaphores. The list has a heading, and ends with a line break.
      shareOf('kernel.sem', read('sysvipc/sem').split('\n').length - 2),
    ]);
  });

  return {
    addTo(builder, now) {
      look(now);
      series.addTo(builder);
    },
  };
}
