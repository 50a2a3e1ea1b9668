// The goals that a report prints below its figures. They are for two cores, and for the default flags unless they name others.
const GOALS: Readonly<Record<string, readonly string[]>> = {
  raft: ['compared with etcd: at most 1.2 × the latency, at least 2 × the rate, at most 0.5 × the CPU'],
  failover: [
    'default cluster: a median of 100 ms, and 300 ms at worst',
    'one group, median and worst: 150 and 600 ms after kill -9, 700 and 1,200 ms after SIGSTOP',
  ],
  backup: ['a second backup of an unchanged month uploads under a twentieth of the first'],
  steadiness: ['no election'],
  agents: [
    '300 agents out of phase: at most 2.5 × the CPU of VictoriaMetrics, and 25 syncs/s',
    '500 agents in phase: at most 1.5 × the CPU of VictoriaMetrics',
    '1,000 agents in phase: no reconnect, and a p99 of 1 s from the start',
    'each of six brokers takes at most 0.7 × the CPU of each of three',
    '300 agents and a viewer for 70 minutes: no election after the first five',
  ],
  overload: [
    'twice the agents that fit: 80 % of the best throughput, and no lost leader',
    '1,000 agents are current within a minute after the restart',
  ],
  surge: [
    '0.7 of the best rate, nothing lost, and whole queries within a minute',
    'at most 1 GiB beside --memory, no crash, and no living host offline',
  ],
  link: ['less than 1 s'],
  stalls: ['leads nothing after 10 s'],
  'ingest-history': ['beside files and queries, the p99 of acknowledgements is at most 1.5 × as long'],
  exporters: [
    'at most 2.0 × the CPU of VictoriaMetrics for each copy',
    'a broker with its children and queries: at most 450 MB for a day of 30 hosts, and 900 MB for 3 hours of 300',
    'a query takes at most 4 × the time of VictoriaMetrics + 30 ms, and a list of names 50 ms',
    '200 queries take at most 3 × the time of VictoriaMetrics, and a quarter of their first time when repeated',
    'a month, one broker: one query takes at most 1.6 × the CPU of VictoriaMetrics, and 2.5 × without C++',
    'any query takes at most 2.5 × + 50 ms when repeated, and 3 × + 500 ms the first time',
    'exporters take at most 1.0 × its disk, and agents 1.4 ×; a million samples are written and merged in 0.4 s',
  ],
  'fleet-files': ['10,000 hosts: at most 2 × the CPU of 256 for a sample, and 3 MB of rollups for a host and day'],
  series: ['200,000 series take at most 400 MB'],
  scrape: ['agent and broker together take at most 2.0 × the CPU and 0.75 × the memory of Prometheus'],
  history: ['at most 15 ms for one series, 300 ms for a day of one metric, and 0.95 bytes a sample'],
  'many-series': [
    'every query is answered, and takes at most 2.5 × the CPU of VictoriaMetrics when repeated',
    'the first sum takes at most 2.0 × that CPU',
  ],
  promql: ['every acknowledgement within 1 s, and no election'],
  push: [
    '100 viewers: p50 60 ms, p99 200 ms',
    '1,000 viewers: all rows, p99 500 ms',
    '1,000 viewers of one query: at most 2 × the cost of one',
  ],
  containers: ['compared with 0.3.0: at most 15 MB more, and 1.25 × the CPU'],
  idle: [
    'the server: at most 2.4 × the CPU of Netdata, and 0.85 × the memory of release 0.5.0',
    'cluster status: at most 0.6 × the CPU of release 0.5.0',
    'the agent: at most 0.9 × the CPU of Netdata, and 40 MB a day to its disk',
    '--help and hosts take at most 4 and 8 × the CPU of bare Node.js',
  ],
  programs: ["programs cost at most 0.5 % of a core, and add up to the host's CPU time within 3 %"],
  query: [
    '1,000 hosts: the top 10 over 5 min take at most 0.5 × the CPU of VictoriaMetrics, and other queries 1 ×',
    'names and an empty answer take 10 ms, a page 300 ms, and a restart 5 s; the page Hosts receives 1.5 MB',
  ],
  explain: ['one host within 100 ms; with --faults, an Avg@5 of 0.98'],
  culprits: ['the culprit is among the first three in 90 % of the faults; at most 5 % of quiet ranges name something'],
  outages: ['95 % are told, each in one message, with a median under a minute, and no false alarm'],
};

export function printGoals(name: string): void {
  for (const goal of GOALS[name] ?? []) process.stdout.write(`  goal: ${goal}\n`);
}
