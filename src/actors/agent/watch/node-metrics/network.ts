// The collectors for protocols and sockets.
import { cached } from '../../../../core/base/cached.ts';
import { readNumber, readPageBytes, readText } from '../host/files.ts';
import { type Collector, labelText, mustRead, numberOf, type Page, rowsOf, wordsOf } from './page.ts';

/** The kernel has 400 such counts. node_exporter reports these, and those of errors. */
const PROTOCOL_FIELDS = new Set(
  Object.entries({
    Ip: 'Forwarding',
    Ip6: 'InOctets OutOctets',
    IpExt: 'InOctets OutOctets',
    Icmp: 'InMsgs OutMsgs',
    Icmp6: 'InMsgs OutMsgs',
    Tcp: 'ActiveOpens PassiveOpens CurrEstab InSegs OutSegs OutRsts RetransSegs',
    TcpExt:
      'ListenDrops ListenOverflows SyncookiesFailed SyncookiesRecv SyncookiesSent TCPOFOQueue TCPRcvQDrop TCPSynRetrans TCPTimeouts',
    Udp: 'InDatagrams OutDatagrams NoPorts RcvbufErrors SndbufErrors',
    Udp6: 'InDatagrams OutDatagrams NoPorts RcvbufErrors SndbufErrors',
  }).flatMap(([protocol, fields]) => fields.split(' ').map((field) => `${protocol}_${field}`)),
);

export const netstat: Collector = ({ root }) => {
  /** The columns to report, for each line of names. */
  const chosen = new Map<string, { readonly name: string; readonly at: number }[]>();
  const isWanted = (name: string) => PROTOCOL_FIELDS.has(name) || /_InErr(?:or)?s$/.test(name);
  return (page) => {
    const text = mustRead(`${root}/proc/net/snmp`) + readText(`${root}/proc/net/netstat`);
    for (const [, protocol = '', names = '', values = ''] of text.matchAll(/^(?!IcmpMsg)(\w+): (\D.*)\n\1: (.*)/gm)) {
      const words = wordsOf(values);
      const columns = cached(chosen, protocol + names, () =>
        wordsOf(names)
          .map((field, at) => ({ name: `${protocol}_${field}`, at }))
          .filter(({ name }) => isWanted(name)),
      );
      for (const { name, at } of columns) page.add('untyped', `node_netstat_${name}`, numberOf(words[at]));
    }
    for (const [, protocol, field, value] of readText(`${root}/proc/net/snmp6`).matchAll(
      /^([A-Za-z]+6)(\w+)\s+(\d+)\n/gm,
    ))
      if (isWanted(`${protocol}_${field}`)) page.add('untyped', `node_netstat_${protocol}_${field}`, numberOf(value));
  };
};

export const sockstat: Collector = ({ root }) => {
  const bytes = readPageBytes(root);
  return (page) => {
    const text = mustRead(`${root}/proc/net/sockstat`) + readText(`${root}/proc/net/sockstat6`);
    for (const [, protocol, pairs = ''] of text.matchAll(/^(\w+):(.*)/gm))
      for (const [, field, value] of pairs.matchAll(/(\w+) (-?\d+)/g)) {
        page.gauge(`node_sockstat_${protocol}_${field}`, numberOf(value));
        if (field === 'mem') page.gauge(`node_sockstat_${protocol}_mem_bytes`, numberOf(value) * bytes);
      }
  };
};

const hex = (word = ''): number => Number.parseInt(word, 16);

/** The columns of /proc/net/softnet_stat. */
const SOFTNET = {
  processed: 0,
  dropped: 1,
  times_squeezed: 2,
  cpu_collision: 8,
  received_rps: 9,
  flow_limit_count: 10,
};

export const softnet: Collector =
  ({ root }) =>
  (page) =>
    rowsOf(mustRead(`${root}/proc/net/softnet_stat`)).forEach((row, line) => {
      // Processors that are offline have no line. Since Linux 5.10, each line names its processor.
      const labels = labelText({ cpu: row[12] === undefined ? line : hex(row[12]) });
      for (const [name, at] of Object.entries(SOFTNET))
        page.counter(`node_softnet_${name}_total`, hex(row[at]), labels);
      page.gauge('node_softnet_backlog_len', hex(row[11] ?? '0'), labels);
    });

const CONNTRACK = {
  found: 2,
  invalid: 4,
  ignore: 5,
  insert: 8,
  insert_failed: 9,
  drop: 10,
  early_drop: 11,
  search_restart: 16,
};

export const conntrack: Collector =
  ({ root }) =>
  (page) => {
    const settings = `${root}/proc/sys/net/netfilter`;
    page.gauge('node_nf_conntrack_entries', numberOf(mustRead(`${settings}/nf_conntrack_count`)));
    page.gauge('node_nf_conntrack_entries_limit', readNumber(`${settings}/nf_conntrack_max`));
    // Some kernels, such as Ubuntu's, lack this file.
    const processors = rowsOf(readText(`${root}/proc/net/stat/nf_conntrack`)).slice(1);
    if (processors.length === 0) return;
    for (const [name, at] of Object.entries(CONNTRACK)) {
      const sum = processors.reduce((total, row) => total + hex(row[at]), 0);
      page.gauge(`node_nf_conntrack_stat_${name}`, sum);
    }
  };

export const arp: Collector =
  ({ root }) =>
  (page) => {
    const entries = new Map<string, number>();
    for (const row of rowsOf(mustRead(`${root}/proc/net/arp`)).slice(1)) {
      const device = row.at(-1) ?? '';
      entries.set(device, (entries.get(device) ?? 0) + 1);
    }
    for (const [device, count] of entries) page.gauge('node_arp_entries', count, labelText({ device }));
  };

function addQueues(page: Page, ip: string, table: string): void {
  if (table === '') return;
  const queues = { tx: 0, rx: 0 };
  for (const [, sending, receiving] of table.matchAll(/ \w\w (\w{8}):(\w{8}) /g)) {
    queues.tx += hex(sending);
    queues.rx += hex(receiving);
  }
  for (const [queue, bytes] of Object.entries(queues)) page.gauge('node_udp_queues', bytes, labelText({ ip, queue }));
}

export const udp_queues: Collector =
  ({ root }) =>
  (page) => {
    addQueues(page, 'v4', mustRead(`${root}/proc/net/udp`));
    addQueues(page, 'v6', readText(`${root}/proc/net/udp6`));
  };
