// All commands. The help, the shell completion and docs/reference/flags.md are made from their declarations.
import type { Command } from './common/flags.ts';
import { subcommandsOf } from './common/usages.ts';
import type { CommandName } from './summaries.ts';

/** Loaded on demand, so that a process holds only the code of its command. */
const COMMANDS: Readonly<Record<CommandName, (firstWord?: string) => Promise<Command>>> = {
  up: async () => (await import('./run/up/up.ts')).upCommand,
  broker: async () => (await import('./run/broker/broker.ts')).brokerCommand,
  agent: async () => (await import('./run/agent/agent.ts')).agentCommand,
  'engine-relay': async () => (await import('./run/agent/engine-relay.ts')).engineRelayCommand,
  'count-logs': async () => (await import('./run/agent/count-logs.ts')).countLogsCommand,
  'read-disks': async () => (await import('./run/agent/read-disks.ts')).readDisksCommand,
  fleet: async () => (await import('./run/fleet.ts')).fleetCommand,
  dashboard: async () => (await import('./run/dashboard.ts')).dashboardCommand,
  cluster: async () => (await import('./manage/cluster/cluster.ts')).clusterCommand,
  install: async (role) => (await import('./install/install.ts')).installCommand(role),
  uninstall: async () => (await import('./install/uninstall.ts')).uninstallCommand,
  backup: async () => (await import('./manage/backup/backup.ts')).backupCommand,
  restore: async () => (await import('./manage/backup/restore.ts')).restoreCommand,
  doctor: async () => (await import('./doctor/doctor.ts')).doctorCommand,
  hosts: async () => (await import('./ask/hosts.ts')).hostsCommand,
  services: async () => (await import('./manage/services/services.ts')).servicesCommand,
  query: async () => (await import('./ask/query.ts')).queryCommand,
  sql: async () => (await import('./ask/sql.ts')).sqlCommand,
  export: async () => (await import('./ask/export.ts')).exportCommand,
  top: async () => (await import('./ask/top.ts')).topCommand,
  why: async () => (await import('./ask/why.ts')).whyCommand,
  logs: async () => (await import('./ask/logs.ts')).logsCommand,
  alerts: async () => (await import('./manage/alerts/alerts.ts')).alertsCommand,
  checks: async () => (await import('./manage/checks/checks.ts')).checksCommand,
  'status-pages': async () => (await import('./manage/status-pages.ts')).statusPagesCommand,
  dashboards: async () => (await import('./manage/dashboards/dashboards.ts')).dashboardsCommand,
  annotate: async () => (await import('./manage/dashboards/annotations.ts')).annotateCommand,
  annotations: async () => (await import('./manage/dashboards/annotations.ts')).annotationsCommand,
  prometheus: async (word) => (await import('./prometheus/prometheus.ts')).prometheusCommand(word),
  certs: async () => (await import('./manage/access/certs.ts')).certsCommand,
  tokens: async () => (await import('./manage/access/tokens.ts')).tokensCommand,
  'sign-on': async () => (await import('./manage/access/sign-on.ts')).signOnCommand,
  audit: async () => (await import('./manage/access/audit.ts')).auditCommand,
  api: async () => (await import('./ask/api.ts')).apiCommand,
  machines: async () => (await import('./ask/machines.ts')).machinesCommand,
  statechart: async () => (await import('./ask/statechart.ts')).statechartCommand,
  inspect: async () => (await import('./inspect.ts')).inspectCommand,
  scenario: async () => (await import('./scenario.ts')).scenarioCommand,
  storage: async () => (await import('./manage/storage.ts')).storageCommand,
  bench: async () => (await import('./bench.ts')).benchCommand,
  completion: async () => (await import('./completion/completion.ts')).completionCommand(loadDeclarations),
};

export const COMMAND_NAMES: readonly string[] = Object.keys(COMMANDS);

/** @param firstWord some commands have other flags for each of their subcommands, such as `install agent`. */
export const loadCommand = (name: string, firstWord?: string): Promise<Command> | undefined =>
  Object.hasOwn(COMMANDS, name) ? COMMANDS[name as CommandName](firstWord) : undefined;

export const loadCommands = (): Promise<Command[]> => Promise.all(Object.values(COMMANDS).map((load) => load()));

/** All commands, each followed by those of its subcommands that are declared as commands of their own. */
export async function loadDeclarations(): Promise<Command[]> {
  const all: Command[] = [];
  for (const command of await loadCommands()) {
    const loaded = await Promise.all(subcommandsOf(command).flatMap((word) => loadCommand(command.name, word) ?? []));
    all.push(command, ...loaded.filter(({ name }) => name !== command.name));
  }
  return all;
}
