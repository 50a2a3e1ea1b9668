// The summary of each command. They stand here, so that `vedette --help` need not load the commands.
export const SUMMARIES = {
  up: 'start a whole cluster on this host: brokers, an agent and the dashboard',
  broker: 'run one broker of a cluster',
  agent: 'collect metrics of this host and send them to the cluster',
  'engine-relay':
    'answer the questions of an installed agent about containers, so that it needs no access to their engine',
  'count-logs': 'count the requests and failures in the logs of this host, so that the agent need not read them',
  'read-disks': 'read SMART and thin pools once, as root, and write them to a file for the agent',
  fleet: 'report synthetic hosts, to try a large cluster',
  dashboard: 'serve the web pages, the REST API and live streams',
  cluster: 'show and manage the cluster',
  install: 'run a whole server, or an agent, a broker or a dashboard, as services of this host; or nightly backups',
  uninstall: 'stop and remove an installed service; its data and its flags are kept',
  backup: 'copy the data of a running broker of this host',
  restore: 'start a new cluster with the data of a backup',
  doctor: 'check services, disk, clock, file limits, ports, certificates and versions',
  hosts: 'list all hosts, or delete an offline one',
  services: 'list the services that agents have found, and how far they are watched; connect or forget one',
  query: 'show metrics of one host over time, or the result of a PromQL query',
  sql: "run a SQL query over a broker's history on disk",
  export: "write a broker's history to a directory, as Parquet files",
  top: 'show the hosts with the highest values of a metric, or the busiest programs, live or in the past',
  why: 'show what has changed on a host, and since when',
  logs: 'search the logs of hosts, and follow them',
  alerts: 'list and acknowledge alerts, check and test rules, silence hosts, send test messages',
  checks: 'list, add, export, apply and delete checks of services and scheduled jobs',
  'status-pages': 'publish the state of some checks, and notes about incidents',
  dashboards: 'list, export, apply and delete saved dashboards',
  annotate: 'add a line of text, such as a deploy, to the charts of some hosts',
  annotations: 'list and delete the lines of text that charts show',
  prometheus: 'move from Prometheus: check its configuration, import its data, compare both systems',
  'sign-on': 'let people log in by OpenID Connect, or by the headers of a proxy',
  certs: 'create the certificates that encrypt connections',
  tokens: 'create, list and revoke the tokens that identify people, agents and programs',
  audit: 'list who changed what, and who logged in',
  api: 'send one request to the HTTP API, and print the answer',
  machines: 'list the running statecharts of brokers and agents, or draw one',
  statechart: "list the kinds of statechart, or print one for xstate, Stately's editor or Mermaid",
  inspect: 'open a recording: states, messages and faults, step by step',
  scenario: 'test a cluster with the failures that a file describes',
  storage: 'compare the rows in Redis with those of the brokers (verify), and correct them (repair)',
  bench: 'run benchmarks of the log, Raft, ingest, queries and others',
  completion: 'print the script with which a shell completes commands and flags',
} as const;

export type CommandName = keyof typeof SUMMARIES;

/** The list of `vedette --help`. It leaves out the commands that only installed services run, and those for contributors. */
export const COMMAND_GROUPS: Readonly<Record<string, readonly CommandName[]>> = {
  'Get started': ['up', 'install', 'doctor'],
  'Get told of problems': ['alerts', 'checks', 'services'],
  'Look at hosts': ['hosts', 'top', 'why', 'logs', 'query'],
  'Share what you see': ['dashboards', 'status-pages', 'annotate', 'annotations'],
  'Keep it running': ['cluster', 'backup', 'restore', 'storage', 'uninstall'],
  'Control access': ['tokens', 'sign-on', 'certs', 'audit'],
  'Work with other programs': ['prometheus', 'export', 'sql', 'api', 'completion'],
  'Run one process': ['broker', 'agent', 'dashboard'],
  'Test and inspect': ['scenario', 'inspect', 'machines', 'statechart', 'fleet'],
};

/** `vedette help contributors` lists these instead. */
export const CONTRIBUTOR_COMMANDS: readonly CommandName[] = ['bench'];
