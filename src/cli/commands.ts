// All commands. The help, the shell completion and docs/reference/flags.md are made from their declarations.
import type { Command } from './common/flags.ts';
import { subcommandsOf } from './common/usages.ts';
import type { CommandName } from './summaries.ts';

/** Loaded on demand, so that a process holds only the code of its command. */
const COMMANDS: Readonly<Record<CommandName, (firstWord?: string) => Promise<Command>>> = {
  up: async () => (await import('./up/up.ts')).upCommand,
  broker: async () => (await import('./broker.ts')).brokerCommand,
  agent: async () => (await import('./agent.ts')).agentCommand,
  'engine-relay': async () => (await import('./engine-relay.ts')).engineRelayCommand,
  'count-logs': async () => (await import('./count-logs.ts')).countLogsCommand,
  'read-disks': async () => (await import('./read-disks.ts')).readDisksCommand,
  fleet: async () => (await import('./fleet.ts')).fleetCommand,
  dashboard: async () => (await import('./dashboard.ts')).dashboardCommand,
  cluster: async () => (await import('./cluster/cluster.ts')).clusterCommand,
  install: async (role) => (await import('./install/install.ts')).installCommand(role),
  uninstall: async () => (await import('./install/uninstall.ts')).uninstallCommand,
  backup: async () => (await import('./backup/backup.ts')).backupCommand,
  restore: async () => (await import('./backup/restore.ts')).restoreCommand,
  doctor: async () => (await import('./doctor/doctor.ts')).doctorCommand,
  hosts: async () => (await import('./hosts.ts')).hostsCommand,
  services: async () => (await import('./services/services.ts')).servicesCommand,
  query: async () => (await import('./query.ts')).queryCommand,
  sql: async () => (await import('./sql.ts')).sqlCommand,
  export: async () => (await import('./export.ts')).exportCommand,
  top: async () => (await import('./top.ts')).topCommand,
  why: async () => (await import('./why.ts')).whyCommand,
  logs: async () => (await import('./logs.ts')).logsCommand,
  alerts: async () => (await import('./alerts/alerts.ts')).alertsCommand,
  checks: async () => (await import('./checks/checks.ts')).checksCommand,
  'status-pages': async () => (await import('./status-pages.ts')).statusPagesCommand,
  dashboards: async () => (await import('./dashboards/dashboards.ts')).dashboardsCommand,
  annotate: async () => (await import('./dashboards/annotations.ts')).annotateCommand,
  annotations: async () => (await import('./dashboards/annotations.ts')).annotationsCommand,
  prometheus: async (word) => (await import('./prometheus/prometheus.ts')).prometheusCommand(word),
  certs: async () => (await import('./access/certs.ts')).certsCommand,
  tokens: async () => (await import('./access/tokens.ts')).tokensCommand,
  'sign-on': async () => (await import('./access/sign-on.ts')).signOnCommand,
  audit: async () => (await import('./access/audit.ts')).auditCommand,
  api: async () => (await import('./api.ts')).apiCommand,
  machines: async () => (await import('./machines.ts')).machinesCommand,
  inspect: async () => (await import('./inspect.ts')).inspectCommand,
  scenario: async () => (await import('./scenario.ts')).scenarioCommand,
  storage: async () => (await import('./storage.ts')).storageCommand,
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
