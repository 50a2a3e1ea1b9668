// Runs the benchmarks in bench/. Each is a separate program.
import { didYouMean } from '../core/base/text/did-you-mean.ts';
import { invalidArgument } from '../core/base/errors.ts';
import type { Command, Flags, Values } from './common/flags.ts';
import { runProgram, SIMULATOR_V8 } from './common/process/programs.ts';
import { SUMMARIES } from './summaries.ts';

/** The benchmark NAME is in bench/NAME.ts. It gets the common flags and its OWN_FLAGS. */
const BENCHES: Readonly<Record<string, string>> = {
  log: 'log store with 64 writers',
  raft: 'proposals to three members on disk',
  failover: 'loss of the leader under load',
  steadiness: 'stability of a leader on a busy host',
  sim: 'messages per second in the simulator, with all invariants checked',
  growth: 'messages and bytes of the busiest of 3, 12 and 24 simulated brokers',
  agents: 'many agents with a TLS connection each',
  overload: 'more agents than the brokers can serve, and a restart of all brokers',
  surge: '3,000 agents that join three brokers on one core',
  link: 'delay between two brokers with long turns',
  stalls: 'handover by a leader that keeps stalling',
  ingest: 'samples into three brokers',
  'ingest-history': 'the same while history files are written, merged and read',
  exporters: 'a fleet of node_exporters by remote write, and the queries of a dashboard',
  series: 'memory of one broker with 200,000 series of one target',
  deltas: 'processor time and log for repeated and late deltas of OTLP',
  scrape: 'one agent that scrapes 300 targets with 1,000 series each',
  import: 'a day of node_exporters from Prometheus, beside live samples',
  query: 'queries, pages and a restart, with an hour of rows from 100 and 1,000 agents; needs Chromium',
  'one-schema': 'aggregates and the top k of hosts that all have the same series',
  explain: 'the series that changed: speed, and the rank of real faults',
  promql: 'every PromQL function at its limits, while rows are acknowledged',
  'many-series': 'range queries and topk over thousands of imported series',
  history: 'queries over files on disk',
  'fleet-files': 'processor time and disk space for the files of one shard of 10,000 hosts',
  push: 'live rows to browsers',
  redis: 'rows into Redis',
  inspector: 'cost of the inspector while nobody uses it',
  programs: 'cost and accuracy of the record of programs, with 500 processes',
  connections: 'processor time of agent --connections, with 2,000 sockets',
  'node-metrics': "processor time for node_exporter's series, in the agent and in node_exporter",
  idle: 'memory and processor time of a small server, and of the command line',
  'small-fleet': 'memory of that server after two days with ten agents',
  'large-fleet': 'processor time of the rules, and bytes of the first page, with 10,000 hosts',
  culprits: 'whether Explain names real faults, and nothing on a quiet host',
  // These are last, because they fail without root or a program, and a failure stops the run.
  containers: 'memory and processor time of an agent beside 30 containers',
  'log-counts': 'memory and processor time of counting requests in logs, also in a flood',
  outages: 'which outages of real servers are told, how soon, and in how many messages',
  quiet: 'the messages of a healthy server with real applications, or the alarms in saved logs',
  'weak-network': 'live rows over a network that loses packets',
  backup: 'bytes and memory of backups in S3; needs SeaweedFS',
};

/** The benchmarks that need V8 flags of their own. */
const V8: Readonly<Record<string, readonly string[]>> = {
  sim: SIMULATOR_V8,
  growth: SIMULATOR_V8,
  // An agent runs without the optimizing compilers.
  connections: ['--no-opt', '--no-maglev'],
};

