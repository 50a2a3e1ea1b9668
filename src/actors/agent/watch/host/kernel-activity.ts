// Reads what the kernel counts for the whole host: pressure, paging, TCP, and tables that can fill up. A kernel without one of these has
// no series for it.
import type { HostMetric } from '../../../../core/data/model/host-metrics.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { parseStatValue } from '../../../../core/data/linux/linux-containers.ts';
import { parsePressure, parseTcp } from '../../../../core/data/linux/linux-proc.ts';
import { type SteadyCounters, WRAP } from '../../../../core/data/linux/steady-counters.ts';
import { labelSets, NO_LABELS, type SampleBuilder } from '../../sample-builder.ts';
import { readNumber, readText } from './files.ts';
import { readEvery, SLOW_MS } from './less-often.ts';

const pressure = labelSets('system.pressure.kind', 'system.pressure.resource');
const paging = labelSets('system.paging.direction');
const fault = labelSets('system.paging.fault.type');
const connections = labelSets('network.connection.state', 'network.transport');
const direction = labelSets('network.io.direction');

const RESOURCES = ['cpu', 'memory', 'io'] as const;
const PAGING_WRAPS = { pswpin: WRAP, pswpout: WRAP, pgfault: WRAP, pgmajfault: WRAP, oom_kill: WRAP };
const TCP_WRAPS = { received: WRAP, sent: WRAP, retransmitted: WRAP };

/** Returns a function that adds the series to a sample. It takes the monotonic time. */
export function watchKernelActivity(
  root: string,
  counters: SteadyCounters,
  builder: SampleBuilder,
): (now: Millis) => void {
  const proc = `${root}/proc`;
  const add = (metric: HostMetric, labels: Readonly<Record<string, string>>, value: number) => {
    if (!Number.isNaN(value)) builder.add(metric, labels, value);
  };
  const tables = readEvery(SLOW_MS, () => {
    const [handles = Number.NaN, , handlesMax = Number.NaN] =
      readText(`${proc}/sys/fs/file-nr`).match(/\d+/g)?.map(Number) ?? [];
    return {
      handles,
      handlesMax,
      tracked: readNumber(`${proc}/sys/net/netfilter/nf_conntrack_count`),
      // 0 means that there is no limit.
      trackedMax: readNumber(`${proc}/sys/net/netfilter/nf_conntrack_max`) || Number.NaN,
      timeWait: Number(/^TCP:.* tw (\d+)/m.exec(readText(`${proc}/net/sockstat`))?.[1]),
      resources: RESOURCES.filter((resource) => readText(`${proc}/pressure/${resource}`) !== ''),
    };
  });

  function addPaging(): void {
    const vmstat = readText(`${proc}/vmstat`);
    const raw = { ...PAGING_WRAPS };
    for (const name of Object.keys(raw) as (keyof typeof raw)[]) raw[name] = parseStatValue(vmstat, name);
    const { pswpin, pswpout, pgfault, pgmajfault, oom_kill: kills } = counters.of('vmstat', raw, PAGING_WRAPS);
    // The kernel counts a major fault among all faults a moment before it counts it as major.
    const { minor } = counters.of('faults', { minor: Math.max(0, pgfault - pgmajfault) }, { minor: Infinity });
    add('system.paging.operations', paging('in'), pswpin);
    add('system.paging.operations', paging('out'), pswpout);
    add('system.paging.faults', fault('major'), pgmajfault);
    add('system.paging.faults', fault('minor'), minor);
    add('system.memory.oom_kills', NO_LABELS, kills);
  }

  function addTcp(timeWait: number): void {
    const tcp = parseTcp(readText(`${proc}/net/snmp`));
    const { received, sent, retransmitted } = counters.of('tcp', tcp, TCP_WRAPS);
    add('system.network.connection.count', connections('established', 'tcp'), tcp.established);
    add('system.network.connection.count', connections('time_wait', 'tcp'), timeWait);
    add('system.network.tcp.segments', direction('receive'), received);
    add('system.network.tcp.segments', direction('transmit'), sent);
    add('system.network.tcp.retransmits', NO_LABELS, retransmitted);
  }

  return (now) => {
    const { handles, handlesMax, tracked, trackedMax, timeWait, resources } = tables(now);
    for (const resource of resources) {
      const { some, full } = parsePressure(readText(`${proc}/pressure/${resource}`));
      add('system.pressure.time', pressure('some', resource), some);
      // On a whole host, some task always has the CPU.
      if (resource !== 'cpu') add('system.pressure.time', pressure('full', resource), full);
    }
    addPaging();
    addTcp(timeWait);
    add('system.network.conntrack.count', NO_LABELS, tracked);
    add('system.network.conntrack.max', NO_LABELS, trackedMax);
    add('system.network.conntrack.utilization', NO_LABELS, tracked / trackedMax);
    add('system.file_handle.count', NO_LABELS, handles);
    add('system.file_handle.limit', NO_LABELS, handlesMax);
    add('system.file_handle.utilization', NO_LABELS, handles / handlesMax);
  };
}