const CLUSTER_FLAGS = {
  hosts: {
    value: 'N',
    help: 'ingest, ingest-history, query, one-schema, push, history, exporters, scrape, import, explain: hosts (default 1000; query 100, then 1000; push 100; exporters and import 30; scrape 300; explain 20)',
  },
  metrics: {
    value: 'N',
    help: 'ingest, one-schema, push, history, explain: metrics of each host (default 60; push and history 10; explain 200)',
  },
  shards: {
    value: 'N',
    help: 'agents, overload, surge, ingest, query, one-schema, push, history, exporters, import: shards of the cluster (default 16)',
  },
} satisfies Flags;
const AGENT_FLAGS = {
  agents: {
    value: 'N',
    help: 'agents, overload, surge, small-fleet: agents (default 300; overload 500; surge 3000; small-fleet 10)',
  },
  brokers: {
    value: 'N',
    variable: 'VEDETTE_BROKER_COUNT',
    help: 'agents, import, query: brokers (default 3; import and query 1)',
  },
  phase: { value: 'in|out', help: 'agents: whether all hosts sample at the full second (default in)' },
  warm: { value: 'S', help: 'agents: duration of the warm-up (default 20)' },
} satisfies Flags;
const OVERLOAD_FLAGS = {
  times: { value: 'N', help: 'overload: so many times as many agents report for a while (default 2)' },
  cores: { value: 'LIST', help: 'overload, surge: the cores of the brokers, such as 0,1; the agents get the others' },
} satisfies Flags;
const SURGE_FLAGS: Flags = {
  memory: {
    value: 'MIB',
    variable: 'VEDETTE_SURGE_MEMORY',
    help: 'surge: memory of each broker for rows (default 512)',
  },
};
const INGEST_FLAGS: Flags = {
  subscribers: { value: 'N', help: 'ingest: subscribers that receive every row (default 0)' },
};
const PUSH_FLAGS = {
  viewers: { value: 'N', help: 'push, agents: browsers (default: 100, then 1000; agents 0)' },
} satisfies Flags;
const EXPORTER_FLAGS = {
  minutes: {
    value: 'N',
    help: 'exporters: length of the past that is sent (default 120; 0 leaves that part out); quiet: of the healthy time (default 60)',
  },
  hours: { value: 'N', help: 'exporters, import: length of the day (default 24; 0 leaves it out)' },
  days: {
    value: 'N',
    help: 'exporters: length of the month (default 30; 0 leaves it out); small-fleet: of the past (default 2)',
  },
  record: { value: 'S', help: 'exporters: time for which this machine is recorded for the month (default 300)' },
  port: {
    value: 'N',
    help: 'exporters, series, deltas, import, many-series, query, backup: the first of the ports that it uses (default 19400)',
  },
  churn: { value: 'PERCENT', help: 'exporters: series that get a new label every ten minutes (default 0)' },
} satisfies Flags;
const SERIES_FLAGS: Flags = {
  series: { value: 'N', help: 'series: series of the target (default 200000)' },
};
const DAY_FLAGS = {
  keep: {
    value: 'DIR',
    help: 'exporters, import, many-series: saves the samples there; loads only what is not there yet',
  },
  queries: { value: 'REGEX', help: 'exporters (the month), many-series: only the queries with these titles' },
} satisfies Flags;
const EXPLAIN_FLAGS: Flags = {
  faults: { value: 'DIR', help: 'explain: the Sock Shop data set; see docs/benchmarks.md' },
};
const CULPRIT_FLAGS: Flags = {
  trials: { value: 'N', help: 'culprits: faults (default 20)' },
  quiet: { value: 'N', help: 'culprits: ranges without a fault (default 20)' },
};
const OUTAGE_FLAGS: Flags = {
  cases: { value: 'PATTERN', help: 'outages: only the cases whose names fit this regular expression' },
  group: { value: 'NAME', help: 'outages: only one group of cases, such as servers or traffic' },
  priority: { help: 'outages: let the broker and the agents run first, as if each machine had cores of its own' },
  prove: { help: 'outages: only prove that the cases happen, and do not install vedette' },
};
const QUIET_FLAGS: Flags = {
  apps: { value: 'PATTERN', help: 'quiet: only the applications whose names fit this regular expression' },
  agent: { help: "quiet: the applications' host gets only an agent, and the server is another machine" },
  break: { help: 'quiet: after the healthy time, break each application in turn' },
  'keep-logs': {
    value: 'DIR',
    help: 'quiet: saves the logs of the healthy time there, for --replay; with --break, all logs in DIR-broken',
  },
  replay: { value: 'PATH,…', repeats: true, help: 'quiet: only replay these logs; each file or folder is one host' },
};
const OTHER_FLAGS: Flags = {
  other: {
    value: 'DIR',
    help: 'containers, idle: another version to compare with, as an unpacked archive or a built checkout',
  },
};
const SCRAPE_FLAGS: Flags = {
  changing: { value: 'N', help: 'scrape: series of each page that are replaced at each scrape (default 0)' },
};
const INTERVAL_FLAGS: Flags = {
  interval: {
    value: 'S',
    help: 'node-metrics: time between two scrapes (default 15); query: between two rows of a host, up to 4 (default 1)',
  },
};
/** Flags that only some benchmarks take. */
const OWN_FLAGS: Readonly<Record<string, Flags>> = {
  agents: { shards: CLUSTER_FLAGS.shards, viewers: PUSH_FLAGS.viewers, ...AGENT_FLAGS },
  overload: { shards: CLUSTER_FLAGS.shards, agents: AGENT_FLAGS.agents, ...OVERLOAD_FLAGS },
  surge: { shards: CLUSTER_FLAGS.shards, agents: AGENT_FLAGS.agents, cores: OVERLOAD_FLAGS.cores, ...SURGE_FLAGS },
  ingest: { ...CLUSTER_FLAGS, ...INGEST_FLAGS },
  'ingest-history': CLUSTER_FLAGS,
  exporters: { hosts: CLUSTER_FLAGS.hosts, shards: CLUSTER_FLAGS.shards, ...EXPORTER_FLAGS, ...DAY_FLAGS },
  series: { port: EXPORTER_FLAGS.port, ...SERIES_FLAGS },
  deltas: { port: EXPORTER_FLAGS.port },
  scrape: { hosts: CLUSTER_FLAGS.hosts, ...SCRAPE_FLAGS },
  import: {
    ...{ hosts: CLUSTER_FLAGS.hosts, shards: CLUSTER_FLAGS.shards, brokers: AGENT_FLAGS.brokers },
    ...{ hours: EXPORTER_FLAGS.hours, port: EXPORTER_FLAGS.port, keep: DAY_FLAGS.keep },
  },
  'small-fleet': { agents: AGENT_FLAGS.agents, days: EXPORTER_FLAGS.days },
  'large-fleet': { hosts: CLUSTER_FLAGS.hosts, port: EXPORTER_FLAGS.port },
  backup: { port: EXPORTER_FLAGS.port },
  culprits: CULPRIT_FLAGS,
  containers: OTHER_FLAGS,
  idle: OTHER_FLAGS,
  outages: OUTAGE_FLAGS,
  quiet: { minutes: EXPORTER_FLAGS.minutes, ...QUIET_FLAGS },
  'node-metrics': INTERVAL_FLAGS,
  'many-series': { port: EXPORTER_FLAGS.port, ...DAY_FLAGS },
  query: {
    hosts: CLUSTER_FLAGS.hosts,
    shards: CLUSTER_FLAGS.shards,
    brokers: AGENT_FLAGS.brokers,
    port: EXPORTER_FLAGS.port,
    ...INTERVAL_FLAGS,
  },
  'one-schema': CLUSTER_FLAGS,
  explain: { hosts: CLUSTER_FLAGS.hosts, metrics: CLUSTER_FLAGS.metrics, ...EXPLAIN_FLAGS },
  history: CLUSTER_FLAGS,
  'fleet-files': { hosts: CLUSTER_FLAGS.hosts },
  push: { ...CLUSTER_FLAGS, ...PUSH_FLAGS },
};
const NUMBER_FLAGS: Flags = {
  ...CLUSTER_FLAGS,
  ...INGEST_FLAGS,
  ...PUSH_FLAGS,
  ...EXPORTER_FLAGS,
  ...SERIES_FLAGS,
  ...CULPRIT_FLAGS,
};
const SOME_FLAGS: Flags = {
  ...NUMBER_FLAGS,
  ...AGENT_FLAGS,
  ...OVERLOAD_FLAGS,
  ...SURGE_FLAGS,
  ...EXPLAIN_FLAGS,
  ...DAY_FLAGS,
  ...OTHER_FLAGS,
  ...OUTAGE_FLAGS,
  ...QUIET_FLAGS,
  ...INTERVAL_FLAGS,
  ...SCRAPE_FLAGS,
};

export const benchCommand: Command = {
  name: 'bench',
  summary: SUMMARIES.bench,
  details: `Benchmarks:\n\n${Object.entries(BENCHES)
    .map(([name, what]) => `  ${name.padEnd(14)} ${what}`)
    .join('\n')}`,
  words: '[NAME…]',
  choices: Object.keys(BENCHES),
  flags: {
    seconds: { value: 'S', help: 'duration of each part' },
    data: { value: 'DIR', help: 'directory for temporary files' },
    peers: { help: 'also measure other products, for comparison' },
    json: { help: 'print one line of JSON' },
    ...SOME_FLAGS,
  },
  run: runBench,
};

/** Runs the named benchmarks, or all. @throws VedetteError INVALID_ARGUMENT for an unknown name. */
async function runBench(values: Values): Promise<number> {
  const names = Object.keys(BENCHES);
  for (const word of values.words) {
    if (names.includes(word)) continue;
    throw invalidArgument(
      'words',
      `there is no benchmark ${JSON.stringify(word)}; there are ${names.join(', ')}${didYouMean(word, names, '')}`,
    );
  }
  for (const flag of ['seconds', ...Object.keys(NUMBER_FLAGS)]) {
    const value = values.optional(flag);
    if (value !== undefined && !(Number(value) >= 0))
      throw invalidArgument(flag, `--${flag} must be a number, not ${JSON.stringify(value)}`);
  }
  for (const name of values.words.length > 0 ? values.words : names) {
    const code = await runOne(name, values);
    if (code !== 0) return code;
  }
  return 0;
}

function runOne(name: string, values: Values): Promise<number> {
  const flags = Object.keys(benchCommand.flags).flatMap((flag) => {
    if (Object.hasOwn(SOME_FLAGS, flag) && !Object.hasOwn(OWN_FLAGS[name] ?? {}, flag)) return [];
    const value = values.optional(flag);
    return value === undefined ? [] : [`--${flag}${benchCommand.flags[flag]?.value === undefined ? '' : `=${value}`}`];
  });
  return runProgram(`bench/${name}`, flags, V8[name] ?? []);
}
